//! Nodes that are upgraded, lose their disks, join and leave.

use std::{collections::BTreeSet, time::Duration};

use maelstrom::{Context, Error, NodeId, Result};
use maelstrom_workbench::{
    Run, Schedule, Simulation,
    checker::Verdict,
    nemesis::{Nemesis, NodeChange, NodeEvent},
    workload::{GSet, LinKv},
};
use test_support::fixtures::Gossip;

const SECOND: Duration = Duration::from_secs(1);

/// A durable set. It gossips with each node that it has heard of.
#[derive(Debug)]
struct Set {
    version: u32,
    is_founder: bool,
    peers: BTreeSet<NodeId>,
    elements: BTreeSet<u64>,
}

#[maelstrom::node]
impl Set {
    #[init]
    fn new(ctx: &Context<Self>, version: u32) -> Result<Self> {
        let elements = ctx.storage().get("elements")?.unwrap_or_default();
        Ok(Self { version, is_founder: ctx.is_founder(), peers: ctx.others().cloned().collect(), elements })
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, element: u64) -> Result<()> {
        self.elements.insert(element);
        ctx.storage().put("elements", &self.elements)
    }

    #[rpc(reply(value))]
    fn read(&self) -> BTreeSet<u64> {
        self.elements.clone()
    }

    #[rpc(reply(version, is_founder, nodes))]
    fn about(&self, ctx: &Context<Self>) -> (u32, bool, String) {
        (self.version, self.is_founder, ctx.node_ids().iter().map(NodeId::as_str).collect())
    }

    #[message]
    fn gossip(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        self.peers.insert(ctx.sender().clone());
        self.elements.extend(elements);
    }

    #[every(500ms)]
    fn spread(&self, ctx: &Context<Self>) {
        ctx.peers(&self.peers).gossip(&self.elements);
    }
}

fn under_load() -> Simulation<Set> {
    Simulation::<Set>::new(GSet).config(|_| 1).nodes(3).time_limit(20 * SECOND)
}

fn scripted() -> Simulation<Set> {
    Simulation::<Set>::without_model().config(|_| 1).nodes(1)
}

fn with_three_versions(simulation: Simulation<Set>) -> Simulation<Set> {
    simulation.upgrade_with::<Set, Set>(|_| 2).upgrade_with::<Set, Set>(|_| 3)
}

fn changes(run: &Run) -> Vec<NodeChange> {
    NodeEvent::of(&run.history).iter().map(|event| event.change).collect()
}

#[test]
fn a_node_goes_through_its_versions_with_its_storage() {
    let simulation = with_three_versions(scripted()).scenario(async |cluster| {
        let node = cluster.client("n0");
        node.add(7).await?;

        cluster.upgrade("n0").await;
        assert_eq!(node.about().await?.0, 2);
        cluster.upgrade("n0").await;
        assert_eq!(node.about().await?.0, 3);

        // A killed node stays down when it is downgraded, and restarts as the earlier version.
        cluster.kill("n0").await;
        cluster.downgrade("n0").await;
        node.about().await.unwrap_err();
        cluster.restart().await;

        assert_eq!(node.about().await?.0, 2);
        assert_eq!(node.read().await?, BTreeSet::from([7]));
        Ok(())
    });
    simulation.run().assert_valid();
}

#[test]
fn a_rolling_upgrade_reaches_all_nodes_and_mixes_only_adjacent_versions() {
    let report = with_three_versions(under_load())
        .nemesis(Nemesis::upgrades().interval(SECOND))
        .always("versions are adjacent", |nodes| {
            nodes.iter().all(|one| nodes.iter().all(|other| one.version.abs_diff(other.version) <= 1))
        })
        .eventually("all are upgraded", |nodes| nodes.iter().map(|node| node.version).eq([3, 3, 3]))
        .seeds(0..3)
        .run();

    report.assert_valid();
    assert_eq!(changes(&report.runs()[0]), [NodeChange::Upgrade; 6]);
}

#[test]
fn a_node_that_loses_its_disk_starts_empty_once() {
    let simulation = scripted().scenario(async |cluster| {
        let node = cluster.client("n0");
        node.add(7).await?;
        cluster.lose_disk("n0").await;
        node.add(8).await?;
        cluster.kill("n0").await;
        cluster.restart().await;

        assert_eq!(node.read().await?, BTreeSet::from([8]));
        Ok(())
    });
    simulation.run().assert_valid();
}

#[test]
fn a_lost_disk_is_found_shrunk_and_named() {
    let simulation = under_load().nemesis(Nemesis::disk_losses().interval(SECOND));
    let shrunk = (0..10).find_map(|seed| simulation.shrink(seed)).unwrap();

    assert_eq!(changes(&shrunk.run), [NodeChange::DiskLoss]);
    assert_eq!(shrunk.run.schedule.nodes.len(), 3, "with fewer, it would not be a minority");
    assert_eq!(shrunk.to_string().matches("lost its disk").count(), 1, "{shrunk}");
}

/// A durable store of one node.
#[derive(Default)]
struct Registers;

#[maelstrom::node]
impl Registers {
    #[rpc(reply(value))]
    fn read(&self, ctx: &Context<Self>, key: u64) -> Result<u64> {
        ctx.storage().get(&key.to_string())?.ok_or_else(|| Error::key_does_not_exist(""))
    }

    #[rpc]
    fn write(&self, ctx: &Context<Self>, key: u64, value: u64) -> Result<()> {
        ctx.storage().put(&key.to_string(), &value)
    }

    #[rpc]
    fn cas(&self, ctx: &Context<Self>, key: u64, from: u64, to: u64) -> Result<()> {
        if self.read(ctx, key)? != from {
            return Err(Error::precondition_failed(""));
        }
        self.write(ctx, key, to)
    }
}

#[test]
fn a_store_that_denies_a_key_after_losing_its_disk_is_invalid() {
    let store = Simulation::<Registers>::new(LinKv).nodes(1);
    store.clone().upgrade::<Registers, Registers>().nemesis(Nemesis::upgrades()).run().assert_valid();

    let explanations = store.nemesis(Nemesis::disk_losses()).run_seed(0).explanations();
    assert!(explanations[0].contains("got `key-does-not-exist`"), "{explanations:?}");
}

#[test]
fn a_node_joins_with_the_members_of_that_time_and_one_that_left_stays_away() {
    let simulation = scripted().nodes(2).spare_nodes("n", 2).scenario(async |cluster| {
        assert_eq!(cluster.client("n0").about().await?, (1, true, "n0n1".to_owned()));
        cluster.client("n2").about().await.unwrap_err();

        cluster.leave("n1").await;
        cluster.join("n3").await;
        cluster.join("n2").await;
        cluster.kill("n3").await;
        cluster.restart().await;

        assert_eq!(cluster.client("n3").about().await?, (1, false, "n0n3".to_owned()));
        assert_eq!(cluster.client("n2").about().await?, (1, false, "n0n2n3".to_owned()));
        cluster.client("n1").about().await.unwrap_err();
        Ok(())
    });
    simulation.run().assert_valid();
}

#[test]
fn clients_talk_to_a_node_only_while_it_is_a_member() {
    let simulation = under_load().spare_nodes("n", 1).rate(20.0).scenario(async |cluster| {
        cluster.sleep(5 * SECOND).await;
        cluster.join("n3").await;
        cluster.sleep(5 * SECOND).await;
        cluster.leave("n0").await;
        Ok(())
    });
    let run = simulation.run_seed(0);

    let seconds_at = |node| {
        let own = run.history.invocations().filter(|(it, _)| run.history.node_of(it.process) == Some(node));
        own.map(|(invocation, _)| invocation.time / 1_000_000_000).collect::<Vec<_>>()
    };
    assert_eq!(seconds_at("n3").first(), Some(&5));
    assert!(seconds_at("n3").last() >= Some(&29), "it has a final read");
    assert_eq!(seconds_at("n0").last(), Some(&9));
}

#[test]
fn a_run_is_valid_with_spare_nodes_that_join_or_never_do() {
    let simulation = under_load().spare_nodes("n", 3).nemesis(Nemesis::joins()).nemesis(Nemesis::kills());
    let report = simulation.seeds(0..5).run();
    report.assert_valid();

    let joins: BTreeSet<usize> = report.runs().iter().map(|run| changes(run).len()).collect();
    assert!(joins.len() > 1 && joins.last() > Some(&0) && joins.first() < Some(&3), "{joins:?}");
}

#[test]
fn a_schedule_with_changes_replays_from_its_text() {
    let simulation = with_three_versions(under_load()).spare_nodes("n", 1);
    let nemeses = [
        Nemesis::upgrades(),
        Nemesis::downgrades(),
        Nemesis::disk_losses(),
        Nemesis::joins(),
        Nemesis::leaves(),
    ];
    let nemeses = nemeses.map(|nemesis| nemesis.interval(3 * SECOND).recovery(SECOND / 10));

    let run = simulation.clone().nemeses(nemeses).journal().run_seed(1);
    assert_eq!(changes(&run).into_iter().collect::<BTreeSet<_>>().len(), NodeChange::ALL.len());

    let schedule: Schedule = run.schedule.to_string().parse().unwrap();
    let again = simulation.schedule(schedule).journal().run_seed(1);
    assert_eq!(again.history, run.history);
    assert_eq!(again.journal, run.journal);
}

#[test]
fn a_run_is_unknown_if_all_nodes_leave() {
    let run = under_load()
        .nodes(1)
        .scenario(async |cluster| {
            cluster.sleep(5 * SECOND).await;
            cluster.leave("n0").await;
            Ok(())
        })
        .run_seed(0);

    assert_eq!(run.verdict(), Verdict::Unknown);
    assert!(run.duration >= 20 * SECOND);
}

#[test]
fn an_impossible_change_fails_its_scenario() {
    let run = scripted()
        .scenario(async |cluster| {
            cluster.upgrade("n0").await;
            Ok(())
        })
        .run_seed(0);

    assert_eq!(run.problems[0].text, "the scenario's `upgrade` is impossible: n0 has no later version");
}

#[test]
fn calls_beside_a_workload_are_not_in_its_history() {
    let administered =
        under_load().scenario(async |cluster| Ok(cluster.client("n1").about().await.map(drop)?));
    let run = administered.run_seed(0);
    assert_eq!((run.verdict(), run.warnings.len()), (Verdict::Valid, 0));
    assert!(run.history.invocations().all(|(invocation, _)| invocation.f != "about"));

    let run = under_load().scenario(async |cluster| Ok(cluster.client("n1").add(999).await?)).run_seed(0);
    assert!(run.warnings[0].starts_with("the scenario sent `add`"), "{:?}", run.warnings);
}

#[test]
fn versions_that_nothing_uses_cause_a_warning() {
    let run = with_three_versions(under_load()).run_seed(0);

    assert_eq!(run.warnings, ["no node is upgraded: add `Nemesis::upgrades()`, or a scenario"]);
}

#[test]
fn a_passing_test_shows_that_nothing_was_upgraded() {
    let Some(shown) = crate::support::captured::visible_warnings(|| {
        let test = || with_three_versions(under_load()).seeds(0..2);

        test().run().assert_valid();
        test().find(2).assert_valid();
        test().scenario(async |_| Ok(())).run().assert_valid();
        test().nemesis(Nemesis::upgrades().interval(Duration::from_secs(100_000))).run().assert_valid();
        test().nemesis(Nemesis::upgrades().interval(Duration::from_millis(100))).run().assert_valid();
    }) else {
        return;
    };

    let forgotten = "no node is upgraded: add `Nemesis::upgrades()`, or a scenario";
    let too_late = "the fault `upgrade=100000` had no effect: it changed no node before the load ended";
    assert_eq!(shown, [forgotten, forgotten, &format!("{forgotten} in which that happens"), too_late]);
}

#[test]
#[should_panic(expected = "\"all agree\" would not see nodes that are upgraded to `Gossip`")]
fn a_property_has_to_see_upgraded_nodes() {
    under_load().eventually("all agree", |nodes| nodes.is_empty()).upgrade::<Set, Gossip>().run();
}

#[test]
fn a_property_of_a_type_that_no_node_has_does_not_pass() {
    let run = under_load().always_across("none gossips", |nodes| nodes.of::<Gossip>().is_empty()).run_seed(0);

    assert!(run.problems[0].text.contains("no role or version is a `Gossip`\n"), "{:?}", run.problems);
}

#[test]
fn a_scenario_that_outlasts_the_time_limit_is_no_livelock() {
    let simulation = under_load().scenario(async |cluster| {
        cluster.sleep(21 * SECOND).await;
        Ok(())
    });
    let problems: Vec<String> = simulation.run_seed(0).problems.into_iter().map(|it| it.text).collect();

    assert_eq!(problems, ["the scenario did not end within the time limit of 20s"]);
}

#[test]
#[should_panic(expected = "the fault `upgrade` needs a second version")]
fn upgrades_need_a_version() {
    under_load().nemesis(Nemesis::upgrades()).run();
}

#[test]
#[should_panic(expected = "the fault `join` needs spare nodes")]
fn joins_need_spare_nodes() {
    under_load().nemesis(Nemesis::joins()).run();
}
