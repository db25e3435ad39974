//! The invariants of a replicated service.

use std::time::Duration;

use maelstrom::Durable;
use maelstrom_replicated::Replicated;
use maelstrom_workbench::{Report, Simulation, nemesis::Nemesis};

#[derive(Clone, Debug, Default)]
struct Counter {
    count: Durable<i64>,
}

#[maelstrom::node(atomic, durable(count))]
impl Counter {
    #[invariant]
    fn only_rises(&self, before: &Self) -> bool {
        self.count >= before.count
    }

    #[rpc]
    fn add(&mut self, amount: i64) {
        *self.count += amount;
    }
}

fn run(amount: i64) -> Report {
    Simulation::<Replicated<Counter>>::without_model()
        .load(move |counter, _| counter.add(amount).into())
        .nodes(3)
        .nemesis(Nemesis::kills().interval(Duration::from_secs(2)))
        .time_limit(Duration::from_secs(8))
        .run()
}

#[test]
fn failovers_break_no_invariant() {
    run(1).assert_valid();
}

#[test]
fn the_leader_checks_the_service() {
    let explanations = run(-1).first_failure().expect("it fails").explanations();

    assert!(explanations[0].contains("`add`: afterwards the invariant `only_rises`"), "{explanations:?}");
}

#[test]
#[should_panic = "the Counter test is invalid"]
fn a_failure_has_the_name_of_the_service() {
    run(-1).assert_valid();
}

#[test]
#[should_panic = "`check_restarts` does not take `Replicated<Counter>`: test a bare `Counter`"]
fn restarted_copies_are_refused() {
    Simulation::<Replicated<Counter>>::without_model().check_restarts().run().assert_valid();
}
