//! Tests that a search finds each bug of `chitchat` in `docs/case-studies.md`, and the rest passes.

use chitchat_node::{v0_10, v0_11};
use maelstrom_workbench::{Report, nemesis::Nemesis};

#[test]
fn in_0_10_late_deltas_trip_an_assertion() {
    let problem = first_problem(&v0_10::searches::cluster().find(10_000));
    let assertion =
        "a task of tokio: assertion failed: monotonic_property_after >= monotonic_property_before";

    assert!(problem.contains(assertion), "{problem}");
}

#[test]
fn in_0_11_the_same_search_passes_and_all_updates_arrive() {
    v0_11::searches::progress().find(1_000).assert_valid();
}

#[test]
fn in_0_11_runs_with_kills_and_pauses_repeat() {
    let simulation = v0_11::searches::progress().nemeses([Nemesis::kills(), Nemesis::pauses()]);
    simulation.check_determinism().seeds(0..20).run().assert_valid();
}

#[test]
fn in_0_11_a_member_keeps_a_deleted_key() {
    let problem = first_problem(&v0_11::searches::agreement().find(10_000));
    let invariant = format!("the invariant {:?} is violated", v0_11::searches::EQUAL_VERSIONS_ARE_EQUAL);

    assert!(problem.starts_with(&invariant), "{problem}");
}

#[track_caller]
fn first_problem(report: &Report) -> String {
    report.first_failure().expect("the search finds a failure").problems[0].text.clone()
}
