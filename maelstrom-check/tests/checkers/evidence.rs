//! Tests that explanations name the operations, values and reasons that prove an anomaly, and no others.

use expect_test::expect;
use maelstrom_check::{
    Value,
    checker::{Evidence, Suspect, Verdict},
};
use test_support::histories::judge;

/// Returns the evidence and the explanation for an invalid history. The index of an operation is the number of its line,
/// from 0.
fn evidence(workload: &str, lines: &str) -> (Evidence, String) {
    let check_result = judge(workload, lines);
    assert_eq!(check_result.verdict(), Verdict::Invalid);
    (check_result.evidence().clone(), check_result.explanation().unwrap().to_owned())
}

#[test]
fn a_lost_value_has_its_add_and_the_read_without_it() {
    let lines = "
        0 invoke add 1
        0 ok add 1
        1 invoke add 2
        1 ok add 2
        2 invoke read
        2 ok read [1, 2]
        2 invoke read
        2 ok read [2]";
    let (evidence, text) = evidence("g-set", lines);
    assert!(text.starts_with("value 1, acknowledged to process 0 "), "{text}");
    assert_eq!((evidence.operations, evidence.value), (vec![1, 6], Some(1.into())));
}

#[test]
fn a_valid_history_has_no_evidence() {
    let valid = judge("g-set", "0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read [1]");
    assert_eq!((valid.verdict(), valid.evidence()), (Verdict::Valid, &Evidence::default()));
}

#[test]
fn a_duplicated_id_has_both_requests() {
    let lines = "
        0 invoke generate
        0 ok generate 5
        1 invoke generate
        1 ok generate 6
        2 invoke generate
        2 ok generate 5";
    let (evidence, text) = evidence("unique-ids", lines);
    assert!(text.starts_with("id 5 was given to process 0 "), "{text}");
    assert_eq!((evidence.operations, evidence.value), (vec![1, 5], Some(5.into())));
}

#[test]
fn a_wrong_echo_has_its_request() {
    let lines = r#"
        0 invoke echo "a"
        0 ok echo {"type": "echo_ok", "echo": "a"}
        1 invoke echo "b"
        1 ok echo {"type": "echo_ok", "echo": "a"}"#;
    assert_eq!(evidence("echo", lines).0.operations, [2]);
}

#[test]
fn an_impossible_sum_has_its_read() {
    let lines = "
        0 invoke add 3
        0 ok add 3
        1 invoke read!
        1 ok read! 3
        2 invoke read!
        2 ok read! 4";
    assert_eq!(evidence("g-counter", lines).0.operations, [5]);
}

#[test]
fn a_lost_message_of_a_log_has_its_send_and_a_poll_of_a_later_one() {
    let lines = r#"
        0 invoke send [["send", "k", 10]]
        0 ok send [["send", "k", [0, 10]]]
        0 invoke send [["send", "k", 11]]
        0 ok send [["send", "k", [1, 11]]]
        1 invoke poll [["poll"]]
        1 ok poll [["poll", {"k": [[1, 11]]}]]"#;
    let (evidence, text) = evidence("kafka", lines);
    assert!(text.contains("message 10 of key \"k\", acknowledged to process 0"), "{text}");
    assert!(evidence.operations.contains(&1) && evidence.operations.contains(&5), "{evidence:?}");
    assert!(
        !evidence.operations.contains(&3),
        "the sender of the other message has no part in it: {evidence:?}"
    );
    assert_eq!(evidence.value, Some(10.into()));
}

#[test]
fn a_cycle_of_transactions_has_its_edges() {
    let lines = r#"
        0 invoke txn [["r", 1, null], ["append", 2, 1]]
        1 invoke txn [["r", 2, null], ["append", 1, 1]]
        0 ok txn [["r", 1, null], ["append", 2, 1]]
        1 ok txn [["r", 2, null], ["append", 1, 1]]
        2 invoke txn [["r", 1, null], ["r", 2, null]]
        2 ok txn [["r", 1, [1]], ["r", 2, [1]]]"#;
    let (evidence, text) = evidence("txn-list-append", lines);
    let cycle = evidence.cycle.unwrap();
    let named: Vec<_> =
        cycle.transactions.iter().map(|it| (it.name.as_str(), it.index, it.process)).collect();
    assert_eq!(named, [("T1", 2, 0), ("T2", 3, 1)]);
    let edges: Vec<_> = cycle.edges.iter().map(|edge| (edge.from, edge.to, edge.kind.as_str())).collect();
    assert_eq!(edges, [(0, 1, "rw"), (1, 0, "rw")]);
    assert!(cycle.edges.iter().all(|edge| text.contains(&edge.why)), "{:?} in {text}", cycle.edges);
    assert_eq!(evidence.operations, [2, 3]);
}

#[test]
fn a_linearization_failure_has_the_last_states_and_why_no_operation_fits() {
    let lines = "
        0 invoke write [0, 1]
        0 ok write [0, 1]
        2 invoke cas [0, [7, 8]]
        1 invoke read [0, null]
        1 ok read [0, 2]";
    let (evidence, _) = evidence("lin-kv", lines);
    assert_eq!(evidence.operations, [1, 4]);
    let failure = evidence.linearization_failure.unwrap();
    assert_eq!((failure.previous, failure.index), (Some(1), 4));
    let [state] = &failure.states[..] else { panic!("{failure:?}") };
    assert_eq!(state.value, Value::from(1));
    let next: Vec<_> = state.next.iter().map(|next| (next.index, next.why.as_str())).collect();
    assert_eq!(next, [(3, "it has read 2, and the value is 1"), (2, "it expects 7, and the value is 1")]);
}

/// The stale read of 3 can be linearized, as 3 may have been written again. The read that can't is correct.
#[test]
fn the_wrong_operation_is_a_suspect_even_if_another_one_can_not_be_linearized() {
    let lines = "
        0 invoke write [0, 3]
        0 ok write [0, 3]
        1 invoke cas [0, [3, 1]]
        1 ok cas [0, [3, 1]]
        5 invoke write [0, 3]
        2 invoke read [0, null]
        2 ok read [0, 3]
        3 invoke read [0, null]
        3 ok read [0, 1]";
    let (evidence, text) = evidence("lin-kv", lines);
    expect!["process 3 read 1 from key 0 between 70 ms and 80 ms, but given the operations before and during it, its value could only be 3; up to there, the history would be linearizable without the read of 3 by process 2 that ended at 60 ms"].assert_eq(&text);
    assert_eq!(evidence.operations, [6, 8]);
    let failure = evidence.linearization_failure.unwrap();
    assert_eq!(failure.suspects, [Suspect { index: 6, failed: false }]);
}

#[test]
fn a_failed_operation_that_took_effect_is_a_suspect() {
    let lines = "
        0 invoke write [0, 1]
        0 ok write [0, 1]
        1 invoke write [0, 2]
        1 fail write [0, 2]
        2 invoke read [0, null]
        2 ok read [0, 2]";
    let (evidence, text) = evidence("lin-kv", lines);
    let said = "; up to there, the history would be linearizable if a failed operation had taken effect: the write of 2 by process 1 that failed at 30 ms";
    assert!(text.ends_with(said), "{text}");
    assert_eq!(evidence.operations, [3, 5]);
    assert_eq!(evidence.linearization_failure.unwrap().suspects, [Suspect { index: 3, failed: true }]);
}

#[test]
fn a_finding_has_a_headline_that_claims_only_what_is_known() {
    let headline = |workload, lines: &str| evidence(workload, lines).0.headline.unwrap();
    let two_writes = "0 invoke write [7, 1]\n0 ok write [7, 1]\n0 invoke write [7, 2]\n0 ok write [7, 2]";
    let read = |value| format!("{two_writes}\n1 invoke read [7, null]\n1 ok read [7, {value}]");

    assert_eq!(headline("lin-kv", &read(1)), "stale read of key 7");
    assert_eq!(headline("lin-kv", &read(3)), "key 7 is not linearizable");
    assert_eq!(
        headline("g-set", "0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read []"),
        "value 1 was lost"
    );
    assert_eq!(
        headline("unique-ids", "0 invoke generate\n0 ok generate 5\n0 invoke generate\n0 ok generate 5"),
        "duplicate id 5"
    );
}
