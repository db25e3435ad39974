//! Compares the `queue` checker with a brute-force search of all possible effects of the operations.

use expect_test::expect;
use maelstrom_check::{
    checker::{Setup, Verdict},
    history::Kind,
};
use proptest::{prelude::*, sample::select};

use super::file_verdicts::{check_lines, texts};

#[derive(Clone, Debug)]
enum Action {
    Enqueue(u8),
    Dequeue(u8),
    Drain(Vec<u8>),
}

/// An operation of a process of its own. It lasts from one place in the history to another.
#[derive(Clone, Debug)]
struct Call {
    action: Action,
    outcome: Kind,
    start: usize,
    end: usize,
}

fn calls() -> impl Strategy<Value = Vec<Call>> {
    let action = prop_oneof![
        4 => (0..2_u8).prop_map(Action::Enqueue),
        2 => (0..2_u8).prop_map(Action::Dequeue),
        2 => prop::collection::vec(0..2_u8, 0..3).prop_map(Action::Drain),
    ];
    let outcome = select(&[Kind::Ok, Kind::Ok, Kind::Ok, Kind::Info, Kind::Fail][..]);

    prop::collection::vec((action, outcome, 0..3_usize), 1..7).prop_map(|calls| {
        let call = |(n, (action, outcome, overlapped))| Call {
            action,
            outcome,
            start: 10 * n,
            end: 10 * (n + overlapped) + n + 1,
        };
        calls.into_iter().enumerate().map(call).collect()
    })
}

fn lines_of(calls: &[Call]) -> String {
    let mut lines = Vec::new();
    for (process, Call { action, outcome, start, end }) in calls.iter().enumerate() {
        let (call, result) = match action {
            Action::Enqueue(element) => (format!("enqueue {element}"), format!("enqueue {element}")),
            Action::Dequeue(element) => ("dequeue nil".to_owned(), format!("dequeue {element}")),
            Action::Drain(elements) => ("drain nil".to_owned(), format!("drain {elements:?}")),
        };
        let result = if *outcome == Kind::Ok { &result } else { &call };

        lines.push((start, format!("{process} :invoke :{call}")));
        lines.push((end, format!("{process} :{outcome} :{result}")));
    }

    lines.sort();
    lines.into_iter().map(|(_, line)| line).collect::<Vec<_>>().join("; ")
}

/// Whether each enqueue can be given a way out: a delivery of its own, or, if `in_doubt`, one that the history does not show.
fn can_leave(
    enqueues: &[&Call],
    deliveries: &[(u8, usize)],
    calls: &[Call],
    taken: usize,
    in_doubt: bool,
) -> bool {
    let Some((enqueue, rest)) = enqueues.split_first() else { return true };

    let is_delivered = (0..deliveries.len()).any(|n| {
        let mut left = deliveries.to_vec();
        let (element, _) = left.remove(n);
        matches!(enqueue.action, Action::Enqueue(it) if it == element)
            && can_leave(rest, &left, calls, taken, in_doubt)
    });

    let drains = |outcome| {
        calls.iter().filter(move |it| matches!(it.action, Action::Drain(_)) && it.outcome == outcome)
    };
    let open = calls.iter().filter(|it| matches!(it.action, Action::Dequeue(_)) && it.outcome == Kind::Info);
    let is_unseen = drains(Kind::Info).count() > 0 || drains(Kind::Ok).all(|drain| drain.start < enqueue.end);

    is_delivered
        || in_doubt && is_unseen && can_leave(rest, deliveries, calls, taken, in_doubt)
        || in_doubt && taken < open.count() && can_leave(rest, deliveries, calls, taken + 1, in_doubt)
}

fn brute_force(calls: &[Call]) -> Verdict {
    let (mut enqueues, mut deliveries) = (Vec::new(), Vec::new());
    for call in calls.iter().filter(|call| call.outcome == Kind::Ok) {
        match &call.action {
            Action::Enqueue(_) => enqueues.push(call),
            Action::Dequeue(element) => deliveries.push((*element, call.end)),
            Action::Drain(elements) => deliveries.extend(elements.iter().map(|element| (*element, call.end))),
        }
    }

    let has_source = |&(element, end): &(u8, usize)| {
        let mut earlier = calls.iter().filter(|call| call.start < end && call.outcome != Kind::Fail);
        earlier.any(|call| matches!(call.action, Action::Enqueue(it) if it == element))
    };

    if !deliveries.iter().all(has_source) || !can_leave(&enqueues, &deliveries, calls, 0, true) {
        Verdict::Invalid
    } else if can_leave(&enqueues, &deliveries, calls, 0, false) {
        Verdict::Valid
    } else {
        Verdict::Unknown
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(3000))]

    #[test]
    fn the_verdict_is_that_of_brute_force(calls in calls()) {
        let result = check_lines("queue", &Setup::default(), &lines_of(&calls));

        let has_success = calls.iter().any(|call| call.outcome == Kind::Ok);
        let expected = if has_success { brute_force(&calls) } else { Verdict::Unknown };
        prop_assert_eq!(result.verdict(), expected, "{}", texts(&result));
    }
}

/// Returns the texts for operations such as `enqueue 1 ok 1`, which one process calls in turn.
fn judge(calls: &[&str]) -> String {
    let line = |call: &&str| {
        let [f, argument, outcome, result] = call.splitn(4, ' ').collect::<Vec<_>>()[..] else {
            panic!("{call}")
        };
        format!("0 :invoke :{f} {argument}; 0 :{outcome} :{f} {result}")
    };
    texts(&check_lines("queue", &Setup::default(), &calls.iter().map(line).collect::<Vec<_>>().join("; ")))
}

#[test]
fn each_finding_names_its_element_and_operations() {
    let (one, two) = ("enqueue 1 ok 1", "enqueue 2 ok 2");
    let said = [
        judge(&[one, two, "dequeue nil ok 2", "drain nil ok [1]", "dequeue nil ok nil"]),
        judge(&[one, "dequeue nil ok 1", "drain nil ok [1]"]),
        judge(&[one, two, "drain nil ok [2]"]),
        judge(&[one, two, "dequeue nil info nil", "drain nil ok []"]),
        judge(&[one, two, "dequeue nil info nil", "drain nil ok [2]"]),
        judge(&[one, two, "dequeue nil ok 2"]),
        judge(&[one, "drain nil ok [1 7]"]),
        judge(&["enqueue 1 fail 1", "dequeue nil ok 1"]),
        judge(&["dequeue nil ok 1", one]),
    ];
    expect![[r#"
        valid: -
        valid: -
          assumed: the queue may deliver an element more than once, as it did with 1 to process 0 at line 6
        invalid: 1, enqueued by process 0 at line 2, never came out, though a drain that began at line 5 succeeded
        invalid: 1, enqueued by process 0 at line 2, never came out, though a drain that began at line 7 succeeded; 1 other element never came out either, and indeterminate dequeues can have taken only 1
        unknown: 1, enqueued by process 0 at line 2, never came out, but an indeterminate dequeue or drain may have taken it
        unknown: 1, enqueued by process 0 at line 2, never came out, but it may still be in the queue: end the test with a `drain` that succeeds
        invalid: 7 was delivered to process 0 at line 4, but nobody enqueued it
        invalid: 1 was delivered to process 0 at line 4, but its enqueue failed at line 2
        invalid: 1 was delivered to process 0 at line 2, but its enqueue began only at line 3
    "#]].assert_eq(&said.concat());
}

#[test]
fn other_shapes_are_refused_by_name() {
    let calls = [
        "enqueue nil ok nil",
        "enqueue 2 ok 3",
        "dequeue [7,nil] ok [7 1]",
        "dequeue nil ok [1]",
        "dequeue nil ok :empty",
        "drain nil ok :exhausted",
        "peek nil ok 1",
    ];
    expect![[r#"
        unknown: line 3: `enqueue` is invoked with null; expected `element` for the workload queue, where an element is not nil
        unknown: line 4: `enqueue` completes with 3, but was invoked with 2 at line 3; expected the same value, or nil, for the workload queue
        unknown: line 3: `dequeue` is invoked with [7,null]; expected `nil` for the workload queue; give all entries a key, or none
        unknown: line 4: `dequeue` completes with [1]; expected what is enqueued, such as 1
        unknown: line 4: `dequeue` completes with "empty"; expected what is enqueued, such as 1
        unknown: line 4: `drain` completes with "exhausted"; expected `[element …]` for the workload queue
        unknown: line 3: `peek` is not an operation of the workload queue; expected enqueue, dequeue or drain; no other workload has that function either
    "#]]
    .assert_eq(&calls.map(|call| judge(&["enqueue 1 ok 1", call])).concat());
}

#[test]
fn a_keyword_is_of_another_type_than_a_string() {
    let said = [
        judge(&[r#"enqueue "a" ok "a""#, "dequeue nil ok :nothing"]),
        judge(&[r#"enqueue "a" ok "a""#, r#"dequeue nil ok "nothing""#]),
        judge(&["enqueue :a ok :a", "dequeue nil ok :b"]),
    ];
    expect![[r#"
        unknown: line 4: `dequeue` completes with "nothing"; expected what is enqueued, such as the string "a"
        invalid: "nothing" was delivered to process 0 at line 4, but nobody enqueued it
        invalid: "b" was delivered to process 0 at line 4, but nobody enqueued it
    "#]]
    .assert_eq(&said.concat());
}
