//! The designs of the benchmark `published`: the fixed ones pass, and the flawed ones have their bugs.

#[path = "../../benches/published/designs/mod.rs"]
mod designs;

use designs::{Variant, bookkeeper, chord, epaxos, kafka, raft, viewstamped};
use maelstrom::Node;
use maelstrom_workbench::Simulation;

const SHORT_SEARCH_RUNS: u64 = 3;
const LONG_SEARCH_RUNS: u64 = 500;
/// Far more than a quick bug needs from any seed. A search ends at its first failure.
const MAX_RUNS_TO_FAILURE: u64 = 20_000;

/// n1 and n2 each promise to leave view 0, restart, and recover into it. Their delayed messages then start view 1 at n1, while n0 still
/// leads view 0. Each of the two commits its own first entry, with n2.
const RECOVERY_INTO_AN_OLD_VIEW: &str = r#"
    a timer of n1 fires
    n1 is killed, and restarts
    n1 -> n0: recovery {"nonce":2,"promised":0}
    n1 -> n2: recovery {"nonce":2,"promised":0}
    n0 -> n1: recovery_response {"nonce":2,"view":0,"log":[],"commit":0}
    n2 -> n1: recovery_response {"nonce":2,"view":0,"log":[],"commit":0}
    n1 -> n2: start_view_change {"view":1}
    n2 is killed, and restarts
    n2 -> n0: recovery {"nonce":2,"promised":0}
    n2 -> n1: recovery {"nonce":2,"promised":0}
    n0 -> n2: recovery_response {"nonce":2,"view":0,"log":[],"commit":0}
    n1 -> n2: recovery_response {"nonce":2,"view":0,"log":[],"commit":0}
    n2 -> n1: start_view_change {"view":1}
    n1 -> n1: do_view_change {"view":1,"last_normal":0,"log":[],"commit":0}
    n2 -> n1: do_view_change {"view":1,"last_normal":0,"log":[],"commit":0}
    c0 -> n0: append {"value":1}
    n0 -> n2: prepare {"view":0,"from":0,"values":[1],"commit":0}
    n2 -> n0: prepare_ack {"view":0,"length":1}
    c1 -> n1: append {"value":2}
    n1 -> n2: prepare {"view":1,"from":0,"values":[2],"commit":0}
    n2 -> n1: prepare_ack {"view":1,"length":1}
"#;

#[track_caller]
fn assert_found<N: Node>(cluster: Simulation<N>, property: &str) {
    assert_eq!(cluster.explore(MAX_RUNS_TO_FAILURE).violated_property(), Some(property));
}

#[test]
fn the_bug_of_chord_is_found() {
    assert_found(chord::cluster(Variant::Flawed), "one ordered ring");
}

#[test]
fn the_bug_of_kafka_is_found() {
    assert_found(kafka::cluster(Variant::Flawed), "logs agree below their watermarks");
}

#[test]
fn the_bug_of_bookkeeper_is_found() {
    assert_found(bookkeeper::cluster(Variant::Flawed), "a closed ledger has each confirmed entry");
}

#[test]
#[ignore = "takes minutes; run by .ci/soak"]
fn branches_find_the_bug_of_epaxos() {
    assert_found(epaxos::guided(Variant::Flawed), "replicas commit the same value");
}

/// A search can miss this bug, so a trace proves that it is there.
#[test]
fn a_trace_shows_the_bug_of_viewstamped_replication() {
    let replay = viewstamped::cluster(Variant::Flawed).in_order(RECOVERY_INTO_AN_OLD_VIEW);

    let failure = replay.failure.expect("the trace fails");
    assert!(failure.reason.contains("a committed entry never changes"), "{}", failure.reason);
}

#[test]
fn fixed_chord_passes_a_short_search() {
    chord::cluster(Variant::Fixed).explore(SHORT_SEARCH_RUNS).assert_valid();
}

#[test]
fn fixed_kafka_passes_a_short_search() {
    kafka::cluster(Variant::Fixed).explore(SHORT_SEARCH_RUNS).assert_valid();
}

#[test]
fn fixed_bookkeeper_passes_a_short_search() {
    bookkeeper::cluster(Variant::Fixed).explore(SHORT_SEARCH_RUNS).assert_valid();
}

#[test]
fn fixed_raft_passes_a_short_search() {
    raft::cluster(Variant::Fixed).explore(SHORT_SEARCH_RUNS).assert_valid();
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_fixed_epaxos_passes_a_short_search() {
    epaxos::cluster(Variant::Fixed).explore(SHORT_SEARCH_RUNS).assert_valid();
}

#[test]
fn fixed_viewstamped_replication_passes_a_short_search() {
    viewstamped::cluster(Variant::Fixed).explore(SHORT_SEARCH_RUNS).assert_valid();
}

#[test]
#[ignore = "takes minutes; run by .ci/soak"]
fn fixed_chord_passes_a_long_search() {
    chord::cluster(Variant::Fixed).explore(LONG_SEARCH_RUNS).assert_valid();
}

#[test]
#[ignore = "takes minutes; run by .ci/soak"]
fn fixed_kafka_passes_a_long_search() {
    kafka::cluster(Variant::Fixed).explore(LONG_SEARCH_RUNS).assert_valid();
}

#[test]
#[ignore = "takes minutes; run by .ci/soak"]
fn fixed_bookkeeper_passes_a_long_search() {
    bookkeeper::cluster(Variant::Fixed).explore(LONG_SEARCH_RUNS).assert_valid();
}

#[test]
#[ignore = "takes minutes; run by .ci/soak"]
fn fixed_raft_passes_a_long_search() {
    raft::cluster(Variant::Fixed).explore(LONG_SEARCH_RUNS).assert_valid();
}

#[test]
#[ignore = "takes minutes; run by .ci/soak"]
fn fixed_epaxos_passes_a_long_search() {
    epaxos::cluster(Variant::Fixed).explore(LONG_SEARCH_RUNS).assert_valid();
}

#[test]
#[ignore = "takes minutes; run by .ci/soak"]
fn fixed_viewstamped_replication_passes_a_long_search() {
    viewstamped::cluster(Variant::Fixed).explore(LONG_SEARCH_RUNS).assert_valid();
}

#[test]
#[ignore = "takes minutes; run by .ci/soak"]
fn the_fixed_designs_pass_a_long_search_with_branches() {
    raft::guided(Variant::Fixed).explore(LONG_SEARCH_RUNS).assert_valid();
    epaxos::guided(Variant::Fixed).explore(LONG_SEARCH_RUNS).assert_valid();
    viewstamped::guided(Variant::Fixed).explore(LONG_SEARCH_RUNS).assert_valid();
}
