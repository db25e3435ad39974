//! Transactions: small histories, and the explanations of their anomalies.

use expect_test::expect;
use maelstrom_check::{
    Quirk, Value, check,
    checker::{ConsistencyModels, Options, Verdict},
};
use test_support::histories::{history, judge, judge_compat, maelstrom_would};

#[test]
fn a_read_of_a_value_that_was_never_written_is_a_phantom_read() {
    let lists = r#"
        0 invoke txn [["append", 1, 1]]
        0 ok txn [["append", 1, 1]]
        0 invoke txn [["r", 1, null]]
        0 ok txn [["r", 1, [1, 9]]]"#;
    let check_result = judge("txn-list-append", lists);
    assert_eq!(check_result.verdict(), Verdict::Invalid);
    expect!["phantom-read: process 0 from 20 ms to 30 ms read [1,9] from key 1, but no transaction wrote 9; checked against the consistency model strict-serializable"]
        .assert_eq(check_result.explanation().unwrap());
    expect!["Maelstrom would say unknown: its checker fails (No transaction wrote 1 9) (quirk Q-26)"]
        .assert_eq(&maelstrom_would(&check_result).join("\n"));
    assert_eq!(judge_compat("txn-list-append", lists).verdict(), Verdict::Unknown);

    let registers = r#"
        0 invoke txn [["w", 1, 1]]
        0 ok txn [["w", 1, 1]]
        0 invoke txn [["r", 1, null]]
        0 ok txn [["r", 1, 1]]
        0 invoke txn [["r", 1, null]]
        0 ok txn [["r", 1, 9]]"#;
    let check_result = judge("txn-rw-register", registers);
    assert_eq!(check_result.result()["anomaly-types"].to_string(), r#"["phantom-read"]"#);
    expect!["Maelstrom would say valid: it does not check that what was read was written (quirk Q-26)"]
        .assert_eq(&maelstrom_would(&check_result).join("\n"));
}

#[test]
fn contradictions_within_a_transaction_are_detected_after_a_read_of_null() {
    for (workload, lines) in [
        ("txn-list-append", r#"[["r", 1, null], ["r", 1, [1]]]"#),
        ("txn-rw-register", r#"[["r", 1, null], ["r", 1, 1]]"#),
    ] {
        let write = if workload == "txn-list-append" { "append" } else { "w" };
        let lines = format!(
            "0 invoke txn [[\"{write}\", 1, 1]]\n1 invoke txn [[\"r\", 1, null], [\"r\", 1, null]]\n\
             1 ok txn {lines}\n0 ok txn [[\"{write}\", 1, 1]]"
        );
        let check_result = check(workload, &history(&lines), &Options::default()).unwrap();
        assert_eq!(check_result.verdict(), Verdict::Invalid);
        let text = check_result.explanation().unwrap();
        assert!(
            text.starts_with("internal: process 1 from 10 ms to 20 ms read ")
                && text.contains("had to be null"),
            "{text}"
        );
        let quirks: Vec<_> = check_result.maelstrom_would().iter().map(|would| would.quirk).collect();
        let there = check(workload, &history(&lines), &Options::default().compat(true)).unwrap();
        if there.verdict() == Verdict::Invalid {
            assert_eq!(quirks, []);
        } else {
            assert_eq!(quirks, [Quirk::BlindWithinTransactions]);
        }
    }
}

#[test]
fn keys_and_values_can_be_any_json() {
    let check_result = judge(
        "txn-list-append",
        r#"
        0 invoke txn [["append", {"k": [1]}, 1.5], ["append", null, "x"]]
        0 ok txn [["append", {"k": [1]}, 1.5], ["append", null, "x"]]
        1 invoke txn [["append", {"k": [1]}, true], ["append", null, 340282366920938463463374607431768211457]]
        1 ok txn [["append", {"k": [1]}, true], ["append", null, 340282366920938463463374607431768211457]]
        0 invoke txn [["r", {"k": [1]}, null], ["r", null, null]]
        0 ok txn [["r", {"k": [1]}, [1.5, true]], ["r", null, [340282366920938463463374607431768211457, "x"]]]"#,
    );
    assert_eq!(check_result.result()["anomaly-types"].to_string(), r#"["G0"]"#);
}

#[test]
fn malformed_transactions_are_unknown() {
    for (lines, error) in [
        ("0 invoke read 5", "operation 0 is not a transaction of `r` and `append`: 5"),
        (
            r#"0 invoke txn [["w", 1, 1]]"#,
            r#"operation 0 is not a transaction of `r` and `append`: [["w",1,1]]"#,
        ),
        (
            r#"0 invoke txn [["append", 1, 1], ["append", 1, 1]]"#,
            "clients append 1 to key 1 more than once, so that its order is unknown",
        ),
    ] {
        let check_result = judge("txn-list-append", lines);
        assert_eq!((check_result.verdict(), check_result.explanation()), (Verdict::Unknown, Some(error)));
    }
}

#[test]
fn a_list_of_models_that_maelstrom_parses_as_one_name_is_a_divergence() {
    let lines = r#"
        0 invoke txn [["append", 1, 1]]
        0 ok txn [["append", 1, 1]]
        0 invoke txn [["r", 1, null]]
        0 ok txn [["r", 1, [1]]]"#;
    let models: ConsistencyModels = "read-committed,serializable".parse().unwrap();
    let options = Options::default().consistency_models(models);
    let check_result = check("txn-list-append", &history(lines), &options).unwrap();
    assert_eq!(check_result.verdict(), Verdict::Valid);
    assert_eq!(check_result.maelstrom_would()[0].quirk, Quirk::ListsOfModels);
    let there = check("txn-list-append", &history(lines), &options.compat(true)).unwrap();
    assert_eq!(there.verdict(), Verdict::Unknown);
}

#[test]
fn a_cycle_is_explained_by_its_transactions_and_the_reasons_of_its_edges() {
    let check_result = judge(
        "txn-list-append",
        r#"
        0 invoke txn [["r", 1, null], ["append", 2, 1]]
        1 invoke txn [["r", 2, null], ["append", 1, 1]]
        0 ok txn [["r", 1, null], ["append", 2, 1]]
        1 ok txn [["r", 2, null], ["append", 1, 1]]
        2 invoke txn [["r", 1, null], ["r", 2, null]]
        2 ok txn [["r", 1, [1]], ["r", 2, [1]]]"#,
    );
    expect!["G2-item: 2 transactions form a cycle; T1 is that of process 0 from 0 ms to 20 ms and T2 is that of process 1 from 10 ms to 30 ms: T1 came before T2, as T1 read key 1 as null, without the 1 that T2 appended next; T2 came before T1, as T2 read key 2 as null, without the 1 that T1 appended next; checked against the consistency model strict-serializable"].assert_eq(check_result.explanation().unwrap());
    let cycles = check_result.result()["cycles"].get("G2-item").and_then(Value::as_list).unwrap();
    let ops: Vec<_> = cycles[0]
        .get("txns")
        .and_then(Value::as_list)
        .unwrap()
        .iter()
        .map(|txn| txn.get("op").cloned())
        .collect();
    assert_eq!(ops, [Some(2.into()), Some(3.into())]);
    assert_eq!(check_result.result()["not"].to_string(), r#"["repeatable-read"]"#);
}

#[test]
fn a_stale_read_is_a_cycle_of_two_whatever_ran_in_between() {
    let mut random = test_support::random::Stream::new(0, "in between");

    for (workload, write, seen) in [("txn-list-append", "append", "[1]"), ("txn-rw-register", "w", "1")] {
        for (models, processes) in [("strict-serializable", 3), ("strong-session-serializable", 1)] {
            for count in 0..20 {
                let mut steps = vec![
                    (format!(r#"[["{write}", 0, 1]]"#), None),
                    (r#"[["r", 0, _]]"#.to_owned(), Some(seen)),
                ];
                for key in 1..=count {
                    steps.push((format!(r#"[["{write}", {key}, 1]]"#), None));
                    steps.extend(random.coin().then(|| (format!(r#"[["r", {key}, _]]"#), Some(seen))));
                }
                steps.push((r#"[["r", 0, _]]"#.to_owned(), None));

                let lines = steps.iter().map(|(txn, seen)| {
                    let [asked, answered] =
                        [None, *seen].map(|seen| txn.replace('_', seen.unwrap_or("null")));
                    let process = random.below(processes);
                    format!("{process} invoke txn {asked}\n{process} ok txn {answered}")
                });
                let lines = lines.collect::<Vec<_>>().join("\n");

                let options = Options::default().consistency_models(models.parse().unwrap());
                let result = check(workload, &history(&lines), &options).unwrap();
                let explanation = result.explanation().unwrap();
                assert!(explanation.starts_with("G-single-item-"), "{explanation}");
                assert!(explanation.contains(": 2 transactions form a cycle"), "{explanation}");
            }
        }
    }
}

#[test]
fn an_indeterminate_write_has_happened_if_it_was_read() {
    for kind in ["0 info txn [[\"w\", 1, 1], [\"w\", 2, 1]]", ""] {
        let check_result = judge(
            "txn-rw-register",
            &format!(
                r#"
                0 invoke txn [["w", 1, 1], ["w", 2, 1]]
                {kind}
                1 invoke txn [["r", 1, null], ["r", 2, null]]
                1 ok txn [["r", 1, 1], ["r", 2, null]]
                1 invoke txn [["w", 3, 1]]
                1 ok txn [["w", 3, 1]]"#
            ),
        );
        let text = check_result.explanation().unwrap();
        assert!(text.starts_with("G-single-item: 2 transactions form a cycle"), "{text}");
        assert_eq!(check_result.maelstrom_would()[0].quirk, Quirk::OpenWrites);
    }
}

#[test]
fn a_stale_read_of_a_register_is_invalid_under_real_time_models() {
    let lines = r#"
        0 invoke txn [["w", 1, 1]]
        0 ok txn [["w", 1, 1]]
        0 invoke txn [["w", 1, 2]]
        0 ok txn [["w", 1, 2]]
        0 invoke txn [["r", 1, null]]
        0 ok txn [["r", 1, 1]]"#;
    let check_result = judge("txn-rw-register", lines);
    expect!["G-single-item-realtime: 2 transactions form a cycle; T1 is that of process 0 from 20 ms to 30 ms and T2 is that of process 0 from 40 ms to 50 ms: T1 came before T2, as T1 was over 10 ms before T2 began; T2 came before T1, as T2 read 1 from key 1, which T1 overwrote with 2 (1 was written before 2, as process 0 from 0 ms to 10 ms was over 10 ms before T1 began); checked against the consistency model strict-serializable"].assert_eq(check_result.explanation().unwrap());
    expect!["Maelstrom would say valid: it does not search for an order of a register's values that explains all reads (quirk orders-of-versions)"].assert_eq(&maelstrom_would(&check_result).join("\n"));
    let serializable = Options::default().consistency_models("serializable".parse().unwrap());
    let check_result = check("txn-rw-register", &history(lines), &serializable).unwrap();
    assert_eq!((check_result.verdict(), check_result.maelstrom_would()), (Verdict::Valid, &[][..]));
}

#[test]
fn an_element_that_was_read_before_its_append_began_is_invalid() {
    for end in ["1 info txn [[\"append\", 1, 1]]", ""] {
        let lines = format!(
            r#"
            0 invoke txn [["r", 1, null]]
            0 ok txn [["r", 1, [1]]]
            1 invoke txn [["append", 1, 1]]
            {end}"#
        );
        let check_result = judge("txn-list-append", &lines);
        assert_eq!(check_result.verdict(), Verdict::Invalid);
        let text = check_result.explanation().unwrap();
        assert!(text.contains("T2 was over 10 ms before T1 began"), "{text}");
    }
}

#[test]
fn registers_of_unknown_outcome_that_were_read_are_in_order() {
    let lines = r#"
        0 invoke txn [["w", 1, 2]]
        0 info txn [["w", 1, 2]]
        1 invoke txn [["r", 1, null], ["w", 1, 3]]
        1 ok txn [["r", 1, 2], ["w", 1, 3]]"#;
    for compat in [false, true] {
        let models: ConsistencyModels = "snapshot-isolation".parse().unwrap();
        let options = Options::default().consistency_models(models).compat(compat);
        let check_result = check("txn-rw-register", &history(lines), &options).unwrap();
        assert_eq!(check_result.verdict(), Verdict::Valid);
        assert_eq!(check_result.maelstrom_would(), []);
    }
}
