//! Compares the checker of `lin-kv` with a search through all orders and with another library, and tests properties of all
//! histories.

use expect_test::expect;
use maelstrom_check::{
    Value, check,
    checker::{Options, Placement, Verdict},
    history::{History, Kind, Operation, Process},
};
use test_support::histories::registers::{Op, draw, history, ops, plain};
use test_support::random::Stream;
use todc_utils::{Action, WGLChecker, specifications::Specification};

fn verdict(history: &History, compat: bool) -> Verdict {
    check("lin-kv", history, &Options::default().compat(compat)).unwrap().verdict()
}

/// Whether any order is legal, by trying all.
fn has_order(left: &[Op], value: &Value, compat: bool) -> bool {
    if left.iter().all(|op| op.kind != Kind::Ok) {
        return true;
    }
    (0..left.len()).any(|at| {
        let op = &left[at];
        let may_come = left.iter().all(|other| other.kind != Kind::Ok || other.completed >= op.invoked);
        let next = match op.f {
            _ if op.kind == Kind::Fail => None,
            "read" if op.kind == Kind::Info || compat && op.a.is_null() || op.a == *value => Some(value),
            "write" => Some(&op.a),
            "cas" if op.a == *value => Some(&op.b),
            _ => None,
        };
        let mut rest = left.to_vec();
        rest.remove(at);
        may_come && next.is_some_and(|next| has_order(&rest, next, compat))
    })
}

#[test]
fn verdicts_are_those_of_a_search_through_all_orders() {
    let count = test_support::histories::count_or(10_000);
    let mut random = Stream::new(13, "histories");
    let mut found = [0; 2];
    for _ in 0..count {
        let ops = ops(&mut random, 6);
        for compat in [false, true] {
            let expected = has_order(&ops, &Value::Null, compat);
            found[usize::from(expected)] += 1;
            let expected = if expected { Verdict::Valid } else { Verdict::Invalid };
            assert_eq!(verdict(&plain(&ops), compat), expected, "compat {compat}: {ops:#?}");
        }
    }
    assert!(found.iter().all(|found| *found > count / 10), "{found:?}");
}

/// Whether any order is legal in which each failed operation observes the register. Those of even processes got error 20, and
/// the others error 22.
fn has_order_with_refusals(left: &[(u64, &Op)], value: &Value) -> bool {
    let is_due = |op: &Op| op.kind != Kind::Info;

    !left.iter().any(|(_, op)| is_due(op))
        || left.iter().any(|(process, op)| {
            let next = match (op.kind, op.f) {
                (Kind::Fail, _) if process % 2 == 0 => value.is_null().then_some(value),
                (Kind::Fail, f) => (f != "cas" || op.a.is_null() || op.a != *value).then_some(value),
                (_, "read") => (op.a == *value).then_some(value),
                (_, "write") => Some(&op.a),
                _ => (op.a == *value).then_some(&op.b),
            };

            let rest: Vec<_> = left.iter().copied().filter(|(other, _)| other != process).collect();
            let may_come = rest.iter().all(|(_, other)| !is_due(other) || other.completed >= op.invoked);
            may_come && next.is_some_and(|next| has_order_with_refusals(&rest, next))
        })
}

#[test]
fn errors_20_and_22_are_observations_except_to_maelstrom() {
    let mut random = Stream::new(18, "histories");
    let mut wrongly_refused = 0;

    for _ in 0..test_support::histories::count_or(10_000) {
        let ops = ops(&mut random, 6);
        let bare = plain(&ops);

        let mut history = History::new();
        for entry in bare.operations() {
            let is_even = matches!(entry.process, Process::Client(process) if process % 2 == 0);
            let name = if is_even { "key-does-not-exist" } else { "precondition-failed" };
            let error = (entry.kind == Kind::Fail).then(|| vec![name, ""].into());
            history.push(Operation { error, ..entry.clone() }).unwrap();
        }

        let has_order = has_order_with_refusals(&(0..).zip(&ops).collect::<Vec<_>>(), &Value::Null);
        let result = check("lin-kv", &history, &Options::default()).unwrap();
        assert_eq!(result.verdict(), if has_order { Verdict::Valid } else { Verdict::Invalid }, "{ops:#?}");

        let in_maelstrom = result.maelstrom_would().first().map_or(result.verdict(), |it| it.verdict);
        assert_eq!([verdict(&history, true), in_maelstrom], [verdict(&bare, true); 2], "{ops:#?}");
        wrongly_refused += usize::from(result.verdict() != verdict(&bare, false));
    }
    assert!(wrongly_refused > 200, "{wrongly_refused}");
}

#[test]
fn the_order_of_a_counterexample_is_legal_and_has_all_that_ended_before_the_misfit() {
    let mut random = Stream::new(17, "histories");
    let mut guesses = 0;

    for _ in 0..10_000 {
        let history = plain(&ops(&mut random, 12));
        let result = check("lin-kv", &history, &Options::default()).unwrap();
        if result.verdict() != Verdict::Invalid {
            continue;
        }
        let order = result.evidence().legal_order.as_ref().unwrap();
        let end = order.misfit.completed.unwrap();
        assert!(order.is_longest, "{history:?}");

        let (mut state, mut last_invocation) = (&*order.first_state, 0);
        for Placement { interval, state: next, .. } in &order.placed {
            let is_legal = match interval.label.split(' ').collect::<Vec<_>>()[..] {
                ["read", value] => value == state && next == state,
                ["write", value] => value == next,
                ["cas", from, "→", to] => from == state && to == next,
                _ => false,
            };
            last_invocation = last_invocation.max(interval.invoked);
            assert!(is_legal && last_invocation < interval.completed.unwrap_or(end).min(end), "{order:#?}");

            guesses += usize::from(interval.completed.is_none());
            state = next;
        }

        for earlier in history.operations().iter().filter(|entry| entry.kind == Kind::Ok && entry.index < end)
        {
            let places = order.placed.iter().filter(|it| it.interval.completed == Some(earlier.index));
            assert_eq!(places.count(), 1, "{earlier:?} in {order:#?}");
        }
    }
    assert!(guesses > 50, "{guesses}");
}

/// The specification of a register for todc-utils.
struct Register;

impl Specification for Register {
    type State = Value;
    type Operation = Op;

    fn init() -> Value {
        Value::Null
    }

    fn apply(op: &Op, value: &Value) -> (bool, Value) {
        match op.f {
            "read" => (op.a == *value, value.clone()),
            "write" => (true, op.a.clone()),
            _ if op.a == *value => (true, op.b.clone()),
            // An indeterminate operation may have done nothing.
            _ => (op.kind == Kind::Info, value.clone()),
        }
    }
}

/// Indeterminate operations complete after all others, and failed ones are removed.
fn is_linearizable(ops: &[Op]) -> bool {
    let counts = |op: &&Op| op.kind == Kind::Ok || op.kind == Kind::Info && op.f != "read";
    let mut actions = Vec::new();
    for (process, op) in ops.iter().filter(counts).enumerate() {
        let ended = if op.kind == Kind::Ok { op.completed } else { usize::MAX };
        actions.push((op.invoked, process, Action::Call(op.clone())));
        actions.push((ended, process, Action::Response(op.clone())));
    }
    actions.sort_by_key(|(position, process, _)| (*position, *process));
    if actions.is_empty() {
        return true;
    }
    let actions = actions.into_iter().map(|(_, process, action)| (process, action)).collect();
    WGLChecker::<Register>::is_linearizable(todc_utils::History::from_actions(actions))
}

#[test]
fn verdicts_are_those_of_another_library() {
    let mut random = Stream::new(16, "histories");
    let mut found = [0; 2];
    for _ in 0..5_000 {
        let ops = ops(&mut random, 24);
        let expected = is_linearizable(&ops);
        found[usize::from(expected)] += 1;
        let expected = if expected { Verdict::Valid } else { Verdict::Invalid };
        assert_eq!(verdict(&plain(&ops), false), expected, "{ops:#?}");
    }
    assert!(found.iter().all(|found| *found > 1_000), "{found:?}");
}

#[test]
fn names_and_times_change_no_verdict_and_another_indeterminate_operation_makes_none_invalid() {
    let mut random = Stream::new(14, "histories");
    for _ in 0..1_000 {
        let mut ops = ops(&mut random, 6);
        let before = verdict(&plain(&ops), false);
        let rename =
            |value: &Value| if value.is_null() { Value::Null } else { Value::from(format!("<{value}>")) };
        assert_eq!(verdict(&history(&ops, |process| 100 - process, rename, 77), false), before, "{ops:#?}");
        let f = if random.coin() { "write" } else { "cas" };
        let (a, b) = (draw(&mut random), draw(&mut random));
        ops.push(Op { invoked: 0, completed: 1_000, f, a, b, kind: Kind::Info });
        assert!(verdict(&plain(&ops), false) <= before, "{ops:#?}");
    }
}

#[test]
fn operations_of_one_client_on_a_register_are_valid() {
    let mut random = Stream::new(15, "histories");
    for _ in 0..200 {
        let mut register = Value::Null;
        let mut ops = Vec::new();
        for number in 0..random.below(60) {
            let invoked = usize::try_from(2 * number).unwrap();
            let (a, b) = (draw(&mut random), draw(&mut random));
            let mut op = Op { invoked, completed: invoked + 1, f: "read", a, b, kind: Kind::Ok };
            match random.below(3) {
                0 => op.a = register.clone(),
                1 => (op.f, register) = ("write", op.a.clone()),
                _ if op.a == register => (op.f, register) = ("cas", op.b.clone()),
                _ => (op.f, op.kind) = ("cas", Kind::Fail),
            }
            ops.push(op);
        }
        assert_eq!(verdict(&plain(&ops), false), Verdict::Valid, "{ops:#?}");
    }
}

#[test]
fn an_invalid_key_is_explained_by_the_possible_values() {
    let write = Op { invoked: 1, completed: 2, f: "write", a: 1.into(), b: Value::Null, kind: Kind::Ok };
    let read = Op { invoked: 3, completed: 4, f: "read", a: 2.into(), ..write.clone() };
    let history = history(&[write, read], |process| process, Clone::clone, 1_000_000);
    let check_result = check("lin-kv", &history, &Options::default()).unwrap();
    expect!["process 1 read 2 from key 0 between 3 ms and 4 ms, but given the operations before and during it, its value could only be 1"].assert_eq(check_result.explanation().unwrap());
    assert_eq!(
        check_result.result()["counterexamples"].to_string(),
        r#"{"0":{"configs":[{"next":[{"op":2,"why":"it has read 2, and the value is 1"}],"value":1}],"op":3,"previous-ok":1}}"#
    );
}
