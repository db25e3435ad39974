//! Tests of the linearizability checker on one object with many clients, time-outs or operations.

use maelstrom_check::{
    __private::model::{Reply, Request, State, StateMachine, check_state_machine},
    Quirk, Value,
    checker::{CheckError, CheckResult, Options, Verdict, check_lin_kv},
    history::{History, Kind, Operation, Process},
};
use test_support::histories::{
    assert_evidence_is_complete,
    contended::{Bug, Shape},
};

const BUSY: Shape = Shape { clients: 50, operations: 600, timeouts: 20, values: None, bug: None, seed: 1 };

fn judged(history: &History) -> CheckResult {
    check_lin_kv(history, &Options::default())
}

/// Returns the successful read of a value after the first half of a history.
fn late_read<'h>(history: &'h History, value: &Value) -> &'h Operation {
    let is_read =
        |it: &&Operation| it.kind == Kind::Ok && it.f == "read" && it.value.as_list().unwrap()[1] == *value;
    history.operations()[history.len() / 2..].iter().find(is_read).unwrap()
}

#[test]
fn a_correct_register_is_valid_with_many_clients_and_timeouts() {
    for clients in [10, 50, 120] {
        for timeouts in [0, 30] {
            for values in [Some(5), Some(50), None] {
                let shape = Shape { clients, timeouts, values, ..BUSY };
                assert_eq!(judged(&shape.history()).verdict(), Verdict::Valid, "{shape:?}");
                assert_eq!(judged(&shape.history_with_errors()).verdict(), Verdict::Valid, "{shape:?}");
            }
        }
    }
}

#[test]
fn a_stale_read_among_many_clients_is_named_with_the_possible_values() {
    let history = Shape { bug: Some(Bug::AncientRead), ..BUSY }.history();

    let result = judged(&history);
    let failure = result.evidence().linearization_failure.as_ref().unwrap();
    assert_eq!(failure.index, late_read(&history, &0.into()).index);
    assert_eq!(failure.states.len(), 10);
    assert!(result.explanation().unwrap().contains("its value could only be "));
    assert_evidence_is_complete(&history, &result);
}

#[test]
fn a_wrong_refusal_is_found_at_the_end_of_a_long_history() {
    let shape = Shape { clients: 20, operations: 10_000, timeouts: 0, values: Some(5), ..BUSY };
    let mut history = shape.history_with_errors();

    let end = history.last().unwrap().time;
    let cas = Value::from(vec![1, 2]);
    for (kind, f, value) in [
        (Kind::Invoke, "write", 1.into()),
        (Kind::Ok, "write", 1.into()),
        (Kind::Invoke, "cas", cas.clone()),
        (Kind::Fail, "cas", cas),
    ] {
        let entry =
            Operation::new(history.len(), end, Process::Client(0), kind, f, vec![0.into(), value].into());
        let error = (kind == Kind::Fail).then(|| "precondition-failed".into());
        history.push(Operation { error, ..entry }).unwrap();
    }

    let result = judged(&history);
    assert_eq!(result.evidence().linearization_failure.as_ref().unwrap().index, history.len() - 1);
    assert_eq!(result.maelstrom_would()[0].quirk, Quirk::UncheckedRefusals);
    assert_evidence_is_complete(&history, &result);
}

#[test]
fn other_bugs_among_many_clients_are_found() {
    for bug in [Bug::StaleRead, Bug::LostWrites, Bug::DoubleCas, Bug::LaggingReads] {
        let history = Shape { clients: 30, timeouts: 5, bug: Some(bug), ..BUSY }.history();

        let result = judged(&history);
        assert_eq!(result.verdict(), Verdict::Invalid, "{bug:?}");
        assert_evidence_is_complete(&history, &result);
    }
}

#[test]
fn a_stale_read_is_found_where_too_many_operations_overlap_to_search() {
    let shape = Shape { clients: 400, operations: 3_000, timeouts: 0, bug: Some(Bug::AncientRead), ..BUSY };
    let history = shape.history();

    let result = judged(&history);
    let failure = result.evidence().linearization_failure.as_ref().unwrap();
    assert_eq!(failure.index, late_read(&history, &0.into()).index);
}

#[test]
fn a_read_of_null_among_many_clients_is_valid_only_to_maelstrom() {
    let stale = Shape { bug: Some(Bug::AncientRead), ..BUSY }.history();
    let read = late_read(&stale, &0.into()).index;
    let mut history = History::new();
    for mut operation in stale.operations().iter().cloned() {
        if operation.index == read {
            operation.value = Value::List(vec![0.into(), Value::Null]);
        }
        history.push(operation).unwrap();
    }

    let result = judged(&history);
    assert_eq!(result.verdict(), Verdict::Invalid);
    assert_eq!(result.maelstrom_would()[0].quirk, Quirk::NullReads);
    assert_eq!(check_lin_kv(&history, &Options::default().compat(true)).verdict(), Verdict::Valid);
}

/// Replies to each request with the number of requests so far.
struct Counter(State);

impl StateMachine for Counter {
    fn reply(&mut self, state: State, _: Request<'_>) -> Result<Reply, CheckError> {
        self.0 = state + 1;
        Ok(Ok(self.0.into()))
    }

    fn next_state(&mut self) -> State {
        self.0
    }

    fn describe(&self, state: State) -> Value {
        state.into()
    }
}

#[test]
fn a_busy_object_of_a_model_gets_the_budget_that_others_leave() {
    // An equal share of the budget pays for 10,000 replies.
    let busy = (1..=15_000_u32).map(|count| (0, count));
    let others = (1..100_u32).map(|name| (name, 1));
    let mut history = History::new();
    for (name, count) in busy.chain(others) {
        for (kind, value) in
            [(Kind::Invoke, Value::object([("name", name.into())])), (Kind::Ok, count.into())]
        {
            history.push(Operation::new(history.len(), 0, Process::Client(0), kind, "next", value)).unwrap();
        }
    }

    let result = check_state_machine(&history, || Box::new(Counter(0)), Some("name"), &Options::default());
    assert_eq!(result.verdict(), Verdict::Valid);
}
