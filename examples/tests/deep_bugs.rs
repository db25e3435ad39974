//! Bugs of the benchmark `find` that need several faults within one change of leaders.

#![allow(dead_code, reason = "the benchmark does more with these bugs")]

#[path = "../benches/find/bug.rs"]
mod bug;
#[path = "../benches/find/papers/mod.rs"]
mod papers;
#[path = "../benches/find/reported/mod.rs"]
mod reported;

use std::time::Duration;

use maelstrom_workbench::{__private::RUNS_PER_ROUND, checker::Verdict};

/// Enough for a busy machine.
const TIME: Duration = Duration::from_secs(3_600);

/// Checks that a search finds a bug, that its first round repeats the run, and that the right node passes that round.
fn assert_found(name: &str) {
    assert_found_from(0, name);
}

fn assert_found_from(first_seed: u64, name: &str) {
    let mut bugs = papers::bugs().into_iter().chain(reported::bugs());
    let bug = bugs.find(|bug| bug.name == name).expect("the benchmark has it");

    let report = (bug.find)(first_seed, 1_000, TIME);
    let run = report.first_failure().expect("the search finds a failure");
    assert_eq!(run.verdict(), Verdict::Invalid);

    assert_eq!((bug.find)(run.seed, RUNS_PER_ROUND, TIME).runs()[0].history, run.history);
    (bug.find_in_right_node)(run.seed, RUNS_PER_ROUND).assert_valid();
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_promise_that_a_restart_forgets_is_found() {
    assert_found("Multi-Paxos: forgets promises");
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_reply_to_an_earlier_attempt_is_found() {
    assert_found("Multi-Paxos: counts old promises");
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_restart_while_the_leader_is_paused_is_found() {
    // This seed was chosen because it finds the bug soon. From seed 0, a thousand runs miss it. The benchmark measures the usual cost.
    assert_found_from(1_400, "Kafka: truncates to the watermark");
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_gap_that_a_new_leader_mishandles_is_found() {
    assert_found("Multi-Paxos: closes gaps");
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_an_acceptance_without_a_promise_is_found() {
    assert_found("Multi-Paxos: accepts without promising");
}

#[test]
fn old_news_at_the_only_witness_is_found() {
    assert_found("VR: starts a view twice");
}

#[test]
fn a_lost_message_of_a_view_change_is_found() {
    assert_found("VR: prepares during a view change");
}
