//! The solutions of challenge 5 against one sequential model.

use std::collections::BTreeMap;

use examples::models;
use maelstrom_workbench::{Bounds, Simulation};

#[test]
fn the_logs_of_5a_are_linearizable_in_every_order() {
    Simulation::<crate::single_node_log::Logs>::model::<models::Logs>()
        .nodes(1)
        .load(|logs, random| match random.below(2) {
            0 => logs.send("a".to_owned(), random.below(9)).into(),
            _ => logs.poll(BTreeMap::from([("a".to_owned(), 0)])).into(),
        })
        .fingerprint(|node| format!("{node:-?}"))
        .every_order(Bounds::default())
        .assert_valid();
}

#[test]
#[ignore = "takes minutes; run by .ci/soak"]
fn the_logs_of_5b_are_linearizable_in_every_order() {
    Simulation::<crate::multi_node_log::Logs>::model::<models::Logs>()
        .nodes(2)
        .load(|logs, random| match random.below(2) {
            0 => logs.send("a".to_owned(), random.below(9)).into(),
            _ => logs.poll(BTreeMap::from([("a".to_owned(), 0)])).into(),
        })
        .fingerprint(|node| format!("{node:-?}"))
        .every_order(Bounds::default())
        .assert_valid();
}

#[test]
fn the_logs_of_5c_are_linearizable_in_every_order() {
    Simulation::<crate::efficient_log::Logs>::model::<models::Logs>()
        .nodes(2)
        .load(|logs, random| match random.below(2) {
            0 => logs.send("a".to_owned(), random.below(9)).into(),
            _ => logs.poll(BTreeMap::from([("a".to_owned(), 0)])).into(),
        })
        .fingerprint(|node| format!("{node:-?}"))
        .every_order(Bounds::default())
        .assert_valid();
}
