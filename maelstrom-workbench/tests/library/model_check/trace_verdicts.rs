//! The model checker judges a trace as a simulation would, and says what it has covered.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use expect_test::expect;
use maelstrom::{Context, Error, Result};
use maelstrom_workbench::{
    Bounds, FailingOrder, Simulation, checker::Verdict, nemesis::Nemesis, workload::GSet,
};

use crate::support::{counterexample, register::Model};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Bug {
    None,
    ExpiresAfter(Duration),
    OnlyPassesToken,
    TellsUnknownNode,
}

/// A set that tells the other nodes of each element once.
#[derive(Debug)]
struct Set {
    bug: Bug,
    /// Each element, with the time at which it expires.
    elements: BTreeMap<u64, Option<Duration>>,
}

#[maelstrom::node]
impl Set {
    #[init]
    fn new(bug: Bug) -> Self {
        Self { bug, elements: BTreeMap::new() }
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, element: u64) {
        self.told(ctx, element);

        match self.bug {
            Bug::OnlyPassesToken => ctx.peers(ctx.others()).token(),
            Bug::TellsUnknownNode => ctx.peer("n9").told(element),
            _ => ctx.peers(ctx.others()).told(element),
        }
    }

    #[rpc(reply(value))]
    fn read(&self, ctx: &Context<Self>) -> BTreeSet<u64> {
        let live = self.elements.iter().filter(|(_, expiry)| expiry.is_none_or(|expiry| ctx.now() < expiry));
        live.map(|(element, _)| *element).collect()
    }

    #[message]
    fn told(&mut self, ctx: &Context<Self>, element: u64) {
        let expiry = if let Bug::ExpiresAfter(time) = self.bug { Some(ctx.now() + time) } else { None };
        self.elements.insert(element, expiry);
    }

    #[message]
    fn token(&self, ctx: &Context<Self>) {
        ctx.peer(ctx.sender()).token();
    }
}

/// Drops one of three elements after five seconds.
#[derive(Debug, Default)]
struct DropsLate {
    elements: BTreeSet<u64>,
    ticks: u64,
}

#[maelstrom::node]
impl DropsLate {
    #[rpc]
    fn add(&mut self, element: u64) {
        self.elements.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }

    #[every(1s)]
    fn tick(&mut self) {
        self.ticks += 1;
        if self.ticks == 5 && self.elements.len() == 3 {
            self.elements.pop_first();
        }
    }
}

/// Registers by key, which refuse the value 0.
#[derive(Debug, Default)]
struct Registers(BTreeMap<u64, u64>);

#[maelstrom::node]
impl Registers {
    #[rpc]
    fn write(&mut self, key: u64, value: u64) -> Result<()> {
        if value == 0 {
            return Err(Error::temporarily_unavailable("zero"));
        }
        self.0.insert(key, value);
        Ok(())
    }

    #[rpc(reply(value))]
    fn read(&self, key: u64) -> u64 {
        self.0.get(&key).copied().unwrap_or_default()
    }
}

fn set(bug: Bug) -> Simulation<Set> {
    Simulation::new(GSet).nodes(2).config(move |_| bug)
}

fn registers(value: u64) -> Simulation<Registers> {
    Simulation::<Registers>::model::<Model>().nodes(1).load(move |node, random| {
        let key = random.below(2);
        if random.coin() { node.write(key, value).into() } else { node.read(key).into() }
    })
}

#[track_caller]
fn assert_fails<N: maelstrom::Node>(test: &Simulation<N>, reason: &str) -> FailingOrder {
    counterexample::assert_fails(test, Bounds::default(), reason)
}

#[track_caller]
fn assert_unknown(test: &Simulation<Registers>, reason: &str) {
    counterexample::assert_verdict(&test.every_order(Bounds::default()), Verdict::Unknown, reason);
}

#[test]
fn the_result_lists_its_coverage_and_ignored_options() {
    let test = set(Bug::None).nemesis(Nemesis::kills()).rate(50.0);
    let printed = test.every_order(Bounds::default().operations(1).duplicates(1)).to_string();
    let (without_statistics, _) = printed.rsplit_once('\n').unwrap();

    expect![[r#"
        the g-set test is valid in every order within these bounds: timers=0, kills=0, losses=0, duplicates=1, operations=1 (up to 3 steps)
          exhaustive   the order of message deliveries; up to 1 duplicated message; client scripts of up to 1 operation, 1 at a time, by up to 1 client per node
          sampled      one schedule per recovery
          not checked  timers, kills, lost messages (bound 0); partitions, pauses and clock jumps as such
          domain       add 0
                       read
          ignored      `nemesis`, `rate` (for timed runs; `Bounds` set the faults and limits here)"#]].assert_eq(without_statistics);
}

#[test]
fn a_value_that_is_lost_late_in_the_recovery_fails() {
    assert_fails(&Simulation::<DropsLate>::new(GSet).nodes(1), "final read");
}

#[test]
fn liveness_has_to_hold_after_the_whole_recovery() {
    let test = Simulation::<DropsLate>::without_model()
        .nodes(1)
        .scenario(async |cluster| Ok(cluster.client("n0").add(1).await?))
        .eventually("it is early", |nodes| nodes[0].ticks < 5);

    let failure = assert_fails(&test, "it is early");
    assert!(!failure.is_shortest);
    assert!(test.in_order("").failure.is_some(), "a shorter trace fails too");
}

#[test]
fn clocks_advance_by_the_recovery_time_without_timers() {
    assert_fails(&set(Bug::ExpiresAfter(Duration::from_secs(9))), "final read");
    set(Bug::ExpiresAfter(Duration::from_secs(11))).every_order(Bounds::default()).assert_valid();
}

#[test]
fn final_reads_happen_while_messages_circulate() {
    assert_fails(&set(Bug::OnlyPassesToken), "final read");
}

#[test]
fn a_message_to_an_unknown_node_fails() {
    assert_fails(&set(Bug::TellsUnknownNode), "sent a message to n9, which does not exist: `told`");
}

#[test]
fn independent_keys_have_a_model_each() {
    let test = registers(1).independent_by("key");
    test.every_order(Bounds::default()).assert_valid();

    let failure = assert_fails(&test.nodes(2), "the reply could only be");
    assert_eq!((failure.steps.len(), failure.is_shortest), (3, true));
}

#[test]
fn a_call_without_its_key_is_unknown() {
    assert_unknown(&registers(1).independent_by("name"), "has no field `name`");
}

#[test]
fn each_type_of_call_in_a_load_has_to_succeed() {
    assert_unknown(&registers(0), "no `write` succeeded");
}

#[test]
fn some_call_of_the_scenarios_has_to_succeed() {
    let refused = Simulation::<Registers>::without_model().nodes(1).scenario(async |cluster| {
        assert!(cluster.client("n0").write(1, 0).await.is_err());
        Ok(())
    });
    assert_unknown(&refused, "no `write` succeeded");

    let served = refused.scenario(async |cluster| Ok(cluster.client("n0").read(1).await.map(drop)?));
    served.every_order(Bounds::default()).assert_valid();
}

#[test]
fn a_stale_read_in_a_written_trace_fails_only_if_the_value_never_arrives() {
    let stale = "c0 → n0: add {\"element\":7}\nc0 → n1: read";
    let delivered = format!("{stale}\nn0 → n1: told {{\"element\":7}}");
    let test = set(Bug::None);

    test.in_order(stale).assert_valid();
    test.in_order(&delivered).assert_valid();
    assert_eq!(test.in_order(&format!("{delivered} is lost")).verdict(), Verdict::Invalid);
}

#[test]
fn a_replay_needs_evidence() {
    let test = set(Bug::None);

    for trace in ["", "the clients choose their operations", "n0 is killed, and restarts"] {
        counterexample::assert_verdict(
            &test.in_order(trace),
            Verdict::Unknown,
            "no operation succeeded in this trace",
        );
    }

    // Without a read in the trace, final reads decide.
    let added = "c0 → n0: add {\"element\":7}";
    let lost = format!("{added}\nn0 → n1: told {{\"element\":7}} is lost");
    test.in_order(added).assert_valid();
    counterexample::assert_verdict(&test.in_order(&lost), Verdict::Invalid, "final read");

    let with_property = test.always("there are nodes", |nodes| !nodes.is_empty());
    with_property.in_order("n0 is killed, and restarts").assert_valid();
    assert_eq!(with_property.in_order("").verdict(), Verdict::Unknown);
}

#[test]
fn no_recovery_runs_after_the_time_limit() {
    let result = Simulation::<DropsLate>::without_model()
        .nodes(1)
        .scenario(async |_| Ok(()))
        .eventually("never", |_| false)
        .every_order(Bounds::default().time(Duration::ZERO));

    assert_eq!(result.verdict(), Verdict::Unknown, "{result}");
    assert!(result.to_string().contains("exhaustive   nothing"), "{result}");
}

#[test]
fn a_property_that_is_never_met_is_unknown() {
    assert_unknown(
        &registers(1).independent_by("key").sometimes("never", |_| false),
        "\"never\" sometimes has to hold",
    );
}

/// A node that sends its value twice, and keeps nothing in storage.
#[derive(Debug, Default, Hash)]
struct Repeater {
    value: u64,
}

#[maelstrom::node]
impl Repeater {
    #[rpc]
    fn write(&self, ctx: &Context<Self>, value: u64) {
        ctx.peers(ctx.others()).told(value);
        ctx.peers(ctx.others()).told(value);
    }

    #[message]
    fn told(&mut self, value: u64) {
        self.value = value;
    }

    #[rpc]
    fn forget(&mut self) {
        self.value = 0;
    }
}

#[test]
fn a_message_that_was_ignored_does_not_repair_a_later_loss() {
    let test = Simulation::<Repeater>::without_model()
        .nodes(2)
        .scenario(async |cluster| {
            cluster.client("n0").write(1).await?;
            Ok(cluster.client("n1").forget().await?)
        })
        .eventually("n1 has the value", |nodes| nodes[1].value == 1);

    let failure = counterexample::assert_fails(&test, Bounds::default(), "n1 has the value");
    let told = r#"n0 → n1: told {"value":1}"#;
    assert_eq!(failure.steps[1..], [told, told, "c0 → n1: forget"]);
}
