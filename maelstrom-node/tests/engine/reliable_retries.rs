//! Tests that a reliable message whose handler returns `temporarily-unavailable (11)` is delivered again.

use std::time::Duration;

use maelstrom::{
    Context, Durable, Error, Node, RawMessage, Result,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
    testing::{TestNode, Value, json},
};
use test_support::time::{ms, secs};

const NODES: [&str; 3] = ["n0", "n1", "n2"];

/// Passes each number on to the next node, until the last one stores it.
#[derive(Default)]
struct Relay {
    received: Durable<Vec<u64>>,
}

#[maelstrom::node(not_atomic, durable(received))]
impl Relay {
    #[message(reliable)]
    fn deliver(&mut self, ctx: &Context<Self>, number: u64, padding: String) -> Result<()> {
        if ctx.id().as_str() == "n1" {
            return ctx.peer("n2").deliver(number, padding);
        }
        self.received.push(number);
        Ok(())
    }
}

/// Confirms each transfer with a reliable message of its own.
#[derive(Default)]
struct Branch {
    confirmed: Durable<Vec<u64>>,
}

#[maelstrom::node(not_atomic, durable(confirmed))]
impl Branch {
    #[message(reliable)]
    fn transfer(ctx: &Context<Self>, number: u64, padding: String) -> Result<()> {
        ctx.peer(ctx.sender()).confirm(number, padding)
    }

    #[message(reliable)]
    fn confirm(&mut self, number: u64, _padding: String) {
        self.confirmed.push(number);
    }
}

/// Fails with the error code of a message, until it is opened.
#[derive(Default)]
struct Gate {
    is_open: Durable<bool>,
    handled: Durable<Vec<i64>>,
}

#[maelstrom::node(atomic, durable(is_open, handled))]
impl Gate {
    #[message(reliable)]
    fn pass(&mut self, code: i64) -> Result<()> {
        self.handled.push(code);
        if code == 0 || *self.is_open { Ok(()) } else { Err(Error::new(code.into(), "as told")) }
    }

    #[fallback]
    fn other(&mut self, message: &RawMessage<'_>) -> Result<()> {
        self.pass(message.body.payload.field("code")?)
    }
}

/// Returns the number in the acknowledgement of a batch.
fn acknowledged<N: Node>(node: &mut TestNode<N>, messages: &[Value]) -> Value {
    node.send("n0", json!({"type": "$reliable", "stream": 7, "first": 0, "messages": messages}));
    node.sent().pop().unwrap().body.payload["next"].take()
}

/// Lets time pass, and delivers the messages for which `arrives` returns true, given their receiver.
fn run<N: Node>(nodes: &mut [TestNode<N>; 3], time: Duration, mut arrives: impl FnMut(usize) -> bool) {
    for _ in 0..time.as_millis() / 100 {
        for from in 0..NODES.len() {
            nodes[from].advance(ms(100));

            for message in nodes[from].sent() {
                let to = NODES.iter().position(|name| *name == message.dest.as_str()).unwrap();
                if arrives(to) {
                    nodes[to].send(NODES[from], message.body.payload);
                }
            }
        }
    }
}

#[test]
fn only_error_11_brings_a_message_again() {
    for kind in ["pass", "unknown"] {
        for (code, next, handled) in [(11, 1, vec![0, 11, 0]), (13, 3, vec![0, 0]), (22, 3, vec![0, 0])] {
            let mut gate = TestNode::<Gate>::new("n1", NODES);
            let batch = [0, code, 0].map(|code| json!({"type": kind, "code": code}));

            assert_eq!([acknowledged(&mut gate, &batch), acknowledged(&mut gate, &batch)], [next, next]);

            *gate.state_mut().is_open = true;
            assert_eq!(acknowledged(&mut gate, &batch), 3);
            assert_eq!(*gate.state().handled, handled, "{kind} {code}");
        }
    }
}

#[test]
fn a_relay_with_a_full_queue_loses_no_message() {
    for seed in 0..3 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut nodes = NODES.map(|name| TestNode::<Relay>::new(name, NODES));
        let mut accepted = Vec::new();

        // While n2 is down, first the queue of n1 fills up, and then that of n0.
        for number in 0..24 {
            let padding = "x".repeat(random.random_range(400_000..600_000));
            accepted.extend(nodes[0].context("c1").peer("n1").deliver(number, padding).map(|()| number));

            if random.random_bool(0.1) {
                nodes[random.random_range(0..2)].restart();
            }
            run(&mut nodes, ms(200), |to| to != 2);
        }
        assert!((14..24).contains(&accepted.len()), "seed {seed}: {accepted:?}");

        run(&mut nodes, secs(3), |_| random.random_bool(0.7));
        run(&mut nodes, secs(20), |_| true);
        assert_eq!(*nodes[2].state().received, accepted, "seed {seed}");
    }
}

#[test]
fn two_nodes_with_full_queues_answer_each_other() {
    let mut nodes = NODES.map(|name| TestNode::<Branch>::new(name, NODES));

    let accepted = [(0, "n1"), (1, "n0")].map(|(from, to)| {
        let ctx = nodes[from].context("c1");
        let numbers = (0..).take_while(|number| ctx.peer(to).transfer(*number, "x".repeat(500_000)).is_ok());
        numbers.collect::<Vec<u64>>()
    });
    assert_eq!(accepted.each_ref().map(Vec::len), [8, 8]);

    run(&mut nodes, secs(20), |_| true);
    assert_eq!([0, 1].map(|index| nodes[index].state().confirmed.to_vec()), accepted);
}
