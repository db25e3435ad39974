//! Tests of checking histories against a model, which is a node that serves as the specification.

use expect_test::expect;
use maelstrom_workbench::{
    Value, check,
    checker::{CheckResult, Options, Verdict, check_model},
    history::{History, Kind, Operation, Process},
};
use test_support::{
    histories::{count_or, golden, registers},
    lin_kv::{Store, typed},
    random::Stream,
};

/// Checks that both checkers find the same verdict, and the same operation where the history goes wrong.
fn assert_agreement(history: &History, name: &str) -> Verdict {
    let failure = |result: &CheckResult| {
        let failure = result.evidence().linearization_failure.clone();
        failure.map(|failure| (failure.index, failure.previous, failure.suspects))
    };
    let expected = check("lin-kv", history, &Options::default()).unwrap();
    let found = check_model::<Store>(&typed(history), Some("key"), &Options::default());
    assert_eq!(found.verdict(), expected.verdict(), "{name}: {:?}", found.explanation());
    assert_eq!(failure(&found), failure(&expected), "{name}");
    found.verdict()
}

/// Returns a history whose failures say only that nothing happened, as they do to [`Store`].
fn without_errors(history: &History) -> History {
    let mut bare = History::new();
    for entry in history.operations() {
        bare.push(Operation { error: None, ..entry.clone() }).unwrap();
    }
    bare
}

#[test]
fn a_model_agrees_with_the_checker_of_lin_kv_on_all_recorded_histories() {
    let mut invalid = 0;
    for mut case in golden::cases("lin-kv") {
        let (name, history) = (case.text("name"), without_errors(&case.history()));
        let is_malformed =
            check("lin-kv", &history, &Options::default()).unwrap().result().contains_key("error");
        if !is_malformed {
            invalid += usize::from(assert_agreement(&history, &name) == Verdict::Invalid);
        }
    }
    assert!(invalid > 20, "{invalid}");
}

#[test]
fn a_model_agrees_with_the_checker_of_lin_kv_on_random_histories() {
    let mut random = Stream::new(21, "histories");
    for number in 0..count_or(3_000) {
        assert_agreement(&registers::random_history(&mut random, 8), &number.to_string());
    }
}

/// A history of operations one after the other: the function, its arguments, and the completion.
fn sequential(operations: &[(&'static str, &str, Kind, &str)]) -> History {
    let mut history = History::new();
    for (f, arguments, kind, returned) in operations {
        for (kind, value) in [(Kind::Invoke, arguments), (*kind, returned)] {
            let time = 1_000_000 * history.len() as u64;
            let value: Value = value.parse().unwrap();
            let mut operation = Operation::new(history.len(), time, Process::Client(0), kind, *f, value);
            if kind == Kind::Fail {
                operation.error = Some(std::mem::take(&mut operation.value));
            }
            history.push(operation).unwrap();
        }
    }
    history
}

#[test]
fn a_wrong_reply_is_explained_with_those_of_the_model() {
    let history = sequential(&[
        ("write", r#"{"key":"x","value":1}"#, Kind::Ok, "null"),
        ("write", r#"{"key":"x","value":2}"#, Kind::Ok, "null"),
        ("read", r#"{"key":"x"}"#, Kind::Ok, r#"{"value":1}"#),
    ]);
    let result = check_model::<Store>(&history, None, &Options::default());
    expect![[r#"process 0 got {"value":1} from `read {"key":"x"}` between 4 ms and 5 ms, but given the operations before and during it, the reply could only be {"value":2}; up to there, the history would be linearizable without the `write {"key":"x","value":2}` by process 0 that ended at 3 ms"#]]
    .assert_eq(result.explanation().unwrap());
    let failure = result.evidence().linearization_failure.clone().unwrap();
    assert_eq!(failure.states[0].value, r#"Store { values: {"x": 2} }"#.into());
    assert_eq!(failure.states[0].next[0].why, r#"it got {"value":1}, and the reply would be {"value":2}"#);
}

#[test]
fn an_error_about_the_state_has_to_be_that_of_the_model_and_others_say_nothing() {
    let cas = r#"{"key":"x","from":null,"to":1}"#;
    let verdict = |error| {
        check_model::<Store>(&sequential(&[("cas", cas, Kind::Fail, error)]), None, &Options::default())
            .verdict()
    };
    assert_eq!(verdict(r#"["temporarily-unavailable", "no leader"]"#), Verdict::Valid);
    assert_eq!(verdict(r#"["precondition-failed", "it is 7"]"#), Verdict::Invalid);
}

#[test]
fn what_a_model_cannot_judge_is_unknown_and_says_why() {
    let error = |operation, field: Option<&str>| {
        let result = check_model::<Store>(&sequential(&[operation]), field, &Options::default());
        assert_eq!(result.verdict(), Verdict::Unknown);
        result.explanation().unwrap().to_owned()
    };
    let unknown = error(("delete", r#"{"key":1}"#, Kind::Ok, "null"), None);
    assert!(unknown.starts_with(r#"the model can't handle `delete {"key":1}`: "#), "{unknown}");
    let incomplete = error(("write", r#"{"key":1}"#, Kind::Ok, "null"), None);
    assert!(incomplete.contains("value"), "{incomplete}");
    assert_eq!(
        error(("read", r#"{"key":1}"#, Kind::Ok, "null"), Some("account")),
        "`read` has no field `account`, by which operations are independent; if it changes nothing that the model \
         specifies, add `.outside_model([\"read\"])`"
    );
}
