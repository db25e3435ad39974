//! The annotations and options that are new in this release.

use maelstrom::{Message, testing::json};

#[derive(Default)]
struct Echo;

#[maelstrom::node(derive(serde::Deserialize))]
impl Echo {
    #[rpc(reply(echo))]
    fn echo(&self, echo: String) -> String {
        echo
    }
}

#[test]
fn a_payload_enum_derives_deserialize() {
    let read = |kind: &str| {
        let line = json!({"src": "c1", "dest": "n1", "body": {"type": kind, "msg_id": 1, "echo": "hi"}});
        serde_json::from_str::<Message<EchoPayload>>(&line.to_string()).map(|message| message.body.payload)
    };

    assert!(matches!(read("echo"), Ok(EchoPayload::Echo { echo }) if echo == "hi"));
    assert!(matches!(read("echo_ok"), Ok(EchoPayload::EchoOk { echo }) if echo == "hi"));
    assert!(read("other").is_err());
}
