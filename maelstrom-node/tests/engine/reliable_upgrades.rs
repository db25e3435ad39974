//! Tests that a reliable message that its receiver's program can't take waits for one that can.

use std::time::Duration;

use maelstrom::{
    Durable, Error, ErrorCode, Node, Part, RawMessage, Result,
    engine::{Engine, EngineOptions, Output},
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
    storage::Snapshot,
    testing::{TestNode, Value, json},
};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;
use test_support::time::{ms, secs};

const NODES: [&str; 2] = ["n1", "n2"];
const WAITS: &str = "reliable messages from n1 wait, because this program can't take the next one: start a program that can, or let \
                     n1 call `cancel_reliable`";

#[derive(Default)]
struct Old {
    amounts: Durable<Vec<u64>>,
    inner: Part<Inner>,
}

#[maelstrom::node(atomic, durable(amounts), parts(inner: Inner as "inner."))]
impl Old {
    #[message(reliable, deny_unknown_fields)]
    fn credit(&mut self, amount: u8) {
        self.amounts.push(amount.into());
    }

    #[message(reliable)]
    fn refuse() -> Result<()> {
        Err(Error::malformed_request("as told"))
    }

    #[message(reliable)]
    fn explode(_bomb: Bomb) {}

    #[message(reliable)]
    fn keep(_value: Value) {}

    #[message(reliable)]
    fn keep_raw(value: Box<RawValue>) {
        drop(value);
    }
}

#[derive(Default)]
struct Inner;

#[maelstrom::node(atomic)]
impl Inner {
    #[message(reliable)]
    fn add(_number: u8) {}
}

#[derive(Default)]
struct New {
    amounts: Durable<Vec<u64>>,
}

#[maelstrom::node(atomic, durable(amounts))]
impl New {
    #[message(reliable)]
    fn credit(&mut self, amount: u64) {
        self.amounts.push(amount);
    }

    #[message(reliable)]
    fn refund(&mut self, amount: u64, _reason: &str) {
        self.amounts.push(amount);
    }
}

/// Not atomic, and decodes for itself.
#[derive(Default)]
struct Proxy;

#[maelstrom::node]
impl Proxy {
    #[fallback]
    fn any(message: &RawMessage<'_>) -> Result<()> {
        match message.kind() {
            "credit" => message.body.payload.field::<u8>("amount").map(drop),
            "fail" => Err(Error::abort("as told")),
            _ => Err(message.body.payload.not_supported()),
        }
    }
}

#[derive(Debug, Serialize)]
struct Bomb;

impl<'de> Deserialize<'de> for Bomb {
    fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
        panic!("as told")
    }
}

/// The node n2, whose disk outlives its programs.
struct Receiver {
    step: Box<dyn FnMut(&str) -> Output>,
    disk: Snapshot,
    logs: Vec<String>,
    records: usize,
}

impl Receiver {
    fn start<N: Node<Config = ()>>(disk: Snapshot) -> Self {
        let mut engine = Engine::<N>::new((), EngineOptions::new(0).stored(disk.clone()));
        let step = Box::new(move |line: &str| {
            let mut output = Output::default();
            engine.receive_str(Duration::ZERO, line);
            engine.take_output(&mut output);
            output
        });

        let mut receiver = Self { step, disk, logs: Vec::new(), records: 0 };
        receiver.take(&json!({"type": "init", "msg_id": 1, "node_id": "n2", "node_ids": NODES}));
        receiver
    }

    /// Returns the answers to a message from n1.
    fn take(&mut self, body: &Value) -> Vec<Value> {
        let output = (self.step)(&json!({"src": "n1", "dest": "n2", "body": body}).to_string());
        self.disk.apply(&output.writes);
        self.records += output.writes.records().len();
        self.logs.extend(output.logs.iter().map(|line| line.text.clone()));

        output
            .messages()
            .map(|(_, line)| serde_json::from_str::<Value>(line).unwrap()["body"].take())
            .collect()
    }

    fn amounts(&self) -> Vec<u64> {
        self.disk.get("amounts").unwrap().read().unwrap()
    }
}

fn sender() -> TestNode<Proxy> {
    TestNode::new("n1", NODES)
}

fn send_credit(sender: &mut TestNode<Proxy>, amount: u64) {
    sender.context("c1").peer_as::<New>("n2").credit(amount).unwrap();
}

fn send_refund(sender: &mut TestNode<Proxy>, amount: u64, reason: &str) {
    sender.context("c1").peer_as::<New>("n2").refund(amount, reason).unwrap();
}

/// Lets some time pass. Returns when each batch has left, in milliseconds, unless it was lost.
fn run(
    sender: &mut TestNode<Proxy>,
    receiver: &mut Receiver,
    time: Duration,
    mut is_lost: impl FnMut() -> bool,
) -> Vec<u128> {
    let end = sender.now() + time;
    let mut times = Vec::new();

    while let Some(deadline) = sender.deadline().filter(|deadline| *deadline <= end) {
        sender.advance(deadline.saturating_sub(sender.now()));

        while let Some(batch) = sender.sent().pop().filter(|_| !is_lost()) {
            times.push(sender.now().as_millis());
            for answer in receiver.take(&batch.body.payload).into_iter().filter(|_| !is_lost()) {
                sender.send("n2", answer);
            }
        }
    }
    times
}

fn credit(amount: u64) -> Value {
    json!({"type": "credit", "amount": amount})
}

/// Returns whether a program acknowledges a message between two that it knows. If not, it has to stop right before it.
fn takes<N: Node<Config = ()>>(message: &Value) -> bool {
    let mut receiver = Receiver::start::<N>(Snapshot::default());
    let batch =
        json!({"type": "$reliable", "stream": 7, "first": 0, "messages": [credit(1), message, credit(2)]});

    let answers = receiver.take(&batch);
    let is_taken = answers[0]["next"] == 3;
    assert_eq!(
        answers,
        [json!({"type": "$reliable_ack", "stream": 7, "next": if is_taken { 3 } else { 1 }})]
    );

    // As if the acknowledgement was lost.
    let logs = receiver.logs.clone();
    assert_eq!(receiver.take(&batch), answers);
    assert_eq!(receiver.logs, logs);
    assert_eq!(logs.last().is_some_and(|line| line == WAITS), !is_taken, "{logs:?}");
    is_taken
}

#[test]
fn a_message_is_acknowledged_only_if_its_handler_has_begun_or_it_is_optional_and_unknown() {
    for (message, is_taken) in [
        (json!({"type": "refuse"}), true),
        (json!({"type": "inner.add", "number": 1}), true),
        (json!({"type": "refund", "$optional": true}), true),
        (json!({"type": "inner.remove", "$optional": true}), true),
        (json!({"type": "refund"}), false),
        (json!({"type": "inner.remove"}), false),
        (json!({"type": "inner.add", "number": "one"}), false),
        (json!({"type": "credit"}), false),
        (json!({"type": "credit", "$optional": true}), false),
        (json!({"type": "credit", "amount": 1, "note": "new"}), false),
        (json!({"type": "explode", "bomb": null}), false),
        (json!({"type": "$reliable", "stream": 8, "first": 0, "messages": []}), false),
        (json!({}), false),
        (json!(5), false),
    ] {
        assert_eq!(takes::<Old>(&message), is_taken, "{message}");
    }
}

#[test]
fn a_fallback_leaves_a_message_by_its_error_code() {
    for (message, is_taken) in [
        (json!({"type": "fail"}), true),
        (json!({"type": "refund", "$optional": true}), true),
        (json!({"type": "refund"}), false),
        (credit(300), false),
    ] {
        assert_eq!(takes::<Proxy>(&message), is_taken, "{message}");
    }
}

#[test]
fn a_link_that_waits_costs_a_probe_every_two_seconds_and_one_explanation() {
    // The longer message does not fit into a probe.
    for padding in [0, 1_000] {
        let (mut sender, mut receiver) = (sender(), Receiver::start::<Old>(Snapshot::default()));
        send_credit(&mut sender, 1);
        send_refund(&mut sender, 2, &"x".repeat(padding));
        send_credit(&mut sender, 3);

        assert_eq!(run(&mut sender, &mut receiver, ms(100), || false), [0]);
        let records = receiver.records;
        assert_eq!(
            run(&mut sender, &mut receiver, secs(8), || false),
            [300, 800, 1_800, 3_800, 5_800, 7_800]
        );

        let cause = "failed while handling `refund` from n1: not-supported (10): this node has no handler for `refund`";
        assert_eq!(receiver.logs, [cause, WAITS]);
        assert_eq!((receiver.amounts(), receiver.records), (vec![1], records));

        let mut receiver = Receiver::start::<New>(receiver.disk);
        run(&mut sender, &mut receiver, secs(2), || false);
        assert_eq!((receiver.amounts(), sender.deadline()), (vec![1, 2, 3], None));
    }
}

#[test]
fn cancelling_frees_a_link_that_waits() {
    let (mut sender, mut receiver) = (sender(), Receiver::start::<Old>(Snapshot::default()));
    send_credit(&mut sender, 300);
    run(&mut sender, &mut receiver, secs(5), || false);

    assert_eq!(sender.context("c1").cancel_reliable("n2"), 1);
    send_credit(&mut sender, 1);
    run(&mut sender, &mut receiver, secs(1), || false);
    assert_eq!((receiver.amounts(), sender.deadline()), (vec![1], None));
}

#[test]
fn each_message_arrives_once_and_in_order_across_upgrades_rollbacks_and_losses() {
    for seed in 0..50 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let (mut sender, mut receiver) = (sender(), Receiver::start::<Old>(Snapshot::default()));
        let mut amounts = Vec::new();

        for _ in 0..40 {
            match random.random_range(0..8) {
                0 => receiver = Receiver::start::<Old>(receiver.disk),
                1 => receiver = Receiver::start::<New>(receiver.disk),
                2 => sender.restart(),
                3 | 4 => drop(run(&mut sender, &mut receiver, secs(3), || random.random_bool(0.3))),
                _ => {
                    let amount = random.random_range(0..300);
                    if random.random_bool(0.2) {
                        send_refund(&mut sender, amount, "");
                    } else {
                        send_credit(&mut sender, amount);
                    }
                    amounts.push(amount);
                }
            }
            assert!(amounts.starts_with(&receiver.amounts()), "seed {seed}");
        }

        let mut receiver = Receiver::start::<New>(receiver.disk);
        run(&mut sender, &mut receiver, secs(60), || false);
        assert_eq!((receiver.amounts(), sender.deadline()), (amounts, None), "seed {seed}");
    }
}

#[test]
fn a_message_that_no_program_could_decode_is_not_sent() {
    let nested = |levels| (0..levels).fold(json!(1), |inner, _| json!([inner]));
    let sender = sender();
    let ctx = sender.context("c1");
    let peer = ctx.peer_as::<Old>("n2");

    assert_eq!(peer.keep(nested(128)).unwrap_err().code(), ErrorCode::Crash);
    peer.keep(nested(127)).unwrap();
    peer.keep_raw(RawValue::from_string(nested(200).to_string()).unwrap()).unwrap();

    let queue = sender.storage().part("$reliable/to/n2").entries::<Box<RawValue>>(..).unwrap();
    let messages = serde_json::to_string(&queue).unwrap();
    let batch = format!(r#"{{"type":"$reliable","stream":7,"first":0,"messages":{messages}}}"#);

    let mut receiver = TestNode::<Old>::new("n2", NODES);
    receiver.receive_line(format!(r#"{{"src":"n1","dest":"n2","body":{batch}}}"#));
    assert_eq!(receiver.sent()[0].body.payload["next"], 2);
}
