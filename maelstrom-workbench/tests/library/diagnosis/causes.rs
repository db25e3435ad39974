//! Tests that the faults named as reasons for a failure are connected to it, and are described accurately.

use std::{collections::BTreeSet, time::Duration};

use maelstrom_workbench::{Simulation, TestCluster, workload::LinKv};

use crate::support::register::Registers;

const SECOND: Duration = Duration::from_secs(1);

fn registers() -> Simulation<Registers> {
    Simulation::new(LinKv).rate(20.0).time_limit(3 * SECOND)
}

/// Returns the nodes that are said to have gone on without a majority, in any of several runs.
fn minority(test: &Simulation<Registers>) -> String {
    let lines = (0..10).flat_map(|seed| test.run_seed(seed).explanations());
    let told = lines.filter(|line| line.ends_with("separated from a majority"));

    let nodes: BTreeSet<String> =
        told.map(|line| line.split(" acknowledged").next().unwrap().to_owned()).collect();
    nodes.into_iter().collect::<Vec<_>>().join("; ")
}

/// Returns the reasons of a run that fails by a panic in its scenario's first `write`, besides that panic.
fn other_reasons(scenario: impl AsyncFn(&TestCluster<Registers>) + Send + Sync + 'static) -> Vec<String> {
    let test = Simulation::<Registers>::without_model().nodes(2).spare_nodes("n", 1).scenario(
        async move |cluster| {
            scenario(&cluster).await;
            Ok(())
        },
    );

    let mut reasons = test.run_seed(0).explanations();
    assert!(reasons.remove(0).contains("too large"));
    reasons
}

async fn fail(cluster: &TestCluster<Registers>) {
    cluster.client("n1").write(0, u64::MAX).await.unwrap_err();
}

#[test]
fn spare_nodes_and_other_roles_make_no_majority() {
    let split = || {
        registers().nodes(3).scenario(async |cluster| {
            cluster.partition([&["n0", "n1"]]).await;
            Ok(())
        })
    };

    assert_eq!(minority(&split()), "n2");
    assert_eq!(minority(&split().spare_nodes("n", 2)), "n2");
    assert_eq!(minority(&split().role::<Registers>("store", 2)), "", "n2 has all stores");
}

#[test]
fn nodes_that_have_left_make_no_majority() {
    let test = registers().nodes(5).scenario(async |cluster| {
        cluster.leave("n3").await;
        cluster.leave("n4").await;
        cluster.partition([&["n0", "n1"]]).await;
        Ok(())
    });

    assert_eq!(minority(&test), "n2");
}

#[test]
fn a_fault_after_the_last_problem_is_no_reason() {
    let reasons = other_reasons(async |cluster| {
        fail(cluster).await;
        cluster.sleep(SECOND).await;
        cluster.kill("n0").await;
        cluster.lose_disk("n1").await;
    });

    assert_eq!(reasons, [""; 0]);
}

#[test]
fn a_fault_of_a_node_that_never_ran_is_no_reason() {
    let reasons = other_reasons(async |cluster| {
        cluster.partition([&["n2"]]).await;
        fail(cluster).await;
    });

    assert_eq!(reasons, [""; 0]);
}

#[test]
fn a_pause_ends_with_a_kill() {
    let reasons = other_reasons(async |cluster| {
        cluster.pause("n0").await;
        cluster.sleep(SECOND).await;
        cluster.kill("n0").await;
        fail(cluster).await;
    });

    assert_eq!(
        reasons,
        ["n0 was paused from 0.00 s to 1.00 s", "n0 was killed and stayed down from 1.000 s to 1.001 s"]
    );
}
