//! `#[message(reliable)]`, between nodes whose messages the test carries. The workbench's test `reliable` has the faults.

use std::{cell::RefCell, collections::BTreeMap};

use maelstrom::{
    Context, Error, ErrorCode, Message, Node, Part, Result,
    driver_api::untyped,
    engine::EngineOptions,
    storage::{Batch, Snapshot},
    testing::{TestNode, Value, json},
};
use test_support::time::ms;

use crate::support::{Host, INIT};

const NODES: [&str; 3] = ["n1", "n2", "n3"];

#[derive(Default)]
struct Notes {
    /// Each with its sender.
    handled: Vec<String>,
    inner: Part<Inner>,
}

#[maelstrom::node(parts(inner: Inner as "inner."), handlers(more))]
impl Notes {
    #[rpc]
    fn tell(&self, ctx: &Context<Self>, to: Vec<String>, texts: Vec<String>) -> Result<()> {
        texts.iter().try_for_each(|text| ctx.peers(&to).note(text))
    }

    #[message(reliable)]
    fn note(&mut self, ctx: &Context<Self>, text: &str) -> Result<()> {
        self.handled.push(format!("{}: {text}", ctx.sender()));

        match text {
            "fail" => Err(Error::abort("as told")),
            "panic" => panic!("as told"),
            "ping" => ctx.peer(ctx.sender()).note("pong"),
            _ => Ok(()),
        }
    }

    #[message(reliable)]
    fn pairs(&self, _pairs: BTreeMap<(u8, u8), u8>) {}
}

mod more {
    use super::Notes;

    #[maelstrom::handlers]
    impl Notes {
        #[message(reliable)]
        pub(super) fn count(&mut self) {
            let inner = self.inner.borrow().numbers.clone();
            self.handled.push(format!("inner has {inner:?}"));
        }
    }
}

#[derive(Default)]
struct Inner {
    numbers: Vec<u64>,
}

#[maelstrom::node]
impl Inner {
    #[message(reliable)]
    fn add(&mut self, number: u64) {
        self.numbers.push(number);
    }
}

/// Another role, which has no reliable handler of its own until it is upgraded.
#[derive(Default)]
struct Patient {
    numbers: RefCell<Vec<u64>>,
}

#[maelstrom::node]
impl Patient {
    #[rpc]
    async fn later(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.sleep(ms(10)).await;
        ctx.peer_as::<Notes>("n2").note("late")
    }

    #[message]
    fn add(&self, number: u64) {
        self.numbers.borrow_mut().push(number);
    }
}

fn node(name: &str) -> TestNode<Notes> {
    TestNode::new(name, NODES)
}

fn tell(sender: &mut TestNode<Notes>, to: &[&str], texts: &[&str]) -> Result<Value> {
    sender.request(json!({"type": "tell", "to": to, "texts": texts}))
}

fn give<N: Node>(receiver: &mut TestNode<N>, messages: &[Message<Value>]) {
    for message in messages {
        receiver.send(message.src.clone(), &message.body.payload);
    }
}

/// Carries messages between two nodes until there are none. Returns their number.
fn settle<A: Node, B: Node>(a: &mut TestNode<A>, b: &mut TestNode<B>) -> usize {
    let mut count = 0;
    loop {
        let (from_a, from_b) = (a.sent(), b.sent());
        if from_a.is_empty() && from_b.is_empty() {
            return count;
        }

        count += from_a.len() + from_b.len();
        give(b, &from_a);
        give(a, &from_b);
    }
}

fn batch(messages: Value) -> Value {
    json!({"type": "$reliable", "stream": 7, "first": 0, "messages": messages})
}

#[test]
fn the_wire_and_the_storage_have_the_documented_formats() {
    let (mut sender, mut receiver) = (node("n1"), node("n2"));
    tell(&mut sender, &["n2"], &["a", "b"]).unwrap();

    let sent = sender.sent();
    let stream = &sent[0].body.payload["stream"];
    let messages = json!([{"type": "note", "text": "a"}, {"type": "note", "text": "b"}]);
    assert_eq!(sent.len(), 1);
    assert_eq!(
        sent[0].body.payload,
        json!({"type": "$reliable", "stream": stream, "first": 0, "messages": messages})
    );

    give(&mut receiver, &sent);
    let answers = receiver.sent();
    assert_eq!(answers[0].body.payload, json!({"type": "$reliable_ack", "stream": stream, "next": 2}));
    give(&mut sender, &answers);

    let writes =
        |node: &mut TestNode<Notes>| serde_json::from_str::<Value>(&node.writes().to_string()).unwrap();
    let parts = json!(["part", "$durable/parts", ["put", "", {"inner": "part"}]]);
    assert_eq!(writes(&mut receiver), json!([parts, ["part", "$reliable/from", ["put", "n1", [stream, 2]]]]));
    assert_eq!(
        writes(&mut sender),
        json!([
            parts,
            ["part", "$reliable/to", ["put", "n2", stream]],
            ["part", "$reliable/to/n2", ["append", messages[0]]],
            ["part", "$reliable/to/n2", ["append", messages[1]]],
            ["part", "$reliable/to/n2", ["drop_prefix", 2]],
        ])
    );
}

#[test]
fn what_is_sent_while_a_batch_is_in_flight_leaves_together_and_then_all_is_silent() {
    let (mut sender, mut receiver) = (node("n1"), node("n2"));
    for text in ["a", "b", "c"] {
        tell(&mut sender, &["n2"], &[text]).unwrap();
    }

    assert_eq!(settle(&mut sender, &mut receiver), 4);
    assert_eq!(receiver.state().handled, ["n1: a", "n1: b", "n1: c"]);
    assert_eq!((sender.deadline(), receiver.deadline()), (None, None));
}

#[test]
fn a_second_acknowledgement_causes_no_second_batch() {
    let (mut sender, mut receiver) = (node("n1"), node("n2"));
    tell(&mut sender, &["n2"], &["a"]).unwrap();
    sender.advance(ms(300));
    tell(&mut sender, &["n2"], &["b"]).unwrap();

    give(&mut receiver, &sender.sent());
    let answers = receiver.sent();
    give(&mut sender, &answers);

    assert_eq!((answers.len(), sender.sent().len()), (2, 1));
    assert_eq!(receiver.state().handled, ["n1: a"]);
}

#[test]
fn a_peer_that_is_away_gets_few_short_batches_and_then_everything() {
    let (mut sender, mut receiver) = (node("n1"), node("n2"));
    let long = "x".repeat(30_000);
    tell(&mut sender, &["n2"], &[long.as_str(); 10]).unwrap();

    let mut batches = Vec::new();
    while sender.now() < ms(7_000) {
        let length = sender.sent()[0].body.payload["messages"].as_array().unwrap().len();
        batches.push((sender.now().as_millis(), length));
        sender.advance(sender.deadline().unwrap().saturating_sub(sender.now()));
    }
    assert_eq!(batches, [(0, 2), (300, 2), (800, 2), (1_800, 0), (3_800, 0), (5_800, 0)]);

    settle(&mut sender, &mut receiver);
    assert_eq!((receiver.state().handled.len(), sender.deadline()), (10, None));
}

#[test]
fn a_full_queue_refuses_a_message_for_all_receivers_until_it_is_acknowledged() {
    let (mut sender, mut receiver) = (node("n1"), node("n2"));
    let long = "x".repeat(1_000_000);
    tell(&mut sender, &["n2"], &[long.as_str(); 3]).unwrap();

    let twice = tell(&mut sender, &["n3", "n2", "n2"], &[&long]).unwrap_err();
    assert_eq!(twice.code(), ErrorCode::TemporarilyUnavailable);
    assert!(twice.text().starts_with("the queue of reliable messages to n2 is full"), "{twice}");

    tell(&mut sender, &["n2"], &[&long]).unwrap();
    sender.restart();
    assert!(tell(&mut sender, &["n3", "n2"], &[&long]).is_err());
    assert_eq!(sender.storage().part("$reliable/to").keys(), ["n2"]);

    settle(&mut sender, &mut receiver);
    assert_eq!(receiver.state().handled.len(), 4);
    tell(&mut sender, &["n3", "n2"], &[&long]).unwrap();
}

#[test]
fn a_message_that_can_never_be_sent_is_an_error() {
    let mut sender = node("n1");
    let too_long = sender.context("c1").peer("n2").note(&"x".repeat(1 << 20)).unwrap_err();
    let not_json = sender.context("c1").peer("n2").pairs([((1, 2), 3)].into()).unwrap_err();

    assert_eq!((too_long.code(), not_json.code()), (ErrorCode::Abort, ErrorCode::Crash));
    assert_eq!((sender.sent(), sender.deadline()), (Vec::new(), None));
}

#[test]
fn cancelled_messages_are_not_resent_and_later_ones_arrive() {
    let (mut sender, mut receiver) = (node("n1"), node("n2"));
    tell(&mut sender, &["n2"], &["a"]).unwrap();
    settle(&mut sender, &mut receiver);
    tell(&mut sender, &["n2"], &["b", "c"]).unwrap();
    let late = sender.sent();

    assert_eq!(sender.context("c1").cancel_reliable("n2"), 2);
    assert_eq!(sender.deadline(), None);

    sender.restart();
    tell(&mut sender, &["n2"], &["d"]).unwrap();
    settle(&mut sender, &mut receiver);
    give(&mut receiver, &late);
    assert_eq!(receiver.state().handled, ["n1: a", "n1: d"]);
}

#[test]
fn restarts_with_storage_neither_lose_nor_repeat_a_message() {
    let (mut sender, mut receiver) = (node("n1"), node("n2"));
    tell(&mut sender, &["n2"], &["a"]).unwrap();
    give(&mut receiver, &sender.sent());
    receiver.sent();
    tell(&mut sender, &["n2"], &["b"]).unwrap();

    sender.restart();
    receiver.restart();
    settle(&mut sender, &mut receiver);
    assert_eq!(receiver.state().handled, ["n1: b"]);
}

#[test]
fn a_late_batch_of_a_sender_that_has_lost_its_storage_is_ignored() {
    let (mut earlier, mut receiver) = (node("n1"), node("n2"));
    tell(&mut earlier, &["n2"], &["a"]).unwrap();
    settle(&mut earlier, &mut receiver);
    tell(&mut earlier, &["n2"], &["late"]).unwrap();

    let mut sender = TestNode::<Notes>::with_seed((), 1, "n1", NODES);
    tell(&mut sender, &["n2"], &["b"]).unwrap();
    settle(&mut sender, &mut receiver);
    give(&mut receiver, &earlier.sent());
    tell(&mut sender, &["n2"], &["c"]).unwrap();
    settle(&mut sender, &mut receiver);

    assert_eq!(receiver.state().handled, ["n1: a", "n1: b", "n1: c"]);
}

#[test]
fn a_sender_that_is_behind_its_receiver_begins_a_new_stream() {
    let (mut earlier, mut receiver) = (node("n1"), node("n2"));
    tell(&mut earlier, &["n2"], &["a", "b"]).unwrap();
    settle(&mut earlier, &mut receiver);

    // With the same seed it has the same stream.
    let mut sender = node("n1");
    tell(&mut sender, &["n2"], &["c"]).unwrap();
    settle(&mut sender, &mut receiver);

    assert_eq!(receiver.state().handled, ["n1: a", "n1: b", "n1: c"]);
}

#[test]
fn a_handler_that_fails_or_panics_has_handled_its_message() {
    let (mut sender, mut receiver) = (node("n1"), node("n2").allow_failures());
    tell(&mut sender, &["n2"], &["fail", "panic", "ping"]).unwrap();
    settle(&mut sender, &mut receiver);

    assert_eq!(receiver.state().handled, ["n1: fail", "n1: panic", "n1: ping"]);
    assert_eq!(sender.state().handled, ["n2: pong"]);
    assert_eq!(
        receiver.logs(),
        [
            "failed while handling `note` from n1: abort (14): as told",
            "panicked while handling `note` from n1: as told"
        ]
    );
    assert_eq!(sender.deadline(), None);
}

#[test]
fn a_malformed_batch_or_acknowledgement_is_logged_and_changes_nothing() {
    let mut receiver = node("n2");
    for body in [
        json!({"type": "$reliable"}),
        json!({"type": "$reliable", "stream": 1, "first": -1, "messages": []}),
        batch(json!({})),
        batch(json!(vec![0; 1 << 20])),
        json!({"type": "$reliable_ack", "stream": "a", "next": 1}),
    ] {
        receiver.send("n1", &body);
        assert!(receiver.logs()[0].starts_with("failed while handling `$reliable"));
    }
    receiver.send("n1", json!({"type": "$reliable_ack", "stream": 1, "next": u64::MAX}));

    assert!(receiver.sent().is_empty() && receiver.writes().is_empty());
}

#[test]
fn cursors_of_strangers_are_limited() {
    let mut receiver = node("n2");
    for number in 0..300 {
        receiver.send(format!("{number:04096}"), batch(json!([])));
    }
    assert_eq!(receiver.sent().len(), 256);

    receiver.restart();
    receiver.send("n9", batch(json!([])));
    receiver.send("n1", batch(json!([])));
    assert_eq!(receiver.sent().iter().map(|message| message.dest.as_str()).collect::<Vec<_>>(), ["n1"]);
}

#[test]
fn an_unreadable_queue_fails_init() {
    let mut stored = Snapshot::default();
    stored.apply(&r#"[["part","$reliable/to",["put","n2","x"]]]"#.parse::<Batch>().unwrap());
    let mut host = Host::<Notes>::with_options(EngineOptions::new(0).stored(stored));

    assert!(host.line(INIT)[0].contains("restoring the queues of reliable messages"));
    assert!(matches!(host.engine.outcome(), Some(Err(_))));
}

#[test]
fn a_node_and_its_parts_and_modules_share_one_order() {
    let (mut sender, mut receiver) = (node("n1"), node("n2"));
    let ctx = sender.context("c1");
    ctx.peer("n2").inner().add(1).unwrap();
    ctx.peer("n2").more().count().unwrap();
    sender.state().inner.ctx().peer("n2").add(2).unwrap();
    ctx.peer("n2").note("a").unwrap();
    ctx.peer("n2").more().count().unwrap();

    assert_eq!(settle(&mut sender, &mut receiver), 2);
    assert_eq!(receiver.state().handled, ["inner has [1]", "n1: a", "inner has [1, 2]"]);
}

#[test]
fn a_task_of_another_role_sends_reliably() {
    let (mut sender, mut receiver) = (TestNode::<Patient>::new("p1", ["p1", "n2"]), node("n2"));
    sender.start_request("c1", json!({"type": "later"}));
    sender.advance(ms(10));
    assert_eq!(sender.sent().len(), 1);

    sender.advance(ms(300));
    settle(&mut sender, &mut receiver);
    assert_eq!(receiver.state().handled, ["p1: late"]);
    assert_eq!(sender.deadline(), None);
}

#[test]
fn a_version_whose_handler_is_plain_acknowledges() {
    let (mut sender, mut receiver) = (node("n1"), TestNode::<Patient>::new("n2", NODES));
    sender.context("c1").peer_as::<Inner>("n2").add(4).unwrap();
    settle(&mut sender, &mut receiver);

    assert_eq!((receiver.state().numbers.take(), sender.deadline()), (vec![4], None));
}

#[test]
fn a_node_sends_to_itself_through_the_network() {
    let mut alone = node("n1");
    tell(&mut alone, &["n1"], &["ping"]).unwrap();
    assert!(alone.state().handled.is_empty());

    while alone.deadline().is_some() {
        let sent = alone.sent();
        give(&mut alone, &sent);
    }
    assert_eq!(alone.state().handled, ["n1: ping", "n1: pong"]);
}

#[test]
fn a_client_sends_a_plain_message_which_is_handled_each_time() {
    let mut receiver = node("n2");
    receiver.send("c7", json!({"type": "note", "text": "a"}));
    receiver.send("c7", json!({"type": "note", "text": "a"}));
    receiver.run(async |client| client.inner().add(1)).unwrap();

    assert_eq!(receiver.state().handled, ["c7: a", "c7: a"]);
    assert_eq!(receiver.state().inner.borrow().numbers, [1]);
    assert!(receiver.sent().is_empty() && receiver.writes().is_empty());
}

#[test]
fn the_model_checker_sees_what_is_not_stored() {
    let hashes_after = |timeouts: &[u64], now: u64| {
        let mut host = Host::<Notes>::with_options(EngineOptions::new(0).fingerprints(false));
        host.line(INIT);
        host.body(r#"{"type":"tell","to":["n2"],"texts":["a"]}"#);
        for time in timeouts {
            host.at(*time);
        }
        untyped(&host.engine).hash_runtime(ms(now)).unwrap()
    };

    // Both time out in 300 ms, but the second then pauses for longer.
    let (first, second) = (hashes_after(&[], 0), hashes_after(&[300], 500));
    assert_eq!(first.storage, second.storage);
    assert_ne!(first.pending, second.pending);
    assert_ne!(first.pending, hashes_after(&[], 100).pending);
}

#[test]
fn the_timeout_follows_the_round_trip_up_and_down_except_in_the_model_checker() {
    let timeout_after = |options: EngineOptions, round_trips: &[u64]| {
        let tell = r#"{"type":"tell","to":["n2"],"texts":["a"]}"#;
        let mut host = Host::<Notes>::with_options(options);
        let mut now = 10_000;

        host.line(INIT);
        host.at(now);

        for (next, round_trip) in (1..).zip(round_trips) {
            let sent: Value = serde_json::from_str(host.body(tell).last().unwrap()).unwrap();
            let body = json!({"type": "$reliable_ack", "stream": sent["body"]["stream"], "next": next});

            now += round_trip;
            host.at(now);
            host.line(json!({"src": "n2", "dest": "n1", "body": body}).to_string());
        }

        host.body(tell);
        host.engine.deadline().unwrap().saturating_sub(ms(now))
    };

    assert_eq!(timeout_after(EngineOptions::new(0), &[280, 280]), ms(420));
    assert_eq!(timeout_after(EngineOptions::new(0), &[280, 280, 10, 10]), ms(300));

    // Round trips are in no fingerprint, so they must have no effect.
    assert_eq!(timeout_after(EngineOptions::new(0).fingerprints(false), &[280, 280]), ms(300));
}
