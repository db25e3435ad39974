//! The annotations and options that are new in this release.

use maelstrom::{
    Durable, ErrorCode,
    testing::{TestNode, json},
};
use maelstrom_workbench::{Simulation, nemesis::Nemesis};

#[derive(Clone, Debug, Default)]
struct Peak {
    value: Durable<u8>,
}

#[maelstrom::node(atomic, deny_unknown_fields, idempotency_ttl = 2d, durable(value))]
impl Peak {
    #[rpc]
    fn raise(&mut self, value: u8) {
        *self.value = value.max(*self.value);
    }

    #[rpc]
    fn reset(&mut self) {
        *self.value = 0;
    }

    #[invariant]
    fn is_small(&self) -> bool {
        *self.value < 10
    }

    #[invariant]
    fn only_grows(&self, before: &Self) -> bool {
        *self.value >= *before.value
    }
}

fn sends_without_waiting(ctx: &maelstrom::Context<Peak>) {
    maelstrom::send_detached(ctx.peer("n2").raise(1));
}

#[test]
fn an_unknown_field_is_refused() {
    let reply = TestNode::<Peak>::new("n1", ["n1"]).request(json!({"type": "raise", "value": 1, "other": 2}));
    assert_eq!(reply.unwrap_err().code(), ErrorCode::MalformedRequest);
}

#[test]
fn a_derived_test_takes_its_hints() {
    let test = Simulation::<Peak>::derived().values("value", [1, 9]).skip("reset");
    test.check_restarts().nemesis(Nemesis::time_jumps()).find(5).assert_valid();
}

#[test]
#[should_panic(expected = "only_grows")]
fn an_invariant_compares_two_states() {
    Simulation::<Peak>::derived().values("value", [1, 9]).find(20).assert_valid();
}

#[test]
#[should_panic(expected = "is_small")]
fn an_invariant_checks_one_state() {
    Simulation::<Peak>::derived().values("value", [10]).find(20).assert_valid();
}
