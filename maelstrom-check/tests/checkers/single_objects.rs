//! Tests the wording of results for a register without a key, and for a lock.

use std::fmt::Write;

use expect_test::expect;
use maelstrom_check::{HistoryFile, checker::Options};

/// Returns the texts of the result for a file: explanation, headline, divergences, and the labels of the legal order.
fn texts_of(file: &str) -> String {
    let file = HistoryFile::read(file.as_bytes()).unwrap();
    let result = file.check("lin-kv", &Options::default()).unwrap();
    let evidence = result.evidence();

    let mut texts = String::new();
    for text in result.explanation().into_iter().chain(evidence.headline.as_deref()) {
        writeln!(texts, "{text}").unwrap();
    }
    for divergence in result.maelstrom_would() {
        writeln!(texts, "{divergence}").unwrap();
    }

    if let Some(order) = &evidence.legal_order {
        let placed = order.placed.iter().map(|placement| &placement.interval);
        let labels: Vec<&str> = placed.chain([&order.misfit]).map(|call| call.label.as_str()).collect();
        writeln!(texts, "{}: {}", order.object, labels.join(", ")).unwrap();
    }
    texts
}

/// Returns a log in which one process calls these operations in turn, and each succeeds.
fn log_of(operations: &[&str]) -> String {
    let mut log = String::new();
    for operation in operations {
        writeln!(log, "0 :invoke {operation}\n0 :ok {operation}").unwrap();
    }
    log
}

#[test]
fn a_register_is_described_without_a_key() {
    let stale_read = log_of(&[":write 1", ":read nil"]);
    let impossible_cas = log_of(&[":write 1", ":cas [2 3]"]);

    expect![[r#"
        process 0 read null from the register between line 3 and line 4, but given the operations before and during it, its value could only be 1; up to there, the history would be linearizable without the write of 1 by process 0 that ended at line 2
        stale read of the register
        Maelstrom would say valid: it accepts a read of null whatever was written, and so finds nothing wrong with the register (quirk Q-23)
        the register: write 1, read null
    "#]].assert_eq(&texts_of(&stale_read));
    expect![[r#"
        process 0 changed the register from 2 to 3 between line 3 and line 4, but given the operations before and during it, its value could only be 1
        the register is not linearizable
        the register: write 1, cas 2 → 3
    "#]].assert_eq(&texts_of(&impossible_cas));
}

#[test]
fn a_lock_is_described_by_its_own_operations_and_states() {
    let acquired_twice = log_of(&[":acquire nil", ":acquire nil"]);
    let released_twice = log_of(&[":acquire nil", ":release nil", ":release nil"]);

    expect![[r#"
        process 0 acquired the lock between line 3 and line 4, but given the operations before and during it, it was held; up to there, the history would be linearizable without the acquire by process 0 that ended at line 2
        the lock is not linearizable
        the lock: acquire, acquire
    "#]].assert_eq(&texts_of(&acquired_twice));
    expect![[r#"
        process 0 released the lock between line 5 and line 6, but given the operations before and during it, it was free; up to there, the history would be linearizable without the release by process 0 that ended at line 4
        the lock is not linearizable
        the lock: acquire, release, release
    "#]].assert_eq(&texts_of(&released_twice));
}

#[test]
fn a_register_with_the_values_of_a_lock_is_described_as_a_register() {
    let log = log_of(&[r#":cas [nil "held"]"#, r#":cas [nil "held"]"#]);

    expect![[r#"
        process 0 changed the register from null to "held" between line 3 and line 4, but given the operations before and during it, its value could only be "held"; up to there, the history would be linearizable without the cas from null to "held" by process 0 that ended at line 2
        the register is not linearizable
        the register: cas null → "held", cas null → "held"
    "#]].assert_eq(&texts_of(&log));
}

#[test]
fn a_name_from_the_file_is_quoted_unchanged() {
    let log = log_of(&[":write 1", r#""key \"register\"" nil"#]);

    expect![[r#"
        line 3: `key "register"` is not an operation of the workload lin-kv; expected write, read or cas; no other workload has that function either
    "#]]
    .assert_eq(&texts_of(&log));
}
