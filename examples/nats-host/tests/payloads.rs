//! What passes between a client and a node, and what does not. The node is a script that returns each request's body.

mod support;

use std::{
    fs::{self, File},
    os::unix::fs::PermissionsExt,
    time::Duration,
};

use async_nats::Client;
use serde_json::Value;
use support::{Program, Server, client_options};
use tokio::time::sleep;

/// Before it returns a body, `{"send": N}` makes it send `N` bytes to the node `n2`, and `{"reply": N}` to the client.
const MIRROR: &str = r#"#!/bin/sh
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

struct Service {
    client: Client,
    _host: Program,
    server: Server,
}

impl Service {
    async fn start(test: &str) -> Self {
        Self::behind(Server::start(test)).await
    }

    async fn behind(server: Server) -> Self {
        let node = server.directory.join("mirror");
        fs::write(&node, MIRROR).unwrap();
        fs::set_permissions(&node, PermissionsExt::from_mode(0o755)).unwrap();

        let log = File::create(server.directory.join("log")).unwrap();
        let host = Program::start(server.host("n1", &node).stderr(log));
        let client = client_options().connect(&server.url).await.unwrap();

        for _ in 0..600 {
            if client.request("request.read", "{}".into()).await.is_ok() {
                return Self { client, _host: host, server };
            }
            sleep(Duration::from_millis(100)).await;
        }
        panic!("the host does not start");
    }

    async fn request(&self, payload: impl AsRef<[u8]>) -> String {
        let request = async_nats::Request::new().payload(payload.as_ref().to_vec().into());
        let request = request.timeout(Some(Duration::from_secs(60)));

        let reply = self.client.send_request("request.write", request).await.unwrap();
        String::from_utf8(reply.payload.to_vec()).unwrap()
    }

    /// Returns the host's log, after a request that shows that it still serves.
    async fn log(&self) -> String {
        assert_eq!(self.request("{}").await, r#"{"msg_id":1,"type":"write"}"#);
        fs::read_to_string(self.server.directory.join("log")).unwrap()
    }
}

#[tokio::test]
async fn a_malformed_request_gets_error_12() {
    let service = Service::start("malformed").await;
    let long_string = format!("\"{}\"", "x".repeat(7 << 20));

    let payloads: [&[u8]; 8] = [
        b"",
        b"key=1",
        b"[1]",
        b"null",
        br#"{"key": "#,
        b"{} {}",
        b"{\"key\": \"\xff\"}",
        long_string.as_bytes(),
    ];
    for payload in payloads {
        let reply: Value = serde_json::from_str(&service.request(payload).await).unwrap();
        let text = reply["text"].as_str().unwrap();

        assert_eq!((&reply["type"], &reply["code"]), (&"error".into(), &12.into()));
        assert!(text.starts_with("the payload must be a JSON object: ") && text.len() < 100, "{text}");
    }

    service.client.publish("request.write", "{}".into()).await.unwrap();
    assert!(
        service
            .log()
            .await
            .contains("n1: ignored a `write` whose reply subject does not begin with `_INBOX.`")
    );
}

#[tokio::test]
async fn a_server_without_accounts_works_too() {
    let users = "{ user: node, password: $NODE_PASSWORD }, { user: client, password: $CLIENT_PASSWORD }";
    let configuration = format!("authorization {{ users = [{users}] }}");
    let service = Service::behind(Server::with_configuration("one-account", &configuration)).await;

    // There a client chooses the subject that the host sees.
    service.client.publish_with_reply("request.write", "n2", "{}".into()).await.unwrap();
    assert!(service.log().await.contains("n1: ignored a `write`"));
}

#[tokio::test]
async fn numbers_arrive_and_return_as_they_were_written() {
    let service = Service::start("numbers").await;
    let numbers = format!(
        "[9007199254740993,18446744073709551617,-9223372036854775809,{},0.10,1e400]",
        "7".repeat(400)
    );

    let reply = service.request(format!(r#"{{"value":{numbers}}}"#)).await;
    assert_eq!(reply, format!(r#"{{"msg_id":1,"type":"write","value":{numbers}}}"#));
}

#[tokio::test]
async fn a_request_is_one_line_with_the_type_of_its_subject() {
    let service = Service::start("one-line").await;
    let payload = "{\r\n \"typ\\u0065\": \"init\", \"in_reply_to\": 3, \"value\": [\n1,\r\n\"a\\nb\"]\n}\n";

    assert_eq!(service.request(payload).await, r#"{"msg_id":1,"type":"write","value":[ 1,  "a\nb"]}"#);
}

#[tokio::test]
async fn a_message_beyond_max_payload_is_reported() {
    let service = Service::start("max-payload").await;

    assert_eq!(service.request(r#"{"reply":8388606}"#).await.len(), 8 << 20);
    let reply: Value = serde_json::from_str(&service.request(r#"{"reply":8388607}"#).await).unwrap();
    assert_eq!(reply["code"], 13);
    assert_eq!(reply["text"], "the reply has 8388609 bytes, but the server's max_payload is 8388608");

    service.request(r#"{"send":9000000}"#).await;
    service.request(r#"{"send":70000000}"#).await;
    let log = service.log().await;
    for reason in [
        "it is for node.n2 and has 9000034 bytes, but the server's max_payload is 8388608\n",
        "it is longer than 64 MiB\n",
    ] {
        assert!(log.contains(&format!("n1: a message was dropped: {reason}")), "{log}");
    }
    assert!(!log.contains("restarted"), "{log}");
}
