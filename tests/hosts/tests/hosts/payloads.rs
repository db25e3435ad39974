//! What passes between a client and a node, and what does not. The node is a script that returns each request's body.

use std::{fs::File, time::Duration};

use crate::support::{
    CONFIGURATION, NODE_PASSWORD, PATIENCE, Program, Server, client_options, until, until_logged,
};
use async_nats::{Client, ConnectOptions, Request};
use futures_util::StreamExt;
use serde_json::{Value, json};
use tokio::time::timeout;

trials![
    a_malformed_request_gets_error_12,
    an_empty_payload_is_a_request_without_fields,
    an_error_has_the_headers_of_the_service_api,
    a_server_without_accounts_works_too,
    numbers_arrive_and_return_as_they_were_written,
    a_request_is_one_line_with_the_type_of_its_subject,
    a_message_beyond_max_payload_is_reported_or_sent_in_pieces,
    soak_the_longest_lines_cost_no_connection_with_the_usual_pings,
    large_and_small_requests_keep_their_order,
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

struct Service {
    client: Client,
    _host: Program,
    server: Server,
}

impl Service {
    async fn start(test: &str) -> Self {
        Self::behind(Server::with_rare_pings(test)).await
    }

    async fn behind(server: Server) -> Self {
        let node = server.script(MIRROR);
        let log = File::create(server.directory.join("log")).unwrap();
        let host = Program::start(server.host("n1", &node).stderr(log));
        let client = client_options().connect(&server.url).await.unwrap();

        let ask = async || {
            client
                .send_request("request.read", Request::new().payload("{}".into()).timeout(Some(RETRY)))
                .await
                .ok()
        };
        until("the host answers", ask).await;
        Self { client, _host: host, server }
    }

    async fn request(&self, payload: impl AsRef<[u8]>) -> String {
        let request = Request::new().payload(payload.as_ref().to_vec().into());
        let request = request.timeout(Some(PATIENCE));

        let reply = self.client.send_request("request.write", request).await.unwrap();
        String::from_utf8(reply.payload.to_vec()).unwrap()
    }

    /// Returns the host's log once it has this text, after a request that shows that the host still serves.
    async fn until_logged(&self, text: &str) -> String {
        assert_eq!(self.request("{}").await, r#"{"msg_id":1,"type":"write"}"#);
        until_logged(&self.server.directory.join("log"), text).await
    }
}

async fn a_malformed_request_gets_error_12() {
    let service = Service::start("malformed").await;
    let long_string = format!("\"{}\"", "x".repeat(7 << 20));

    let payloads: [&[u8]; 7] =
        [b"key=1", b"[1]", b"null", br#"{"key": "#, b"{} {}", b"{\"key\": \"\xff\"}", long_string.as_bytes()];
    for payload in payloads {
        let reply: Value = serde_json::from_str(&service.request(payload).await).unwrap();
        let text = reply["text"].as_str().unwrap();

        assert_eq!((&reply["type"], &reply["code"]), (&"error".into(), &12.into()));
        assert!(text.starts_with("the payload must be a JSON object: ") && text.len() < 100, "{text}");
    }

    service.client.publish("request.write", "{}".into()).await.unwrap();
    service.until_logged("n1: ignored a `write` whose reply subject does not begin with `_INBOX.`").await;
}

async fn an_empty_payload_is_a_request_without_fields() {
    let service = Service::start("empty").await;

    for payload in ["", " \r\n"] {
        assert_eq!(service.request(payload).await, r#"{"msg_id":1,"type":"write"}"#);
    }
}

async fn an_error_has_the_headers_of_the_service_api() {
    let error = async |service: &Service, text: &str| {
        let fields = json!({"code": 22, "text": text}).to_string();
        let request = Request::new().payload(fields.into()).timeout(Some(PATIENCE));
        let reply = service.client.send_request("request.error", request).await.unwrap();

        assert_eq!(serde_json::from_slice::<Value>(&reply.payload).unwrap()["text"], text);
        reply.headers.map(|headers| {
            ["Nats-Service-Error", "Nats-Service-Error-Code"]
                .map(|name| headers.get(name).unwrap().to_string())
        })
    };

    let configuration = CONFIGURATION.replace("8MB", "2000");
    let service = Service::behind(Server::with_configuration("error-headers", &configuration)).await;
    let long = "x".repeat(1_800);

    for (text, header) in
        [("sold out", "sold out"), ("a\r\n\r\nü", "a?????"), ("", "error"), (&long[..300], &long[..200])]
    {
        assert_eq!(error(&service, text).await.unwrap(), [header, "22"]);
    }
    assert_eq!(error(&service, &long).await, None);
}

async fn a_server_without_accounts_works_too() {
    let users = "{ user: node, password: $NODE_PASSWORD }, { user: client, password: $CLIENT_PASSWORD }";
    let configuration = format!("authorization {{ users = [{users}] }}");
    let service = Service::behind(Server::with_configuration("one-account", &configuration)).await;

    // There a client chooses the subject that the host sees.
    service.client.publish_with_reply("request.write", "n2", "{}".into()).await.unwrap();
    service.until_logged("n1: ignored a `write`").await;
}

async fn numbers_arrive_and_return_as_they_were_written() {
    let service = Service::start("numbers").await;
    let numbers = format!(
        "[9007199254740993,18446744073709551617,-9223372036854775809,{},0.10,1e400]",
        "7".repeat(400)
    );

    let reply = service.request(format!(r#"{{"value":{numbers}}}"#)).await;
    assert_eq!(reply, format!(r#"{{"msg_id":1,"type":"write","value":{numbers}}}"#));
}

async fn a_request_is_one_line_with_the_type_of_its_subject() {
    let service = Service::start("one-line").await;
    let payload = "{\r\n \"typ\\u0065\": \"init\", \"in_reply_to\": 3, \"value\": [\n1,\r\n\"a\\nb\"]\n}\n";

    assert_eq!(service.request(payload).await, r#"{"msg_id":1,"type":"write","value":[ 1,  "a\nb"]}"#);
}

async fn a_message_beyond_max_payload_is_reported_or_sent_in_pieces() {
    // An unoptimised host on a busy machine reads these lines for so long that it would miss the server's pings.
    send_long_lines(Server::with_rare_pings("max-payload")).await;
}

async fn soak_the_longest_lines_cost_no_connection_with_the_usual_pings() {
    send_long_lines(Server::start("max-payload-pings")).await;
}

async fn large_and_small_requests_keep_their_order() {
    let Service { client, _host, server: _server } = Service::start("order").await;
    let inbox = client.new_inbox();
    let mut replies = client.subscribe(inbox.clone()).await.unwrap();

    for number in 0..6 {
        let payload = format!(r#"{{"number":{number}}}{}"#, " ".repeat(number % 2 * 500_000));
        client.publish_with_reply("request.write", inbox.clone(), payload.into()).await.unwrap();
    }
    for number in 0..6 {
        let reply = timeout(PATIENCE, replies.next()).await.unwrap().unwrap();
        assert_eq!(serde_json::from_slice::<Value>(&reply.payload).unwrap()["number"], number);
    }
}

async fn send_long_lines(server: Server) {
    let service = Service::behind(server).await;

    assert_eq!(service.request(r#"{"reply":8388606}"#).await.len(), 8 << 20);
    let reply: Value = serde_json::from_str(&service.request(r#"{"reply":8388607}"#).await).unwrap();
    assert_eq!(reply["code"], 13);
    assert_eq!(reply["text"], "the reply has 8388609 bytes, but the server's max_payload is 8388608");

    let login = ConnectOptions::with_user_and_password("node".to_owned(), NODE_PASSWORD.to_owned());
    let peer = login.connect(&service.server.url).await.unwrap();
    let mut pieces = peer.subscribe("node.n2").await.unwrap();
    // Its own message shows that the server has the subscription.
    peer.publish("node.n2", "".into()).await.unwrap();
    pieces.next().await;

    service.request(r#"{"send":9000000}"#).await;
    assert_eq!(
        pieces.take(2).map(|piece| piece.payload.len()).collect::<Vec<_>>().await.iter().sum::<usize>(),
        9_000_034
    );

    service.request(r#"{"send":70000000}"#).await;
    let log = service.until_logged("n1: a message was dropped: it is longer than 64 MiB\n").await;
    assert!(!log.contains("restarted") && !log.contains("disconnected"), "{log}");
}
