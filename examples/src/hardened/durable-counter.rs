//! A counter that survives crashes of all nodes, with storage.
//!
//! - Adds to `4-grow-only-counter`: it needs no service, can be decremented, and is available during partitions.
//! - Costs: a write to disk before each acknowledgement; a read may not have the latest adds of other nodes.
//!
//! It is the counter of `pn-counter`, written by hand to show what storage has to do. The state has the sums of increments and
//! decrements for each node. Both only grow, so a merge takes their maximum, and nodes gossip until all have the same. Storage
//! takes a line in `add`, which stores this node's own pair of sums before the acknowledgement, and `#[init]`, which reads it.
//!
//! **What would be lost without storage.** If a node crashes after `add_ok` and before it has sent its pair, the add is
//! lost. And a restarted node counts from zero, while the others have 10 for it: its next 10 adds would have no effect,
//! because the merge takes the maximum. If all nodes crash, everything is lost.
//!
//! **When an add is durable.** `put` does not wait for the disk. But messages are sent only after the data that their
//! handler has stored is durable, including the reply. So a crash cannot revoke an add that a client or another node
//! knows of. If the node crashes earlier, the client receives no reply, and the add may have happened or not.
//!
//! **What need not be stored.** Each node stores only its own pair. A restarted node asks all others for theirs,
//! because none has acknowledged the pair of the new process. Until they reply, a read may lack adds of other nodes,
//! even those that an earlier read has returned. An eventually consistent counter allows that. Storing all pairs would
//! cost a write for every message, and help only if a disk is lost.
//!
//! After a crash of another node, `known` may contain more than that node still has. That is harmless, because it asks
//! for everything.

use std::collections::BTreeMap;

use maelstrom::{Context, NodeId, Result};

/// The key of this node's own pair.
const OWN: &str = "own";

/// For each node, the sums of its increments and decrements. Sums of 64-bit numbers need more than 64 bits.
type Counts = BTreeMap<NodeId, (i128, i128)>;

#[derive(Debug)]
struct DurableCounter {
    /// Contains the node's own pair from the start, so that there is something to send.
    counts: Counts,
    /// For each other node, the state that it is known to have; never more than `counts`.
    known: BTreeMap<NodeId, Counts>,
}

#[maelstrom::node]
impl DurableCounter {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        let own = ctx.storage().get(OWN)?.unwrap_or_default();
        Ok(Self { counts: Counts::from([(ctx.id().clone(), own)]), known: BTreeMap::new() })
    }

    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: i64) -> Result<()> {
        let own = self.counts.entry(ctx.id().clone()).or_default();
        *if delta < 0 { &mut own.1 } else { &mut own.0 } += i128::from(delta).abs();
        ctx.storage().put(OWN, own)
    }

    #[rpc(reply(value))]
    fn read(&self) -> i128 {
        self.counts.values().map(|(added, taken)| added - taken).sum()
    }

    /// A message from a node that does not know whether this node has its state. The reply is this node's.
    #[message(peers_only)]
    fn gossip(&mut self, ctx: &Context<Self>, counts: &Counts) {
        self.state(ctx, counts);
        ctx.peer(ctx.sender()).state(&self.counts);
    }

    /// The reply.
    #[message(peers_only)]
    fn state(&mut self, ctx: &Context<Self>, counts: &Counts) {
        merge(&mut self.counts, counts);
        merge(self.known.entry(ctx.sender().clone()).or_default(), counts);
    }

    #[every(200ms, jitter = 100ms)]
    fn spread(&self, ctx: &Context<Self>) {
        let agrees = |node: &NodeId| self.known.get(node) == Some(&self.counts);
        ctx.peers(ctx.others().filter(|node| !agrees(node))).gossip(&self.counts);
    }
}

/// Merges another replica into `counts`. Both numbers only grow, so the greater one is the later one.
fn merge(counts: &mut Counts, other: &Counts) {
    for (node, &(added, taken)) in other {
        let count = counts.entry(node.clone()).or_default();
        *count = (count.0.max(added), count.1.max(taken));
    }
}

fn main() -> Result<()> {
    maelstrom::run::<DurableCounter>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{
        Bounds, Simulation,
        nemesis::{Nemesis, Targets},
        workload::{self, Workload},
    };
    use test_support::soak::{Soak, some_seeds};

    use super::*;

    const ROUND: Duration = Duration::from_millis(300);

    fn node() -> TestNode<DurableCounter> {
        TestNode::new("n1", ["n1", "n2"])
    }

    #[test]
    fn sums_may_exceed_64_bits_and_are_stored() {
        let mut node = TestNode::<DurableCounter>::new("n1", ["n1"]);
        for _ in 0..3 {
            node.request(json!({"type": "add", "delta": i64::MIN})).unwrap();
        }
        node.restart();
        assert_eq!(node.state().read(), 3 * i128::from(i64::MIN));
    }

    #[test]
    fn adds_are_added_to_the_stored_sum() {
        let kit = node();
        let mut node = DurableCounter::new(&kit.context("c1")).unwrap();
        for delta in [5, -7, 1] {
            node.add(&kit.context("c1"), delta).unwrap();
        }
        assert_eq!(node.read(), -1);
        assert_eq!(kit.storage().get(OWN).unwrap(), Some((6, 7)));
        assert_eq!(DurableCounter::new(&kit.context("c1")).unwrap().read(), -1);
    }

    #[test]
    fn a_restarted_node_has_its_own_pair_and_requests_the_others() {
        let mut node = node();
        node.request(json!({"type": "add", "delta": 3})).unwrap();
        node.send("n2", json!({"type": "gossip", "counts": {"n2": [0, 10]}}));
        assert_eq!(node.request(json!({"type": "read"})).unwrap()["value"], -7);
        node.sent();

        node.restart();
        assert_eq!(node.request(json!({"type": "read"})).unwrap()["value"], 3);
        node.advance(ROUND);
        let sent = node.sent();
        assert_eq!(sent[0].body.payload, json!({"type": "gossip", "counts": {"n1": [3, 0]}}));
        node.send("n2", json!({"type": "state", "counts": {"n1": [3, 0], "n2": [0, 10]}}));
        assert_eq!(node.request(json!({"type": "read"})).unwrap()["value"], -7);
        node.advance(ROUND);
        assert!(node.sent().is_empty());
    }

    /// A restarted node asks the others for their counts, even if it had counted nothing before its crash.
    #[test]
    fn a_restarted_node_without_adds_requests_the_others() {
        let mut node = node();
        node.advance(ROUND);
        assert_eq!(node.sent()[0].body.payload, json!({"type": "gossip", "counts": {"n1": [0, 0]}}));
    }

    #[test]
    fn adds_of_other_nodes_are_not_stored() {
        let mut node = node();
        node.send("n2", json!({"type": "gossip", "counts": {"n2": [1, 2]}}));
        assert!(node.writes().is_empty());
    }

    /// A client waits five seconds for a crashed node, so there are enough clients for the others to continue.
    fn simulation(workload: impl Workload + Send + Sync + 'static) -> Simulation<DurableCounter> {
        Simulation::<DurableCounter>::new(workload)
            .clients_per_node(10)
            .latency(Duration::from_millis(50))
            .rate(20.0)
            .time_limit(Duration::from_secs(10))
    }

    /// Without decrements, every missing add is visible: no pending operation could explain it.
    #[test]
    fn it_tolerates_a_crash_of_all_nodes() {
        simulation(workload::GCounter)
            .nemesis(Nemesis::kills().targets(Targets::All).interval(Duration::from_secs(1)))
            .nemesis(Nemesis::partitions().interval(Duration::from_secs(2)))
            .nemesis(Nemesis::loss().interval(Duration::from_secs(2)))
            .nemesis(Nemesis::duplication().interval(Duration::from_secs(2)))
            .nemesis(Nemesis::reordering().interval(Duration::from_secs(2)))
            .seeds(some_seeds(100))
            .run()
            .assert_valid();
    }

    #[test]
    fn it_tolerates_crashes_of_single_nodes_and_pauses() {
        simulation(workload::PnCounter)
            .nemesis(Nemesis::kills().interval(Duration::from_secs(1)))
            .nemesis(Nemesis::pauses().targets(Targets::Minority).interval(Duration::from_secs(1)))
            .nemesis(Nemesis::slow_links().interval(Duration::from_secs(2)))
            .seeds(0..30)
            .run()
            .assert_valid();
    }

    #[test]
    fn no_add_is_lost_in_every_order() {
        Simulation::<DurableCounter>::without_model()
            .nodes(2)
            .scenario(async |cluster| Ok(cluster.client("n0").add(1).await?))
            .scenario(async |cluster| Ok(cluster.client("n1").add(2).await?))
            .eventually("all nodes have the sum", |nodes| nodes.iter().all(|node| node.read() == 3))
            .every_order(Bounds::default().timers(1).kills(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<DurableCounter>::new(workload::PnCounter);
        Soak::new(simulation).assert_never_invalid();
    }
}
