//! Tests that the searches of the examples find the failures that the manual describes.

#[path = "../examples/no-quorum/cluster.rs"]
mod no_quorum;
#[path = "../examples/no-snapshot/cluster.rs"]
mod no_snapshot;

use maelstrom_workbench::Simulation;
use openraft_0_9_24::{
    OpenraftKv,
    simulation::{CAUGHT_UP, ON_A_QUORUM},
};

#[test]
fn a_minority_commits_an_entry() {
    assert_finds(no_quorum::cluster(), ON_A_QUORUM);
}

#[test]
fn a_follower_never_gets_its_snapshot() {
    assert_finds(no_snapshot::cluster(), CAUGHT_UP);
}

#[track_caller]
fn assert_finds(simulation: Simulation<OpenraftKv>, problem: &str) {
    let report = simulation.find(500);

    let problems = &report.first_failure().expect("the search finds a failure").problems;
    assert!(problems.first().is_some_and(|first| first.text.contains(problem)), "{problems:?}");
}
