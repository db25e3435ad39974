//! Tests each outcome of the checkers, and its explanation, on a small history.

use expect_test::expect;
use maelstrom_check::{
    Value, check,
    checker::{CheckResult, Options, Verdict::*},
};
use test_support::histories::{history, judge, judge_compat, maelstrom_would, warnings};

fn result(check_result: &CheckResult) -> String {
    Value::Object(check_result.result().clone()).to_string()
}

#[test]
fn an_acknowledged_value_that_is_never_read_is_lost() {
    let check_result = judge(
        "broadcast",
        "0 invoke broadcast 41
         0 ok broadcast 41
         0 invoke broadcast 42
         0 ok broadcast 42
         1 invoke read
         1 ok read []",
    );
    assert_eq!(check_result.verdict(), Invalid);
    expect!["value 41, acknowledged to process 0 at 10 ms, was missing from the read that process 1 began at 40 ms; 1 other value lost as well"].assert_eq(check_result.explanation().unwrap());
}

#[test]
fn a_value_that_disappears_is_lost_even_if_its_add_is_indeterminate() {
    let check_result = judge(
        "g-set",
        "0 invoke add \"x\"
         0 info add \"x\"
         1 invoke read
         1 ok read [\"x\"]
         2 invoke read
         2 ok read null",
    );
    assert_eq!(check_result.verdict(), Invalid);
    expect![[
        r#"value "x", read by process 1 at 30 ms, was missing from the read that process 2 began at 40 ms"#
    ]]
    .assert_eq(check_result.explanation().unwrap());
}

#[test]
fn a_value_that_is_read_late_is_stale_and_valid() {
    let check_result = judge(
        "g-set",
        "0 invoke add 1
         0 ok add 1
         1 invoke read
         1 ok read []
         1 invoke read
         1 ok read [1]",
    );
    assert_eq!(check_result.verdict(), Valid);
    assert_eq!(check_result.explanation(), None);
    assert_eq!(check_result.result()["stale"], vec![1].into());
    assert_eq!(
        check_result.result()["worst-stale"].to_string(),
        r#"[{"element":1,"known":1,"last-absent":2,"lost-latency":null,"outcome":"stable","stable-latency":10}]"#
    );
}

#[test]
fn a_set_without_adds_or_reads_is_unknown() {
    let nothing = judge("g-set", "");
    assert_eq!((nothing.verdict(), nothing.explanation()), (Unknown, Some("no value was added")));
    let unread = judge("g-set", "0 invoke add 1\n0 ok add 1");
    assert_eq!(
        (unread.verdict(), unread.explanation()),
        (Unknown, Some("clients tried to add 1 value, but none was read"))
    );
    let odd = judge("g-set", "0 invoke read\n0 ok read \"abc\"");
    assert_eq!(
        (odd.verdict(), odd.explanation()),
        (Unknown, Some("process 0 read \"abc\", which is not a list"))
    );
    assert_eq!(result(&odd), r#"{"error":"process 0 read \"abc\", which is not a list","valid?":"unknown"}"#);
}

#[test]
fn reads_of_values_that_were_never_added_are_invalid_and_duplicates_are_warnings() {
    let lines = "2 invoke read
                 2 ok read [0]
                 0 invoke broadcast 0
                 0 ok broadcast 0
                 0 invoke broadcast 1
                 0 fail broadcast 1
                 1 invoke read
                 1 ok read [0, 1, 7, 7, 0, 0]
                 1 invoke read
                 1 ok read [8, 0, 0, 1]
                 nemesis info start-partition";
    let check_result = judge("broadcast", lines);
    let expected = [
        "value 0 occurs 3 times in what was read by process 1 at 70 ms (the first of 2)",
        "value 0, which no client had added yet, was read by process 2 at 10 ms (the first of 3)",
        "value 1, whose add failed, was read by process 1 at 70 ms",
    ];
    assert_eq!(check_result.verdict(), Invalid);
    expect!["value 0, which no client had added yet, was read by process 2 at 10 ms; 2 other values should not have been read either; also, value 1, whose add failed, was read by process 1 at 70 ms"].assert_eq(check_result.explanation().unwrap());
    assert_eq!(warnings(&check_result), [expected[0]]);
    expect!["Maelstrom would say valid: it does not ask whether a value was added (quirk Q-19)"]
        .assert_eq(&maelstrom_would(&check_result).join("\n"));
    let compat = judge_compat("broadcast", lines);
    assert_eq!(compat.verdict(), Valid);
    assert_eq!(warnings(&compat), [expected[1], expected[2], expected[0]]);
}

#[test]
fn an_add_that_is_retried_after_a_failure_is_no_failed_add() {
    let lines = "0 invoke add 0
                 0 fail add 0
                 0 invoke add 0
                 1 invoke read
                 1 ok read [0]";
    assert_eq!(warnings(&judge("g-set", lines)), [""; 0]);
}

#[test]
fn a_duplicated_id_is_explained_by_both_requests() {
    let check_result = judge(
        "unique-ids",
        "0 invoke generate
         1 invoke generate
         0 ok generate [\"n1\", 7]
         1 ok generate [\"n1\", 7]
         2 invoke generate
         2 ok generate [\"n1\", 7]
         3 invoke generate
         3 info generate",
    );
    assert_eq!(check_result.verdict(), Invalid);
    expect![[
        r#"id ["n1",7] was given to process 0 at 20 ms and again to process 1 at 30 ms, 3 times in all"#
    ]]
    .assert_eq(check_result.explanation().unwrap());
    assert_eq!(
        result(&check_result),
        concat!(
            r#"{"acknowledged-count":3,"attempted-count":4,"duplicated":[[["n1",7],3]],"duplicated-count":1,"#,
            r#""range":[["n1",7],["n1",7]],"valid?":false}"#
        )
    );
}

#[test]
fn ids_of_128_bits_are_distinguished() {
    let lines = |last: &str| {
        format!(
            "0 invoke generate\n0 ok generate 340282366920938463463374607431768211456
             0 invoke generate\n0 ok generate {last}"
        )
    };
    assert_eq!(judge("unique-ids", &lines("340282366920938463463374607431768211457")).verdict(), Valid);
    assert_eq!(judge("unique-ids", &lines("340282366920938463463374607431768211456")).verdict(), Invalid);
    assert_eq!(judge("unique-ids", &lines("3.402823669209384634634e38")).verdict(), Valid);
}

#[test]
fn ids_that_maelstrom_can_not_order_are_judged_with_a_divergence() {
    let lines = "0 invoke generate
                 0 ok generate {\"a\": 1}
                 0 invoke generate
                 0 ok generate 1";
    let check_result = judge("unique-ids", lines);
    assert_eq!(check_result.verdict(), Valid);
    assert_eq!(check_result.result()["range"].to_string(), r#"[1,{"a":1}]"#);
    expect![[
        r#"Maelstrom would say unknown: it can't order the ids {"a":1} and 1 against each other (quirk Q-20)"#
    ]]
    .assert_eq(&maelstrom_would(&check_result).join("\n"));
    let compat = judge_compat("unique-ids", lines);
    assert_eq!(compat.verdict(), Unknown);
    assert_eq!(maelstrom_would(&compat), [""; 0]);
}

#[test]
fn echoes_have_to_be_equal_in_type_too() {
    let lines = |sent: &str, echo: &str| {
        format!("0 invoke echo {sent}\n0 ok echo {{\"type\": \"echo_ok\", \"echo\": {echo}}}")
    };
    for (sent, echo) in
        [("1", "1"), ("{\"a\": [1], \"b\": 2}", "{\"b\": 2, \"a\": [1]}"), ("0.0", "-0.0"), ("-0", "0")]
    {
        assert_eq!(judge("echo", &lines(sent, echo)).verdict(), Valid, "{sent} {echo}");
    }
    let wrong = judge("echo", &lines("1", "1.0"));
    assert_eq!(
        (wrong.verdict(), wrong.explanation()),
        (Invalid, Some("process 0 sent 1 at 0 ms and got 1.0 back"))
    );
}

#[test]
fn a_failed_echo_is_invalid_and_one_without_an_answer_is_not() {
    let check_result = judge(
        "echo",
        "0 invoke echo \"a\"
         0 fail echo \"a\"
         1 invoke echo \"b\"
         1 ok echo {\"type\": \"echo_ok\"}
         2 invoke echo \"c\"
         2 info echo \"c\"
         3 invoke echo \"d\"",
    );
    assert_eq!(check_result.verdict(), Invalid);
    expect![[r#"process 0 sent "a" at 0 ms and was refused; also, process 1 sent "b" at 20 ms and got a reply without `echo`: {"type":"echo_ok"}"#]]
        .assert_eq(check_result.explanation().unwrap());
    assert_eq!(check_result.result()["errors"].as_list().map(<[_]>::len), Some(2));
}

#[test]
fn a_final_read_has_to_be_a_sum_of_the_adds() {
    let lines = |sum: &str| {
        format!(
            "0 invoke add 3
             0 ok add 3
             1 invoke add 5
             1 info add 5
             2 invoke add 100
             2 fail add 100
             0 invoke read!
             0 ok read! {sum}"
        )
    };
    for sum in ["3", "8"] {
        assert_eq!(judge("pn-counter", &lines(sum)).verdict(), Valid);
    }
    let wrong = judge("pn-counter", &lines("5"));
    assert_eq!(wrong.verdict(), Invalid);
    expect!["the final read of process 0 at 70 ms is 5, but the adds, with or without the indeterminate ones, make 3 or 8"].assert_eq(wrong.explanation().unwrap());
    assert_eq!(
        result(&wrong),
        r#"{"acceptable":[[3,3],[8,8]],"errors":[7],"final-reads":[5],"valid?":false}"#
    );
    let odd = judge("pn-counter", &lines("8.0"));
    expect!["the final read of process 0 is 8.0, which is not an integer"]
        .assert_eq(odd.explanation().unwrap());
}

#[test]
fn acknowledged_adds_alone_make_one_sum() {
    let check_result = judge(
        "g-counter",
        "0 invoke add 1
         0 ok add 1
         0 invoke read!
         0 ok read! 0
         1 invoke read!
         1 ok read! 36893488147419103232",
    );
    expect!["the final read of process 0 at 30 ms is 0, but the acknowledged adds make 1; 1 other final read went wrong as well"].assert_eq(check_result.explanation().unwrap());
}

#[test]
fn of_many_possible_sums_the_nearest_are_named() {
    let add = |power| format!("{power} invoke add {0}\n{power} info add {0}\n", 10_i32.pow(power));
    let adds: Vec<_> = (0..6).map(add).collect();
    let lines = adds.concat() + "9 invoke read!\n9 ok read! 105";
    expect!["the final read of process 9 at 130 ms is 105, but the nearest sums that the adds can make are 101 and 110"].assert_eq(judge("g-counter", &lines).explanation().unwrap());
}

#[test]
fn with_too_many_possible_sums_a_correct_one_is_unknown() {
    let judge = |sum: i64| {
        let add = |power| format!("{power} invoke add {0}\n{power} info add {0}\n", 3_i64.pow(power));
        let adds: Vec<_> = (0..39).map(add).collect();
        judge("g-counter", &format!("{}99 invoke read!\n99 ok read! {sum}", adds.concat()))
    };
    assert_eq!(judge(-1).verdict(), Invalid);
    assert_eq!(judge(3_i64.pow(39)).verdict(), Invalid);
    assert_eq!(judge(3_i64.pow(38) + 1).verdict(), Unknown);
    expect!["the indeterminate adds have too many sums to tell whether the final reads are among them"]
        .assert_eq(judge(0).explanation().unwrap());
}

#[test]
fn a_counter_without_final_reads_is_unknown_where_maelstrom_calls_it_valid() {
    let lines = "0 invoke add 1
                 0 ok add 1
                 0 invoke read!
                 0 info read!";
    let check_result = judge("g-counter", lines);
    assert_eq!(
        (check_result.verdict(), check_result.explanation()),
        (Unknown, Some("no final read succeeded"))
    );
    expect!["Maelstrom would say valid: no final read succeeded (quirk Q-21)"]
        .assert_eq(&maelstrom_would(&check_result).join("\n"));

    let compat = judge_compat("g-counter", lines);
    assert_eq!(compat.verdict(), Valid);
    expect!["no final read succeeded"].assert_eq(&warnings(&compat).join("\n"));
}

#[test]
fn early_reads_beyond_every_sum_are_invalid() {
    let lines = "0 invoke add -2
                 1 invoke read
                 1 ok read -2
                 1 invoke read
                 1 ok read 1
                 0 fail add -2
                 0 invoke add 4
                 1 invoke read
                 1 ok read 5
                 1 invoke read!
                 1 ok read! 0";
    let check_result = judge("pn-counter", lines);
    let text = "process 1 read -2 at 20 ms, but the adds begun by then can only make 0";
    assert_eq!(check_result.verdict(), Invalid);
    assert_eq!(check_result.explanation(), Some(&*format!("{text}; 2 other reads went wrong as well")));
    expect!["Maelstrom would say valid: it does not look at reads before the final phase (quirk Q-21)"]
        .assert_eq(&maelstrom_would(&check_result).join("\n"));
    let compat = judge_compat("pn-counter", lines);
    assert_eq!(compat.verdict(), Valid);
    assert_eq!(warnings(&compat), [format!("{text} (the first of 3)")]);
}

#[test]
fn a_function_that_never_succeeded_is_named() {
    let check_result = judge(
        "stats",
        "0 invoke read
         0 ok read 1
         0 invoke cas
         0 fail cas
         0 invoke cas
         0 info cas
         3 invoke crash
         3 info crash
         4 invoke write
         nemesis info start-partition",
    );
    assert_eq!(check_result.verdict(), Invalid);
    expect!["no `cas` succeeded: 1 failed, 1 indeterminate"].assert_eq(check_result.explanation().unwrap());
    assert_eq!(check_result.result()["count"], 4.into());
    assert_eq!(
        check_result.result()["by-f"].get("crash").unwrap().to_string(),
        r#"{"count":1,"fail-count":0,"info-count":1,"ok-count":0,"valid?":false}"#
    );
    assert_eq!(judge("stats", "").verdict(), Valid);
}

#[test]
fn nine_of_ten_meet_an_availability_of_nine_tenths() {
    let lines = "0 invoke echo\n0 ok echo\n".repeat(9) + "0 invoke echo\n0 fail echo";
    let judge = |required: &str, compat| {
        let options = Options::default().availability(Some(required.parse().unwrap())).compat(compat);
        check("availability", &history(&lines), &options).unwrap()
    };
    let ours = judge("0.9", false);
    assert_eq!(result(&ours), r#"{"ok-fraction":0.9,"valid?":true}"#);
    expect!["Maelstrom would say invalid: as a 32-bit number, 9 of 10 is 0.8999999761581421 (quirk availability-f32)"].assert_eq(&maelstrom_would(&ours).join("\n"));
    assert_eq!(judge("0.9", true).verdict(), Invalid);
    expect!["9 of 10 operations succeeded, which is 90 %; 95 % had to"]
        .assert_eq(judge("0.95", false).explanation().unwrap());
    expect!["9 of 10 operations succeeded, which is 90 %; all had to"]
        .assert_eq(judge("total", false).explanation().unwrap());
}

#[test]
fn exceptions_are_counted_by_class_and_valid() {
    let mut history =
        history("0 invoke read\n0 info read\n1 invoke read\n1 info read\n2 invoke read\n2 info read");
    assert_eq!(result(&check("exceptions", &history, &Options::default()).unwrap()), r#"{"valid?":true}"#);
    let exceptions = [r#"{"via": [{"type": "E1"}]}"#, r#""E2""#, r#"{"class": "E2"}"#];
    for (number, exception) in exceptions.iter().enumerate() {
        let mut operation = history.operations()[1].clone();
        operation.index = 10 + number;
        operation.process = maelstrom_check::history::Process::Nemesis;
        operation.further.insert("exception".to_owned(), exception.parse().unwrap());
        history.push(operation).unwrap();
    }
    assert_eq!(
        check("exceptions", &history, &Options::default()).unwrap().result()["exceptions"].to_string(),
        r#"[{"class":"E2","count":2,"example":11},{"class":"E1","count":1,"example":10}]"#
    );
}

#[test]
fn the_error_for_an_unknown_workload_lists_the_known_ones() {
    let error = check("brodcast", &history(""), &Options::default()).unwrap_err().to_string();
    assert_eq!(
        error,
        "there is no workload `brodcast`; there are broadcast, echo, g-counter, g-set, kafka, lin-kv, pn-counter, \
         txn-list-append, txn-rw-register, unique-ids, bank, queue, stats, availability, exceptions"
    );
}

#[test]
fn every_final_read_has_to_have_all_values_known_before_it() {
    let lines = "0 invoke broadcast 41
                 0 ok broadcast 41
                 1 invoke read!
                 1 ok read! []
                 0 invoke read!
                 0 ok read! [41]";
    let check_result = judge("broadcast", lines);
    assert_eq!(check_result.verdict(), Invalid);
    expect![[r#"
        value 41, acknowledged to process 0 at 10 ms, was missing from the final read that process 1 began at 20 ms (it is in 1 of 2 final reads)"#]]
    .assert_eq(check_result.explanation().unwrap());
    expect!["Maelstrom would say valid: it asks for each value only the read that began last (quirk one-final-read)"].assert_eq(&maelstrom_would(&check_result).join("\n"));
    assert_eq!(judge_compat("broadcast", lines).verdict(), Valid);
    // The add began after the read.
    let later = "0 invoke broadcast 41
                 1 invoke read!
                 0 ok broadcast 41
                 1 ok read! []
                 0 invoke read!
                 0 ok read! [41]";
    assert_eq!(judge("broadcast", later).verdict(), Valid);
}

#[test]
fn after_an_interrupted_run_missing_values_are_unknown() {
    let interrupted =
        |workload, lines| check(workload, &history(lines), &Options::default().interrupted(true)).unwrap();
    let not_read_yet = "0 invoke broadcast 41
                        0 ok broadcast 41
                        1 invoke read
                        1 ok read []";
    assert_eq!(judge("broadcast", not_read_yet).verdict(), Invalid);
    let check_result = interrupted("broadcast", not_read_yet);
    assert_eq!(
        (check_result.verdict(), check_result.explanation()),
        (Unknown, Some("1 value missing from the last read, which came before the final ones"))
    );
    assert_eq!(check_result.result()["lost-count"], 0.into());
    let final_read = not_read_yet.replace("read", "read!");
    assert_eq!(interrupted("broadcast", &final_read).verdict(), Invalid, "it proves the loss");

    let not_polled_yet = r#"0 invoke send [["send","k",1]]
                            0 ok send [["send","k",[0,1]]]
                            0 invoke send [["send","k",2]]
                            0 ok send [["send","k",[1,2]]]
                            1 invoke poll [["poll"]]
                            1 ok poll [["poll",{"k":[[0,1]]}]]"#;
    assert_eq!(judge("kafka", not_polled_yet).verdict(), Invalid);
    assert_eq!(interrupted("kafka", not_polled_yet).verdict(), Unknown);
    assert_eq!(maelstrom_would(&interrupted("kafka", not_polled_yet)), [""; 0]);
    let twice = not_polled_yet.replace("[1,2]", "[0,2]");
    assert_eq!(interrupted("kafka", &twice).verdict(), Invalid, "two messages have one offset");

    let nothing_succeeded = "0 invoke cas 1
                             0 fail cas 1
                             0 invoke cas 1";
    assert_eq!(judge("stats", nothing_succeeded).verdict(), Invalid);
    assert_eq!(interrupted("stats", nothing_succeeded).verdict(), Unknown);
    let all = Options::default().availability(Some("total".parse().unwrap()));
    let in_progress = history("0 invoke read\nnemesis info start-partition\n0 ok read\n0 invoke read");
    assert_eq!(check("availability", &in_progress, &all).unwrap().verdict(), Invalid);
    assert_eq!(check("availability", &in_progress, &all.interrupted(true)).unwrap().verdict(), Valid);
}

#[test]
fn an_add_without_a_completion_may_have_happened() {
    let lines = "0 invoke add 5
                 1 invoke read!
                 1 ok read! 5";
    let check_result = judge("g-counter", lines);
    assert_eq!(check_result.verdict(), Valid);
    expect!["Maelstrom would say invalid: it ignores an add without a completion (quirk open-adds)"]
        .assert_eq(&maelstrom_would(&check_result).join("\n"));
    assert_eq!(judge_compat("g-counter", lines).verdict(), Invalid);
    assert_eq!(judge("g-counter", &lines.replace("read! 5", "read! 4")).verdict(), Invalid);
}

#[test]
fn a_kafka_history_that_is_one_open_send_has_an_empty_graph_with_compat() {
    let check_result = judge_compat("kafka", r#"0 invoke send [["send","k",1]]"#);
    assert_eq!(check_result.verdict(), Invalid);
    assert_eq!(check_result.result()["error-types"], vec!["empty-transaction-graph"].into());
}
