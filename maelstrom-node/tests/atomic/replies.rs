//! Reply callbacks and awaited `Later`s in transactions and in fingerprints.

use maelstrom::{
    Context, Durable, Error, Handle, Reply, Result,
    engine::EngineOptions,
    testing::{TestNode, Value},
};
use serde_json::json;

use crate::support::{Machine, SECOND};

#[derive(Debug, Default, Hash)]
struct Ledger {
    total: Durable<u64>,
    waiting: Vec<Reply<u64>>,
}

#[maelstrom::node(atomic, durable(total), volatile(waiting))]
impl Ledger {
    #[rpc(reply(amount))]
    fn take(&mut self) -> u64 {
        std::mem::take(&mut *self.total)
    }

    #[message]
    fn thank() {}

    #[rpc]
    fn collect(&mut self, ctx: &Context<Self>, fails: bool) -> Result<()> {
        ctx.peer("n2").take().retries(1).on_reply(|node, ctx, reply| {
            *node.total += reply.unwrap_or(1);
            ctx.peer(ctx.sender()).thank();

            if *node.total > 100 { Err(Error::abort("too much")) } else { Ok(()) }
        });

        if fails { Err(Error::abort("no")) } else { Ok(()) }
    }

    #[rpc(reply(value))]
    async fn wait(node: &Handle<Self>, ctx: &Context<Self>, sleeps: bool) -> Result<u64> {
        let (reply, later) = ctx.later();
        node.with(|ledger| ledger.waiting.push(reply));

        if sleeps {
            ctx.sleep(SECOND).await;
        }
        later.await
    }

    #[rpc]
    fn release(&mut self, value: u64, fails: bool) -> Result<()> {
        self.waiting.remove(0).send(value);

        if fails { Err(Error::abort("no")) } else { Ok(()) }
    }

    #[rpc]
    fn reorder(&mut self, swaps: bool) {
        if swaps {
            self.waiting.reverse();
        }
    }
}

fn kinds(node: &mut TestNode<Ledger>) -> Vec<Value> {
    node.sent().iter().map(|message| message.body.payload["type"].clone()).collect()
}

#[test]
fn a_callback_is_a_transaction_also_after_a_retry() {
    for (amount, total, sent) in [(5, 5, vec!["thank"]), (500, 0, vec![])] {
        let mut node = TestNode::<Ledger>::new("n1", ["n1", "n2"]);
        node.request(json!({"type": "collect", "fails": false})).unwrap();
        node.advance(SECOND * 3 / 2);

        let attempts = node.sent();
        assert_eq!(attempts.len(), 2);
        node.answer(&attempts[1], json!({"type": "take_ok", "amount": amount}));

        assert_eq!(*node.state().total, total);
        assert_eq!(kinds(&mut node), sent);
    }
}

#[test]
fn a_handler_that_is_undone_sends_nothing_and_runs_no_callback() {
    let mut node = TestNode::<Ledger>::new("n1", ["n1", "n2"]);
    node.request(json!({"type": "collect", "fails": true})).unwrap_err();
    node.advance(10 * SECOND);

    assert_eq!(kinds(&mut node), [""; 0]);
    assert_eq!(*node.state().total, 0);
}

#[test]
fn an_awaited_later_gets_only_a_committed_value() {
    let undone =
        json!({"type": "error", "code": 13, "text": "the handler that completed the `Reply` was undone"});

    for (fails, expected) in [(false, json!({"type": "wait_ok", "value": 7})), (true, undone)] {
        for sleeps in [false, true] {
            let mut machine = Machine::new::<Ledger>();
            let wait = machine.send(json!({"type": "wait", "sleeps": sleeps}));
            machine.call(json!({"type": "release", "value": 7, "fails": fails}));
            machine.wait(SECOND);

            assert_eq!(machine.replies[&wait], expected);
        }
    }
}

/// Returns the hashes after two handlers have begun to sleep with a `Later` each, and a further request.
fn hashes_after(step: u64, request: Value) -> impl PartialEq + std::fmt::Debug {
    let mut machine = Machine::with_options::<Ledger>(EngineOptions::new(0).fingerprints(false));
    for waiter in [1, 2] {
        machine.engine.begin_observed_step(waiter, 0);
        machine.send(json!({"type": "wait", "sleeps": true}));
    }

    machine.engine.begin_observed_step(step, 0);
    machine.call(request);
    (machine.engine.hash_state(), machine.engine.hash_runtime(machine.now).unwrap())
}

#[test]
fn a_value_that_is_not_yet_awaited_distinguishes_states() {
    let after = |value| hashes_after(value, json!({"type": "release", "value": value, "fails": false}));

    assert_eq!(after(3), after(3));
    assert_ne!(after(3), after(4));
}

#[test]
fn the_handler_that_a_reply_belongs_to_distinguishes_states() {
    let after = |step, swaps| hashes_after(step, json!({"type": "reorder", "swaps": swaps}));

    assert_eq!(after(3, false), after(4, false));
    assert_ne!(after(3, false), after(3, true));
}
