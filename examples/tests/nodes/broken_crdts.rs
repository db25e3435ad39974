//! Sets and counters with bugs that show only under certain faults. The workbench names the fault.

use std::{
    collections::{BTreeMap, BTreeSet},
    process::Stdio,
    time::Duration,
};

use maelstrom::{Context, NodeId, Result};
use maelstrom_workbench::{
    Simulation,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    lockstep,
    nemesis::{Nemesis, Targets},
    workload::{GCounter, GSet, PnCounter, UniqueIds},
};
use test_support::time::secs;

/// Returns the explanations of the first invalid run.
fn explanations<N: maelstrom::Node>(simulation: Simulation<N>) -> Vec<String> {
    let report = simulation.seeds(0..20).run();
    let run = report.first_failure().expect("the bug is found");
    assert_eq!(run.verdict(), Verdict::Invalid);
    run.explanations()
}

/// Asserts that one of the explanations contains all of these texts.
#[track_caller]
fn assert_explained(explanations: &[String], words: &[&str]) {
    let is_it = |text: &String| words.iter().all(|word| text.contains(word));
    assert!(explanations.iter().any(is_it), "{words:?} is not in {explanations:#?}");
}

/// Broadcasts increments instead of state, so that duplicated messages count twice, and lost ones not at all.
#[derive(Default)]
struct SendsIncrements {
    value: i64,
    unsent: i64,
}

#[maelstrom::node]
impl SendsIncrements {
    #[rpc]
    fn add(&mut self, delta: i64) {
        self.value += delta;
        self.unsent += delta;
    }

    #[rpc(reply(value))]
    fn read(&self) -> i64 {
        self.value
    }

    #[message]
    fn more(&mut self, delta: i64) {
        self.value += delta;
    }

    #[every(200ms, jitter = 100ms)]
    fn spread(&mut self, ctx: &Context<Self>) {
        let unsent = std::mem::take(&mut self.unsent);
        if unsent != 0 {
            ctx.peers(ctx.others()).more(unsent);
        }
    }
}

#[test]
fn a_merge_by_addition_is_found_under_duplication_and_loss() {
    let simulation = || {
        Simulation::<SendsIncrements>::new(PnCounter)
            .latency(Duration::from_millis(50))
            .rate(10.0)
            .time_limit(secs(10))
    };
    // Addition is commutative and associative, so reordering and delays are harmless.
    simulation().nemesis(Nemesis::reordering().interval(secs(2))).seeds(0..20).run().assert_valid();
    simulation().nemesis(Nemesis::slow_links().interval(secs(2))).seeds(0..20).run().assert_valid();
    simulation().nemesis(Nemesis::pauses().interval(secs(2))).seeds(0..20).run().assert_valid();

    for (fault, story, message) in [
        (Nemesis::duplication(), "messages were duplicated", "a copy of `more` from "),
        (Nemesis::loss(), "messages were dropped", " was dropped"),
    ] {
        assert_shrinks(&simulation().nemesis(fault.interval(secs(2))), message);
        let explanations = explanations(simulation().nemesis(fault.interval(secs(2))));
        assert!(explanations[0].starts_with("the final read of process "), "{explanations:#?}");
        assert!(explanations[0].contains(", but the acknowledged adds make "), "{explanations:#?}");
        assert_explained(&explanations, &[story]);
    }
}

/// Asserts that the first failing seed shrinks to a short run with the same cause.
fn assert_shrinks<N: maelstrom::Node>(simulation: &Simulation<N>, cause: &str) {
    let shrunk = (0..20).find_map(|seed| simulation.shrink(seed)).unwrap();
    let (left, reduction) = (&shrunk.run, shrunk.reduction);
    assert_eq!(left.schedule.steps.iter().filter(|step| !step.is_fault()).count(), 1, "{shrunk}");
    assert!(10 * reduction.left.operations <= reduction.original.operations, "{shrunk}");
    assert!(left.schedule.nodes.len() == 2 && left.schedule.concurrency == 2, "{shrunk}");
    let story = shrunk.to_string();
    assert!(story.contains(cause) && story.lines().count() <= 12, "{story}");
}

/// Asserts that the first run that a single event decided was lost when `cause` happened.
#[track_caller]
fn assert_lost_when<N: maelstrom::Node>(simulation: &Simulation<N>, cause: &str) {
    let point = (0..200).find_map(|seed| simulation.turning_point(seed)).expect("a run fails");
    let event = point.event.as_ref().unwrap_or_else(|| panic!("{point}"));
    assert!(event.text.contains(cause) && event.chances[0] < 0.5 && event.chances[1] > 0.9, "{point}");
    assert!(point.runs <= 250 && point.curve.is_sorted_by_key(|(time, _)| *time), "{point:?}");
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_rare_failures_begin_at_the_event_that_caused_them() {
    let increments = |fault: Nemesis| {
        let simulation = Simulation::<SendsIncrements>::new(PnCounter).time_limit(secs(10));
        simulation.nemesis(fault.probability(0.002).interval(secs(3)))
    };
    assert_lost_when(&increments(Nemesis::loss()), "`more` from ");
    assert_lost_when(&increments(Nemesis::duplication()), " sent `more` to ");
    let counter = counter(Persistence::Late).clients_per_node(1).rate(2.0).time_limit(secs(20));
    assert_lost_when(&counter.nemesis(Nemesis::kills()), " was killed");
}

#[test]
fn a_partition_that_loses_a_run_is_named_with_the_message_in_flight() {
    let simulation = Simulation::<SendsIncrements>::new(PnCounter).nodes(2).rate(0.5).time_limit(secs(3));
    let simulation =
        simulation.latency(Duration::from_millis(400)).nemesis(Nemesis::partitions().interval(secs(1)));
    let mut events = (0..500).filter_map(|seed| simulation.turning_point(seed)?.event);
    let event = events.find(|event| event.text.contains("in flight")).expect("a partition begins then");
    assert!(
        event.text.starts_with("a partition separated n0 from n1, while `more` from n"),
        "{}",
        event.text
    );
}

/// Draws ids from too few numbers.
#[derive(Default)]
struct ShortIds;

#[maelstrom::node]
impl ShortIds {
    #[rpc(reply(id))]
    fn generate(&self, ctx: &Context<Self>) -> u128 {
        ctx.ulid().random() % 10_000
    }
}

#[test]
fn a_run_can_be_lost_by_what_a_node_draws() {
    let simulation = Simulation::<ShortIds>::new(UniqueIds).nodes(1).time_limit(secs(10));
    assert_lost_when(&simulation, "n0 sent `generate_ok`");
}

#[test]
fn a_program_draws_from_the_other_seed_too() {
    let random_parts = |redraw| -> Vec<String> {
        let mut options = ClusterOptions { time_limit: secs(5), ..ClusterOptions::new(["n0"]) };
        options.experiment.redraw = redraw;

        let program = env!("CARGO_BIN_EXE_2-unique-ids").as_ref();
        let run = lockstep::simulate(program, &[], Stdio::inherit, options, &UniqueIds, &Options::default())
            .unwrap();
        run.history.operations().iter().filter_map(|it| Some(it.value.as_str()?[10..].to_owned())).collect()
    };
    let (original, other) = (random_parts(None), random_parts(Some((secs(1), 1))));
    assert_eq!((original[0] == other[0], original[15] == other[15]), (true, false));
}

/// A grow-only counter that persists its value according to [`Persistence`].
struct Counter {
    counts: BTreeMap<NodeId, u64>,
    stores: Persistence,
}

#[derive(Clone, Copy, PartialEq)]
enum Persistence {
    /// A restarted node counts from zero.
    None,
    /// Periodically, after the acknowledgement.
    Late,
    /// Before the acknowledgement, as in `durable-counter`.
    Early,
}

#[maelstrom::node]
impl Counter {
    #[init]
    fn new(ctx: &Context<Self>, stores: Persistence) -> Result<Self> {
        let own = ctx.storage().get("own")?.unwrap_or_default();
        Ok(Self { counts: BTreeMap::from([(ctx.id().clone(), own)]), stores })
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: u64) -> Result<()> {
        *self.counts.get_mut(ctx.id()).unwrap() += delta;
        if self.stores == Persistence::Early { self.store(ctx) } else { Ok(()) }
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.counts.values().sum()
    }

    #[message]
    fn gossip(&mut self, counts: &BTreeMap<NodeId, u64>) {
        for (node, count) in counts {
            let known = self.counts.entry(node.clone()).or_default();
            *known = (*known).max(*count);
        }
    }

    #[every(500ms)]
    fn spread(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peers(ctx.others()).gossip(&self.counts);
        if self.stores == Persistence::Late { self.store(ctx) } else { Ok(()) }
    }

    fn store(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.storage().put("own", &self.counts[ctx.id()])
    }
}

fn counter(stores: Persistence) -> Simulation<Counter> {
    Simulation::<Counter>::new(GCounter)
        .config(move |_| stores)
        .clients_per_node(10)
        .rate(30.0)
        .time_limit(secs(10))
}

#[test]
fn a_counter_that_persists_too_late_is_found_by_kills() {
    let kills = || Nemesis::kills().targets(Targets::All).interval(secs(1));
    counter(Persistence::Early).nemesis(kills()).seeds(0..20).run().assert_valid();
    for stores in [Persistence::None, Persistence::Late] {
        let others = [
            Nemesis::partitions(),
            Nemesis::loss(),
            Nemesis::duplication(),
            Nemesis::pauses().targets(Targets::Majority),
        ];
        let unkilled = counter(stores).nemeses(others.map(|fault| fault.interval(secs(2))));
        unkilled.seeds(0..20).run().assert_valid();

        let explanations = explanations(counter(stores).nemesis(kills()));
        assert!(explanations[0].starts_with("the final read of process "), "{explanations:#?}");
        assert!(explanations[0].contains(" make "), "{explanations:#?}");
        assert_explained(&explanations, &["was killed and stayed down from 0.00 s to "]);
    }
}

/// Considers an unresponsive node dead after some rounds, and never sends to it again.
#[derive(Default)]
struct GivesUp {
    elements: BTreeSet<u64>,
    unconfirmed: BTreeMap<NodeId, BTreeSet<u64>>,
    /// Number of rounds without an answer.
    silent: BTreeMap<NodeId, u32>,
}

/// 1.5 s, far longer than the latency of a message.
const MAX_SILENT_ROUNDS: u32 = 5;

#[maelstrom::node]
impl GivesUp {
    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, element: u64) {
        self.merge(ctx, &BTreeSet::from([element]));
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }

    #[message]
    fn gossip(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        self.merge(ctx, elements);
        self.have(ctx, elements);
        ctx.peer(ctx.sender()).have(elements);
    }

    #[message]
    fn have(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        // The bug: a node considered dead stays so, even if it answers.
        let silent = self.silent.entry(ctx.sender().clone()).or_default();
        *silent = if *silent < MAX_SILENT_ROUNDS { 0 } else { *silent };
        if let Some(unconfirmed) = self.unconfirmed.get_mut(ctx.sender()) {
            unconfirmed.retain(|element| !elements.contains(element));
        }
    }

    #[every(300ms)]
    fn spread(&mut self, ctx: &Context<Self>) {
        for (node, elements) in &self.unconfirmed {
            let silent = self.silent.entry(node.clone()).or_default();
            if !elements.is_empty() && *silent < MAX_SILENT_ROUNDS {
                *silent += 1;
                ctx.peer(node).gossip(elements);
            }
        }
    }

    fn merge(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        let new: Vec<u64> = elements.difference(&self.elements).copied().collect();
        for node in ctx.others() {
            self.unconfirmed.entry(node.clone()).or_default().extend(&new);
        }
        self.elements.extend(new);
    }
}

#[test]
fn a_set_that_never_retries_unresponsive_nodes_is_found_by_pauses() {
    let simulation = || {
        Simulation::<GivesUp>::new(GSet).latency(Duration::from_millis(50)).rate(10.0).time_limit(secs(20))
    };
    let lossy = simulation()
        .nemesis(Nemesis::loss().probability(0.1).interval(secs(2)))
        .nemesis(Nemesis::duplication().interval(secs(2)))
        .nemesis(Nemesis::reordering().interval(secs(2)));
    lossy.seeds(0..20).run().assert_valid();

    // The paused node receives what was sent in the first rounds, but nothing after.
    let explanations = explanations(simulation().nemesis(Nemesis::pauses().interval(secs(5))));
    assert!(explanations[0].starts_with("value "), "{explanations:#?}");
    let (_, reader) = explanations[0].split_once("was missing from the final read that process ").unwrap();
    let node = reader.split("(at ").nth(1).unwrap().split(')').next().unwrap();
    assert_explained(&explanations, &[node, " was paused from "]);
}
