//! Tests that ambiguous or unusual history files neither make a correct history invalid nor hide a bug.

use maelstrom_check::{
    HistoryFile,
    checker::{Options, Setup, Verdict},
};
use proptest::{collection::vec, prelude::*, sample::select};

use super::{
    file_verdicts::texts,
    shapes::{check, file},
};

const TRANSFER: &str = "transfer {:from 1, :to 2, :amount 1}";

/// Returns the operations of an object that begins with `start`, and is read before and after each write.
fn sequential(workload: &str, start: Option<u32>, writes: u32) -> Vec<String> {
    let mut values = Vec::from_iter(start);
    let read = |values: &[u32]| match workload {
        "lin-kv" => format!("read nil -> {}", values.last().map_or("nil".to_owned(), u32::to_string)),
        "g-set" => format!("read nil -> {values:?}"),
        _ => format!("read nil -> {}", values.iter().sum::<u32>()),
    };

    let mut operations = Vec::new();
    for value in 1..=writes {
        operations.push(read(&values));
        operations.push(format!("{} {value}", if workload == "lin-kv" { "write" } else { "add" }));
        values.push(value);
    }
    operations.push(read(&values).replace("read", "read!"));
    operations
}

proptest! {
    #[test]
    fn only_a_stale_read_is_blamed_whatever_the_start_and_beside_any_odd_result(
        (workload, odd) in select(&[("lin-kv", "[[:r 1 1]]"), ("g-set", ":timeout"), ("g-counter", "1.5")][..]),
        start in proptest::option::of(50..60_u32),
        writes in 2..6_u32,
        odd_place in proptest::option::of(0..4_usize),
        is_stale: bool,
    ) {
        let mut operations = sequential(workload, start, writes);
        if is_stale {
            operations.push(operations[2].replace("read", "read!"));
        }
        if let Some(place) = odd_place {
            operations.insert(place, format!("read nil -> {odd}"));
        }
        let result = check(workload, &operations.join("; "));

        if is_stale {
            prop_assert_eq!(result.verdict(), Verdict::Invalid, "{}", texts(&result));
            prop_assert!(result.evidence().operations.iter().any(|index| index / 2 == operations.len() - 1));
            prop_assert!(result.evidence().operations.iter().all(|index| index / 2 != 0));
        } else {
            let is_plain = start.is_none() && odd_place.is_none();
            prop_assert_eq!(result.verdict(), if is_plain { Verdict::Valid } else { Verdict::Unknown });
        }
    }

    #[test]
    fn money_that_vanishes_is_blamed_on_the_later_reads_however_it_is_typed(
        (before, right) in select(&[(0, 1), (0, 3), (1, 2)][..]),
        suffixes in vec(select(&["", "M", ".00M", ".0", "N"][..]), 1..8),
    ) {
        let mut operations = vec![TRANSFER.to_owned(); before];
        operations.extend(vec!["read nil -> [5 5]".to_owned(); right]);
        operations.push(TRANSFER.to_owned());
        operations.extend(suffixes.iter().map(|suffix| format!("read nil -> [4{suffix} 5]")));

        let result = check("bank", &operations.join("; "));
        prop_assert_eq!(&result.result()["total"], &10.into());
        prop_assert_eq!(&result.result()["error-count"], &suffixes.len().into());
    }
}

#[test]
fn a_list_has_the_balances_of_the_given_accounts() {
    let mut setup = Setup::default();
    setup.total = Some(10);
    setup.accounts = Some(vec!["2".to_owned(), "1".to_owned()]);

    for (read, said) in [
        ("[4 6]", "valid: -"),
        ("[4 nil]", "nil for the balance of account 2"),
        ("[4 6 0]", "has account 3,"),
        ("nil", "has a total of 0"),
    ] {
        let file = file(&format!("{TRANSFER}; read nil -> {read}")).with_setup(setup.clone());
        let texts = texts(&file.check("bank", &Options::default()).unwrap());
        assert!(texts.contains(said), "{texts}");
    }
}

#[test]
fn a_history_is_invalid_only_if_no_meaning_of_its_odd_part_makes_it_right() {
    use Verdict::{Invalid, Unknown, Valid};

    for (workload, operations, verdict) in [
        ("lin-kv", "read [1 nil] -> [1 10]; read [2 nil] -> [2 20]; write [1 1]", Unknown),
        ("lin-kv", "read [1 nil]; read [2 nil] -> [2 20]; write [1 1]", Invalid),
        ("lin-kv", "write 3 fail 3; read nil -> 3", Invalid),
        ("lin-kv", "write 1 -> 2; read nil -> 2; read nil -> 2", Unknown),
        ("g-set", "add 1; read nil -> []; read nil -> :all", Unknown),
        ("g-set", "add 1; read nil -> :all; read nil -> []", Invalid),
        ("g-counter", "read [4 nil]; add [4 3]; read [4 nil] -> [4 6]", Invalid),
        ("g-counter", "add 1M; add 2; read! nil -> 3.0", Valid),
        ("queue", "enqueue 1; dequeue nil -> 1; drain nil", Valid),
        ("queue", "enqueue 1; drain nil", Invalid),
        ("queue", "enqueue 1; dequeue nil -> :empty; drain nil -> []", Invalid),
        ("queue", "enqueue 1; enqueue 2; dequeue nil -> [1 2]; drain nil -> []", Unknown),
        ("bank", "read nil -> {0 5}; read nil -> :busy; read nil -> {0 4}", Invalid),
        ("echo", "echo 1 -> :busy; echo 2 -> {:echo 3}", Invalid),
        ("txn-list-append", "txn [[:append 1 1]] -> :done; txn [[:r 1 nil]] -> [[:r 1 [1]]]", Unknown),
        ("txn-list-append", "txn [[:append 1 1]] -> :done; txn [[:r 1 nil]] -> [[:r 1 [1 1]]]", Invalid),
        ("kafka", "send [[:send 1 5]] -> [[:send 1 [0 5]]]; poll [[:poll]] -> 5; poll! [[:poll]]", Unknown),
        (
            "kafka",
            "send [[:send 1 5]] -> [[:send 1 [0 5]]]; poll [[:poll]] -> 5; send [[:send 1 6]] -> [[:send 1 [0 6]]]",
            Invalid,
        ),
    ] {
        let result = check(workload, operations);
        assert_eq!(result.verdict(), verdict, "{operations}: {}", texts(&result));
    }
}

#[test]
fn an_explanation_has_each_kind_of_anomaly() {
    for (workload, operations, kinds) in [
        (
            "queue",
            "enqueue 1; enqueue 2 fail 2; drain nil -> [2 3]",
            &["never came out", "enqueue failed", "nobody enqueued"][..],
        ),
        (
            "g-set",
            "add 1; add 2 fail 2; read nil -> [2 3]",
            &["was missing", "add failed", "no client added"],
        ),
        (
            "g-set",
            "add [1 1]; add [2 1]; read [1 nil] -> [1 []]; read [2 nil] -> [2 [1 3]]",
            &["was missing", "no client added"],
        ),
        ("g-counter", "add 1; read nil -> 5; read! nil -> 0", &["final read", "read 5"]),
        ("bank", "read nil -> [5 5]; read nil -> [5 nil]; read nil -> [5 4]", &["has nil", "total of 9"]),
        ("echo", "echo 1 fail 1; echo 2 -> {:echo 3}", &["refused", "got 3"]),
    ] {
        let result = check(workload, operations);
        assert!(kinds.iter().all(|kind| result.explanation().unwrap().contains(kind)), "{}", texts(&result));
    }
}

#[test]
fn a_crashed_setup_and_a_nested_drain_are_refused_by_name() {
    for (text, cause) in [
        (
            "WARN [main] jepsen.core: Test crashed!\nclojure.lang.ExceptionInfo: Node n0 crashed. Before crashing, it wrote",
            "the run crashed in its set-up, before any operation: Node n0 crashed",
        ),
        ("0 :invoke :drain nil\n0 :invoke :dequeue nil", "as the value of the drain"),
    ] {
        let error = HistoryFile::read(text.as_bytes()).unwrap_err().to_string();
        assert!(error.ends_with(cause), "{error}");
    }
}
