//! Tests the rule for verdicts: invalid needs a witness, valid needs evidence, and anything else is unknown.

use maelstrom_check::{
    __private::{rule, stall},
    Value, check,
    checker::{
        CheckResult, Options, RequiredAvailability,
        Verdict::{self, *},
    },
    history::{History, Kind, Operation, Process},
};
use test_support::histories::{history, maelstrom_would, warnings};

type Results = Vec<(String, CheckResult)>;

const WRITE: &str = "0 invoke write [0,1]\n0 ok write [0,1]";
const ADD: &str = "0 invoke add 1\n0 ok add 1";

/// Judges a run in which every failed operation has this error.
fn run(workload: &str, lines: &[&str], error: &str) -> Results {
    let mut with_errors = History::new();
    for entry in history(&lines.join("\n")).operations() {
        let error = (entry.kind == Kind::Fail).then(|| vec![error, ""].into());
        with_errors.push(Operation { error, ..entry.clone() }).unwrap();
    }

    let history = with_errors.with_nodes_of_clients(["n0", "n1"].map(str::to_owned));
    let options = Options::default();
    rule::judge_run(workload, check(workload, &history, &options).unwrap(), &history, &options)
}

fn recorded(workload: &str, lines: &[&str]) -> CheckResult {
    rule::judge_history(workload, &history(&lines.join("\n")), &Options::default()).unwrap()
}

fn verdict(results: &Results) -> Verdict {
    Verdict::all(results.iter().map(|(_, result)| result.verdict()))
}

fn in_maelstrom(results: &Results) -> Vec<Verdict> {
    rule::divergences(results).iter().map(|divergence| divergence.verdict).collect()
}

#[test]
fn a_rightly_refused_cas_is_an_answer() {
    let cas = "0 invoke cas [0,[2,3]]\n0 fail cas [0,[2,3]]";
    let results = run("lin-kv", &[WRITE, cas], "precondition-failed");

    assert_eq!(verdict(&results), Valid);
    assert_eq!(in_maelstrom(&results), [Invalid]);
    assert_eq!(
        warnings(&results[1].1),
        ["`cas` was only ever refused, so its effect is untested: add operations"]
    );
    assert_eq!(verdict(&run("lin-kv", &[cas], "key-does-not-exist")), Unknown, "nothing succeeded");
}

#[test]
fn a_refusal_is_a_witness_only_if_no_order_explains_it() {
    let cas = "0 invoke cas [0,[1,3]]\n0 fail cas [0,[1,3]]";
    let indeterminate = "1 invoke write [0,2]\n1 info write [0,2]";
    let overwritten = "1 invoke write [0,2]\n1 ok write [0,2]";

    assert_eq!(verdict(&run("lin-kv", &[overwritten, WRITE, cas], "precondition-failed")), Invalid);
    assert_eq!(verdict(&run("lin-kv", &[indeterminate, WRITE, cas], "precondition-failed")), Valid);
    assert_eq!(verdict(&run("lin-kv", &[WRITE, cas], "key-does-not-exist")), Invalid);
    assert_eq!(verdict(&run("lin-kv", &[cas, WRITE], "key-does-not-exist")), Valid);
}

#[test]
fn a_function_without_a_success_is_invalid_only_with_a_wrong_reply() {
    let lines = "0 invoke add 1\n0 fail add 1\n0 invoke read!\n0 ok read! 0";

    for (error, without_faults, with_faults) in [
        ("net-timeout", Unknown, Unknown),
        ("temporarily-unavailable", Unknown, Unknown),
        ("precondition-failed", Unknown, Unknown),
        ("crash", Unknown, Unknown),
        ("not-supported", Invalid, Invalid),
    ] {
        assert_eq!(verdict(&run("g-counter", &[lines], error)), without_faults, "{error}");
        assert_eq!(verdict(&run("g-counter", &["nemesis info kill", lines], error)), with_faults, "{error}");
    }
}

#[test]
fn a_pass_in_which_no_read_shows_a_write_has_a_warning() {
    let write = r#"0 invoke txn [["w",1,5]]
                   0 ok txn [["w",1,5]]"#;
    let read = |process: u64, seen: &str| {
        format!("{process} invoke txn [[\"r\",1,null]]\n{process} ok txn [[\"r\",1,{seen}]]")
    };
    let warned = |workload, lines: &[&str]| warnings(&run(workload, lines, "")[1].1);

    assert_eq!(warned("txn-rw-register", &[write, &read(1, "5")]), [""; 0]);
    assert_eq!(warned("txn-rw-register", &[write, &read(0, "5")]), [""; 0]);
    assert_eq!(
        warned("txn-rw-register", &[&read(0, "null"), write]),
        ["no transaction read what another one wrote, so a node that stores nothing would pass, too"]
    );
    assert_eq!(
        warned("txn-rw-register", &[&read(1, "null"), write, &read(0, "5")]),
        [
            "no transaction read what was written at another node, so nodes that replicate nothing would pass, too"
        ]
    );
    assert_eq!(
        warned("pn-counter", &[ADD, "0 invoke add -1\n0 ok add -1\n0 invoke read!\n0 ok read! 0"]),
        ["every read returned 0, so a node that stores nothing would pass, too"]
    );
}

#[test]
fn each_node_has_to_serve_a_final_read() {
    let reads = "0 invoke read!\n0 ok read! [1]\n1 invoke read!\n1 fail read!";
    let results = run("g-set", &[ADD, reads], "net-timeout");

    assert_eq!(verdict(&results), Unknown);
    assert_eq!(results[1].1.explanation(), Some("no final read succeeded at n1"));
    assert_eq!(in_maelstrom(&results), [Valid]);
    assert_eq!(verdict(&run("g-set", &[ADD, reads, "3 invoke read!\n3 ok read! [1]"], "net-timeout")), Valid);
}

#[test]
fn maelstrom_differs_only_if_its_whole_verdict_does() {
    let lines = [ADD, "0 invoke read!\n0 fail read!"];

    assert_eq!(in_maelstrom(&run("g-counter", &lines, "not-supported")), []);
    assert_eq!(in_maelstrom(&run("g-counter", &lines, "net-timeout")), [Invalid]);
}

#[test]
fn a_log_without_a_success_is_unknown() {
    let lines = [r#"0 invoke send [["send","k",1]]"#, r#"0 info send [["send","k",1]]"#];
    assert_eq!(verdict(&run("kafka", &lines, "")), Unknown);
}

#[test]
fn a_history_without_evidence_is_unknown_except_with_compat() {
    for (workload, lines, reason) in [
        ("lin-kv", "", "the history has no operations; the checker by itself found nothing wrong"),
        (
            "lin-kv",
            "0 invoke write [0,1]",
            "no `write` succeeded: 0 failed, 1 indeterminate; the checker by itself found nothing wrong",
        ),
        (
            "unique-ids",
            WRITE,
            "`write` is not an operation of unique-ids: is this another workload's history?",
        ),
    ] {
        let judge = |compat| {
            rule::judge_history(workload, &history(lines), &Options::default().compat(compat)).unwrap()
        };

        assert_eq!((judge(false).verdict(), judge(false).explanation()), (Unknown, Some(reason)));
        assert_eq!(judge(true).verdict(), Valid);
    }
}

#[test]
fn no_workload_judges_the_history_of_another() {
    for (workload, _) in maelstrom_check::WORKLOAD_CHECKERS {
        let lines = if *workload == "lin-kv" { ADD } else { WRITE };
        let result = rule::judge_history(workload, &history(lines), &Options::default()).unwrap();
        assert_eq!(result.verdict(), Unknown, "{workload}");
    }
}

#[test]
fn a_recorded_history_is_compared_with_maelstroms_whole_verdict() {
    let failed_read = "0 invoke read!\n0 fail read!";
    let phantom = "0 invoke read\n0 ok read [1,2]";
    let failed_add = "0 invoke add 1\n0 info add 1";

    assert_eq!(
        maelstrom_would(&recorded("g-counter", &[ADD, failed_read])),
        [
            "Maelstrom would say invalid: no `read` succeeded: 1 failed, 0 indeterminate (quirk success-of-each-kind)"
        ]
    );
    assert_eq!(
        maelstrom_would(&recorded("lin-kv", &[])),
        [
            "Maelstrom would say valid: it does not ask whether there was enough to check (quirk success-of-each-kind)"
        ]
    );

    // Maelstrom's set checker overlooks the 2, but its `stats` checker finds no successful add.
    let result = recorded("g-set", &[failed_add, phantom]);
    assert_eq!((result.verdict(), result.maelstrom_would()), (Invalid, &[][..]));

    let result = recorded("g-set", &[ADD, phantom]);
    assert_eq!((result.verdict(), result.maelstrom_would()[0].verdict), (Invalid, Valid));
}

#[test]
fn a_recorded_history_has_to_meet_a_required_availability() {
    let history = history(&[WRITE, "0 invoke write [0,2]\n0 info write [0,2]"].join("\n"));
    let options = Options::default().availability(Some(RequiredAvailability::Total));
    let result = rule::judge_history("lin-kv", &history, &options).unwrap();

    assert_eq!(result.verdict(), Invalid);
    assert_eq!(result.explanation(), Some("1 of 2 operations succeeded, which is 50 %; all had to"));
}

#[test]
fn a_client_that_never_finished_makes_a_history_unknown_unless_others_stand_in() {
    let read = "0 invoke read\n0 ok read [1]";
    let open_add = "1 invoke add 2";

    for (workload, lines, reason) in [
        (
            "lin-kv",
            &[WRITE, "1 invoke read [0,null]"][..],
            "process 1 never finished its `read`, and no other `read` succeeded",
        ),
        (
            "g-set",
            &[ADD, read, open_add, "2 invoke read"],
            "process 1 never finished its `add`, and the history ends before a final read; 1 other client never finished either",
        ),
        (
            "g-set",
            &[ADD, read, "1 invoke read!"],
            "no final read succeeded at process 1 and process 1 never finished its `read`, and the history ends before a final read",
        ),
    ] {
        let result = recorded(workload, lines);
        assert_eq!((result.verdict(), result.explanation()), (Unknown, Some(reason)));
    }

    for (workload, lines, warning) in [
        ("lin-kv", &[WRITE, "1 invoke write [0,2]"][..], "process 1 never finished its `write`"),
        ("g-set", &[ADD, open_add, read], "process 1 never finished its `add`"),
    ] {
        let result = recorded(workload, lines);
        assert_eq!((result.verdict(), warnings(&result)), (Valid, vec![warning.to_owned()]));
    }
}

#[test]
fn a_refused_cas_stands_in_for_one_that_never_finished() {
    let refused = "0 invoke cas [0,[2,3]]\n0 fail cas [0,[2,3]]";
    let open = "1 invoke cas [0,[4,5]]";

    assert_eq!(recorded("lin-kv", &[WRITE, refused, open]).verdict(), Valid);
    assert_eq!(recorded("lin-kv", &[WRITE, open]).verdict(), Unknown);
}

#[test]
fn a_request_nearly_always_fails_if_five_do_and_at_most_one_in_five_is_served() {
    let warned = |successes: usize, failures: usize, faults: &str| {
        let lines = [
            vec![faults],
            vec![WRITE; successes],
            vec!["0 invoke write [0,1]\n0 info write [0,1]"; failures],
        ]
        .concat();

        let of_file = warnings(&recorded("lin-kv", &lines));
        assert_eq!(of_file, warnings(&run("lin-kv", &lines, "")[1].1));
        of_file
    };

    assert_eq!(
        warned(2, 8, ""),
        ["8 of 10 `write` requests failed or got no reply, though the history has no faults"]
    );
    assert_eq!([warned(2, 7, ""), warned(1, 4, ""), warned(2, 8, "nemesis info kill")].concat(), [""; 0]);
}

#[test]
fn with_compat_runs_and_files_get_the_verdict_over_all_of_maelstroms_checkers() {
    let failed_write = "0 invoke write [0,2]\n0 fail write [0,2]";
    let failed_cas = "0 invoke cas [0,[2,3]]\n0 fail cas [0,[2,3]]";
    let failed_add = "0 invoke add 1\n0 fail add 1";
    let mixed_ids = "0 invoke generate\n0 ok generate 1\n0 invoke generate\n0 ok generate \"a\"";
    let phantom = "0 invoke txn [[\"r\",1,null]]\n0 ok txn [[\"r\",1,[9]]]";
    let nine_of_ten = [vec![WRITE; 9], vec![failed_write]].concat();

    for (workload, lines, availability, expected) in [
        ("lin-kv", &[failed_write][..], "0", Invalid),
        ("lin-kv", &[WRITE, failed_cas], "0", Invalid),
        ("lin-kv", &[WRITE, failed_write], "0.5", Valid),
        ("lin-kv", &[WRITE, failed_write], "total", Invalid),
        ("lin-kv", &nine_of_ten, "0.9", Invalid),
        // An exception leaves the other checkers their verdicts.
        ("unique-ids", &[mixed_ids], "total", Unknown),
        ("unique-ids", &[mixed_ids, "1 invoke generate"], "total", Invalid),
        // A failed assertion does not.
        ("pn-counter", &[failed_add, "0 invoke read!\n0 ok read! 0.5"], "0", Unknown),
        ("txn-list-append", &[phantom, "1 invoke txn []"], "total", Unknown),
    ] {
        let history = history(&lines.join("\n"));
        let options = Options::default().compat(true).availability(Some(availability.parse().unwrap()));

        let own = check(workload, &history, &options).unwrap();
        assert_eq!(verdict(&rule::judge_run(workload, own, &history, &options)), expected, "{lines:?}");
        assert_eq!(
            rule::judge_history(workload, &history, &options).unwrap().verdict(),
            expected,
            "{lines:?}"
        );
    }
}

#[test]
fn a_history_without_faults_that_ends_in_timeouts_has_a_warning() {
    // An operation is its function and its node. It times out if `?` follows.
    let stalled = |operations: &str, faults: &str| {
        let mut history = history(faults);

        for (number, word) in (0..).zip(operations.split(' ')) {
            let process = Process::Client(if word.contains('0') { 2 * number } else { 2 * number + 1 });
            let end = if word.ends_with('?') { Kind::Info } else { Kind::Ok };

            for kind in [Kind::Invoke, end] {
                let mut entry = Operation::new(history.len(), 0, process, kind, &word[..1], Value::Null);
                entry.error = (kind == Kind::Info).then(|| "net-timeout".into());
                history.push(entry).unwrap();
            }
        }

        let history = history.with_nodes_of_clients(["n0", "n1"].map(str::to_owned));
        let warning = stall(&history, &Options::default())?;
        Some(warning.text.split_once(" all timed out").unwrap().0.to_owned())
    };

    for (operations, expected) in [
        ("w0 w1 w0? w1?", Some("the last 2 operations")),
        ("w0 w1 w0? r0 w1? r1", Some("the last 2 `w` operations")),
        ("w0 w1 w1? r1? w0 r0", Some("the last 2 operations at n1")),
        ("w0 w1 w1? w1? r1 w0", Some("the last 2 `w` operations at n1")),
        ("w0? w0? w0? w0? w0 w0? w0? w0? w0? w0?", Some("the last 5 operations")),
        ("w0 w0?", None),
        ("w0 w0? w0? w0", None),
        ("w0? w0 w0? w0?", None),
    ] {
        assert_eq!(stalled(operations, "").as_deref(), expected, "{operations}");
        assert_eq!(stalled(operations, "nemesis info kill"), None, "{operations}");
    }
}
