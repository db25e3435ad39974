//! Requests that the model does not get, in runs and in model checks.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_workbench::{Bounds, Simulation, checker::Verdict};

use crate::support::panics::panic_of;

/// With `LOSES`, a rebalance drops the values.
#[derive(Debug, Default, Hash)]
struct Store<const LOSES: bool>(BTreeMap<u64, u64>);

#[maelstrom::node]
impl<const LOSES: bool> Store<LOSES> {
    #[rpc(reply(previous))]
    fn swap(&mut self, key: u64, value: u64) -> Option<u64> {
        self.0.insert(key, value)
    }

    #[rpc(reply(moved))]
    fn rebalance(&mut self) -> usize {
        self.0.retain(|_, _| !LOSES);
        self.0.len()
    }

    #[rpc(reply(is_there))]
    fn has(&self, key: u64) -> bool {
        self.0.contains_key(&key)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Model(BTreeMap<u64, u64>);

#[maelstrom::node]
impl Model {
    #[rpc(reply(previous))]
    fn swap(&mut self, key: u64, value: u64) -> Option<u64> {
        self.0.insert(key, value)
    }
}

fn store<const LOSES: bool>() -> Simulation<Store<LOSES>> {
    Simulation::<Store<LOSES>>::model::<Model>()
        .nodes(1)
        .time_limit(Duration::from_secs(5))
        .load(|store, random| store.swap(random.below(2), random.below(2)).into())
        .load(|store, _| store.rebalance().into())
        .independent_by("key")
}

fn verdicts<const LOSES: bool>(test: &Simulation<Store<LOSES>>) -> [Verdict; 3] {
    [
        test.run().verdict(),
        test.explore(5).verdict(),
        test.every_order(Bounds::default().operations(3)).verdict(),
    ]
}

#[test]
fn such_a_request_needs_no_key_and_no_handler() {
    assert_eq!(verdicts(&store::<false>().outside_model(["rebalance"])), [Verdict::Valid; 3]);
}

#[test]
fn what_it_does_to_the_other_requests_is_checked_and_shrunk() {
    let test = store::<true>().outside_model(["rebalance"]);

    assert_eq!(verdicts(&test), [Verdict::Invalid; 3]);
    assert_eq!(test.run().shrink().unwrap().reduction.left.operations, 3);
}

#[test]
fn any_other_request_that_the_model_lacks_is_unknown_with_advice() {
    let forgetful = store::<false>().outside_model(["rebalance"]).load(|store, _| store.has(0).into());

    for (test, name) in [(store::<false>(), "rebalance"), (forgetful, "has")] {
        let advice = format!("add `.outside_model([\"{name}\"])`");
        assert_eq!(verdicts(&test), [Verdict::Unknown; 3]);

        assert!(panic_of(|| test.run().assert_valid()).contains(&advice));
        assert!(test.every_order(Bounds::default().operations(2)).to_string().contains(&advice));
    }
}

#[test]
fn a_misspelt_name_and_one_of_the_model_are_refused() {
    let refusal = |name| panic_of(|| store::<false>().outside_model([name]).run());

    assert_eq!(refusal("rebalanse"), "`outside_model` names `rebalanse`, but no node handles that");
    assert_eq!(
        refusal("swap"),
        "`outside_model` names `swap`, but the model handles that: remove the name or the handler"
    );
}

#[test]
fn a_model_that_gets_no_operation_shows_nothing() {
    let test =
        Simulation::<Store<false>>::model::<Model>().nodes(1).load(|store, _| store.rebalance().into());

    assert_eq!(verdicts(&test.outside_model(["rebalance"])), [Verdict::Unknown; 3]);
}
