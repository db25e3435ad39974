//! Tests of upgrades that abandon data, and of upgrades that only appear to.

use maelstrom::{
    Context, Durable, DurableMap, Gossip, Node, Part, Result,
    gossip::{Counter, Peers},
};
use maelstrom_replicated::Replicated;
use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis};

use super::SECOND;

#[derive(Debug, Default)]
struct Old {
    euros: DurableMap<u8, u64>,
    sales: Durable<u64>,
}

#[maelstrom::node(atomic, version = 1, durable(euros, sales))]
impl Old {
    #[rpc]
    fn sell(&mut self) {
        self.euros.insert(0, 7);
        *self.sales += 1;
    }
}

/// What the new version does at its start, besides counting that.
#[derive(Clone, Copy, Debug, Default)]
enum Start {
    #[default]
    Ignores,
    ReadsAsValue,
    Reads,
    Removes,
    MovesIfPresent,
}

const ABANDONS: &str = "abandons the stored data of the field `euros`";
const EXPECTED: [(Start, Option<&str>); 5] = [
    (Start::Ignores, Some(ABANDONS)),
    (Start::ReadsAsValue, Some(ABANDONS)),
    (Start::Reads, None),
    (Start::Removes, None),
    (Start::MovesIfPresent, None),
];

#[derive(Debug, Default)]
struct New {
    start: Start,
    starts: Durable<u64>,
    cents: Durable<u64>,
    sales: Durable<u64>,
}

#[maelstrom::node(atomic, version = 1, durable(starts, cents, sales), volatile(start))]
impl New {
    #[init]
    fn start(start: Start) -> Self {
        Self { start, ..Self::default() }
    }

    #[loaded]
    fn convert(&mut self, ctx: &Context<Self>) -> Result<()> {
        *self.starts += 1;
        match self.start {
            Start::Ignores => return Ok(()),
            Start::ReadsAsValue => return ctx.storage().get::<u64>("euros").map(drop),
            _ => {}
        }

        let euros = ctx.storage().map::<u8, u64>("euros");
        let cents = 100 * euros.get(&0)?.unwrap_or_default();
        if let Start::Removes | Start::MovesIfPresent = self.start {
            euros.remove(&0)?;
        }
        if let Start::MovesIfPresent = self.start {
            *self.cents += cents;
        }
        Ok(())
    }

    #[rpc]
    fn sell() {}
}

#[derive(Debug, Default)]
struct OldShop {
    till: Part<Old>,
}

#[maelstrom::node(atomic, parts(till: Old))]
impl OldShop {}

#[derive(Debug)]
struct NewShop {
    till: Part<New>,
}

#[maelstrom::node(atomic, parts(till: New))]
impl NewShop {
    #[init]
    fn new(start: Start) -> Self {
        Self { till: Part::new(start) }
    }
}

/// Sells, upgrades all nodes, and rolls them back if asked to. Returns why that fails.
fn failure<N: Node>(test: Simulation<N>, nodes: usize, rolls_back: bool) -> Option<String> {
    let test =
        test.nodes(nodes).time_limit(100 * SECOND).recovery_time(SECOND).scenario(async move |cluster| {
            cluster.client_as::<Old>("n0").sell().retries(20).await?;

            for node in cluster.nodes() {
                cluster.upgrade(node).await;
                cluster.sleep(3 * SECOND).await;
            }
            for node in cluster.nodes().iter().filter(|_| rolls_back) {
                cluster.downgrade(node).await;
                cluster.sleep(3 * SECOND).await;
            }
            Ok(())
        });

    let run = test.run_seed(0);
    (run.verdict() != Verdict::Valid).then(|| run.explanations().concat())
}

fn upgrade<A: Node, B: Node<Config = Start>>(start: Start) -> Simulation<A> {
    Simulation::<A>::without_model().upgrade_with::<A, B>(move |_| start)
}

#[track_caller]
fn assert_reason(start: Start, reason: Option<&str>, expected: Option<&str>) {
    assert_eq!(reason.is_some(), expected.is_some(), "{start:?}: {reason:?}");
    assert!(reason.unwrap_or_default().contains(expected.unwrap_or_default()), "{start:?}: {reason:?}");
}

#[test]
fn a_node_a_part_and_a_service_get_the_same_verdict() {
    for (start, expected) in EXPECTED {
        let rolls_back = matches!(start, Start::Reads);

        for reason in [
            failure(upgrade::<Old, New>(start), 1, rolls_back),
            failure(upgrade::<OldShop, NewShop>(start), 1, rolls_back),
            failure(upgrade::<Replicated<Old>, Replicated<New>>(start), 3, rolls_back),
        ] {
            assert_reason(start, reason.as_deref(), expected);
        }
    }
}

#[test]
fn each_mode_gives_that_verdict() {
    for (start, expected) in EXPECTED {
        let test = upgrade::<Old, New>(start)
            .nodes(1)
            .load(|till, _| till.sell().into())
            .time_limit(5 * SECOND)
            .nemesis(Nemesis::upgrades().interval(SECOND))
            .always_in_cluster("it starts once", |cluster| {
                cluster.states::<New>().all(|(_, till)| *till.starts == 1)
            });

        let trace = test.every_order(Bounds::default().operations(1).upgrades(1)).failure;
        let replayed = trace.map(|trace| test.in_order(&trace.steps.join("\n")).failure.unwrap().reason);
        assert_reason(start, replayed.as_deref(), expected);

        let replayed = test.find(5).shrink().map(|shrunk| {
            assert_eq!(shrunk.reduction.left.operations, 1, "{start:?}");
            test.schedule(shrunk.run.schedule).run_seed(0).explanations().concat()
        });
        assert_reason(start, replayed.as_deref(), expected);
    }
}

#[test]
fn a_change_of_parts_abandons_data() {
    let reason = failure(upgrade::<OldShop, New>(Start::Reads), 1, false).unwrap();
    assert!(reason.contains("abandons the stored data of the field `euros` in the part `till`"), "{reason}");
}

#[test]
fn a_rollback_to_a_later_version_than_the_first_abandons_nothing() {
    Simulation::<Old>::without_model()
        .nodes(1)
        .upgrade::<Old, Old>()
        .upgrade_with::<Old, New>(|_| Start::Reads)
        .scenario(async |cluster| Ok(cluster.client("n0").sell().await?))
        .every_order(Bounds::default().upgrades(3).downgrades(2))
        .assert_valid();
}

#[derive(Debug, Default)]
struct Visited<const IS_DURABLE: bool> {
    visits: Gossip<Counter>,
}

#[maelstrom::node(gossip(visits(durable = IS_DURABLE, peers = Peers::Topology)))]
impl<const IS_DURABLE: bool> Visited<IS_DURABLE> {
    #[rpc]
    fn sell(&mut self, ctx: &Context<Self>) {
        self.visits.set_peers(ctx.others().cloned());
        self.visits.add(1);
    }
}

#[test]
fn only_a_durable_gossiped_field_is_abandoned() {
    assert_eq!(failure(upgrade::<Visited<false>, New>(Start::Ignores), 1, false), None);

    let reason = failure(upgrade::<Visited<true>, New>(Start::Ignores), 1, false).unwrap();
    assert!(reason.contains("abandons the stored data of the part `visits`"), "{reason}");
}
