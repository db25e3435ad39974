//! The criteria of the extra checks, on recorded histories of two nodes. Even processes use n0, and odd ones n1.

use maelstrom_workbench::{__private::DiagnosticKind, Diagnostic};

use super::*;

fn history(entries: &[String]) -> History {
    let history = History::read_json_or_edn(entries.join("\n").as_bytes()).unwrap();
    history.with_nodes_of_clients(["n0", "n1"].map(str::to_owned))
}

fn entry(process: u32, kind: &str, f: &str, rest: &str) -> String {
    format!("{{:process {process}, :type :{kind}, :f :{f}, :value {rest}}}")
}

fn sends(offsets: &[i64]) -> String {
    let send = |offset| {
        entry(0, "invoke", "send", &format!(r#"[[:send "k" {offset}]]"#))
            + &entry(0, "ok", "send", &format!(r#"[[:send "k" [{offset} {offset}]]]"#))
    };
    offsets.iter().map(send).collect()
}

fn poll_begins() -> String {
    entry(2, "invoke", "poll", "[[:poll]]")
}

fn poll_returns(offset: i64) -> String {
    entry(2, "ok", "poll", &format!(r#"[[:poll {{"k" [[{offset} {offset}]]}}]]"#))
}

fn lists(offset: i64) -> String {
    entry(1, "invoke", "assign", r#"["k"]"#)
        + &entry(1, "ok", "assign", &format!(r#"["k"], :committed {{"k" {offset}}}"#))
}

fn is_invented(entries: &[String]) -> bool {
    invented_commits::first(&history(entries)).is_some()
}

#[test]
fn a_listed_offset_may_be_one_above_the_greatest_commit() {
    let listing = |offset| {
        let polls = [2, 1].map(|polled| poll_begins() + &poll_returns(polled)).concat();
        invented_commits::first(&history(&[sends(&[0, 1, 2, 3]), polls, lists(offset)]))
    };

    assert_eq!([-1, 0, 2, 3].map(listing), [const { None }; 4]);
    let text = listing(4).unwrap();
    let end = "n1 listed 4 as the committed offset of key \"k\", but no client had committed more than 2, so a consumer would skip \
               the message at offset 3";
    assert!(text.ends_with(end), "{text}");
    assert!(listing(i64::MAX).is_some());
}

#[test]
fn a_key_without_commits_counts_as_0() {
    assert_eq!(
        [0, 1, 2].map(|offset| is_invented(&[sends(&[0, 1, 2]), lists(offset)])),
        [false, false, true]
    );
}

#[test]
fn a_sparse_log_may_list_the_offset_of_its_next_message() {
    let log = || sends(&[1_000, 1_010, 1_020]);
    let after_commit = |offset| is_invented(&[log(), poll_begins(), poll_returns(1_000), lists(offset)]);

    assert_eq!([1_000, 1_001].map(|offset| is_invented(&[log(), lists(offset)])), [false, true]);
    assert_eq!([1_010, 1_011].map(after_commit), [false, true]);
}

#[test]
fn a_commit_counts_from_the_invocation_of_its_poll() {
    let log = || sends(&[0, 1, 2, 3]);

    assert!(!is_invented(&[log(), poll_begins(), lists(3), poll_returns(3)]));
    assert!(is_invented(&[log(), lists(3), poll_begins(), poll_returns(3)]));
}

#[test]
fn a_commit_that_did_not_succeed_may_have_been_stored() {
    let after = |end: String| is_invented(&[sends(&[0, 1, 2, 3]), poll_begins(), end, lists(3)]);
    let ends = |kind, rest: &str| entry(2, kind, "poll", &format!("[[:poll]], {rest}"));
    let refused =
        |requests| ends("fail", &format!(":{} [{requests}]", maelstrom_check::__private::REQUEST_TYPES));

    assert!(!after(String::new()));
    assert!(!after(ends("info", r#":committed {"k" 3}"#)));
    assert!(!after(refused(r#""poll" "commit_offsets""#)));

    assert!(after(ends("info", r#":committed {"k" 1}"#)));
    assert!(after(refused(r#""poll""#)));
}

/// Returns a settled run in which a write of 7 has ended like this, and these processes have then read these values.
fn settled(write: &str, reads: &[(u32, &str)]) -> Run {
    let mut entries = vec![entry(2, "invoke", "txn", "[[:w 1 7]]"), entry(2, write, "txn", "[[:w 1 7]]")];
    for (process, value) in reads {
        entries.push(entry(*process, "invoke", "txn", "[[:r 1 nil]], :final? true"));
        entries.push(entry(*process, "ok", "txn", &format!("[[:r 1 {value}]], :final? true")));
    }

    let mut run = Run::default();
    run.history = history(&entries);
    run
}

fn verdict(run: &Run) -> Verdict {
    assess_replication(run, 2, settled::LONG_QUIET, true).verdict.unwrap()
}

const NULL_EVERYWHERE: [(u32, &str); 2] = [(0, "nil"), (1, "nil")];

#[test]
fn a_write_is_lost_only_if_it_was_acknowledged_and_no_node_ever_returns_it() {
    assert_eq!(verdict(&settled("ok", &NULL_EVERYWHERE)), Verdict::Invalid);

    assert_eq!(verdict(&settled("info", &NULL_EVERYWHERE)), Verdict::Valid);
    assert_eq!(verdict(&settled("ok", &[(0, "7"), (1, "nil")])), Verdict::Valid);
    assert_eq!(verdict(&settled("ok", &[(0, "nil"), (1, "nil"), (1, "7")])), Verdict::Valid);
    assert_eq!(verdict(&settled("ok", &[(1, "nil"), (3, "nil")])), Verdict::Valid);
}

#[test]
fn only_lag_near_the_final_reads_excuses_a_lost_write() {
    let mut run = settled("ok", &NULL_EVERYWHERE);
    run.warn([Diagnostic::new(DiagnosticKind::FellBehind, "")]);
    assert_eq!(verdict(&run), Verdict::Invalid);

    run.lateness.is_near_final_reads = true;
    assert_eq!(verdict(&run), Verdict::Unknown);
}
