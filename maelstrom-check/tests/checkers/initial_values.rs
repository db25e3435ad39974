//! Tests of registers whose initial value is not null.

use expect_test::expect;
use maelstrom_check::checker::{Setup, Verdict};
use proptest::{prelude::*, sample::select};

use super::file_verdicts::{check_lines, texts};

fn starting_as(value: i64) -> Setup {
    let mut setup = Setup::default();
    setup.initial_value = Some(value.into());
    setup
}

/// Operations of three processes on the keys 0 and 1, which overlap and have all outcomes.
fn lines() -> impl Strategy<Value = String> {
    let value = || select(&["0", "0", "1", "nil"][..]);
    let outcomes = [
        (":ok", ""),
        (":ok", ""),
        (":ok", ""),
        (":info", ""),
        (":fail", ""),
        (":fail", " :key-does-not-exist"),
        (":fail", " :precondition-failed"),
    ];
    let step = (0..3_usize, 0..3, 0..2, value(), value(), select(outcomes.to_vec()));

    prop::collection::vec(step, 0..12).prop_map(|steps| {
        let mut open = [const { None }; 3];
        let mut lines = vec!["9 :invoke :write [9 9]; 9 :ok :write [9 9]".to_owned()];

        for (process, f, key, a, b, (kind, error)) in steps {
            if let Some(result) = open[process].take() {
                lines.push(format!("{process} {kind} {result}{}", error.replace(' ', "\t")));
                continue;
            }

            let result = match f {
                0 => format!(":read [{key} {a}]"),
                1 => format!(":write [{key} {a}]"),
                _ => format!(":cas [{key} [{a} {b}]]"),
            };
            let call = if f == 0 { format!(":read [{key} nil]") } else { result.clone() };
            lines.push(format!("{process} :invoke {call}"));
            open[process] = Some(result);
        }
        lines.join("; ")
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]

    #[test]
    fn a_first_value_is_like_a_write_before_the_history(lines in lines()) {
        let writes = "9 :invoke :write [0 0]; 9 :ok :write [0 0]; 9 :invoke :write [1 0]; 9 :ok :write [1 0]";
        let written = check_lines("lin-kv", &Setup::default(), &format!("{writes}; {lines}"));
        let given = check_lines("lin-kv", &starting_as(0), &lines);

        prop_assert_eq!(given.verdict(), written.verdict());
        prop_assert_eq!(&given.result()["failures"], &written.result()["failures"]);
    }

    #[test]
    fn a_history_that_a_first_value_makes_valid_is_invalid_only_by_a_failed_write(lines in lines()) {
        let result = check_lines("lin-kv", &Setup::default(), &lines);
        let is_valid_from = |value| check_lines("lin-kv", &starting_as(value), &lines).verdict() == Verdict::Valid;

        if result.verdict() == Verdict::Invalid && (0..3).any(is_valid_from) {
            prop_assert_eq!(result.assumptions().len(), 1);
            prop_assert!(lines.contains(":fail :write") && !is_valid_from(0));
        }
    }
}

#[test]
fn an_open_cas_may_have_hidden_the_first_value() {
    let lines = "1 :invoke :cas [0 [0 0]]; 1 :fail :cas [0 [0 0]]\t:precondition-failed; 1 :invoke :cas [0 [1 0]]; \
                 0 :invoke :read [0 nil]; 0 :ok :read [0 0]";
    let verdicts = [Setup::default(), starting_as(0), starting_as(1)]
        .map(|setup| check_lines("lin-kv", &setup, lines).verdict());

    assert_eq!(verdicts, [Verdict::Unknown, Verdict::Invalid, Verdict::Valid]);
}

#[test]
fn the_first_value_is_mentioned_only_where_it_may_matter() {
    let read = "1 :invoke :read nil; 1 :ok :read 0";
    let stale = format!("0 :invoke :write 1; 0 :ok :write 1; {read}");
    let missing = "1 :invoke :read nil; 1 :fail :read nil\t:key-does-not-exist";
    let said = [
        check_lines("lin-kv", &Setup::default(), read),
        check_lines("lin-kv", &starting_as(0), read),
        check_lines("lin-kv", &starting_as(1), read),
        check_lines("lin-kv", &Setup::default(), &stale),
        check_lines("lin-kv", &starting_as(0), &stale),
        check_lines("lin-kv", &starting_as(0), missing),
        check_lines("lin-kv", &starting_as(0), "0 :invoke :acquire nil; 0 :ok :acquire nil"),
    ];

    expect![[r#"
        unknown: the history is wrong if a register starts as null, but an operation that began before the first write ended saw 0 at line 2; give the first value with `--initial-value`
        valid: -
          warning: no `write` was invoked, so there was little to check: add operations
        invalid: process 1 read 0 from the register between line 1 and line 2, but given the operations before and during it, its value could only be 1
        invalid: process 1 read 0 from the register between line 3 and line 4, but given the operations before and during it, its value could only be 1
        invalid: process 1 read 0 from the register between line 3 and line 4, but given the operations before and during it, its value could only be 1; up to there, the history would be linearizable without the write of 1 by process 0 that ended at line 2
        invalid: process 1 read null from the register between line 1 and line 2, but given the operations before and during it, its value could only be 0
        unknown: the history is of a lock, which is free at first; `--initial-value` is for registers
    "#]].assert_eq(&said.each_ref().map(texts).concat());
}
