//! Tests of schedule files that were edited by hand.

use std::time::Duration;

use expect_test::expect;
use maelstrom::ErrorCode;
use maelstrom_workbench::{
    __private::ScheduleReplay,
    Schedule,
    cluster::Layout,
    nemesis::{FaultKind, Nemesis},
    workload::{self, Workload},
};
use test_support::lazy::Laziness;

const NODES: [&str; 2] = ["n0", "n1"];

/// Returns the error or the warnings for a test of two nodes and two clients.
fn remarks(workload: &str, text: &str) -> String {
    let nodes = NODES.map(str::to_owned);
    let time_limit = Duration::from_secs(10);
    let replay = ScheduleReplay { workload, nodes: &nodes, concurrency: 2, time_limit, is_simulated: true };

    match Schedule::read_for(text, replay, &Layout::default()) {
        Ok((_, warnings)) => {
            warnings.iter().map(|warning| ["warning: ", &warning.to_string(), "\n"].concat()).collect()
        }
        Err(error) => format!("{error}\n"),
    }
}

/// The steps begin in line 2.
fn with_steps(steps: &str) -> String {
    format!("{{\"seed\": 1, \"nodes\": [\"n0\", \"n1\"], \"concurrency\": 2, \"steps\": [\n{steps}\n]}}")
}

#[test]
fn every_generated_schedule_can_be_replayed() {
    assert_replayable(workload::Broadcast);
    assert_replayable(workload::Echo);
    assert_replayable(workload::GCounter);
    assert_replayable(workload::GSet);
    assert_replayable(workload::Kafka::default());
    assert_replayable(workload::LinKv);
    assert_replayable(workload::PnCounter);
    assert_replayable(workload::TxnListAppend::default());
    assert_replayable(workload::TxnRwRegister::default());
    assert_replayable(workload::UniqueIds);
}

fn assert_replayable(workload: impl Workload + Send + Sync + 'static) {
    let name = workload.name();
    let time_limit = Duration::from_secs(60);

    let refusing = Laziness::RefusesAll(ErrorCode::NotSupported.number());
    let mut test = refusing.simulation(workload).nodes(2).rate(20.0).time_limit(time_limit);
    for kind in FaultKind::ALL {
        test = test.nemesis(Nemesis::new(kind).interval(Duration::from_secs(3)));
    }
    let schedule = test.run_seed(1).schedule;
    assert!(schedule.steps.iter().filter(|step| !step.is_fault()).count() > 10, "{name}");

    let Schedule { nodes, concurrency, .. } = &schedule;
    let replay =
        ScheduleReplay { workload: name, nodes, concurrency: *concurrency, time_limit, is_simulated: true };
    assert_eq!(
        Schedule::read_for(&schedule.to_string(), replay, &Layout::default()),
        Ok((schedule.clone(), Vec::new())),
        "{name}"
    );
}

#[test]
fn the_layout_makes_no_difference() {
    let plain =
        with_steps(r#"{"time": 5, "fault": "start-loss", "value": {"probability": 1.0, "services": false}}"#);
    let typed = "\u{feff}{\"steps\":[{\r\n\t\"value\":{\"probability\":1},\"fault\":\"start-loss\",\"time\":5}],\r\n\
                 \"concurrency\":2,\"nodes\":[\"n0\",\"n1\"],\"seed\":1,\"comment\":\"mine\"}\r\n";

    assert_eq!(typed.parse::<Schedule>().unwrap(), plain.parse().unwrap());
}

#[test]
fn mistakes_in_the_json() {
    let texts = [
        String::new(),
        "[]".to_owned(),
        with_steps("").replace("\"seed\"", "\"sead\""),
        with_steps("").replace("\"seed\": 1,", ""),
        with_steps("").replace("\"seed\": 1,", "\"seed\": 1,\n\"seed\": 2,"),
        with_steps("").replace("n1", "n7"),
        with_steps("").replace('2', "3"),
        with_steps("").replace("]}", ""),
        with_steps(r#"{"time": 0, "worker": 0, "f": "read"},"#),
        with_steps("// no faults"),
        with_steps("\u{a0}{}"),
        with_steps("\u{1b}[1m{}"),
        with_steps("{“time”: 0}"),
    ];
    expect![[r#"
        line 1: it is empty; expected JSON
        line 1: expected a JSON object, not []
        line 1: unknown field `sead`; did you mean `seed`?
        line 1: missing field `seed`; it has concurrency, nodes, steps
        line 2: `seed` is given twice
        line 1: it is for the nodes n0, n7, but the test has n0, n1
        line 1: it is for --concurrency 3, but the test has 2
        line 1: the JSON ends too early: it is cut off, or lacks a closing bracket or quote
        line 2: remove the comma before `]`
        line 2: JSON has no comments, at `// no faults`
        line 2: a non-breaking space (U+00A0) is not JSON, at `\u{a0}{}`
        line 2: a colour code of a terminal is not JSON, at `\u{1b}[1m{}`
        line 2: a typographic quote (U+201C) is not JSON, at `“time”: 0}`
    "#]]
    .assert_eq(&texts.map(|text| remarks("broadcast", &text)).concat());
}

#[test]
fn mistakes_in_operations() {
    let steps = [
        ("broadcast", r#""worker": 0, "f": "broadcast", "vlaue": 1"#),
        ("broadcast", r#""worker": 0, "f": "broadcast""#),
        ("broadcast", r#""worker": 0, "f": "raed""#),
        ("broadcast", r#""worker": 2, "f": "read""#),
        ("broadcast", r#""process": 0, "f": "read""#),
        ("broadcast", r#""worker": 0, "f": "read", "fault": "kill""#),
        ("broadcast", r#""worker": 0, "f": "broadcast", "value": [{"a": 1, "a": 2}]"#),
        ("broadcast", r#""worker": 0, "f": "read", "node": "n1""#),
        ("g-counter", r#""worker": 0, "f": "add", "value": -1"#),
        ("lin-kv", r#""worker": 0, "f": "cas", "value": [0, 1, 2]"#),
        ("kafka", r#""worker": 0, "f": "send", "value": ["k", 1]"#),
        ("txn-list-append", r#""worker": 0, "f": "txn", "value": [["w", 0, 1]]"#),
        ("txn-list-append", r#""worker": 0, "f": "txn", "value": [["append", 0, 1], ["append", 0, 1]]"#),
    ];

    let remarks =
        steps.map(|(workload, step)| remarks(workload, &with_steps(&format!(r#"{{"time": 0, {step}}}"#))));
    expect![[r#"
        line 2: step 1: unknown field `vlaue`; did you mean `value`?
        line 2: step 1: `broadcast` of the broadcast workload takes a value, not null
        line 2: step 1: the broadcast workload has no operation `raed`; it has broadcast, read
        line 2: step 1: `worker` is 2; expected less than the concurrency, 2
        line 2: step 1: missing field `worker`; it has f, process, time
        line 2: step 1: it has a `fault`, and the `f` or `worker` of an operation
        line 2: step 1: `a` is given twice
        warning: line 2: the unknown field `node` is ignored; expected time, worker, f, fault, value
        line 2: step 1: `add` of the g-counter workload takes an integer from 0, not -1
        line 2: step 1: `cas` of the lin-kv workload takes [KEY, [FROM, TO]], not [0,1,2]
        line 2: step 1: `send` of the kafka workload takes [["send", "KEY", MESSAGE]], not ["k",1]
        line 2: step 1: `txn` of the txn-list-append workload takes a list of ["r", KEY, null] and ["append", KEY, VALUE], not [["w",0,1]]
        line 2: step 1: ["append",0,1] is repeated; in the txn-list-append workload each write to a key needs a new value
    "#]].assert_eq(&remarks.concat());
}

#[test]
fn mistakes_in_faults_and_times() {
    let steps = [
        r#""time": 1, "fault": "kil", "value": ["n1"]"#,
        r#""time": 1, "fault": "pause", "value": ["n7"]"#,
        r#""time": 1, "fault": "kill", "value": ["n0"]"#,
        r#""time": 0, "fault": "start""#,
        r#""time": 2, "fault": "start", "value": ["n1"]"#,
        r#""time": 2, "fault": "start", "value": ["n0"]"#,
        r#""time": 2, "fault": "stop-partition""#,
        r#""time": 2, "fault": "start-loss", "value": {"probability": 20}"#,
        r#""time": 2, "fault": "start-loss", "value": {"probability": 0.2, "service": true}"#,
        r#""time": 2, "fault": "start-clock", "value": {"n0": -9223372036854775808}"#,
        r#""time": 1.5, "fault": "start""#,
        r#""time": 18446744073709551615, "fault": "start""#,
    ];

    let after_kill =
        |step| with_steps(&format!("{{\"time\": 1, \"fault\": \"kill\", \"value\": [\"n0\"]}},\n{{{step}}}"));
    expect![[r#"
        line 3: step 2: there is no fault `kil`; there are start-partition, stop-partition, start-one-way, stop-one-way, start-hold, stop-hold, kill, start, pause, resume, start-loss, stop-loss, start-duplicate, stop-duplicate, start-reorder, stop-reorder, start-slow, stop-slow, start-clock, stop-clock, upgrade, downgrade, disk-loss, join, leave, time-jump, drop-message, delay-message, copy-message, hold-message
        line 3: step 2: there is no node "n7"; there are n0, n1
        warning: line 3: step 2: killing n0 again has no effect without a `start` in between
        warning: line 3: step 2: `start` has no effect without a `kill` before it
        line 3: step 2: `start` is for all affected nodes, here n0, not for ["n1"]; its value should be null
        warning: line 3: step 2: `stop-partition` has no effect without a `start-partition` before it
        line 3: step 2: `probability` is 20; expected a number from 0 to 1
        line 3: step 2: unknown field `service`; did you mean `services`?
        line 3: step 2: a clock is off by more than the limit of ten years; offsets are in milliseconds
        line 3: step 2: `time` is 1.5; expected a whole number of nanoseconds
        warning: line 3: the time limit of 10 s leaves out 1 step, beginning with this one; times are in nanoseconds
    "#]].assert_eq(&steps.map(|step| remarks("echo", &after_kill(step))).concat());
}
