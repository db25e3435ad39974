//! Tests that the runtime addresses and numbers its replies as `Message::into_next_reply` does, although it does not call
//! that method.

use maelstrom::{Error, RawMessage, Result};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::support::Host;

#[derive(Default)]
struct Answers;

#[maelstrom::node]
impl Answers {
    #[rpc]
    fn plain() {}

    #[rpc]
    async fn asynchronous() {
        std::future::ready(()).await;
    }

    #[rpc]
    fn failing() -> Result<()> {
        Err(Error::precondition_failed("it always fails"))
    }
}

/// Generates requests for `n1` from clients and nodes, with each way to a reply.
fn request() -> impl Strategy<Value = Value> {
    let kind = prop::sample::select(vec!["plain", "asynchronous", "failing", "unknown"]);

    ("c[0-9]{1,3}|n[23]", kind, any::<u64>())
        .prop_map(|(src, kind, id)| json!({"src": src, "dest": "n1", "body": {"type": kind, "msg_id": id}}))
}

/// Returns the sender, the receiver and both ids of a message.
fn address(message: &Value) -> Value {
    let body = &message["body"];
    json!([message["src"], message["dest"], body["msg_id"], body["in_reply_to"]])
}

fn addresses_by_runtime(node: &mut Host<Answers>, request: &Value) -> Vec<Value> {
    let replies = node.line(request.to_string());
    replies.iter().map(|line| address(&serde_json::from_str(line).unwrap())).collect()
}

fn address_by_hand(request: &Value, next_id: &mut u64) -> Value {
    let line = request.to_string();
    let reply = RawMessage::from_line(&line).unwrap().into_next_reply(next_id, json!({"type": "ok"}));

    address(&serde_json::to_value(reply).unwrap())
}

proptest! {
    #[test]
    fn both_ways_give_the_same_addresses_and_rising_ids(requests in prop::collection::vec(request(), 1..20)) {
        let mut node = Host::<Answers>::ready();
        // `init_ok` has the id 0.
        let mut next_id = 1;

        for request in &requests {
            let expected = address_by_hand(request, &mut next_id);
            prop_assert_eq!(addresses_by_runtime(&mut node, request), [expected]);
        }
    }
}

#[test]
fn only_the_runtime_replies_from_its_own_name() {
    let request = json!({"src": "c1", "dest": "n9", "body": {"type": "plain", "msg_id": 7}});

    assert_eq!(addresses_by_runtime(&mut Host::ready(), &request), [json!(["n1", "c1", 1, 7])]);
    assert_eq!(address_by_hand(&request, &mut 1), json!(["n9", "c1", 1, 7]));
}

#[test]
fn only_the_runtime_leaves_a_request_without_an_id_unanswered() {
    let request = json!({"src": "c1", "dest": "n1", "body": {"type": "plain"}});

    assert!(addresses_by_runtime(&mut Host::ready(), &request).is_empty());
    assert_eq!(address_by_hand(&request, &mut 1), json!(["n1", "c1", 1, null]));
}
