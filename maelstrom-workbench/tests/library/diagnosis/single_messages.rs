//! Faults of single messages: in schedules, and as the result of shrinking.

use std::collections::BTreeMap;

use maelstrom::{Context, NodeId};
use maelstrom_workbench::{
    __private::ScheduleReplay,
    Run, Schedule, Simulation,
    checker::Verdict,
    cluster::Layout,
    journal::{EventKind, message_kind},
    nemesis::{Fate, FaultWindows, MessageEvent, Nemesis},
    network::Distribution,
    run_report::{ReportData, RunInfo},
    shrink::Shrunk,
    workload::{Broadcast, GCounter},
};
use test_support::{fixtures::SendsOnce, time::ms};

/// A counter whose nodes tell each other each addition once. It survives reordering, and nothing else.
#[derive(Default)]
struct SendsDeltas(u64);

#[maelstrom::node]
impl SendsDeltas {
    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: u64) {
        self.0 += delta;
        ctx.peers(ctx.others()).more(delta);
    }

    #[message]
    fn more(&mut self, delta: u64) {
        self.0 += delta;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.0
    }
}

/// A counter whose nodes tell each other their totals. It survives duplication, unless messages are reordered.
#[derive(Default)]
struct SendsTotals(BTreeMap<NodeId, u64>);

#[maelstrom::node]
impl SendsTotals {
    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: u64) {
        let total = self.0.entry(ctx.id().clone()).or_default();
        *total += delta;
        ctx.peers(ctx.others()).total(*total);
    }

    #[message]
    fn total(&mut self, ctx: &Context<Self>, total: u64) {
        self.0.insert(ctx.sender().clone(), total);
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.0.values().sum()
    }
}

fn schedule_with(fault: &str) -> String {
    format!(
        r#"{{"seed": 0, "nodes": ["n0", "n1"], "concurrency": 2, "steps": [
            {{"time": 100000000, "worker": 0, "f": "add", "value": 1}},
            {{"time": 200000000, "worker": 0, "f": "add", "value": 10}},
            {{"time": 300000000, "worker": 0, "f": "add", "value": 100}},
            {fault}
        ]}}"#
    )
}

/// Three additions at n0, of 1, 10 and 100, with a fault of a `more` to n1 at a time in ms.
fn run_with(time: u64, name: &str, members: &str) -> Run {
    let value = format!(r#"{{"from": "n0", "to": "n1", "type": "more"{members}}}"#);
    let fault = format!(r#"{{"time": {}, "fault": "{name}", "value": {value}}}"#, time * 1_000_000);

    let simulation = Simulation::<SendsDeltas>::new(GCounter).nodes(2).latency(ms(10)).journal();
    simulation.schedule(schedule_with(&fault).parse().unwrap()).run_seed(0)
}

/// Returns the additions that n1 was told of, in order.
fn told(run: &Run) -> Vec<u64> {
    let events =
        run.journal.iter().filter(|it| it.kind == EventKind::Receive && message_kind(&it.line) == "more");
    let delta = |line| serde_json::from_str::<serde_json::Value>(line).unwrap()["body"]["delta"].as_u64();
    events.map(|event| delta(&event.line).unwrap()).collect()
}

fn events(run: &Run) -> Vec<String> {
    MessageEvent::of(&run.history).iter().map(ToString::to_string).collect()
}

#[test]
fn a_drop_hits_the_next_message_or_a_later_one() {
    let run = run_with(150, "drop-message", "");
    assert_eq!(told(&run), [1, 100]);
    assert_eq!(events(&run), ["at 0.20 s `more` from n0 to n1 was dropped"]);
    assert!(run.explanations().contains(&events(&run)[0]), "{:#?}", run.explanations());

    assert_eq!(told(&run_with(150, "drop-message", r#", "skip": 1"#)), [1, 10]);
}

#[test]
fn a_delayed_message_is_overtaken() {
    let run = run_with(0, "delay-message", r#", "latency": 150000000"#);
    assert_eq!(told(&run), [10, 1, 100]);
    assert_eq!(events(&run), ["at 0.10 s `more` from n0 to n1 was delayed by 150 ms"]);
}

#[test]
fn a_copy_is_of_the_message_that_arrived_nearest_to_its_age() {
    for (age_ms, copied) in [(900, 1), (330, 10), (260, 10), (0, 100)] {
        let run = run_with(500, "copy-message", &format!(r#", "age": {}"#, age_ms * 1_000_000));
        assert_eq!(told(&run), [1, 10, 100, copied], "{age_ms} ms");
    }
}

#[test]
fn a_report_draws_the_fault_and_both_arrivals() {
    let run = run_with(500, "copy-message", r#", "age": 290000000"#);
    let data = ReportData::new(&run, RunInfo::new("g-counter"));

    let [event] = &MessageEvent::of(&run.history)[..] else { panic!("{:?}", events(&run)) };
    assert!(
        data.faults.iter().any(|fault| fault.what == event.what() && fault.node.as_deref() == Some("n1"))
    );
    assert_eq!(data.messages.further_ends.iter().map(|(id, ..)| *id).collect::<Vec<_>>(), [event.id]);
}

#[test]
fn a_fault_without_a_message_is_not_in_the_history() {
    for run in [run_with(400, "drop-message", ""), run_with(50, "copy-message", r#", "age": 0"#)] {
        assert_eq!(told(&run), [1, 10, 100]);
        assert_eq!(events(&run), [""; 0]);
    }
}

#[test]
fn mistakes_in_a_fault_are_named() {
    let nodes = ["n0", "n1"].map(str::to_owned);
    let replay = ScheduleReplay {
        workload: "g-counter",
        nodes: &nodes,
        concurrency: 2,
        time_limit: ms(1_000),
        is_simulated: true,
    };

    for (name, value, cause) in [
        (
            "drop-message",
            r#"{"from": "n0", "to": "n1"}"#,
            "`drop-message` needs a `type`, which is a string, not ",
        ),
        ("drop-message", r#"{"from": "c1", "to": "n1", "type": "add"}"#, "there is no node or service `c1`"),
        (
            "drop-message",
            r#"{"from": "n0", "to": "n1", "type": "a", "skip": -1}"#,
            "needs a count as its `skip`",
        ),
        (
            "delay-message",
            r#"{"from": "n0", "to": "n1", "type": "a", "latency": 0.5}"#,
            "its `latency` in nanoseconds",
        ),
        ("copy-message", r#"{"from": "n0", "to": "n1", "type": "a"}"#, "its `age` in nanoseconds"),
    ] {
        let text = schedule_with(&format!(r#"{{"time": 0, "fault": "{name}", "value": {value}}}"#));
        let error = Schedule::read_for(&text, replay, &Layout::default()).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

/// Shrinks the first failing run. Returns it with the fates of its messages, which are its only faults.
fn shrunk<N: maelstrom::Node>(simulation: Simulation<N>, fault: Nemesis) -> (Shrunk, Vec<Fate>) {
    let simulation = simulation.nodes(3).clients_per_node(4).latency(ms(5)).rate(150.0).time_limit(ms(2_000));
    let simulation = simulation.nemesis(fault.interval(ms(60_000)));

    let seed = (0..100).find(|seed| simulation.run_seed(*seed).verdict() == Verdict::Invalid).unwrap();
    let shrunk = simulation.shrink(seed).unwrap();
    assert!(shrunk.reduction.original.operations > 250);
    assert_eq!(FaultWindows::of(&shrunk.run.history, &shrunk.run.schedule.nodes), []);

    let fates = MessageEvent::of(&shrunk.run.history).iter().map(|event| event.fault.fate).collect();
    (shrunk, fates)
}

fn operations(shrunk: &Shrunk) -> usize {
    shrunk.run.schedule.steps.iter().filter(|step| !step.is_fault()).count()
}

#[test]
fn loss_shrinks_to_one_dropped_message() {
    let (shrunk, fates) = shrunk(Simulation::<SendsOnce>::new(Broadcast), Nemesis::loss().probability(0.02));
    assert_eq!((operations(&shrunk), fates), (1, vec![Fate::Drop]), "{shrunk}");
}

#[test]
fn duplication_shrinks_to_one_copy() {
    let (shrunk, fates) =
        shrunk(Simulation::<SendsDeltas>::new(GCounter), Nemesis::duplication().probability(0.02));
    assert!(matches!((operations(&shrunk), &fates[..]), (1, [Fate::Copy(_)])), "{shrunk}");
    assert!(shrunk.to_string().contains(" a copy of `more` from "), "{shrunk}");
}

#[test]
fn reordering_shrinks_to_one_delayed_message() {
    let (shrunk, fates) = shrunk(Simulation::<SendsTotals>::new(GCounter), Nemesis::reordering());
    assert!(matches!((operations(&shrunk), &fates[..]), (2, [Fate::Delay(_)])), "{shrunk}");
    assert_eq!((shrunk.reduction.left.nodes, shrunk.reduction.left.clients), (2, 2), "{shrunk}");
}

#[test]
fn random_latencies_shrink_like_reordering() {
    let simulation = Simulation::<SendsTotals>::new(GCounter).distribution(Distribution::Exponential);
    let (shrunk, fates) = shrunk(simulation, Nemesis::wrong_clocks());
    assert_eq!(operations(&shrunk), 2, "{shrunk}");
    assert!(fates.len() <= 2, "{shrunk}");
}

#[test]
fn a_fault_that_finds_no_message_is_warned_about() {
    let run_dropping = |kind: &str| {
        let schedule = format!(
            r#"{{"seed": 0, "nodes": ["n0", "n1"], "concurrency": 2, "steps": [
                {{"time": 900000000, "fault": "drop-message", "value": {{"from": "n0", "to": "n1", "type": "{kind}"}}}},
                {{"time": 1000000000, "worker": 0, "f": "broadcast", "value": 0}}
            ]}}"#
        );
        let run =
            Simulation::<SendsOnce>::new(Broadcast).nodes(2).schedule(schedule.parse().unwrap()).run_seed(0);
        (
            run.verdict(),
            run.warnings.iter().any(|text| text.contains(&format!("found no `{kind}` from n0 to n1"))),
        )
    };

    assert_eq!(run_dropping("gossip"), (Verdict::Invalid, false));
    assert_eq!(run_dropping("Gossip"), (Verdict::Valid, true));
}
