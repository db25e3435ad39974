//! A search finds each bug of `iroh-gossip` in `docs/case-studies.md`, and the versions without it pass.

use iroh_gossip_node::{
    v0_35, v0_90,
    v0_101::{
        self,
        searches::{MUTUAL, NEIGHBOURS_GET_IT, ONLY_TO_NEIGHBOURS},
    },
};
use maelstrom_workbench::Report;

#[test]
fn in_0_35_a_neighbour_misses_a_value() {
    let report = v0_35::searches::deliveries().find(5_000);
    assert_fails_only(&report, &format!("the liveness property {NEIGHBOURS_GET_IT:?} does not hold"));
}

#[test]
fn in_0_90_the_same_search_passes() {
    v0_90::searches::deliveries().find(500).assert_valid();
}

#[test]
fn in_0_101_the_same_search_passes() {
    v0_101::searches::deliveries().find(500).assert_valid();
}

#[test]
fn in_0_101_a_neighbour_is_one_sided() {
    let report = v0_101::searches::views().find(1_000);
    assert_fails_only(&report, &format!("the liveness property {MUTUAL:?} does not hold"));
}

#[test]
fn in_0_101_a_peer_pushes_to_a_former_neighbour() {
    let report = v0_101::searches::pushes().find(1_000);
    assert_fails_only(&report, &format!("the invariant {ONLY_TO_NEIGHBOURS:?} is violated"));
}

#[track_caller]
fn assert_fails_only(report: &Report, beginning: &str) {
    let problems = &report.first_failure().expect("the search finds a failure").problems;
    assert!(matches!(&problems[..], [problem] if problem.text.starts_with(beginning)), "{problems:?}");
}
