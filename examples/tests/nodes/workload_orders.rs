//! Bounded model checking of Maelstrom's workloads, with nodes in this process and with programs.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use examples::{lin_kv::KvNode, raft::Paper};
use maelstrom::{Context, NodeId, Result, rand::RngExt};
use maelstrom_workbench::{
    Bounds, Program, Simulation,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    topology::Topology,
    workload::{Broadcast, Echo, GCounter, GSet, LinKv, UniqueIds, Workload},
};

/// Sends its values to its neighbours, but only after six seconds. After a restart it has neither.
#[derive(Debug, Default)]
struct LateGossip {
    neighbours: Vec<NodeId>,
    seen: BTreeSet<u64>,
    rounds: u8,
}

#[maelstrom::node]
impl LateGossip {
    #[rpc]
    fn topology(&mut self, ctx: &Context<Self>, topology: &BTreeMap<NodeId, Vec<NodeId>>) {
        self.neighbours.clone_from(&topology[ctx.id()]);
    }

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, seen: &BTreeSet<u64>) {
        self.seen.extend(seen);
    }

    #[every(500ms)]
    fn spread(&mut self, ctx: &Context<Self>) {
        if self.rounds < 12 {
            self.rounds += 1;
        } else {
            ctx.peers(&self.neighbours).gossip(&self.seen);
        }
    }
}

fn late_gossip() -> Simulation<LateGossip> {
    Simulation::new(Broadcast).nodes(3).topology(Topology::Line)
}

#[test]
fn nodes_get_the_topology_and_have_time_before_final_reads() {
    late_gossip().every_order(Bounds::default().operations(2)).assert_valid();
}

#[test]
fn a_value_that_final_reads_lack_fails_the_search_and_its_replay() {
    let failure = late_gossip().every_order(Bounds::default().kills(1)).failure.unwrap();
    assert!(failure.reason.contains("was missing from the final read"), "{}", failure.reason);
    assert_eq!(failure.steps.last().unwrap(), "n0 is killed, and restarts");
    let again = late_gossip().in_order(&failure.steps.join("\n")).failure.unwrap();
    assert_eq!((again.steps, again.reason), (failure.steps, failure.reason));
}

#[test]
fn a_malformed_reply_fails() {
    let result = Simulation::<LateGossip>::new(GSet).nodes(1).every_order(Bounds::default());
    let reason = "a reply to `read` is malformed: it has the field `messages` instead of `value`";
    assert_eq!(result.failure.unwrap().reason, reason);
}

#[derive(Debug, Default)]
struct CountsIds(u64);

#[maelstrom::node]
impl CountsIds {
    #[rpc(reply(id))]
    fn generate(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

#[test]
fn the_checker_judges_each_history() {
    let simulation = Simulation::<CountsIds>::new(UniqueIds).nodes(1);
    simulation.every_order(Bounds::default()).assert_valid();
    let failure = simulation.every_order(Bounds::default().kills(1)).failure.unwrap();
    assert_eq!((failure.steps.len(), &*failure.steps[2]), (4, "n0 is killed, and restarts"));
}

#[test]
fn a_final_read_has_to_succeed() {
    let failure = Simulation::<CountsIds>::new(GSet).nodes(1).every_order(Bounds::default()).failure.unwrap();
    assert!(
        failure.reason.starts_with(r#"no final `read` succeeded: ["not-supported""#),
        "{}",
        failure.reason
    );
}

#[test]
fn a_search_says_if_only_recoveries_serve_its_clients() {
    let result = Simulation::<KvNode<Paper>>::new(LinKv).nodes(3).every_order(Bounds::default());
    assert_eq!(result.verdict(), Verdict::Valid);
    assert!(result.to_string().contains("none came before a recovery (bounds `timers`"), "{result}");
}

#[test]
fn a_node_has_to_accept_the_topology() {
    let search = || Simulation::<CountsIds>::new(Broadcast).every_order(Bounds::default()).assert_valid();
    let text = std::panic::catch_unwind(search).unwrap_err().downcast::<String>().unwrap();
    assert!(text.contains("does not support `topology`") && text.contains("report: "), "{text}");
}

/// A counter for one node, with a bug that only time shows.
#[derive(Debug)]
struct Counter {
    bug: Bug,
    value: u64,
    ticks: u8,
}

#[derive(Clone, Copy, Debug)]
enum Bug {
    Panics,
    Floods,
    Forgets,
}

#[maelstrom::node]
impl Counter {
    #[init]
    fn new(bug: Bug) -> Self {
        Self { bug, value: 0, ticks: 0 }
    }

    #[rpc]
    fn add(&mut self, delta: u64) {
        self.value += delta;
    }

    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        self.value
    }

    #[message]
    fn flood(&self, ctx: &Context<Self>) {
        ctx.peers([ctx.id(), ctx.id()]).flood();
    }

    #[every(1s)]
    fn tick(&mut self, ctx: &Context<Self>) {
        self.ticks += 1;
        match self.bug {
            _ if self.ticks != 5 => {}
            Bug::Panics => panic!("the fifth tick"),
            Bug::Floods => self.flood(ctx),
            Bug::Forgets => self.value = 0,
        }
    }
}

#[test]
fn what_goes_wrong_during_the_recovery_fails() {
    for (bug, reason) in [(Bug::Panics, "the fifth tick"), (Bug::Forgets, "final read")] {
        let result =
            Simulation::<Counter>::new(GCounter).nodes(1).config(move |_| bug).every_order(Bounds::default());
        assert!(result.failure.as_ref().is_some_and(|failure| failure.reason.contains(reason)), "{result}");
    }
}

#[test]
fn a_flood_during_the_recovery_is_unknown() {
    let simulation = Simulation::<Counter>::new(GCounter).nodes(1).config(|_| Bug::Floods);
    let result = simulation.every_order(Bounds::default()).to_string();

    assert!(result.starts_with("unknown") && result.contains("Do they multiply?"), "{result}");
}

/// Only reads. Its echo is wrong, after it has asked twice for a random number.
#[derive(Debug, Default)]
struct Unfinished;

#[maelstrom::node]
impl Unfinished {
    #[rpc(reply(value))]
    fn read(&self) -> u64 {
        0
    }

    #[rpc(reply(echo))]
    async fn echo(&self, ctx: &Context<Self>) -> Result<u32> {
        ctx.peer(ctx.id()).draw().await?;
        ctx.peer(ctx.id()).draw().await
    }

    #[rpc(reply(number))]
    fn draw(&self, ctx: &Context<Self>) -> u32 {
        ctx.rng().random()
    }
}

#[test]
fn each_type_of_operation_has_to_succeed_in_some_order() {
    let result = Simulation::<Unfinished>::new(GCounter).nodes(1).every_order(Bounds::default());
    assert!(
        result.verdict() == Verdict::Unknown && result.to_string().contains("no `add` succeeded"),
        "{result}"
    );
}

#[test]
fn a_replay_has_the_random_numbers_of_its_search() {
    let simulation = Simulation::<Unfinished>::new(Echo).nodes(1);
    for duplicates in [0, 1] {
        let failure = simulation.every_order(Bounds::default().duplicates(duplicates)).failure.unwrap();
        assert_eq!(simulation.in_order(&failure.steps.join("\n")).failure.unwrap().steps, failure.steps);
    }
}

fn program(path: &str, nodes: &[&str], workload: impl Workload + Send + Sync + 'static) -> Program {
    let options = ClusterOptions::new(nodes.iter().copied());
    Program::new(path.into(), Vec::new(), options, Arc::new(workload), Options::default()).unwrap()
}

#[test]
#[ignore = "run by `cargo deep-tests`"]
fn deep_a_program_has_the_same_states_as_its_node() {
    // The search starts many processes, which takes a busy machine longer than the default minute.
    let bounds = Bounds::default().operations(1).timers(1).kills(1).time(Duration::from_secs(600));
    let of_program = program(env!("CARGO_BIN_EXE_lin-kv"), &["n0"], LinKv).every_order(bounds).unwrap();
    let of_node = Simulation::<KvNode<Paper>>::new(LinKv).nodes(1).every_order(bounds);
    of_program.assert_not_found();
    assert!(of_program.is_complete, "{of_program}");
    // The node has only `Debug`, and the audit of a program is short.
    assert!(of_program.to_string().contains("derive `Hash` for the node"), "{of_program}");
    assert_eq!(of_program.states, of_node.states);
}

#[test]
fn a_program_that_does_not_retry_fails_by_one_loss() {
    let program = program(env!("CARGO_BIN_EXE_3b-multi-node-broadcast"), &["n0", "n1"], Broadcast);
    let failure = program.every_order(Bounds::default().losses(1)).unwrap().failure.unwrap();
    assert!(failure.steps[2].ends_with("is lost"), "{:?}", failure.steps);
    assert_eq!(program.in_order(&failure.steps.join("\n")).failure.unwrap().reason, failure.reason);
}
