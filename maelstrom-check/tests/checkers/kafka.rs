//! Property tests of the `kafka` checker, and tests of its explanation of each error.

use std::collections::BTreeMap;

use expect_test::expect;
use maelstrom_check::{
    Value, check,
    checker::{CheckResult, Options, Verdict},
    history::{History, Kind, Operation, Process},
};
use proptest::prelude::*;
use test_support::histories::{history, judge, judge_compat, maelstrom_would};

/// The next action of a client.
#[derive(Clone, Debug)]
enum Step {
    Send { key: u8 },
    Poll,
    Assign { keys: Vec<u8> },
    Crash,
}

fn step() -> impl Strategy<Value = (u64, Step)> {
    let step = prop_oneof![
        4 => (0_u8..4).prop_map(|key| Step::Send { key }),
        4 => Just(Step::Poll),
        2 => prop::collection::vec(0_u8..4, 0..4).prop_map(|keys| Step::Assign { keys }),
        1 => Just(Step::Crash),
    ];
    (0_u64..4, step)
}

/// Parses a JSON value.
fn json(text: &str) -> Value {
    text.parse().unwrap()
}

/// Builds a history, one operation after the other.
#[derive(Default)]
struct Recorder(History);

impl Recorder {
    fn done(&mut self, process: u64, f: &str, asked: Value, kind: Kind, got: Value) {
        for (kind, value) in [(Kind::Invoke, asked), (kind, got)] {
            let index = self.0.len();
            let time = index as u64 * 1_000_000;
            self.0.push(Operation::new(index, time, Process::Client(process), kind, f, value)).unwrap();
        }
    }
}

/// Makes a history of correct logs, with one operation at a time. At the end everything is polled.
fn correct_history(steps: &[(u64, Step)]) -> History {
    let mut recorder = Recorder::default();
    let mut logs: BTreeMap<u8, u64> = BTreeMap::new();
    let mut clients: BTreeMap<u64, BTreeMap<u8, u64>> = BTreeMap::new();
    let mut crashes = 0;
    let all = Step::Assign { keys: (0..4).collect() };
    let end = [(99, all), (99, Step::Poll)];
    for (client, step) in steps.iter().chain(&end) {
        let process = client + 100 * crashes;
        let next = clients.entry(process).or_default();
        match step {
            Step::Send { key } => {
                let length = logs.entry(*key).or_default();
                let (asked, got) = (
                    format!(r#"[["send","{key}",{length}]]"#),
                    format!(r#"[["send","{key}",[{length},{length}]]]"#),
                );
                *length += 1;
                recorder.done(process, "send", json(&asked), Kind::Ok, json(&got));
            }
            Step::Poll => {
                let mut polled = BTreeMap::new();
                for (key, next) in next {
                    let length = logs.get(key).copied().unwrap_or_default();
                    let pairs: Vec<Vec<u64>> = (*next..length).map(|offset| vec![offset, offset]).collect();
                    if !pairs.is_empty() {
                        polled.insert(key.to_string(), Value::from(pairs));
                    }
                    *next = length;
                }
                let got = Value::List(vec![Value::List(vec!["poll".into(), Value::Object(polled)])]);
                recorder.done(process, "poll", json(r#"[["poll"]]"#), Kind::Ok, got);
            }
            Step::Assign { keys } => {
                let before = std::mem::take(next);
                *next = keys.iter().map(|key| (*key, before.get(key).copied().unwrap_or(0))).collect();
                let value: Value = keys.iter().map(ToString::to_string).collect();
                recorder.done(process, "assign", value.clone(), Kind::Ok, value);
            }
            Step::Crash => {
                recorder.done(process, "crash", Value::Null, Kind::Info, Value::Null);
                crashes += 1;
            }
        }
    }
    recorder.0
}

/// A send or a poll of anything: the process, the key, and offsets with messages.
#[derive(Clone, Debug)]
struct Any {
    client: u64,
    sends: bool,
    key: u8,
    pairs: Vec<(u8, u8)>,
    kind: Kind,
}

fn anything() -> impl Strategy<Value = Vec<Any>> {
    let kind = prop_oneof![8 => Just(Kind::Ok), 1 => Just(Kind::Fail), 1 => Just(Kind::Info)];
    let pairs = prop::collection::vec((0_u8..6, 0_u8..6), 1..4);
    let one = (0_u64..3, any::<bool>(), 0_u8..3, pairs, kind);
    let one = one.prop_map(|(client, sends, key, pairs, kind)| Any { client, sends, key, pairs, kind });
    prop::collection::vec(one, 1..40)
}

/// Makes a history of these, with these names for processes, keys and messages.
fn any_history(
    steps: &[Any],
    process: impl Fn(u64) -> u64,
    key: impl Fn(u8) -> String,
    message: impl Fn(u8) -> Value,
) -> History {
    let mut recorder = Recorder::default();
    let mut infos = 0;
    for Any { client, sends, key: k, pairs, kind } in steps {
        let process = process(client + 3 * infos);
        infos += u64::from(*kind == Kind::Info);
        let (k, pair) = (Value::from(key(*k)), |(offset, m): &(u8, u8)| {
            Value::List(vec![u32::from(*offset).into(), message(*m)])
        });
        if *sends {
            let send = |value| Value::List(vec![Value::List(vec!["send".into(), k.clone(), value])]);
            let got = if *kind == Kind::Ok { pair(&pairs[0]) } else { message(pairs[0].1) };
            recorder.done(process, "send", send(message(pairs[0].1)), *kind, send(got));
        } else {
            let asked = json(r#"[["poll"]]"#);
            let polled = Value::object([(k.as_str().unwrap(), pairs.iter().map(pair).collect())]);
            let got = Value::List(vec![Value::List(vec!["poll".into(), polled])]);
            let got = if *kind == Kind::Ok { got } else { asked.clone() };
            recorder.done(process, "poll", asked, *kind, got);
        }
    }
    recorder.0
}

/// Makes a history of concurrent clients: each step begins an operation, or ends the one that the client has begun.
fn overlapping_history(steps: &[Any]) -> History {
    let mut history = History::new();
    let mut open: BTreeMap<u64, (u64, Any)> = BTreeMap::new();
    let mut infos: BTreeMap<u64, u64> = BTreeMap::new();
    // Messages are sent once, and polled at any time.
    let mut sent = 0_u8;
    for step in steps {
        let (process, ends) = match open.remove(&step.client) {
            Some(begun) => (begun.0, Some(begun.1)),
            None => (step.client + 3 * infos.get(&step.client).copied().unwrap_or_default(), None),
        };
        let mut begun = ends.clone().unwrap_or_else(|| step.clone());
        if ends.is_none() && begun.sends {
            begun.pairs = vec![(sent, sent)];
            sent += 1;
        }
        let kind = if ends.is_some() { step.kind } else { Kind::Invoke };
        let pair = |(offset, _): &(u8, u8)| vec![u32::from(*offset); 2];
        let op = match (begun.sends, kind) {
            (true, Kind::Ok) => Value::List(vec!["send".into(), "k".into(), pair(&begun.pairs[0]).into()]),
            (true, _) => Value::List(vec!["send".into(), "k".into(), u32::from(begun.pairs[0].0).into()]),
            (false, Kind::Ok) => {
                let polled = step.pairs.iter().map(pair).collect();
                Value::List(vec!["poll".into(), Value::object([("k", polled)])])
            }
            (false, _) => Value::List(vec!["poll".into()]),
        };
        let f = if begun.sends { "send" } else { "poll" };
        let (index, value) = (history.len(), Value::List(vec![op]));
        history.push(Operation::new(index, 0, Process::Client(process), kind, f, value)).unwrap();
        if ends.is_none() {
            open.insert(step.client, (process, begun));
        }
        *infos.entry(step.client).or_default() += u64::from(kind == Kind::Info);
    }
    history
}

/// Returns the number of strongly connected components, by a search over all edges: the send of a
/// message comes before every poll of it, and a success before all that begins after it.
fn components(history: &History) -> usize {
    let operations = history.operations();
    let value = |at: usize| operations[at].value.as_list().unwrap()[0].as_list().unwrap();
    let reads = |at: usize, message: &Value| {
        let polled = value(at).get(1).and_then(|polled| polled.get("k")?.as_list()).unwrap_or_default();
        operations[at].f == "poll" && polled.iter().any(|pair| pair.as_list().unwrap()[1] == *message)
    };
    let message = |at: usize| {
        let sent = value(at).get(2).filter(|_| operations[at].f == "send")?;
        Some(sent.as_list().map_or(sent, |pair| &pair[1]))
    };
    let ends: Vec<usize> =
        (0..operations.len()).filter(|at| matches!(operations[*at].kind, Kind::Ok | Kind::Info)).collect();
    let before = |a: usize, b: usize| {
        operations[a].kind == Kind::Ok && a < history.other_half(b).unwrap()
            || message(a).is_some_and(|message| reads(b, message))
    };
    let mut reach: Vec<Vec<bool>> =
        ends.iter().map(|a| ends.iter().map(|b| a != b && before(*a, *b)).collect()).collect();
    for via in 0..ends.len() {
        for a in 0..ends.len() {
            for b in 0..ends.len() {
                reach[a][b] |= reach[a][via] && reach[via][b];
            }
        }
    }
    // Of each component the first operation counts.
    let is_first = |a: &usize| reach[*a][*a] && !(0..*a).any(|b| reach[*a][b] && reach[b][*a]);
    (0..ends.len()).filter(is_first).count()
}

/// Returns the number of errors of each type.
fn counts(check_result: &CheckResult) -> BTreeMap<&str, Value> {
    let result = check_result.result().iter();
    result.filter_map(|(name, value)| Some((name.as_str(), value.get("count")?.clone()))).collect()
}

proptest! {
    #[test]
    fn histories_of_correct_logs_are_valid(steps in prop::collection::vec(step(), 1..80)) {
        let history = correct_history(&steps);
        let ours = check("kafka", &history, &Options::default()).unwrap();
        // Without a send, no order is known.
        let expected = if steps.iter().any(|(_, step)| matches!(step, Step::Send { .. })) { Verdict::Valid } else { ours.verdict() };
        prop_assert_eq!(ours.verdict(), expected, "{:?}", ours.explanation());
        let compat = check("kafka", &history, &Options::default().compat(true)).unwrap();
        let quirks: Vec<_> = ours.maelstrom_would().iter().map(|divergence| divergence.quirk.name()).collect();
        let expected = if ours.result().contains_key("empty-transaction-graph") {
            (Verdict::Unknown, Verdict::Invalid, vec!["Q-28"])
        } else {
            (Verdict::Valid, Verdict::Valid, vec![])
        };
        prop_assert_eq!((ours.verdict(), compat.verdict(), quirks), expected);
    }

    #[test]
    fn an_indeterminate_send_makes_no_history_invalid(steps in prop::collection::vec(step(), 1..80)) {
        let right = correct_history(&steps);
        let mut recorder = Recorder::default();
        recorder.done(9999, "send", json(r#"[["send","0",-1]]"#), Kind::Info, json(r#"[["send","0",-1]]"#));
        for operation in right.operations() {
            let index = operation.index + 2;
            recorder.0.push(Operation { index, ..operation.clone() }).unwrap();
        }
        let [before, after] = [&right, &recorder.0]
            .map(|history| check("kafka", history, &Options::default()).unwrap());
        prop_assert_eq!(after.verdict().max(before.verdict()), before.verdict());
    }

    #[test]
    fn cycles_are_those_of_a_search_over_all_edges(steps in anything()) {
        let history = overlapping_history(&steps);
        let check_result = check("kafka", &history, &Options::default()).unwrap();
        let found = counts(&check_result).remove("G1c-realtime").unwrap_or(0.into());
        prop_assert_eq!(found, Value::from(components(&history)));
    }

    #[test]
    fn names_change_no_verdict(steps in anything()) {
        let plain = any_history(&steps, |p| p, |k| k.to_string(), |m| u32::from(m).into());
        let named = any_history(
            &steps,
            |p| 7 + 5 * p,
            |k| format!("key {}", 9 - k),
            |m| Value::object([("m", (100 - u32::from(m)).into())]),
        );
        let [plain, named] = [plain, named].map(|it| check("kafka", &it, &Options::default()).unwrap());
        prop_assert_eq!(plain.verdict(), named.verdict());
        // Which of several messages at an offset is compared with others depends on their hashes.
        let depends = |name: &str| name.contains("poll") || name == "nonmonotonic-send";
        let [plain, named] = [counts(&plain), counts(&named)].map(|mut counts| {
            let shares = counts.contains_key("inconsistent-offsets");
            counts.retain(|name, _| !shares || !depends(name));
            counts
        });
        prop_assert_eq!(plain, named);
    }

    #[test]
    fn a_different_verdict_of_maelstrom_is_always_reported(steps in anything()) {
        let history = any_history(&steps, |p| p, |k| k.to_string(), |m| u32::from(m).into());
        let ours = check("kafka", &history, &Options::default()).unwrap();
        let theirs = check("kafka", &history, &Options::default().compat(true)).unwrap();
        let said: Vec<_> = ours.maelstrom_would().iter().map(|divergence| divergence.verdict).collect();
        let expected = if ours.verdict() == theirs.verdict() { vec![] } else { vec![theirs.verdict()] };
        prop_assert_eq!(said, expected);
    }
}

#[test]
fn an_older_committed_offset_is_valid_if_another_process_may_have_committed_it() {
    let judged = |lines: &str| {
        let mut operations = history(lines).operations().to_vec();
        let assign = operations.len() - 1;
        operations[assign].further.insert("committed".to_owned(), json(r#"{"k":0}"#));
        let mut history = History::new();
        for operation in operations {
            history.push(operation).unwrap();
        }
        check("kafka", &history, &Options::default()).unwrap().verdict()
    };
    let sent = r#"
        0 invoke send [["send","k","a"]]
        0 ok send [["send","k",[0,"a"]]]
        0 invoke send [["send","k","b"]]
        0 ok send [["send","k",[1,"b"]]]
    "#;
    let alone = r#"
        1 invoke poll [["poll"]]
        1 ok poll [["poll",{"k":[[0,"a"],[1,"b"]]}]]
        1 invoke assign ["k"]
        1 ok assign ["k"]
    "#;
    let meanwhile = r#"
        2 invoke poll [["poll"]]
        1 invoke poll [["poll"]]
        1 ok poll [["poll",{"k":[[0,"a"],[1,"b"]]}]]
        2 ok poll [["poll",{"k":[[0,"a"]]}]]
        1 invoke assign ["k"]
        1 ok assign ["k"]
    "#;
    assert_eq!(judged(&format!("{sent}{alone}")), Verdict::Invalid);
    assert_eq!(judged(&format!("{sent}{meanwhile}")), Verdict::Valid);
}

#[test]
fn a_node_may_list_the_offset_after_the_older_commit_of_another_process() {
    let polls = r#"
        2 invoke poll [["poll"]]
        1 invoke poll [["poll"]]
        1 ok poll [["poll",{"k":[[0,0],[1,10],[2,20],[3,30]]}]]
        2 ok poll [["poll",{"k":[[0,0]]}]]
        1 invoke assign ["k"]
        1 ok assign ["k"]
    "#;
    let judged = |listed: u32| {
        let mut operations = history(&(sends(0..4) + polls)).operations().to_vec();
        let committed = json(&format!(r#"{{"k":{listed}}}"#));
        operations.last_mut().unwrap().further.insert("committed".to_owned(), committed);

        let mut history = History::new();
        for operation in operations {
            history.push(operation).unwrap();
        }
        check("kafka", &history, &Options::default()).unwrap().verdict()
    };

    assert_eq!([0, 1, 2].map(judged), [Verdict::Valid, Verdict::Valid, Verdict::Invalid]);
}

/// Acknowledged sends by process 0 to key k, with these offsets. Each message is ten times its offset.
fn sends(offsets: std::ops::Range<u32>) -> String {
    let send = |offset: u32| {
        let message = 10 * offset;
        format!(
            "0 invoke send [[\"send\",\"k\",{message}]]\n0 ok send [[\"send\",\"k\",[{offset},{message}]]]\n"
        )
    };
    offsets.map(send).collect()
}

/// A poll by a process.
fn poll(process: u32, messages: &str) -> String {
    format!("{process} invoke poll [[\"poll\"]]\n{process} ok poll [[\"poll\",{messages}]]\n")
}

/// Returns the types of errors, and the explanation.
fn explain(lines: &[String]) -> (Vec<String>, String) {
    let check_result = judge("kafka", &lines.concat());
    let types = check_result.result()["error-types"].as_list().unwrap();
    let types = types.iter().map(|name| name.as_str().unwrap().to_owned()).collect();
    (types, check_result.explanation().unwrap_or_default().to_owned())
}

#[test]
fn messages_with_wrong_offsets_are_explained_by_the_operations_that_show_them() {
    let open = "2 invoke send [[\"send\",\"k\",11]]\n2 info send [[\"send\",\"k\",11]]\n".to_owned();
    let (types, text) = explain(&[open, sends(0..2), poll(1, r#"{"k":[[0,0],[1,10],[1,11]]}"#)]);
    assert_eq!(types, ["inconsistent-offsets"]);
    expect![[r#"offset 1 of key "k" has message 11 (polled by process 1 at 70 ms) and message 10 (acknowledged to process 0 at 50 ms)"#]].assert_eq(&text);

    let (types, text) = explain(&[sends(0..2), poll(1, r#"{"k":[[0,0],[1,10],[2,0]]}"#)]);
    assert_eq!(types, ["duplicate", "int-nonmonotonic-poll", "nonmonotonic-send"]);
    expect![[r#"message 0 of key "k" was sent once, but has offset 0 (acknowledged to process 0 at 10 ms) and offset 2 (polled by process 1 at 50 ms); there are also 1 int-nonmonotonic-poll and 1 nonmonotonic-send"#]].assert_eq(&text);
}

#[test]
fn unexpected_messages_are_explained_by_their_sends() {
    let failed = "2 invoke send [[\"send\",\"k\",5]]\n2 fail send [[\"send\",\"k\",5]]\n".to_owned();
    let (types, text) = explain(&[failed, poll(1, r#"{"k":[[0,5]]}"#)]);
    assert_eq!(types, ["G1a"]);
    expect![[r#"message 5 of key "k", refused to process 2 at 10 ms, was polled by process 1 at 30 ms"#]]
        .assert_eq(&text);

    let (types, text) = explain(&[poll(1, r#"{"k":[[0,0]]}"#), sends(0..1), poll(2, "{}")]);
    assert_eq!(types, ["G1c-realtime", "strong-PL-2-cycle-exists"]);
    expect![[
        r#"message 0 of key "k" was polled by process 1 at 10 ms, before it was sent by process 0 at 20 ms"#
    ]]
    .assert_eq(&text);

    let lines = [sends(0..1), poll(1, r#"{"k":[[0,0],[1,99]]}"#)];
    let (types, text) = explain(&lines);
    assert_eq!(types, ["phantom"]);
    expect![[r#"message 99 of key "k", which no client sent, was polled by process 1 at 30 ms"#]]
        .assert_eq(&text);
    assert_eq!(judge_compat("kafka", &lines.concat()).verdict(), Verdict::Unknown);
    expect![[r#"Maelstrom would say unknown: its checker fails, as message 99 of key "k" was polled, but is in no completed send (quirk Q-25)"#]].assert_eq(&maelstrom_would(&judge("kafka", &lines.concat())).join("\n"));
}

#[test]
fn offsets_can_be_any_integer_but_maelstrom_fails_on_some() {
    for (offset, why) in [
        ("-1", "an offset of key \"k\" is negative"),
        ("1700000000000", "offset 1700000000000 of key \"k\" is too large for its array"),
    ] {
        let send = r#"0 invoke send [["send","k",1]]"#;
        let lines = format!("{send}\n0 ok send [[\"send\",\"k\",[{offset},1]]]\n");
        let lines = lines + &poll(1, &format!(r#"{{"k":[[{offset},1]]}}"#));
        assert_eq!(judge("kafka", &lines).verdict(), Verdict::Valid);
        let expected = format!("Maelstrom would say unknown: its checker fails, as {why} (quirk Q-25)");
        assert_eq!(maelstrom_would(&judge("kafka", &lines)), [expected]);
        assert_eq!(judge_compat("kafka", &lines).verdict(), Verdict::Unknown);
    }
}

#[test]
fn messages_that_are_not_polled_are_explained_by_their_sends() {
    let (types, text) = explain(&[sends(0..3), poll(1, r#"{"k":[[0,0],[2,20]]}"#)]);
    assert_eq!(types, ["int-poll-skip", "lost-write", "unseen"]);
    expect![[r#"message 10 of key "k", acknowledged to process 0 at 30 ms with offset 1, was never polled, though the later message 20 (offset 2) was, by process 1 at 70 ms; there are also 1 int-poll-skip and 1 unseen"#]].assert_eq(&text);

    let (types, text) = explain(&[sends(0..3), poll(1, r#"{"k":[[0,0],[1,10]]}"#)]);
    assert_eq!(types, ["unseen"]);
    expect![[r#"message 20 of key "k", acknowledged to process 0 at 50 ms with offset 2, was not polled until the end, at 70 ms"#]].assert_eq(&text);
}

#[test]
fn a_message_is_lost_only_if_a_final_poll_should_have_returned_it() {
    use Verdict::{Invalid, Unknown};

    let assign = "1 invoke assign! [\"k\"]\n1 ok assign! [\"k\"]\n";
    let ended = |kind: &str| format!("1 invoke poll [[\"poll\"]]\n1 {kind} poll [[\"poll\"]]\n");
    let first = r#"{"k":[[0,0]]}"#;
    let second = r#"{"k":[[1,10]]}"#;

    for (case, main_phase, finals, verdict) in [
        ("a time-out", poll(3, first), ended("info"), Unknown),
        ("a stale poll in the main phase", poll(3, first) + &poll(3, "{}"), ended("info"), Unknown),
        ("a poll from a committed offset", poll(3, second), ended("info"), Unknown),
        ("a client without keys", poll(3, first), ended("info") + &poll(2, "{}"), Unknown),
        ("a refused commit", poll(3, first), ended("fail") + &poll(1, "{}"), Unknown),
        ("a part of the log", String::new(), poll(1, first) + &ended("info"), Unknown),
        ("the end of the log", String::new(), poll(1, first) + &poll(1, "{}"), Invalid),
        ("a later message", String::new(), poll(1, second), Invalid),
    ] {
        let lines = [sends(0..2), main_phase, assign.to_owned(), finals].concat();

        assert_eq!(judge("kafka", &lines).verdict(), verdict, "{case}");
        assert_eq!(judge_compat("kafka", &lines).verdict(), Invalid, "{case}");
    }

    let result = judge("kafka", &[sends(0..2), poll(3, first), assign.to_owned(), ended("info")].concat());
    expect![[r#"message 10 of key "k", acknowledged to process 0 at 30 ms with offset 1, was not polled until the end, at 50 ms, but no final poll succeeded that should have returned it"#]].assert_eq(result.explanation().unwrap());
    expect!["Maelstrom would say invalid: it counts a message as lost even if no final poll could have returned it (quirk kafka-unanswered-polls)"].assert_eq(&maelstrom_would(&result).join("\n"));
}

#[test]
fn polls_and_sends_out_of_order_are_explained_by_the_one_before() {
    let all = poll(2, r#"{"k":[[0,0],[1,10],[2,20]]}"#);
    let (types, text) =
        explain(&[sends(0..3), all.clone(), poll(1, r#"{"k":[[1,10]]}"#), poll(1, r#"{"k":[[1,10]]}"#)]);
    assert_eq!(types, ["nonmonotonic-poll"]);
    expect![[r#"after a poll of key "k" by process 1 at 90 ms had ended with message 10 (offset 1), its next one, at 110 ms, began with message 10 (offset 1)"#]].assert_eq(&text);

    let (types, text) =
        explain(&[sends(0..3), all.clone(), poll(1, r#"{"k":[[0,0]]}"#), poll(1, r#"{"k":[[2,20]]}"#)]);
    assert_eq!(types, ["poll-skip"]);
    expect![[r#"after a poll of key "k" by process 1 at 90 ms had ended with message 0 (offset 0), its next one, at 110 ms, began with message 20 (offset 2), without message 10 (offset 1)"#]].assert_eq(&text);

    // An assign resets the position of the keys that it does not have.
    let assign = |keys: &str| format!("1 invoke assign {keys}\n1 ok assign {keys}\n");
    let jump = |keys: &str| {
        let polls = [poll(1, r#"{"k":[[0,0]]}"#), assign(keys), poll(1, r#"{"k":[[2,20]]}"#)];
        explain(&[sends(0..3), all.clone(), polls.concat()]).0
    };
    assert_eq!(jump("[\"j\"]"), [""; 0]);
    assert_eq!(jump("[\"j\",\"k\"]"), ["poll-skip"]);

    let (types, text) = explain(&[sends(1..2), sends(0..1), poll(1, r#"{"k":[[0,0],[1,10]]}"#)]);
    assert_eq!(types, ["nonmonotonic-send"]);
    expect![[r#"process 0 sent message 10 (offset 1) to key "k" at 10 ms, and message 0 (offset 0), which comes before it, at 30 ms"#]].assert_eq(&text);
}
