//! Calls that are sent without waiting for their replies.

use std::time::Duration;

use maelstrom::{Context, Error, Result, send_detached, testing::TestNode};
use serde_json::json;

#[derive(Default)]
struct Relay;

#[maelstrom::node(atomic)]
impl Relay {
    #[rpc]
    fn forward(ctx: &Context<Self>, fails: bool) -> Result<()> {
        send_detached(ctx.peers(ctx.others()).share().retries(1));
        ctx.peer("n2").note();

        if fails { Err(Error::abort("no")) } else { Ok(()) }
    }

    #[rpc]
    async fn regret(ctx: &Context<Self>) -> Result<()> {
        send_detached(ctx.peer("n2").share());
        ctx.sleep(Duration::from_millis(1)).await;
        Err(Error::abort("no"))
    }

    #[rpc]
    fn share(&mut self) {}

    #[message]
    fn note() {}
}

fn start() -> TestNode<Relay> {
    TestNode::new("n1", ["n1", "n2", "n3"])
}

#[test]
fn they_leave_in_order_and_are_retried_until_they_end() {
    let mut node = start();
    node.request(json!({"type": "forward", "fails": false})).unwrap();

    let sent = node.sent();
    let kinds: Vec<_> = sent.iter().map(|message| message.body.payload["type"].clone()).collect();
    assert_eq!(kinds, ["share", "share", "note"]);

    node.answer(&sent[0], json!({"type": "share_ok"}));
    node.advance(Duration::from_secs(10));

    let retried: Vec<_> = node.sent().iter().map(|message| message.dest.to_string()).collect();
    assert_eq!(retried, ["n3"]);
    assert_eq!(node.logs(), ["a detached call to n3 failed: timeout (0): no reply from n3 within 1s"]);
}

#[test]
fn a_handler_that_is_undone_sends_no_attempt() {
    let mut node = start();
    node.request(json!({"type": "forward", "fails": true})).unwrap_err();
    node.advance(Duration::from_secs(10));

    assert!(node.sent().is_empty());
    assert_eq!(node.logs(), [""; 0]);
}

#[test]
fn no_error_is_definite_after_one_has_left() {
    let error = start().run(async |relay| relay.regret().await).unwrap_err();
    assert!(!error.is_definite(), "{error}");
}
