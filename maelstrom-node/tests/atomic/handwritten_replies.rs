//! Tests that a payload with an `in_reply_to` leaves an atomic node only as the answer to a request that its `#[fallback]`
//! has received.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{
    Context, Durable, RawMessage, Result,
    engine::Output,
    rand::{RngExt, SeedableRng, rngs::ChaCha8Rng},
};
use serde_json::{Value, json};

use crate::support::Machine;

#[derive(Default)]
struct Proxy {
    forwarded: Durable<u64>,
}

#[maelstrom::node(atomic, durable(forwarded))]
impl Proxy {
    #[rpc(reply(forwarded))]
    fn forward(&mut self, ctx: &Context<Self>, to: &str, payload: Value) -> u64 {
        ctx.send(to, &payload);
        *self.forwarded += 1;
        *self.forwarded
    }

    /// Leaves its request open, but to the runtime.
    #[rpc]
    async fn watch(ctx: &Context<Self>) {
        ctx.sleep(Duration::from_secs(60)).await;
    }

    #[fallback]
    fn other(ctx: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        if message.kind() == "answered" {
            ctx.reply(&json!({"type": "answered_ok"}));
        }
        message.body.payload.field::<Option<u8>>("number").map(drop)
    }
}

fn request(machine: &mut Machine, sender: &str, msg_id: u64, kind: &str) {
    let line = json!({"src": sender, "dest": "n1", "body": {"type": kind, "msg_id": msg_id}});
    machine.engine.receive_str(machine.now, &line.to_string());
}

/// Returns whether a forwarded reply leaves the node. Its handler has to succeed either way.
fn is_sent(machine: &mut Machine, to: &str, request: u64) -> bool {
    let payload = json!({"type": "by_hand", "in_reply_to": request});
    let body = json!({"type": "forward", "msg_id": 0, "to": to, "payload": payload});
    machine.engine.receive_str(machine.now, &json!({"src": "c9", "dest": "n1", "body": body}).to_string());

    let mut output = Output::default();
    machine.engine.take_output(&mut output);

    let (receiver, last) = output.messages().last().unwrap();
    assert!(receiver.as_str() == "c9" && last.contains("forward_ok") && output.failures.is_empty(), "{last}");
    output.messages().any(|(receiver, line)| receiver.as_str() == to && line.contains("by_hand"))
}

#[test]
fn a_handwritten_reply_is_sent_once_for_each_open_request_of_the_fallback() {
    for seed in 0..30 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let (mut machine, mut open) = (Machine::new::<Proxy>(), BTreeSet::new());

        for _ in 0..100 {
            let (node, id) = (["c1", "c2", "n2"][random.random_range(0..3)], random.random_range(0..4));

            match random.random_range(0..20) {
                0 => {
                    machine.restart();
                    open.clear();
                }
                1..4 => request(&mut machine, node, id, "watch"),
                4..7 => {
                    request(&mut machine, node, id, "answered");
                    open.remove(&(node, id));
                }
                7..13 => {
                    request(&mut machine, node, id, "deferred");
                    open.insert((node, id));
                }
                _ => assert_eq!(is_sent(&mut machine, node, id), open.remove(&(node, id)), "seed {seed}"),
            }
        }
    }
}

#[test]
fn only_unanswered_requests_count_against_the_limit() {
    const LIMIT: u64 = 1 << 16;
    let mut machine = Machine::new::<Proxy>();

    for id in 0..LIMIT - 1 {
        request(&mut machine, "c1", id, "deferred");
    }
    for id in 0..10 {
        request(&mut machine, "c2", id, "answered");
    }
    for id in 0..2 {
        request(&mut machine, "c3", id, "deferred");
    }

    assert_eq!([0, 1].map(|id| is_sent(&mut machine, "c1", id)), [false, true]);
}
