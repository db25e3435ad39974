//! Correct histories in the shapes of Jepsen's library and public suites: each is checked or refused, with every workload.

use std::fmt::Write;

use expect_test::expect_file;
use maelstrom_check::{
    HistoryFile, WORKLOAD_CHECKERS,
    checker::{CheckResult, Options, Setup, Verdict},
};

use super::file_verdicts::{check_lines, texts};

/// Histories that are checked: the name, the workloads that call it valid, and its operations as [`file`] takes them.
const CHECKED: &[(&str, &[&str], &str)] = &[
    ("register", &["lin-kv"], "write 1; cas [1 2]; read nil -> 2"),
    ("registers", &["lin-kv"], "write [7 1]; cas [7 [1 2]]; read [7 nil] -> [7 2]; read [8 nil]"),
    ("register of lists", &["lin-kv"], "write [1 2 3]; read nil -> [1 2 3]"),
    ("register with other names", &["lin-kv"], "put [7 1]; compare-and-set [7 [1 2]]; get [7 nil] -> [7 2]"),
    (
        "register with errors for values",
        &["lin-kv"],
        "write [7 1]; write [7 2] fail {:code 5}; read [7 nil] -> [7 1]",
    ),
    ("lock", &["lin-kv"], "acquire nil; release nil; acquire nil -> true"),
    ("locks", &["lin-kv"], "acquire [1 nil]; acquire [2 nil]; release [1 nil] -> nil"),
    ("set", &["g-set"], "add 1; add 2; read nil -> #{1 2}"),
    ("set of pairs", &["g-set"], "add [0 1]; add [0 2]; read nil -> #{[0 1] [0 2]}"),
    ("set with errors for values", &["g-set"], "add 1; add 2 info {:code 5}; read nil -> #{1 2}"),
    ("sets", &["g-set"], "add [0 1]; add [1 2]; read [0 nil] -> [0 #{1}]; read [1 nil] -> [1 [2]]"),
    ("broadcast", &["broadcast"], "broadcast 1; read nil -> [1]"),
    ("counter", COUNTERS, "add 1; add 2; read! nil -> 3"),
    ("counter that starts as nil", COUNTERS, "read nil; add 1; read! nil -> 1"),
    ("counter that goes down", COUNTERS, "add 1; add -2; read! nil -> -1"),
    ("counter with steps", COUNTERS, "incr nil; inc 5; decr 2; read! nil -> 4"),
    ("counters", COUNTERS, "add [0 1]; increment [1 2]; read! [0 nil] -> [0 1]; read! [1 nil] -> [1 2]"),
    (
        "bank",
        &["bank"],
        "read nil -> {0 5, 1 5}; transfer {:from 0, :to 1, :amount 2}; read nil -> {0 3, 1 7}",
    ),
    (
        "banks",
        &["bank"],
        "read [1 nil] -> [1 [5 5]]; transfer [1 {:from 0, :to 1, :amount 2}]; read [1 nil] -> [1 [3 7]]; \
         read [2 nil] -> [2 [1 1]]; transfer [2 {:from 0, :to 1, :amount 1}]; read [2 nil] -> [2 [0 2]]",
    ),
    ("queue", &["queue"], "enqueue 1; enqueue 2; dequeue nil -> 1; drain nil -> [2]"),
    (
        "queues",
        &["queue"],
        "enqueue [0 1]; enqueue [1 1]; dequeue [0 nil] -> [0 1]; drain [1 nil] -> [1 [1]]",
    ),
    ("unique ids", &["unique-ids"], "generate nil -> 1; generate nil -> 2"),
    ("sequences", &["unique-ids"], "generate [0 nil] -> [0 1]; generate [1 nil] -> [1 1]"),
    ("echo", &["echo"], "echo 1 -> {:echo 1}"),
    (
        "kafka",
        &["kafka"],
        "assign [1]; send [[:send 1 5]] -> [[:send 1 [0 5]]]; debug-topic-partitions [1] -> {}; crash nil info nil; \
         poll [[:poll]] -> [[:poll {1 [[0 5]]}]]",
    ),
    ("list-append", &["txn-list-append"], "txn [[:append 1 1]]; txn [[:r 1 nil]] -> [[:r 1 [1]]]"),
    ("rw-register", &["txn-rw-register"], "txn [[:w 1 1]]; txn [[:r 1 nil]] -> [[:r 1 1]]"),
    (
        "long-fork",
        &["txn-rw-register"],
        "write [[:w 0 1]]; read [[:r 0 nil] [:r 1 nil]] -> [[:r 0 1] [:r 1 nil]]",
    ),
    (
        "transactions of two steps",
        &["txn-rw-register"],
        "write [[:w 0 1] [:w 1 1]]; read [[:r 0 nil] [:r 1 nil]] -> [[:r 0 1] [:r 1 1]]",
    ),
];

const COUNTERS: &[&str] = &["g-counter", "pn-counter"];

/// Histories that are refused.
const REFUSED: &[(&str, &str)] = &[
    ("versions", "write [7 [nil 3]] -> [7 [1 3]]; read [7 [nil nil]] -> [7 [1 3]]"),
    ("versions without keys", "write [nil 3] -> [1 3]; read [nil nil] -> [1 3]"),
    ("versions in reads", "write [7 3]; read [7 nil] -> [7 {:value 3, :_version 1}]"),
    ("version and value in reads", "write 3; read nil -> [1 3]"),
    ("cas of three", "write [7 1]; cas [7 1 2]; read [7 nil] -> [7 2]"),
    ("cas with an answer", "write 1; cas [2 3] -> false; read nil -> 1"),
    ("register with deletes", "write 1; delete nil; read nil"),
    ("keys in maps", "write {:key 1, :value 2}; read {:key 1} -> {:key 1, :value 2}"),
    ("reads of a key", "write [:x 1]; read :x -> 1"),
    ("multi-register", "txn [[:write :x 1] [:write :y 1]]; txn [[:read :x nil]] -> [[:read :x 1]]"),
    ("multi-key-acid", "write [7 [[:w 0 1] [:w 1 1]]]; read [7 [[:r 0 nil]]] -> [7 [[:r 0 1]]]"),
    ("causal", "read-init [7 nil] -> [7 0]; write [7 1]; read [7 nil] -> [7 1]"),
    ("causal-reverse", "read [7 nil] -> [7 #{}]; write [7 1]; write [7 2]; read [7 nil] -> [7 #{1 2}]"),
    ("comments", "write 1; write 2; write 3; read nil -> #{1 2 3}"),
    ("dirty-reads", "write 1; read nil -> [1 1 1]"),
    ("dirty-read", "write 1; write 2; read 1; refresh nil; strong-read nil -> #{1 2}"),
    ("lookups", "write 1; write 2; read 1; read 3 fail 3"),
    ("adya", "insert [7 [nil 1]]; insert [7 [2 nil]] fail nil"),
    ("sequential", r#"write 1; read 1 -> [1 ["1_1" "1_0"]]"#),
    ("monotonic rows", "add [7 nil] -> [7 {:val 1}]; read [7 nil] -> [7 [{:val 1}]]"),
    ("monotonic keys", "inc 3 -> {3 1}; read {3 nil} -> {3 1}"),
    ("increments with results", "inc [7 nil] -> [7 1]; read [7 nil] -> [7 1]"),
    ("upsert", "upsert [7 nil]; read [7 nil] -> [7 [12]]"),
    ("tables", "create-table 1; insert [1 0]"),
    ("watch", "write 1; watch nil -> {:revision 1, :log [1]}"),
    ("semaphore", r#"acquire "a"; acquire "b"; release "a""#),
    ("fenced lock", "acquire nil -> 1; release nil; acquire nil -> 2"),
    ("lock with an answer", "acquire nil -> true; acquire nil -> false"),
    ("set with removes", "add 1; remove 1; read nil -> #{}"),
    ("set as a map", "add 1; read nil -> {1 true}"),
    ("set as a text", r#"add 1; add 2; read nil -> "1 2""#),
    ("set of rows", "add 1; read nil -> [{:val 1}]"),
    ("pages", "add [7 [1 2 3]]; read [7 nil] -> [7 [1 2 3]]"),
    ("sets with reads that lack keys", "add [7 1]; read nil -> [7 #{1}]"),
    ("sets with results that lack keys", "add [0 1]; add [0 2]; add [0 3]; read [0 nil] -> [1 2 3]"),
    ("counter without final reads", "add 1; read nil -> 1"),
    ("counter with fractions", "add 1; read! nil -> 1.5"),
    ("counter without amounts", "add nil; read! nil -> 1"),
    ("counter with results", "add 1; add 1 -> 2; read! nil -> 2"),
    ("ledger", "transfer [0 10]; transfer [0 -9]"),
    ("partial reads", "transfer {:from 0, :to 1, :amount 2}; partial-read nil -> {0 3}"),
    ("bank of rows", "transfer {:from 0, :to 1, :amount 2}; read nil -> [[0 3] [1 7]]"),
    ("drain without elements", "enqueue 1; dequeue nil -> 1; drain nil -> :exhausted"),
    ("named sequences", "generate :a -> 1; generate :b -> 1"),
    ("echo without a body", "echo 1"),
    (
        "subscriptions",
        "subscribe [1]; send [[:send 1 5]] -> [[:send 1 [0 5]]]; poll [[:poll]] -> [[:poll {1 [[0 5]]}]]",
    ),
    (
        "kafka with transactions",
        "txn [[:send 1 5] [:poll]] -> [[:send 1 [0 5]] [:poll {}]]; poll [[:poll]] -> [[:poll {1 [[0 5]]}]]",
    ),
    ("kafka with batches", "send [[:send 1 5] [:send 1 6]] -> [[:send 1 [0 5]] [:send 1 [1 6]]]"),
    ("predicates", "txn [[:insert 1 1]]; txn [[:rp :true nil]] -> [[:rp :true {1 1}]]"),
    (
        "transactions that start at 0",
        "txn [[:r 1 nil] [:w 1 1]] -> [[:r 1 0] [:w 1 1]]; txn [[:r 1 nil]] -> [[:r 1 1]]",
    ),
    ("long-fork without its writes", "read [[:r 0 nil] [:r 1 nil]] -> [[:r 0 1] [:r 1 nil]]"),
    ("transactions on sets", "txn [[:w 1 1]]; txn [[:w 1 2]]; txn [[:r 1 nil]] -> [[:r 1 #{1 2}]]"),
    ("appends to texts", r#"txn [[:append 1 1]]; txn [[:r 1 nil]] -> [[:r 1 "1"]]"#),
    ("appends and writes", "txn [[:append 1 1]]; txn [[:append 1 2]]; txn [[:w 2 1]]"),
    ("register and queue", "write 1; read nil -> 1; enqueue 1"),
    ("register and lock", "acquire nil; write 1; release nil"),
    ("unheard of", "frobnicate 1"),
];

/// Reads operations that happen one after the other, with `; ` between them.
///
/// Each is `f arguments`, and then `-> result`, `fail value` or `info value` unless it succeeds with its arguments. `f!` is final.
pub(super) fn file(operations: &str) -> HistoryFile {
    let mut edn = String::new();

    for (process, operation) in operations.split("; ").enumerate() {
        let (f, values) = operation.split_once(' ').unwrap();
        let (f, is_final) = f.strip_suffix('!').map_or((f, false), |f| (f, true));

        let outcome =
            |(word, kind)| values.split_once(word).map(|(arguments, value)| (arguments, kind, value));
        let outcome = [(" -> ", "ok"), (" fail ", "fail"), (" info ", "info")].into_iter().find_map(outcome);
        let (arguments, kind, result) = outcome.unwrap_or((values, "ok", values));

        for (kind, value) in [("invoke", arguments), (kind, result)] {
            writeln!(
                edn,
                "{{:process {process}, :type :{kind}, :f :{f}, :value {value}, :final? {is_final}}}"
            )
            .unwrap();
        }
    }
    HistoryFile::read(edn.as_bytes()).unwrap_or_else(|error| panic!("{error}\n{edn}"))
}

pub(super) fn workloads() -> impl Iterator<Item = &'static str> {
    WORKLOAD_CHECKERS.iter().map(|(name, _)| *name).chain(["bank", "queue"])
}

pub(super) fn check(workload: &str, operations: &str) -> CheckResult {
    file(operations).check(workload, &Options::default()).unwrap()
}

#[test]
fn a_history_is_valid_with_its_workloads_and_any_other_names_them() {
    for (name, own, operations) in CHECKED {
        let [recognised] = file(operations).candidate_workloads()[..] else { panic!("{name} is ambiguous") };
        assert!(own.contains(&recognised), "{name} is taken for {recognised}");

        for workload in workloads() {
            let said = texts(&check(workload, operations));
            let is_right = if own.contains(&workload) {
                said.starts_with("valid")
            } else {
                said.starts_with("unknown: line ")
                    && said.contains(&format!("fits the workload {recognised}: "))
            };
            assert!(is_right, "{name} as {workload}: {said}");
        }
    }
}

#[test]
fn a_history_of_another_shape_is_judged_by_no_workload() {
    for (name, operations) in REFUSED {
        for workload in workloads() {
            let result = check(workload, operations);
            assert_eq!(result.verdict(), Verdict::Unknown, "{name} as {workload}: {}", texts(&result));
        }
    }
}

#[test]
fn the_nearest_workload_says_why_a_history_is_refused() {
    let mut said = String::new();

    for (name, operations) in REFUSED {
        let candidates = file(operations).candidate_workloads();
        writeln!(said, "{name} {candidates:?}").unwrap();

        // Without a single candidate, the program takes lin-kv.
        let fallback = (candidates.len() != 1).then_some("lin-kv");
        for workload in fallback.into_iter().chain(candidates) {
            writeln!(said, "    {}", check(workload, operations).explanation().unwrap()).unwrap();
        }
    }
    expect_file!["shapes_refused.txt"].assert_eq(&said);
}

#[test]
fn values_that_do_not_tell_the_workload_leave_several() {
    for (operations, candidates) in [
        ("add 1", &["g-counter", "g-set", "pn-counter"][..]),
        ("txn [[:r 1 nil]]", &["txn-list-append", "txn-rw-register"]),
        ("read nil", &["broadcast", "g-set", "lin-kv", "bank"]),
        ("read nil -> {0 5, 1 5}", &["bank"]),
        ("add 1; read nil -> 1", &["g-counter"]),
        ("add -1; read nil -> -1", &["pn-counter"]),
    ] {
        assert_eq!(file(operations).candidate_workloads(), candidates, "{operations}");
    }
}

#[test]
fn what_a_verdict_rests_on_is_stated() {
    for (workload, operations, assumption) in [
        ("lin-kv", "put 1; get nil -> 1", "`get` means `read`"),
        ("pn-counter", "decr nil; read! nil -> -1", "`decr 5` means `add -5`, and `decr nil` means `add -1`"),
        ("lin-kv", "acquire nil; acquire nil", "semaphores and reentrant locks are not checked"),
        ("lin-kv", "write 1; write 2; read 1", "reads that look up a value"),
        ("g-counter", "read nil -> 9; add 1; read! nil -> 11", "9 was read at line 2, before anything"),
        ("g-set", "read nil -> [9]; add 1; read nil -> [9]", "[9] was read at line 2, before anything"),
    ] {
        let result = check(workload, operations);
        assert!(result.assumptions().iter().any(|text| text.contains(assumption)), "{}", texts(&result));
    }
}

#[test]
fn one_odd_read_among_others_is_the_fault_of_the_system() {
    for (workload, operations) in [
        ("lin-kv", "write 1; read nil -> 1; read nil -> [1]"),
        ("g-set", "add 1; read nil -> [1]; read nil -> [1 [1]]"),
        ("txn-rw-register", "txn [[:w 1 1]]; txn [[:r 1 nil]] -> [[:r 1 0]]"),
    ] {
        assert_eq!(check(workload, operations).verdict(), Verdict::Invalid, "{operations}");
    }
}

#[test]
fn a_register_may_start_as_a_collection() {
    let mut setup = Setup::default();
    setup.initial_value = Some(Vec::<i64>::new().into());

    let result = check_lines(
        "lin-kv",
        &setup,
        "0 :invoke :read nil; 0 :ok :read []; 0 :invoke :write 1; 0 :ok :write 1",
    );
    assert_eq!(result.verdict(), Verdict::Valid);
}

#[test]
fn the_result_for_keys_names_the_wrong_one() {
    let result =
        check("g-set", "add [:a 1]; add [:b 1]; read [:a nil] -> [:a [1]]; read [:b nil] -> [:b []]");

    assert!(texts(&result).starts_with(r#"invalid: in key "b", "#), "{}", texts(&result));
    assert_eq!(result.result()["failures"].to_string(), r#"["b"]"#);
    assert_eq!(result.result()["results"].get("a").unwrap().get("valid?"), Some(&true.into()));
}

#[test]
fn sets_that_a_field_names_are_not_taken_for_one() {
    let edn =
        "{:process 0 :type :invoke :f :add :key 1 :value 1} {:process 0 :type :ok :f :add :key 1 :value 1}
               {:process 0 :type :invoke :f :read :key 2} {:process 0 :type :ok :f :read :key 2 :value []}";
    let result = HistoryFile::read(edn.as_bytes()).unwrap().check("g-set", &Options::default()).unwrap();

    assert!(texts(&result).contains("`key` is 2 here and 1 before"), "{}", texts(&result));
}
