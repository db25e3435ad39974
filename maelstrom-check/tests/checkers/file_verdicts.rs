//! Verdicts on files: single registers and locks, entries that do not fit the workload, times, and the folders of runs.

use std::{fmt::Write, fs};

use expect_test::expect;
use maelstrom_check::{
    HistoryFile,
    checker::{CheckResult, Options, Setup, Verdict},
};

use super::file_forms::gzip;

/// Returns the verdict and the explanation for lines such as `0 :invoke :read nil`, with `;` between them.
fn judge(workload: &str, lines: &str) -> String {
    judge_text(workload, &(lines.replace("; ", "\n") + "\n"))
}

fn judge_text(workload: &str, text: &str) -> String {
    let file = HistoryFile::read(text.as_bytes()).unwrap().named("h");
    let result = file.check(workload, &Options::default()).unwrap();

    let mut said = format!("{}: {}\n", result.verdict(), result.explanation().unwrap_or_default());
    for warning in result.warnings() {
        writeln!(said, "warning: {warning}").unwrap();
    }
    said
}

/// Checks lines such as `0 :invoke :read nil`, with `;` between them.
pub(super) fn check_lines(workload: &str, setup: &Setup, lines: &str) -> CheckResult {
    let file = HistoryFile::read((lines.replace("; ", "\n") + "\n").as_bytes()).unwrap();
    file.with_setup(setup.clone()).check(workload, &Options::default()).unwrap()
}

/// Returns all that the program prints for people.
pub(super) fn texts(result: &CheckResult) -> String {
    let mut lines = vec![format!("{}: {}", result.verdict(), result.explanation().unwrap_or("-"))];

    lines.extend(result.assumptions().iter().map(|text| format!("  assumed: {text}")));
    lines.extend(result.warnings().iter().map(|text| format!("  warning: {text}")));
    lines.extend(result.maelstrom_would().iter().map(|text| format!("  {text}")));
    lines.join("\n") + "\n"
}

const WRITE: &str = "0 :invoke :write 1; 0 :ok :write 1";
const KEYED_WRITE: &str = "0 :invoke :write [7 1]; 0 :ok :write [7 1]";
const ACQUIRE: &str = "0 :invoke :acquire nil; 0 :ok :acquire nil";

#[test]
fn a_read_of_a_set_or_a_counter_may_have_a_placeholder_but_no_name() {
    for (workload, add, result) in [
        ("g-set", "add", "[1]"),
        ("broadcast", "broadcast", "[1]"),
        ("g-counter", "add", "1"),
        ("pn-counter", "add", "1"),
    ] {
        let judge = |argument: &str| {
            judge(
                workload,
                &format!(
                    "0 :invoke :{add} 1; 0 :ok :{add} 1; 1 :invoke :read {argument}; 1 :ok :read {result}"
                ),
            )
        };

        for argument in ["[7 nil]", "7", ":x"] {
            let said = judge(argument);
            assert!(said.starts_with("unknown: h: line 3: `read` is invoked with "), "{said}");
        }
        for placeholder in ["[]", result] {
            assert_eq!(judge(placeholder), judge("nil"));
        }
    }
}

#[test]
fn a_register_needs_no_key() {
    let cas = "0 :invoke :cas [1 2]; 0 :ok :cas [1 2]";
    let read = |value| judge("lin-kv", &format!("{WRITE}; {cas}; 1 :invoke :read nil; 1 :ok :read {value}"));

    assert_eq!(read(2), "valid: \n");
    assert!(
        read(1).starts_with("invalid: process 1 read 1 from the register between line 5 and line 6"),
        "{}",
        read(1)
    );
}

#[test]
fn a_lock_has_one_holder() {
    let release = "0 :invoke :release nil; 0 :ok :release nil";
    let second = "1 :invoke :acquire nil; 1 :ok :acquire nil";
    assert_eq!(judge("lin-kv", &format!("{ACQUIRE}; {release}; {second}")), "valid: \n");

    for (lines, start) in [
        (format!("{ACQUIRE}; {second}"), "invalid: process 1 acquired the lock between line 3 and line 4"),
        (release.to_owned(), "invalid: process 0 released the lock between line 1 and line 2"),
        ("0 :invoke :acquire nil; 0 :fail :acquire nil".to_owned(), "unknown: no `acquire` succeeded"),
    ] {
        let said = judge("lin-kv", &lines);
        assert!(said.starts_with(start), "{said}");
        assert!(!["key", "cas", "null", "write", "\""].iter().any(|word| said.contains(word)), "{said}");
    }
}

#[test]
fn an_entry_that_does_not_fit_the_workload_is_named_and_not_blamed_on_the_node() {
    let said = [
        judge("lin-kv", &format!("{KEYED_WRITE}; {KEYED_WRITE}; {WRITE}")),
        judge("lin-kv", &format!("{WRITE}; {WRITE}; {KEYED_WRITE}")),
        judge("lin-kv", &format!("{KEYED_WRITE}; 0 :invoke :read nil; 0 :ok :read [7 1]")),
        judge("lin-kv", &format!("{WRITE}; 0 :invoke :cas 1")),
        judge("lin-kv", &format!("{WRITE}; 0 :invoke :raed nil")),
        judge("lin-kv", "0 :invoke :write 1; 0 :ok :write 2"),
        judge("lin-kv", "0 :invoke :read [1 nil]; 0 :ok :read [2 5]"),
        judge("lin-kv", &format!("{ACQUIRE}; 0 :invoke :relase nil")),
        judge("lin-kv", "0 :invoke :acquire :a"),
        judge("g-set", "0 :invoke :add 1; 0 :ok :add 2"),
        judge("g-set", "0 :invoke :ad 1; 0 :ok :ad 1; 0 :invoke :read nil; 0 :ok :read [1]"),
        judge("txn-list-append", "0 :invoke :txn [[:apend 1 2]]"),
        judge("g-counter", "0 :invoke :add 1; 0 :ok :add 1; 0 :invoke :read nil; 0 :ok :read 1"),
        judge_text("g-set", "[{:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value 1}]"),
    ];
    expect![[r#"
        unknown: h: line 5: `write` is invoked with 1; expected `[key value]` for the workload lin-kv with keys; give all entries a key, or none
        unknown: h: line 5: `write` is invoked with [7,1]; expected `value` for the workload lin-kv without keys, where the value is neither a pair nor a transaction; give all entries a key, or none
        unknown: h: line 3: `read` is invoked with null; expected `[key nil]` for the workload lin-kv with keys
        unknown: h: line 3: `cas` is invoked with 1; expected `[from to]` for the workload lin-kv without keys, where values are not pairs
        unknown: h: line 3: `raed` is not an operation of the workload lin-kv; expected write, read or cas; no other workload has that function either
        unknown: h: line 2: `write` completes with 2, but was invoked with 1 at line 1; expected the same value, or nil, for the workload lin-kv without keys
        unknown: h: line 2: `read` completes with [2,5], but was invoked with [1,null] at line 1; expected the same key for the workload lin-kv with keys
        unknown: h: line 3: `relase` is not an operation of the workload lin-kv; expected acquire or release; no other workload has that function either
        unknown: h: line 1: `acquire` is invoked with "a"; expected `nil` for the workload lin-kv with one lock; the history seems to be from a test of semaphores, or of locks with owners or fencing tokens, which is not checked
        unknown: h: line 2: `add` completes with 2, but was invoked with 1 at line 1; expected the same value, or nil, for the workload g-set
        unknown: h: line 1: `ad` is not an operation of the workload g-set; expected add or read; no other workload has that function either
        unknown: h: line 1: `txn` is invoked with [["apend",1,2]]; expected `[[:append key element] [:r key nil] …]` for the workload txn-list-append
        unknown: no final read succeeded; a log does not say which reads are final, so check the history.edn
        unknown: h: line 1, entry 2: `read` completes with 1; expected `[element …]` for the workload g-set; the history fits the workloads g-counter, lin-kv and pn-counter: name one with -w
    "#]].assert_eq(&said.concat());
}

#[test]
fn a_completion_without_a_value_has_that_of_its_invocation() {
    let text = "{:process 0 :type :invoke :f :write :value 1} {:process 0 :type :ok :f :write}
                {:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value 1}";
    assert_eq!(judge_text("lin-kv", text), "valid: \n");
}

#[test]
fn a_witness_that_may_be_cut_off_is_doubted() {
    let text = "0 :invoke :write 12\n0 :ok :write 12\n0 :invoke :read nil\n0 :ok :read 12";

    assert_eq!(judge_text("lin-kv", text), "valid: \n");
    assert!(judge_text("lin-kv", &text[..text.len() - 1]).ends_with("so its number may be cut off\n"));
}

#[test]
fn a_transaction_that_is_too_long_is_not_checked() {
    assert_eq!(
        judge("txn-list-append", &format!("0 :invoke :txn [{}]", "[:r 1 nil]".repeat(10_001))),
        "unknown: h: line 1: the operation has more than 10000 reads and writes, which is the limit\n"
    );
}

#[test]
fn a_result_does_not_repeat_a_long_key_without_end() {
    let (key, messages) = ("k".repeat(100_000), (0..2000).map(|n| format!("[{n} {n}]")).collect::<Vec<_>>());
    let text = format!("0 :invoke :poll [[:poll]]\n0 :ok :poll [[:poll {{{key} [{}]}}]]", messages.concat());
    let result = HistoryFile::read(text.as_bytes()).unwrap().check("kafka", &Options::default()).unwrap();

    assert_eq!(result.result()["phantom"].get("count"), Some(&2000.into()));
    assert!(result.result()["phantom"].to_string().len() < 1_100_000);
    assert!(result.explanation().unwrap().len() < 5000);
}

#[test]
fn times_out_of_order_are_refused_only_if_the_verdict_depends_on_them() {
    // By its times the read overlaps the write, by its lines it comes after it.
    let judge = |read, later| {
        let text = format!(
            "{{:time 10 :process 0 :type :invoke :f :write :value 1}}
             {{:time 40 :process 0 :type :ok :f :write :value 1}}
             {{:time 20 :process 1 :type :invoke :f :read}}
             {{:time 50 :process 1 :type :ok :f :read :value {read}}}
             {{:time 60 :process 1 :type :invoke :f :read}}
             {{:time 70 :process 1 :type :ok :f :read :value {later}}}"
        );
        judge_text("lin-kv", &text)
    };

    assert_eq!(judge("1", 1), "valid: \n");
    assert!(judge("2", 2).starts_with("invalid: "));
    expect![[r#"
        unknown: h: line 3: the time goes back, and that matters: the history is invalid in the order of its entries, but valid in the order of their times; sort the entries by time, or remove the times
    "#]].assert_eq(&judge("nil", 1));
}

#[test]
fn explanations_have_places_if_the_file_has_no_times() {
    let entries = [
        "{:process 0 :type :invoke :f :generate}",
        "{:process 0 :type :ok :f :generate :value 1}",
        "{:process 1 :type :invoke :f :generate}",
        "{:process 1 :type :ok :f :generate :value 1}",
    ];
    let said = ["\n", " "].map(|between| judge_text("unique-ids", &entries.join(between)));

    expect![[r#"
        invalid: id 1 was given to process 0 at line 2 and again to process 1 at line 4
        invalid: id 1 was given to process 0 at entry 2 and again to process 1 at entry 4
    "#]]
    .assert_eq(&said.concat());
}

/// The entries of a run of `kafka` in Maelstrom 0.2.3: process, type, function, and the values in `history.edn` and `history.txt`.
fn kafka_run(last_poll: &str) -> [String; 2] {
    let entries = [
        (0, "invoke", "send", r#"[[:send "0" 1]]"#, None),
        (0, "ok", "send", r#"[[:send "0" [0 1]]]"#, None),
        (1, "invoke", "assign", "(0), :seek-to-beginning? true", Some(r#"["0"]"#)),
        (1, "ok", "assign", "(0), :seek-to-beginning? true", Some(r#"["0"]"#)),
        (1, "invoke", "poll", "[[:poll]], :poll-ms 1000", Some("[[:poll]]")),
        (1, "ok", "poll", "[[:poll]], :poll-ms 1000", Some(last_poll)),
    ];

    let (mut edn, mut text) = (String::new(), String::new());
    for (process, kind, f, value, in_text) in entries {
        writeln!(edn, "{{:type :{kind}, :process {process}, :f :{f}, :value {value}}}").unwrap();
        writeln!(text, "{process}\t:{kind}\t:{f}\t{}", in_text.unwrap_or(value)).unwrap();
    }
    [edn, text]
}

#[test]
fn final_polls_without_results_prove_no_loss() {
    let [edn, _] = kafka_run("");
    expect![[r#"
        unknown: message 1 of key "0", acknowledged to process 0 at line 2 with offset 0, was not polled until the end, at line 6, but the history lacks the results of its final polls: Maelstrom 0.2.3 leaves them out of history.edn, so check the run's folder, whose history.txt has them
    "#]].assert_eq(&judge_text("kafka", &edn));

    let result = HistoryFile::read(edn.as_bytes()).unwrap().check("kafka", &Options::default()).unwrap();
    assert_eq!(result.maelstrom_would(), []);
}

#[test]
fn a_folder_has_the_results_of_final_polls_in_its_text() {
    for (last_poll, verdict) in
        [(r#"[[:poll {"0" [[0 1]]}]]"#, Verdict::Valid), ("[[:poll {}]]", Verdict::Invalid)]
    {
        let folder = tempfile::tempdir().unwrap();
        let [edn, text] = kafka_run(last_poll);
        fs::write(folder.path().join("history.edn"), edn).unwrap();
        fs::write(folder.path().join("history.txt.gz"), gzip(text.as_bytes())).unwrap();

        let result = HistoryFile::open(&folder).unwrap().check("kafka", &Options::default()).unwrap();
        assert_eq!(result.verdict(), verdict);
    }
}

#[test]
fn a_folder_without_a_history_is_named() {
    let folder = tempfile::tempdir().unwrap();
    let error = HistoryFile::open(&folder).unwrap_err();

    assert_eq!((error.path(), error.line()), (folder.path(), None));
    assert!(error.to_string().contains("the folder has no history.edn, "), "{error}");
}

#[test]
fn objects_that_a_field_of_their_own_names_are_not_taken_for_one() {
    let history = |read_key: &str| {
        format!(
            "{{:process 0 :type :invoke :f :write :key :x :value 1}}\n{{:process 0 :type :ok :f :write :key :x :value 1}}\n\
             {{:process 0 :type :invoke :f :read :key {read_key}}}\n{{:process 0 :type :ok :f :read :key {read_key} :value 1}}\n"
        )
    };

    assert_eq!(judge_text("lin-kv", &history(":x")), "valid: \n");
    let said = judge_text("lin-kv", &history(":y"));
    assert!(
        said.starts_with("unknown: h: line 3: ") && said.contains(r#"`key` is "y" here and "x" before"#),
        "{said}"
    );
}

#[test]
fn a_result_in_another_field_is_not_taken_for_null() {
    let read = |fields: &str| {
        let text = format!(
            "{{:process 0 :type :invoke :f :read :node 1}}\n{{:process 0 :type :ok :f :read {fields}}}\n"
        );
        HistoryFile::read(text.as_bytes()).map(drop).map_err(|error| error.to_string())
    };

    assert_eq!([read(":node 1"), read(":value nil :latency 3")], [Ok(()), Ok(())]);
    assert!(
        read(":node 1 :output 7").unwrap_err().starts_with("line 2: the read has no `value`; if `output` is")
    );
}
