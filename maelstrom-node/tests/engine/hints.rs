//! Tests that hints about likely mistakes are logged once, and not for correct code.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Gossip, future::FutureExt, testing::TestNode};
use serde_json::{Value, json};

use crate::support::Host;

#[maelstrom::protocol]
trait Bell {
    #[message]
    fn ring(&self);
}

#[derive(Default)]
struct Learner;

#[maelstrom::node(protocols(Bell))]
impl Learner {
    #[rpc]
    fn share() {}

    #[rpc]
    fn discard(ctx: &Context<Self>, what: &str) {
        let calls = || ctx.peers(ctx.others()).share();

        match what {
            "call" => drop(ctx.peer("n2").share().retries(1)),
            "calls" => drop(calls()),
            "all" => drop(calls().all()),
            "replies" => drop(calls().replies()),
            "untyped" => drop(ctx.rpc::<Value, _>("n2", &json!({"a": 1, "type": "share"}))),
            "read" => drop(ctx.seq_kv().read_or("sum", 0)),
            "update" => drop(ctx.seq_kv().update("sum", 0, |sum: u64| sum + 1)),
            _ => unreachable!(),
        }
    }

    #[rpc]
    fn cancel(ctx: &Context<Self>) {
        ctx.peer("n2").share().now_or_never();
        ctx.peers(ctx.others()).share().replies().next().now_or_never();
        ctx.seq_kv().update("sum", 0, |sum: u64| sum + 1).now_or_never();

        for size in 0..4 {
            ctx.peers(ctx.others()).share().quorum(size).now_or_never();
        }
    }

    #[rpc]
    async fn prepare(ctx: &Context<Self>, panics: bool) -> maelstrom::Result<()> {
        let call = ctx.peer("n2").share();
        assert!(!panics);

        ctx.sleep(Duration::from_secs(60)).await;
        call.await
    }

    #[rpc]
    fn reply_in(ctx: &Context<Self>, place: &str) {
        if place == "event" {
            ctx.after(Duration::ZERO, LearnerEvent::Wake);
            return;
        }

        ctx.spawn(async |_, ctx| {
            ctx.reply(&json!({"type": "late"}));
            Ok(())
        });
    }

    #[event]
    fn wake(ctx: &Context<Self>) {
        ctx.reply_later(ctx.later::<Value>().1, |payload| payload);
    }

    #[message]
    fn read_ok() {}

    #[message]
    fn note() {}

    #[message]
    async fn note_later(ctx: &Context<Self>) {
        ctx.sleep(Duration::ZERO).await;
    }

    #[message]
    fn answer(ctx: &Context<Self>) {
        ctx.reply(&json!({"type": "answer_ok"}));
    }

    #[message]
    fn answer_with(ctx: &Context<Self>, kind: &str) {
        ctx.reply(&json!({"type": kind}));
    }

    #[message]
    async fn answer_after_sleep(ctx: &Context<Self>, kind: String) {
        ctx.sleep(Duration::ZERO).await;
        ctx.reply(&json!({"type": kind}));
    }

    #[message]
    fn answer_and_defer(ctx: &Context<Self>) {
        ctx.reply(&json!({"type": "answer_ok"}));
        ctx.reply_later(ctx.later::<Value>().1, |payload| payload);
    }

    #[rpc]
    async fn ask(ctx: &Context<Self>) -> maelstrom::Result<()> {
        ctx.peer("n2").share().await
    }

    #[every(100s)]
    fn tick(ctx: &Context<Self>) {
        ctx.reply(&json!({"type": "tick_ok"}));
    }
}

#[maelstrom::handlers]
impl Bell for Learner {
    fn ring(&self) {}
}

/// Returns what a new node logs when it gets a message twice.
fn logged(sender: &str, body: &Value) -> Vec<String> {
    let mut host = Host::<Learner>::ready();
    let line = json!({"src": sender, "dest": "n1", "body": body}).to_string();

    host.engine.receive(Duration::ZERO, line.as_bytes());
    host.engine.receive(Duration::ZERO, line.as_bytes());
    host.at(1);
    host.logs().into_iter().map(str::to_owned).collect()
}

#[test]
fn each_kind_of_unsent_call_is_named_once() {
    let of_peers = ["call", "calls", "all", "replies", "untyped"].map(|what| (what, "share"));

    for (what, kind) in of_peers.into_iter().chain([("read", "read"), ("update", "update")]) {
        let logs = logged("c1", &json!({"type": "discard", "what": what, "msg_id": 2}));

        assert_eq!(logs.len(), 1, "{what}: {logs:?}");
        assert!(logs[0].starts_with(&format!("a call was never sent: `{kind}` ")), "{logs:?}");
    }
}

#[test]
fn a_call_that_has_begun_may_be_dropped() {
    assert_eq!(logged("c1", &json!({"type": "cancel", "msg_id": 2})), [""; 0]);
}

#[test]
fn a_panic_or_a_stop_may_drop_a_call() {
    let logs = logged("c1", &json!({"type": "prepare", "panics": true}));
    assert!(!logs.concat().contains("never sent"), "{logs:?}");

    let mut host = Host::<Learner>::ready();
    host.body(r#"{"type":"prepare","panics":false,"msg_id":2}"#);
    host.engine.shutdown(Duration::ZERO);
    host.at(2_000);

    assert!(host.engine.outcome().is_some());
    assert!(!host.logs().concat().contains("never sent"), "{:?}", host.logs());
}

#[test]
fn a_request_to_a_one_way_handler_is_named_once() {
    for kind in ["note", "note_later", "ring"] {
        let logs = logged("c1", &json!({"type": kind, "msg_id": 2}));

        assert_eq!(logs.len(), 1, "{kind}: {logs:?}");
        assert!(logs[0].starts_with(&format!("a request gets no reply: `{kind}` ")), "{logs:?}");
    }
}

#[test]
fn a_reply_without_a_request_is_named_once() {
    for place in ["task", "event"] {
        let logs = logged("c1", &json!({"type": "reply_in", "place": place, "msg_id": 2}));

        assert_eq!(logs.len(), 1, "{place}: {logs:?}");
        assert!(logs[0].starts_with("a reply was dropped: ") && logs[0].contains("reply_later"), "{logs:?}");
    }
    assert_eq!(logged("c1", &json!({"type": "answer"})), [""; 0]);
}

#[test]
fn a_reply_in_a_timer_is_named() {
    let mut host = Host::<Learner>::ready();
    host.at(100_000);

    let [line] = host.logs()[..] else { panic!("{:?}", host.logs()) };
    assert!(line.starts_with("a reply was dropped: `ctx.reply` has no request"), "{line}");
}

#[test]
fn a_reply_that_the_sender_of_a_one_way_message_may_miss_is_named_once() {
    let cases = [
        ("n2", "read_ok", "an acknowledgement"),
        ("n2", "ring", "an acknowledgement"),
        ("n2", "pong", "a reply"),
        ("proxy1", "answer_ok", "a reply"),
    ];

    for handler in ["answer_with", "answer_after_sleep"] {
        for (sender, kind, what) in cases {
            let logs = logged(sender, &json!({"type": handler, "kind": kind}));

            assert_eq!(logs.len(), 1, "{handler}, {kind}: {logs:?}");
            assert!(logs[0].starts_with(&format!("{what} was dropped: `{handler}` ")), "{logs:?}");
        }
    }
}

#[test]
fn a_handler_may_serve_requests_and_one_way_messages() {
    for sender in ["c1", "n2"] {
        for kind in ["answer", "share"] {
            let is_request_of_client = (sender, kind) == ("c1", "share");

            assert_eq!(logged(sender, &json!({"type": kind})).len(), usize::from(is_request_of_client));
            assert_eq!(logged(sender, &json!({"type": kind, "msg_id": 2})), [""; 0]);
        }
    }
}

#[test]
fn a_deferred_second_reply_is_named() {
    let logs = logged("c1", &json!({"type": "answer_and_defer", "msg_id": 2}));
    let expected = "dropped a second reply to c1: a request has only one. An `#[rpc]` replies with its return value, so it needs no `ctx.reply`";

    assert_eq!(logs, [expected; 2]);
}

#[test]
fn a_reply_of_another_node_is_named_and_a_duplicate_is_not() {
    for (sender, expected) in [("n2", 0), ("n3", 1)] {
        let mut host = Host::<Learner>::ready();
        let call: Value = serde_json::from_str(&host.body(r#"{"type":"ask","msg_id":2}"#)[0]).unwrap();

        let body = json!({"type": "share_ok", "in_reply_to": call["body"]["msg_id"]});
        let line = json!({"src": sender, "dest": "n1", "body": body}).to_string();
        host.engine.receive(Duration::ZERO, line.as_bytes());
        host.engine.receive(Duration::ZERO, line.as_bytes());
        host.at(1);

        let logs = host.logs();
        assert_eq!(logs.len(), expected, "{logs:?}");
        assert!(
            logs.iter().all(|line| line.contains("it came from n3, but the call went to n2")),
            "{logs:?}"
        );
    }
}

#[test]
fn a_handler_for_a_reply_is_named_once() {
    for kind in ["read_ok", "ring"] {
        let logs = logged("lin-kv", &json!({"type": kind, "in_reply_to": 2}));

        assert_eq!(logs.len(), 1, "{kind}: {logs:?}");
        assert!(logs[0].starts_with(&format!("a reply does not reach a handler: `{kind}` ")), "{logs:?}");
    }

    assert_eq!(logged("n2", &json!({"type": "share_ok", "in_reply_to": 2})), [""; 0]);
    assert_eq!(logged("n2", &json!({"type": "read_ok"})), [""; 0]);
}

#[test]
fn a_sender_that_does_not_wait_causes_no_hint() {
    assert_eq!(logged("c1", &json!({"type": "note"})), [""; 0]);
    assert_eq!(logged("c1", &json!({"type": "answer", "msg_id": 2})), [""; 0]);
    assert_eq!(logged("_INBOX.7", &json!({"type": "note", "msg_id": 2})), [""; 0]);
}

#[test]
fn the_log_of_a_unit_test_has_a_lost_acknowledgement() {
    let mut node = TestNode::<Learner>::new("n1", ["n1", "n2"]);
    node.send("n2", json!({"type": "answer_with", "kind": "read_ok"}));

    assert!(node.logs()[0].starts_with("an acknowledgement was dropped: `answer_with` "));
}

#[test]
fn the_log_of_a_unit_test_has_no_hints() {
    let mut node = TestNode::<Learner>::new("n1", ["n1", "n2"]);
    node.request(json!({"type": "discard", "what": "call"})).unwrap();
    node.send("n2", json!({"type": "answer_with", "kind": "pong"}));

    assert_eq!(node.logs(), [""; 0]);
}

#[derive(Default)]
struct Sets {
    listed: Gossip<BTreeSet<u8>>,
    _unlisted: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(listed))]
impl Sets {}

#[test]
fn an_unlisted_gossip_is_named_at_the_start() {
    let mut host = Host::<Sets>::new();
    host.line(crate::support::INIT);

    let [line] = host.logs()[..] else { panic!("{:?}", host.logs()) };
    assert!(line.starts_with("a field never gossips: ") && line.contains("BTreeSet<u64>"), "{line}");
}
