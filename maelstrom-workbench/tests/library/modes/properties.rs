//! When properties are evaluated, and what those of the whole cluster see and remember, under both schedulers.

use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use maelstrom::{Context, Result};
use maelstrom_workbench::{
    Acknowledged, Bounds, ClusterView, Exploration, NodeView, Simulation, TestCluster,
    checker::Verdict,
    nemesis::{Nemesis, Targets},
    workload::Broadcast,
};

const SECOND: Duration = Duration::from_secs(1);

/// n0 leads, and nobody takes over.
#[derive(Debug, Hash)]
struct Member {
    leads: bool,
}

#[maelstrom::node]
impl Member {
    #[init]
    fn new(ctx: &Context<Self>) -> Self {
        Self { leads: ctx.id() == "n0" }
    }

    #[rpc]
    fn save(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        ctx.storage().put("value", &value)
    }
}

/// Appends a write to its log, and to that of the next node. If it is wrong, it replies before that has confirmed it.
#[derive(Debug, Hash)]
struct Log {
    is_right: bool,
}

#[maelstrom::node]
impl Log {
    #[init]
    fn new(is_right: bool) -> Self {
        Self { is_right }
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        let next = if ctx.id() == "n0" { "n1" } else { "n0" };
        ctx.storage().append(&value)?;

        let copied = ctx.peer(next).copy(value).await;
        if self.is_right { copied } else { Ok(()) }
    }

    #[rpc]
    fn copy(&self, ctx: &Context<Self>, value: u64) -> Result<()> {
        ctx.storage().append(&value).map(drop)
    }
}

/// Stands for election in a term on request, and steps down at once. If it is wrong, it does not store its vote.
#[derive(Debug)]
struct Voter {
    is_right: bool,
    voted_in: Cell<u64>,
    has_led: Cell<Option<u64>>,
}

#[maelstrom::node]
impl Voter {
    #[init]
    fn new(ctx: &Context<Self>, is_right: bool) -> Result<Self> {
        let voted_in = Cell::new(ctx.storage().get("term")?.unwrap_or_default());
        Ok(Self { is_right, voted_in, has_led: Cell::new(None) })
    }

    #[rpc]
    async fn stand(&self, ctx: &Context<Self>, term: u64) -> Result<()> {
        let other = if ctx.id() == "n0" { "n1" } else { "n0" };

        if self.grant(ctx, term)? && ctx.peer(other).vote(term).await? {
            self.has_led.set(Some(term));
        }
        Ok(())
    }

    #[rpc(reply(is_granted))]
    fn vote(&self, ctx: &Context<Self>, term: u64) -> Result<bool> {
        self.grant(ctx, term)
    }

    fn grant(&self, ctx: &Context<Self>, term: u64) -> Result<bool> {
        if term <= self.voted_in.get() {
            return Ok(false);
        }

        self.voted_in.set(term);
        if self.is_right {
            ctx.storage().put("term", &term)?;
        }
        Ok(true)
    }
}

/// Has the last value that it was told.
#[derive(Debug, Default, Hash)]
struct Last {
    value: u64,
}

#[maelstrom::node]
impl Last {
    #[rpc(reply(before))]
    fn set(&mut self, value: u64) -> u64 {
        std::mem::replace(&mut self.value, value)
    }

    #[rpc]
    fn topology(&self) {}

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.value = message;
    }

    #[rpc(reply(messages))]
    fn read(&self) -> Vec<u64> {
        vec![self.value]
    }
}

#[derive(Debug, Default, Hash)]
struct Alarm {
    rings: bool,
}

#[maelstrom::node]
impl Alarm {
    #[rpc]
    fn ping(&self) {}

    #[every(1s)]
    fn ring(&mut self) {
        self.rings = true;
    }
}

fn is_on_a_quorum(cluster: ClusterView<'_>) -> bool {
    cluster.acknowledged("write").all(|write| {
        let value: u64 = write.request_field("value");
        let copies = cluster.nodes().filter(|node| node.stored_log::<u64>().contains(&value));
        2 * copies.count() > cluster.nodes().len()
    })
}

fn has_one_leader_per_term(cluster: ClusterView<'_>) -> bool {
    let mut leaders = cluster.memory::<BTreeMap<u64, String>>();
    let mut terms = cluster.states::<Voter>().filter_map(|(name, node)| Some((name, node.has_led.get()?)));

    terms.all(|(name, term)| leaders.entry(term).or_insert_with(|| name.to_owned()) == name)
}

fn logs(is_right: bool) -> Simulation<Log> {
    Simulation::without_model().nodes(3).config(move |_| is_right).always_in_cluster("quorum", is_on_a_quorum)
}

fn voters(is_right: bool) -> Simulation<Voter> {
    let test = Simulation::without_model().nodes(2).config(move |_| is_right);
    test.always_in_cluster("one leader", has_one_leader_per_term)
}

fn members() -> Simulation<Member> {
    Simulation::without_model().nodes(2)
}

fn kills() -> Nemesis {
    Nemesis::kills().interval(SECOND / 2)
}

/// Returns the first problem of a run.
fn problem<N: maelstrom::Node>(test: &Simulation<N>) -> String {
    test.run_seed(0).problems.first().map_or_default(|problem| headline(&problem.text).to_owned())
}

fn reason(result: &Exploration) -> &str {
    headline(&result.failure.as_ref().unwrap_or_else(|| panic!("{result}")).reason)
}

/// Leaves out the states of the nodes.
fn headline(failure: &str) -> &str {
    failure.split("\nn").next().unwrap()
}

fn no_faults() -> Bounds {
    Bounds::default().timers(0).kills(0).losses(0).duplicates(0)
}

#[test]
fn an_acknowledged_write_is_on_a_quorum_of_disks() {
    let timed = |is_right| {
        let test = logs(is_right).load(|node, random| node.write(random.below(1 << 40)).into());
        test.rate(10.0).time_limit(4 * SECOND)
    };
    timed(true).nemesis(kills()).seeds(0..5).run().assert_valid();

    let report = timed(false).nemesis(kills()).seeds(0..5).run();
    let failure = report.first_failure().unwrap();
    let printed = headline(&failure.problems[0].text);
    assert!(printed.starts_with("the invariant \"quorum\" is violated after n"), "{printed}");
    assert!(printed.ends_with(" acknowledged `write`"), "{printed}");

    let shrunk = report.shrink().unwrap().run;
    assert!(headline(&shrunk.problems[0].text).ends_with(" acknowledged `write`"), "{:?}", shrunk.problems);
    assert_eq!(shrunk.history.invocations().count(), 1);

    let replayed = timed(false).nemesis(kills()).schedule(failure.schedule.clone()).run();
    assert_eq!(replayed.runs()[0].problems, failure.problems);
}

#[test]
fn the_model_checker_sees_disks_and_acknowledgements() {
    let test = |is_right| logs(is_right).scenario(async |cluster| Ok(cluster.client("n2").write(7).await?));
    let bounds = no_faults().kills(1).timers(1);
    test(true).every_order(bounds).assert_valid();

    let result = test(false).every_order(bounds);
    assert_eq!(reason(&result), "the invariant \"quorum\" is violated after the last step");

    let steps = result.failure.as_ref().unwrap().steps.join("\n");
    assert_eq!(reason(&test(false).in_order(&steps)), reason(&result));
}

#[test]
fn no_term_ever_has_two_leaders() {
    let kills = || kills().targets(Targets::All);
    let timed = |is_right| {
        let test = voters(is_right).load(|node, random| node.stand(1 + random.below(3)).into());
        test.rate(20.0).time_limit(5 * SECOND).client_timeout(SECOND / 10).seeds(0..20)
    };
    timed(true).nemesis(kills()).run().assert_valid();
    timed(true).survives([kills()]).find(100).assert_valid();

    for report in [timed(false).nemesis(kills()).run(), timed(false).survives([kills()]).find(400)] {
        let printed = &report.first_failure().unwrap().problems[0].text;
        assert!(printed.starts_with("the invariant \"one leader\" is violated after n"), "{printed}");
        assert!(printed.contains("handled `vote_ok`"), "{printed}");
    }
}

/// Both nodes have to forget the term, so no state has two leaders.
#[test]
fn the_model_checker_remembers_a_leader_that_was_killed() {
    let test = |is_right| {
        voters(is_right).scenario(async |cluster| {
            cluster.client("n0").stand(1).await?;
            Ok(cluster.client("n1").stand(1).await?)
        })
    };

    test(true).every_order(no_faults().kills(2)).assert_valid();
    let result = test(false).every_order(no_faults().kills(2));
    assert_eq!(reason(&result), "the invariant \"one leader\" is violated after the last step");
}

#[test]
fn states_that_differ_only_in_a_memory_or_in_the_order_of_replies_are_not_merged() {
    // The nodes are independent, so both orders end in one state, with one history.
    let test = || {
        Simulation::<Last>::without_model()
            .nodes(2)
            .scenario(async |cluster| Ok(cluster.client("n0").set(1).await.map(drop)?))
            .scenario(async |cluster| Ok(cluster.client("n1").set(1).await.map(drop)?))
    };

    for first in ["n0", "n1"] {
        let by_memory = test().sometimes_in_cluster("it is first", move |cluster| {
            let mut order = cluster.memory::<Vec<String>>();
            for (name, node) in cluster.states::<Last>() {
                if node.value == 1 && order.iter().all(|known| known != name) {
                    order.push(name.to_owned());
                }
            }
            order.len() == 2 && order[0] == first
        });
        by_memory.every_order(no_faults()).assert_valid();

        let by_replies = test().sometimes_in_cluster("it is first", move |cluster| {
            let order: Vec<&str> = cluster.acknowledged("set").map(Acknowledged::node).collect();
            order.len() == 2 && order[0] == first
        });
        by_replies.every_order(no_faults()).assert_valid();
    }
}

#[test]
fn both_schedulers_show_the_same_acknowledged_calls() {
    let test = Simulation::<Last>::without_model()
        .nodes(2)
        .scenario(async |cluster| {
            cluster.client("n1").set(4).await?;
            Ok(cluster.client("n1").set(5).await.map(drop)?)
        })
        .eventually_in_cluster("both are there", |cluster| {
            let calls = cluster.acknowledged("set");
            let calls = calls.map(|set| (set.node(), set.request_field("value"), set.reply_field("before")));
            calls.eq([("n1", 4_u64, 0_u64), ("n1", 5, 4)])
        });

    test.run().assert_valid();
    test.every_order(no_faults()).assert_valid();
}

#[test]
fn a_trace_that_continues_a_timed_run_has_its_memory_and_its_acknowledgements() {
    let test = Simulation::<Last>::without_model()
        .nodes(1)
        .scenario(async |cluster| {
            cluster.client("n0").set(5).await?;
            cluster.client("n0").set(1).await?;
            cluster.sleep(2 * SECOND).await;
            Ok(())
        })
        .always_in_cluster("no third after 5", |cluster| {
            let mut was_five = cluster.memory::<bool>();
            *was_five |= cluster.states::<Last>().any(|(_, node)| node.value == 5);
            !*was_five || cluster.acknowledged("set").count() < 3
        });

    let result = test.in_order("the run of seed 0 is left after 1000000000 ns\nc9 → n0: set {\"value\":7}");
    assert_eq!(reason(&result), "the invariant \"no third after 5\" is violated after the last step");
}

#[test]
fn a_violation_in_a_recovery_names_its_step() {
    let test = Simulation::<Alarm>::without_model()
        .nodes(1)
        .scenario(async |cluster| Ok(cluster.client("n0").ping().await?))
        .always("silent", |nodes| nodes.iter().all(|node| !node.rings))
        .eventually("anything", |_| true);

    assert_eq!(
        reason(&test.every_order(no_faults())),
        "the invariant \"silent\" is violated after a timer of n0 (after the last step, without further faults)"
    );
}

#[test]
fn the_operations_of_a_workload_have_the_values_of_its_history() {
    let test = Simulation::<Last>::new(Broadcast).nodes(1).always_in_cluster("kept", |cluster| {
        let values: BTreeSet<u64> = cluster.acknowledged("broadcast").map(Acknowledged::request).collect();
        cluster.states::<Last>().all(|(_, node)| values.iter().all(|value| *value == node.value))
    });

    assert_eq!(problem(&test), "the invariant \"kept\" is violated after n0 handled `broadcast` from c2");
    let result = test.every_order(no_faults().operations(2));
    assert_eq!(result.verdict(), Verdict::Invalid);
}

#[test]
fn a_violation_names_the_fault_that_caused_it() {
    type Fault = fn(TestCluster<Member>) -> std::pin::Pin<Box<dyn Future<Output = ()>>>;
    type Holds = fn(ClusterView<'_>) -> bool;

    let all_are_up: Holds = |cluster| cluster.nodes().all(NodeView::is_up);
    let cases: [(Fault, Holds, Bounds, &str); 5] = [
        (|c| Box::pin(async move { c.kill("n0").await }), all_are_up, no_faults().kills(1), "n0 was killed"),
        (
            |c| {
                Box::pin(async move {
                    c.kill("n0").await;
                    c.restart().await;
                })
            },
            |cluster| !cluster.nodes().any(NodeView::is_starting),
            no_faults().kills(1),
            "n0 was restarted",
        ),
        (
            |c| Box::pin(async move { c.upgrade("n0").await }),
            |cluster| cluster.nodes().all(|node| node.version() == 0),
            no_faults().upgrades(1).joins(0),
            "n0 was upgraded",
        ),
        (
            |c| Box::pin(async move { c.join("n2").await }),
            |cluster| cluster.nodes().len() == 2,
            no_faults().upgrades(0).joins(1),
            "n2 joined",
        ),
        (
            |c| Box::pin(async move { c.lose_disk("n0").await }),
            |cluster| {
                cluster.acknowledged("save").next().is_none()
                    || cluster.nodes().any(|node| node.stored::<u64>("value") == Some(7))
            },
            no_faults().upgrades(0).joins(0).disk_losses(1),
            "n0 lost its disk",
        ),
    ];

    for (fault, holds, bounds, cause) in cases {
        let test = || members().spare_nodes("n", 1).upgrade::<Member, Member>().always_in_cluster("p", holds);
        let expected = format!("the invariant \"p\" is violated after {cause}");

        let timed = test().scenario(async move |cluster| {
            cluster.client("n0").save(7).await?;
            fault(cluster).await;
            Ok(())
        });
        assert_eq!(problem(&timed), expected);

        let untimed = test().scenario(async |cluster| Ok(cluster.client("n0").save(7).await?));
        assert_eq!(reason(&untimed.every_order(bounds)), expected);
    }
}

#[test]
fn a_property_of_states_misses_a_node_at_its_kill() {
    let test = || members().always("leader", |nodes| nodes.iter().any(|node| node.leads));
    let expected = "the invariant \"leader\" is violated after n0 was killed";

    let timed = test().scenario(async |cluster| {
        cluster.kill("n0").await;
        Ok(())
    });
    assert_eq!(problem(&timed), expected);

    let untimed = test().scenario(async |cluster| Ok(cluster.client("n1").save(1).await?));
    assert_eq!(reason(&untimed.every_order(no_faults().kills(1))), expected);
}

#[test]
fn a_disk_that_is_lost_while_its_node_is_down_is_empty_at_once() {
    let test = members()
        .always_in_cluster("kept", |cluster| {
            cluster.nodes().all(|node| !node.is_down() || !node.storage().is_empty())
        })
        .scenario(async |cluster| {
            cluster.client("n0").save(7).await?;
            cluster.kill("n0").await;
            cluster.lose_disk("n0").await;
            Ok(())
        });

    assert_eq!(problem(&test), "the invariant \"kept\" is violated after n0 lost its disk");
}

#[test]
fn a_write_is_on_the_disk_after_its_sync() {
    let test = members()
        .always_in_cluster("empty", |cluster| cluster.nodes().all(|node| node.storage().is_empty()))
        .scenario(async |cluster| Ok(cluster.client("n1").save(7).await?));

    assert_eq!(problem(&test), "the invariant \"empty\" is violated after n1 synced its storage");
}

#[test]
fn properties_are_evaluated_without_any_step() {
    let idle = || {
        members().scenario(async |cluster| {
            cluster.sleep(SECOND).await;
            Ok(())
        })
    };
    let has_leader = |nodes: &[&Member]| nodes.iter().any(|node| node.leads);

    assert_eq!(problem(&idle().eventually("leader", has_leader)), "");
    assert_eq!(idle().sometimes("leader", has_leader).run_seed(0).reached, ["leader"]);
    assert_eq!(
        problem(&idle().always("none", move |nodes| !has_leader(nodes))),
        "the invariant \"none\" is violated after the start of the nodes"
    );

    let left = members().eventually("leader", has_leader).scenario(async |c| {
        c.leave("n0").await;
        Ok(())
    });
    let printed = problem(&left);
    assert!(
        printed.starts_with("the liveness property \"leader\" does not hold at the end: it stopped holding"),
        "{printed}"
    );
    assert!(printed.contains("after n0 left, and never"), "{printed}");
}

#[test]
fn a_property_may_index_the_only_node() {
    let test = || members().nodes(1).always("leads", |nodes| nodes[0].leads);

    let timed = test().scenario(async |cluster| {
        cluster.kill("n0").await;
        cluster.restart().await;
        cluster.sleep(SECOND).await;
        Ok(())
    });
    assert_eq!(problem(&timed), "");

    let untimed = test().scenario(async |cluster| Ok(cluster.client("n0").save(1).await?));
    untimed.every_order(no_faults().kills(1)).assert_valid();
}

#[test]
fn a_panic_names_the_nodes_that_a_property_did_not_get() {
    let test = members().always("follows", |nodes| !nodes[1].leads).scenario(async |cluster| {
        cluster.kill("n0").await;
        Ok(cluster.client("n1").save(1).await?)
    });

    let printed = problem(&test);
    assert!(
        printed.contains("after n1 handled `save` from c0, while n0 was not up: index out of"),
        "{printed}"
    );
}

#[test]
fn time_is_blamed_in_a_timed_run_and_refused_by_the_model_checker() {
    let test = || members().always_in_cluster("early", |cluster| cluster.time() < SECOND);

    let timed = test().scenario(async |cluster| {
        cluster.sleep(2 * SECOND).await;
        Ok(cluster.client("n0").save(1).await?)
    });
    assert_eq!(problem(&timed), "the invariant \"early\" is violated after time passed");

    let untimed = test().scenario(async |cluster| Ok(cluster.client("n0").save(1).await?));
    for result in [untimed.every_order(no_faults()), untimed.in_order("c0 → n0: save {\"value\":1}")] {
        assert_eq!(result.verdict(), Verdict::Unknown);
        assert!(result.to_string().contains("\"early\" was not checked: it calls `time()`"), "{result}");
    }
}
