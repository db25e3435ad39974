//! Each solution under the faults that it tolerates. `.ci/soak` selects these tests by their names, and makes more runs.

use maelstrom_workbench::{Simulation, nemesis::Nemesis, workload};
use test_support::soak::Soak;

#[test]
fn no_short_random_run_is_invalid_in_1() {
    let simulation = Simulation::<crate::echo::Echo>::new(workload::Echo);
    Soak::new(simulation).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_2() {
    let simulation = Simulation::<crate::unique_ids::UniqueIds>::new(workload::UniqueIds);
    Soak::new(simulation).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_3a() {
    let simulation = Simulation::<crate::single_node_broadcast::Broadcast>::new(workload::Broadcast);
    Soak::new(simulation).single_node().without([Nemesis::kills()]).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_3b() {
    let simulation = Simulation::<crate::multi_node_broadcast::Broadcast>::new(workload::Broadcast);
    Soak::new(simulation)
        .without([Nemesis::partitions(), Nemesis::one_way_partitions(), Nemesis::loss(), Nemesis::kills()])
        .assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_3c() {
    let simulation = Simulation::<crate::fault_tolerant_broadcast::Broadcast>::new(workload::Broadcast);
    Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_3d() {
    let simulation = Simulation::<crate::efficient_broadcast::Broadcast>::new(workload::Broadcast);
    Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_3e() {
    let simulation = Simulation::<crate::batched_broadcast::Broadcast>::new(workload::Broadcast);
    Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_4() {
    let simulation = Simulation::<crate::grow_only_counter::Counter>::new(workload::GCounter);
    Soak::new(simulation).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_5a() {
    let simulation = Simulation::<crate::single_node_log::Logs>::new(workload::Kafka::default());
    Soak::new(simulation).single_node().without([Nemesis::kills()]).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_5b() {
    let simulation = Simulation::<crate::multi_node_log::Logs>::new(workload::Kafka::default());
    Soak::new(simulation).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_5c() {
    let simulation = Simulation::<crate::efficient_log::Logs>::new(workload::Kafka::default());
    Soak::new(simulation).without([Nemesis::duplication(), Nemesis::kills()]).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_6a() {
    let simulation =
        Simulation::<crate::single_node_transactions::Registers>::new(workload::TxnRwRegister::default());
    Soak::new(simulation).single_node().without([Nemesis::kills()]).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_6b() {
    let simulation =
        Simulation::<crate::read_uncommitted::Registers>::new(workload::TxnRwRegister::default())
            .consistency_models("read-uncommitted");
    Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
}

#[test]
fn no_short_random_run_is_invalid_in_6c() {
    let simulation = Simulation::<crate::read_committed::Registers>::new(workload::TxnRwRegister::default())
        .consistency_models("read-committed");
    Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
}
