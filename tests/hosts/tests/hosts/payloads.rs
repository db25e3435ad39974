//! Tests of which payloads pass between a client and a node. The node is a script that returns each request's body.

use std::time::Duration;

use async_nats::{Client, ConnectOptions, Request};
use futures_util::StreamExt;
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::{
    connection::Connection,
    network::{Network, Transport},
    service::Service,
    support::{CONFIGURATION, NODE_PASSWORD, WAIT_TIMEOUT, client_options, until, until_logged},
};

trials![
    a_malformed_request_gets_error_12: both,
    an_empty_payload_is_a_request_without_fields: both,
    an_error_has_the_headers_of_the_service_api,
    a_server_without_accounts_works_too,
    numbers_arrive_and_return_as_they_were_written: both,
    a_request_is_one_line_with_the_type_of_its_subject: both,
    a_message_beyond_max_payload_is_reported_or_sent_in_pieces,
    soak_the_longest_lines_cost_no_connection_with_the_usual_pings,
    large_and_small_requests_keep_their_order: both,
];

/// Before it returns a body, `{"send": N}` makes it send `N` bytes to the node `n2`, and `{"reply": N}` to the client.
const MIRROR: &str = r#"
filler() { head -c "$1" /dev/zero | tr '\0' x; }
while IFS= read -r line; do
    rest=${line#'{"src":'}
    client=${rest%%,*}
    body=${rest#*'"body":'}
    case $body in
        *'"send":'*) dest='"n2"' bytes=${body#*'"send":'} ;;
        *'"reply":'*) dest=$client bytes=${body#*'"reply":'} ;;
        *) dest= ;;
    esac
    if [ -n "$dest" ]; then
        printf '{"src":"n1","dest":%s,"body":"' "$dest"; filler "${bytes%%,*}"; printf '"}\n'
    fi
    case $client in '"_INBOX.'* | '"_R_.'*) printf '{"src":"n1","dest":%s,"body":%s\n' "$client" "$body" ;; esac
done
"#;

const RETRY: Duration = Duration::from_millis(500);

struct Mirror {
    client: Connection,
    service: Service,
    _network: Network,
}

impl Mirror {
    async fn start(transport: Transport, test: &str) -> Self {
        Self::behind(Network::with_rare_pings(transport, test)).await
    }

    async fn with_configuration(test: &str, configuration: &str) -> Self {
        Self::behind(Network::with_configuration(Transport::Nats, test, configuration)).await
    }

    async fn behind(network: Network) -> Self {
        let mut service = Service::from(&network);
        service.node_program = network.script(MIRROR);
        service.start("n1", "n1,n2,n3");

        let client = until("the host answers", async || {
            let mut client = Connection::to_service(&service).await;
            let reply = timeout(RETRY, client.request("read", "{}")).await.ok()?;

            (reply["type"] == "read").then_some(client)
        });
        Self { client: client.await, service, _network: network }
    }

    async fn request(&mut self, payload: impl AsRef<[u8]>) -> String {
        self.client.request_text("write", payload).await
    }

    async fn nats_client(&self) -> Client {
        client_options().connect(self.service.nats_url().unwrap()).await.unwrap()
    }

    /// Returns the host's log once it has this text, after a request that shows that the host still serves.
    async fn until_logged(&mut self, text: &str) -> String {
        assert_eq!(self.request("{}").await, r#"{"msg_id":1,"type":"write"}"#);
        until_logged(&self.service.log("n1"), text).await
    }
}

async fn a_malformed_request_gets_error_12(transport: Transport) {
    let mut mirror = Mirror::start(transport, "malformed").await;
    let long_string = format!("\"{}\"", "x".repeat(7 << 20));

    let payloads: [&[u8]; 7] =
        [b"key=1", b"[1]", b"null", br#"{"key": "#, b"{} {}", b"{\"key\": \"\xff\"}", long_string.as_bytes()];
    for payload in payloads {
        let reply: Value = serde_json::from_str(&mirror.request(payload).await).unwrap();
        let text = reply["text"].as_str().unwrap();

        assert_eq!((&reply["type"], &reply["code"]), (&"error".into(), &12.into()));
        assert!(text.starts_with("the payload must be a JSON object: ") && text.len() < 100, "{text}");
    }

    // Only over NATS can a request lack a way back.
    if transport == Transport::Nats {
        let client = mirror.nats_client().await;
        client.publish("request.write", "{}".into()).await.unwrap();
        mirror.until_logged("n1: ignored a `write` whose reply subject does not begin with `_INBOX.`").await;
    }
}

async fn an_empty_payload_is_a_request_without_fields(transport: Transport) {
    let mut mirror = Mirror::start(transport, "empty").await;

    for payload in ["", " \r\n"] {
        assert_eq!(mirror.request(payload).await, r#"{"msg_id":1,"type":"write"}"#);
    }
}

async fn an_error_has_the_headers_of_the_service_api() {
    let error = async |mirror: &Mirror, text: &str| {
        let fields = json!({"code": 22, "text": text}).to_string();
        let request = Request::new().payload(fields.into()).timeout(Some(WAIT_TIMEOUT));
        let reply = mirror.nats_client().await.send_request("request.error", request).await.unwrap();

        assert_eq!(serde_json::from_slice::<Value>(&reply.payload).unwrap()["text"], text);
        reply.headers.map(|headers| {
            ["Nats-Service-Error", "Nats-Service-Error-Code"]
                .map(|name| headers.get(name).unwrap().to_string())
        })
    };

    let configuration = CONFIGURATION.replace("8MB", "2000");
    let mirror = Mirror::with_configuration("error-headers", &configuration).await;
    let long = "x".repeat(1_800);

    for (text, header) in
        [("sold out", "sold out"), ("a\r\n\r\nü", "a?????"), ("", "error"), (&long[..300], &long[..200])]
    {
        assert_eq!(error(&mirror, text).await.unwrap(), [header, "22"]);
    }
    assert_eq!(error(&mirror, &long).await, None);
}

async fn a_server_without_accounts_works_too() {
    let users = "{ user: node, password: $NODE_PASSWORD }, { user: client, password: $CLIENT_PASSWORD }";
    let configuration = format!("authorization {{ users = [{users}] }}");
    let mut mirror = Mirror::with_configuration("one-account", &configuration).await;

    // There a client chooses the subject that the host sees.
    let client = mirror.nats_client().await;
    client.publish_with_reply("request.write", "n2", "{}".into()).await.unwrap();
    mirror.until_logged("n1: ignored a `write`").await;
}

async fn numbers_arrive_and_return_as_they_were_written(transport: Transport) {
    let mut mirror = Mirror::start(transport, "numbers").await;
    let numbers = format!(
        "[9007199254740993,18446744073709551617,-9223372036854775809,{},0.10,1e400]",
        "7".repeat(400)
    );

    let reply = mirror.request(format!(r#"{{"value":{numbers}}}"#)).await;
    assert_eq!(reply, format!(r#"{{"msg_id":1,"type":"write","value":{numbers}}}"#));
}

async fn a_request_is_one_line_with_the_type_of_its_subject(transport: Transport) {
    let mut mirror = Mirror::start(transport, "one-line").await;
    let payload = "{\r\n \"typ\\u0065\": \"init\", \"in_reply_to\": 3, \"value\": [\n1,\r\n\"a\\nb\"]\n}\n";

    assert_eq!(mirror.request(payload).await, r#"{"msg_id":1,"type":"write","value":[ 1,  "a\nb"]}"#);
}

async fn a_message_beyond_max_payload_is_reported_or_sent_in_pieces() {
    // An unoptimised host on a busy machine reads these lines for so long that it would miss the server's pings.
    send_long_lines(Network::with_rare_pings(Transport::Nats, "max-payload")).await;
}

async fn soak_the_longest_lines_cost_no_connection_with_the_usual_pings() {
    send_long_lines(Network::start(Transport::Nats, "max-payload-pings")).await;
}

async fn large_and_small_requests_keep_their_order(transport: Transport) {
    let mut mirror = Mirror::start(transport, "order").await;

    for number in 0..6 {
        let payload = format!(r#"{{"number":{number}}}{}"#, " ".repeat(number % 2 * 500_000));
        mirror.client.send(number as u64, "write", payload).await;
    }
    for number in 0..6 {
        assert_eq!(mirror.client.next().await.1.parse::<Value>().unwrap()["number"], number);
    }
}

async fn send_long_lines(network: Network) {
    let mut mirror = Mirror::behind(network).await;

    assert_eq!(mirror.request(r#"{"reply":8388606}"#).await.len(), 8 << 20);
    let reply: Value = serde_json::from_str(&mirror.request(r#"{"reply":8388607}"#).await).unwrap();
    assert_eq!(reply["code"], 13);
    assert_eq!(reply["text"], "the reply has 8388609 bytes, but the server's max_payload is 8388608");

    let login = ConnectOptions::with_user_and_password("node".to_owned(), NODE_PASSWORD.to_owned());
    let peer = login.connect(mirror.service.nats_url().unwrap()).await.unwrap();
    let mut pieces = peer.subscribe("node.n2").await.unwrap();
    // Receiving our own message proves that the server has registered the subscription.
    peer.publish("node.n2", "".into()).await.unwrap();
    pieces.next().await;

    mirror.request(r#"{"send":9000000}"#).await;
    assert_eq!(
        pieces.take(2).map(|piece| piece.payload.len()).collect::<Vec<_>>().await.iter().sum::<usize>(),
        9_000_034
    );

    mirror.request(r#"{"send":70000000}"#).await;
    let log = mirror.until_logged("n1: a message was dropped: it is longer than 64 MiB\n").await;
    assert!(!log.contains("restarted") && !log.contains("disconnected"), "{log}");
}
