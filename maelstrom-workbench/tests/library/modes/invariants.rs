//! `#[invariant]` in each mode of testing.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Durable, Gossip, NodeId, with_values};
use maelstrom_workbench::{Bounds, Report, Simulation, nemesis::Nemesis};

use crate::support::{counterexample::assert_fails, panics::panic_of};

/// Defines a stack that is wrong if it is not `capped`, with this attribute on its conditions.
macro_rules! stack {
    ($stack:ident, #[$attribute:meta]) => {
        #[derive(Clone, Debug, Hash)]
        struct $stack {
            items: Durable<Vec<bool>>,
            is_capped: bool,
        }

        #[maelstrom::node(not_atomic, durable(items))]
        impl $stack {
            #[init]
            fn new(is_capped: bool) -> Self {
                Self { items: Durable::default(), is_capped }
            }

            #[$attribute]
            fn is_small(&self) -> bool {
                with_values(self.items.len() <= 2, &self.items)
            }

            #[$attribute]
            fn changes_by_one(&self, before: &Self) -> bool {
                self.items.len().abs_diff(before.items.len()) <= 1
            }

            #[rpc]
            fn push(&mut self, item: bool) {
                if self.items.len() < 2 || !self.is_capped {
                    self.items.push(item);
                }
            }

            #[rpc]
            fn pop(&mut self) {
                self.items.pop();
            }

            fn test(is_capped: bool) -> Simulation<Self> {
                Simulation::<Self>::without_model()
                    .config(move |_| is_capped)
                    .load(|stack, random| match random.below(3) {
                        0 => stack.pop().into(),
                        item => stack.push(item == 1).into(),
                    })
                    .nodes(1)
                    .rate(20.0)
                    .time_limit(Duration::from_secs(3))
            }
        }
    };
}

stack!(Stack, #[invariant]);
stack!(Unchecked, #[expect(dead_code)]);

const TOO_LARGE: &str = "handling `push`: afterwards the invariant `is_small` does not hold";

fn bounds() -> Bounds {
    Bounds::default().operations(3).kills(1)
}

#[track_caller]
fn assert_reports(report: &Report, expected: &str) {
    let explanations = report.first_failure().expect("a run fails").explanations();
    assert!(explanations[0].contains(expected), "{explanations:?}");
}

#[test]
fn a_right_node_is_valid_without_any_other_check() {
    Stack::test(true).survives([Nemesis::kills()]).find(10).assert_valid();
    Stack::test(true).every_order(bounds()).assert_valid();
}

#[test]
fn a_wrong_node_is_found_in_each_mode() {
    assert_reports(&Stack::test(false).run(), TOO_LARGE);
    assert_reports(&Stack::test(false).find(10), TOO_LARGE);
    assert_fails(&Stack::test(false), bounds(), TOO_LARGE);
}

#[test]
fn a_failure_shrinks_whatever_its_values_and_replays() {
    for seed in 0..5 {
        let shrunk = Stack::test(false).shrink(seed).expect("it fails").run;

        assert_eq!(shrunk.history.operations().len(), 2 * 3);
        assert_reports(&Stack::test(false).schedule(shrunk.schedule).run(), TOO_LARGE);
    }
}

#[test]
fn the_steps_of_a_failure_mark_the_operation_that_was_open() {
    for seed in 0..5 {
        let test = Stack::test(false).concurrency(1).latency(Duration::from_millis(5));
        let report = test.seeds(seed..seed + 1).run();
        let story = panic_of(|| report.assert_valid());

        let pushes = story.lines().filter(|line| line.contains(" s  process 0 (at n0): push"));
        let marks: Vec<bool> = pushes.map(|line| line.ends_with("(open at the failure)")).collect();
        assert_eq!(marks, [false, false, true], "{story}");
    }
}

#[test]
fn before_adds_no_state_to_a_model_check() {
    let checked = Stack::test(true).always("runs", |_| true).every_order(bounds());
    let unchecked = Unchecked::test(true).always("runs", |_| true).every_order(bounds());

    assert_eq!(checked.states, unchecked.states);
}

#[test]
fn a_later_version_checks_the_data_that_it_finds() {
    let test = Unchecked::test(false).upgrade_with::<Unchecked, Stack>(|_| true).nemesis(Nemesis::upgrades());

    assert_reports(&test.seeds(0..3).run(), "handling `init`: afterwards the invariant `is_small`");
}

/// A node with two invariants that differ only in a number. A run without the first call breaks the other
/// invariant.
#[derive(Debug, Default)]
struct Twins {
    calls: u64,
    is_late: bool,
}

#[maelstrom::node]
impl Twins {
    #[invariant]
    fn rule_1(&self) -> bool {
        !self.is_late
    }

    #[invariant]
    fn rule_2(&self) -> bool {
        self.calls < 5
    }

    #[rpc]
    fn call(&mut self, ctx: &Context<Self>) {
        self.is_late |= self.calls == 0 && ctx.now() > Duration::from_secs(2);
        self.calls += 1;
    }
}

#[test]
fn shrinking_keeps_to_the_invariant_that_broke() {
    let test = Simulation::<Twins>::without_model().load(|twins, _| twins.call().into()).nodes(1);
    let explanations = test.shrink(0).expect("it fails").run.explanations().join("\n");

    assert!(explanations.contains("`rule_2`") && !explanations.contains("`rule_1`"), "{explanations}");
}

#[derive(Debug, Default)]
struct Seat {
    owners: Gossip<BTreeSet<NodeId>>,
}

#[maelstrom::node(gossip(owners))]
impl Seat {
    #[invariant]
    fn has_one_owner(&self) -> bool {
        self.owners.len() <= 1
    }

    #[rpc]
    fn take(&mut self, ctx: &Context<Self>) {
        if self.owners.is_empty() {
            self.owners.insert(ctx.id().clone());
        }
    }
}

#[test]
fn a_merge_of_gossip_is_checked() {
    let test = Simulation::<Seat>::without_model().load(|seat, _| seat.take().into()).nodes(2);

    assert_fails(&test, Bounds::default().operations(2).timers(2), "the invariant `has_one_owner`");
}
