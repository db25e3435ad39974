//! Reads, timers and waiters in parts, modules and protocols.

use maelstrom::{
    Context, DurableMap, DurableTimers, Error, ErrorCode, Handle, Part, Result, storage::Key,
    testing::TestNode,
};
use serde_json::json;

use crate::support::{Machine, SECOND, keyed};

#[derive(Default)]
struct Leases<K> {
    held: DurableMap<K, ()>,
    ends: DurableTimers<K>,
}

#[maelstrom::node(atomic, durable(held, ends(on_due = expire)))]
impl<K: Key + Default> Leases<K> {
    #[rpc]
    fn hold(&mut self, ctx: &Context<Self>, key: K) {
        self.held.insert(key.clone(), ());
        self.ends.after(ctx, key, SECOND);
    }

    #[rpc(reply(is_free))]
    async fn watch(node: &Handle<Self>, key: K) -> bool {
        node.until_entry(9 * SECOND, |leases| &leases.held, key, |held| held.is_none()).await
    }

    #[rpc(reply(count))]
    fn count(&self) -> usize {
        self.held.len()
    }

    #[rpc(reply(count))]
    async fn ask(ctx: &Context<Self>, kind: String) -> Result<usize> {
        let middle = ctx.peer_as::<Middle>("n2");
        let call = match kind.as_str() {
            "same_part" => ctx.peer("n2").count(),
            "own" => middle.own(),
            "in_part" => middle.leases().count(),
            "in_module" => middle.module().in_module(),
            "in_protocol" => middle.in_protocol(),
            "with_context" => middle.with_context(),
            "mutably" => middle.mutably(),
            _ => ctx.peer_as::<dyn Counting>("n2").in_protocol(),
        };

        call.retries(1)
            .await
            .or_else(|error| if error.code() == ErrorCode::KeyDoesNotExist { Ok(0) } else { Err(error) })
    }

    #[event]
    fn expire(&mut self, key: K) {
        self.held.remove(&key);
    }
}

#[maelstrom::protocol]
trait Counting {
    #[rpc(reply(count), alias = "aliased")]
    fn in_protocol(&self) -> usize;

    #[rpc(reply(count))]
    fn mutably(&self) -> usize;
}

#[derive(Default)]
struct Middle {
    leases: Part<Leases<u8>>,
}

#[maelstrom::node(atomic, parts(leases: Leases<u8> as "leases."), handlers(module), protocols(Counting))]
impl Middle {
    #[rpc(reply(count))]
    fn own(&self) -> usize {
        self.leases.borrow().count()
    }

    #[rpc(reply(count))]
    fn with_context(&self, _ctx: &Context<Self>) -> usize {
        self.own()
    }

    #[rpc]
    fn false_read(&self) {
        self.leases.borrow_mut().held.clear();
    }

    #[rpc]
    fn reset(&mut self) {
        *self = Self::default();
    }
}

#[maelstrom::handlers]
impl Counting for Middle {
    fn in_protocol(&self) -> usize {
        self.own()
    }

    fn mutably(&mut self) -> usize {
        self.own()
    }
}

mod module {
    use super::Middle;

    #[maelstrom::handlers]
    impl Middle {
        #[rpc(reply(count))]
        fn in_module(&self) -> usize {
            self.own()
        }
    }
}

#[derive(Default)]
struct Outer {
    middle: Part<Middle>,
}

#[maelstrom::node(atomic, extends(middle: Middle))]
impl Outer {}

fn with_a_lease() -> Machine {
    let mut machine = Machine::new::<Outer>();

    machine.call(json!({"type": "leases.hold", "key": 7}));
    machine
}

#[test]
fn only_a_read_stores_no_key() {
    let reads = ["own", "leases.count", "in_module", "in_protocol", "aliased"];

    for kind in reads.into_iter().chain(["with_context", "mutably"]) {
        let mut machine = with_a_lease();
        let before = machine.disk.clone();

        assert_eq!(machine.call(keyed("k", &json!({"type": kind})))["count"], 1, "{kind}");
        assert_eq!(machine.disk == before, reads.contains(&kind), "{kind}");
    }
}

#[test]
fn a_misused_part_is_restored_and_the_error_names_the_fix() {
    for (kind, fix) in [("false_read", "take `&mut self`"), ("reset", "keep the `Part`")] {
        let mut machine = with_a_lease();
        let reply = machine.call(json!({"type": kind}));

        assert!(reply["text"].as_str().unwrap().contains(fix), "{reply}");
        assert_eq!(machine.call(json!({"type": "own"}))["count"], 1);
    }
}

#[test]
fn the_timer_of_an_inner_part_wakes_its_waiter_after_a_restart() {
    let mut machine = with_a_lease();
    machine.restart();

    let id = machine.send(json!({"type": "leases.watch", "key": 7}));
    assert!(machine.replies.is_empty());

    machine.wait(SECOND);
    assert_eq!(machine.replies[&id]["is_free"], true);
}

#[test]
fn only_the_error_of_a_read_stays_definite_after_a_lost_attempt() {
    let reads = ["same_part", "own", "in_part", "in_module", "in_protocol"];

    for kind in reads.into_iter().chain(["with_context", "mutably", "of_any_node"]) {
        let mut node = TestNode::<Outer>::new("n1", ["n1", "n2"]);
        let request = node.start_request("c1", json!({"type": "leases.ask", "kind": kind}));
        node.advance(3 * SECOND / 2);

        let attempts = node.sent();
        node.answer_error(&attempts[1], &Error::key_does_not_exist("planned"));
        assert_eq!(node.reply(request).unwrap().is_ok(), reads.contains(&kind), "{kind}");
    }
}

#[test]
fn what_a_test_has_changed_is_not_undone_with_the_next_handler() {
    let mut node = TestNode::<Leases<u8>>::new("n1", ["n1"]);
    node.state_mut().held = [(1, ())].into();

    assert!(node.request(json!({"type": "hold", "key": "no number"})).is_err());
    node.restart();
    assert_eq!(node.state().count(), 1);
}
