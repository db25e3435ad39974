//! A counter that every node can increment and decrement without coordination.
//!
//! This is for Maelstrom's workload `pn-counter`, which is not one of fly.io's challenges. `durable-counter` is a
//! version that survives crashes.
//!
//! As in `g-set`, each node has a replica of the state, and replicas are merged. A single number cannot be merged: the
//! sum of two replicas counts common increments twice, and the maximum loses increments that only one of them has. So
//! the state has a number for each *node*: the sum of the increments at that node. Only that node changes it, and it
//! only grows, so the greater of two values is the later one. The merge takes the maximum for each node, which is
//! idempotent, commutative and associative. The value of the counter is the sum over all nodes. This is a G-counter
//! (grow-only).
//!
//! With decrements the numbers could shrink, and the maximum would be an older value. So there are two numbers for each
//! node, the sum of its increments and that of its decrements. Both only grow, and the value is the difference of their
//! sums. This is a PN-counter (positive-negative).
//!
//! The state is small, so a node sends all of it to each node that is not known to have it, and receives the other's
//! state in reply. After these two messages both have the same state, whatever was lost before. When all nodes are
//! known to have the same state, no messages are sent.
//!
//! The example tolerates partitions, lost, duplicated, reordered and slow messages, and pauses, but not crashes. A
//! restarted node counts from zero. If the others have 10 for it, and it has counted 3 when it receives that, the
//! maximum is 10, and the 3 are lost. `durable-counter` adds storage.

use std::collections::BTreeMap;

use maelstrom::{Context, NodeId, Result};

/// For each node, the sums of its increments and decrements. Sums of 64-bit numbers need more than 64 bits.
type Counts = BTreeMap<NodeId, (i128, i128)>;

#[derive(Debug, Default)]
struct PnCounter {
    counts: Counts,
    /// For each other node, the state that it is known to have; never more than `counts`.
    known: BTreeMap<NodeId, Counts>,
}

#[maelstrom::node]
impl PnCounter {
    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, delta: i64) {
        let (added, taken) = self.counts.entry(ctx.id().clone()).or_default();
        *if delta < 0 { taken } else { added } += i128::from(delta).abs();
    }

    #[rpc(reply(value))]
    fn read(&self) -> i128 {
        self.counts.values().map(|(added, taken)| added - taken).sum()
    }

    /// A message from a node that does not know whether this node has its state. The reply is this node's.
    #[message]
    fn gossip(&mut self, ctx: &Context<Self>, counts: &Counts) {
        self.state(ctx, counts);
        ctx.peer(ctx.sender()).state(&self.counts);
    }

    /// The reply.
    #[message]
    fn state(&mut self, ctx: &Context<Self>, counts: &Counts) {
        merge(&mut self.counts, counts);
        // It may be reordered, so it is merged as well.
        merge(self.known.entry(ctx.sender().clone()).or_default(), counts);
    }

    #[every(200ms, jitter = 100ms)]
    fn spread(&self, ctx: &Context<Self>) {
        let agrees = |node: &NodeId| self.known.get(node).unwrap_or(&Counts::new()) == &self.counts;
        ctx.peers(ctx.others().filter(|node| !agrees(node))).gossip(&self.counts);
    }
}

/// Merges another replica into `counts`.
fn merge(counts: &mut Counts, other: &Counts) {
    for (node, &(added, taken)) in other {
        let count = counts.entry(node.clone()).or_default();
        *count = (count.0.max(added), count.1.max(taken));
    }
}

fn main() -> Result<()> {
    maelstrom::run::<PnCounter>()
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

    fn counts(counts: &[(&'static str, i128, i128)]) -> Counts {
        counts.iter().map(|&(node, added, taken)| (node.into(), (added, taken))).collect()
    }

    #[test]
    fn increments_and_decrements_are_counted_separately() {
        let kit = TestNode::<PnCounter>::new("n1", ["n1"]);
        let mut node = PnCounter::default();
        for delta in [5, -7, 0, 1] {
            node.add(&kit.context("c1"), delta);
        }
        assert_eq!(node.counts, counts(&[("n1", 6, 7)]));
        assert_eq!(node.read(), -1);
    }

    #[test]
    fn sums_may_exceed_64_bits() {
        let mut node = TestNode::<PnCounter>::new("n1", ["n1"]);
        for _ in 0..3 {
            node.request(json!({"type": "add", "delta": i64::MIN})).unwrap();
        }
        assert_eq!(node.state().read(), 3 * i128::from(i64::MIN));
    }

    #[test]
    fn merge_is_idempotent_commutative_and_associative() {
        let copies =
            [counts(&[("n1", 5, 0), ("n2", 1, 1)]), counts(&[("n1", 3, 2)]), counts(&[("n3", 0, 4)])];
        for order in [[0, 1, 2, 0], [2, 1, 0, 0], [1, 0, 1, 2]] {
            let mut merged = Counts::new();
            for k in order {
                merge(&mut merged, &copies[k]);
            }
            assert_eq!(merged, counts(&[("n1", 5, 2), ("n2", 1, 1), ("n3", 0, 4)]));
        }
    }

    /// Delivers the messages that `from` has sent, and returns their types.
    fn pass_on(nodes: &mut [TestNode<PnCounter>; 2], from: usize) -> Vec<String> {
        let sent = nodes[from].sent();
        let passed = sent.into_iter().map(|message| {
            nodes[1 - from].send(message.src, &message.body.payload);
            message.body.payload["type"].as_str().unwrap().to_owned()
        });
        passed.collect()
    }

    #[test]
    fn two_nodes_agree_after_one_message_each_way() {
        let mut nodes = ["n1", "n2"].map(|id| TestNode::<PnCounter>::new(id, ["n1", "n2"]));
        for (node, delta) in nodes.iter_mut().zip([4, -6]) {
            let reply = node.request(json!({"type": "add", "delta": delta})).unwrap();
            assert_eq!(reply, json!({"type": "add_ok"}));
        }
        nodes[0].advance(ROUND);
        assert_eq!(pass_on(&mut nodes, 0), ["gossip"]);
        assert_eq!(pass_on(&mut nodes, 1), ["state"]);
        for node in &mut nodes {
            assert_eq!(
                node.request(json!({"type": "read"})).unwrap(),
                json!({"type": "read_ok", "value": -2})
            );
        }
        // n2 does not know yet that its reply has arrived.
        nodes[1].advance(ROUND);
        assert_eq!(pass_on(&mut nodes, 1), ["gossip"]);
        assert_eq!(pass_on(&mut nodes, 0), ["state"]);
        for node in &mut nodes {
            node.advance(10 * ROUND);
            assert!(node.sent().is_empty());
        }
    }

    #[test]
    fn the_state_is_sent_until_there_is_a_reply() {
        let mut node = TestNode::<PnCounter>::new("n1", ["n1", "n2", "n3"]);
        node.request(json!({"type": "add", "delta": 1})).unwrap();
        for _ in 0..3 {
            node.advance(ROUND);
            node.send("n3", json!({"type": "state", "counts": {"n1": [1, 0]}}));
        }
        let receivers: Vec<String> =
            node.sent().into_iter().map(|message| message.dest.to_string()).collect();
        assert!(receivers.iter().filter(|dest| *dest == "n2").count() >= 3);
        assert_eq!(receivers.iter().filter(|dest| *dest == "n3").count(), 1);
    }

    fn simulation(workload: impl Workload + Send + Sync + 'static) -> Simulation<PnCounter> {
        Simulation::<PnCounter>::new(workload)
            .latency(Duration::from_millis(50))
            .rate(10.0)
            .time_limit(Duration::from_secs(8))
    }

    #[test]
    fn it_tolerates_partitions_and_lost_duplicated_and_reordered_messages() {
        simulation(workload::PnCounter)
            .nemesis(Nemesis::partitions().interval(Duration::from_secs(3)))
            .nemesis(Nemesis::loss().interval(Duration::from_secs(4)))
            .nemesis(Nemesis::duplication().interval(Duration::from_secs(2)))
            .nemesis(Nemesis::reordering().interval(Duration::from_secs(2)))
            .seeds(some_seeds(100))
            .run()
            .assert_valid();
    }

    /// A grow-only counter is half of this one.
    #[test]
    fn as_a_grow_only_counter_it_tolerates_pauses_one_way_partitions_and_slow_links() {
        simulation(workload::GCounter)
            .nemesis(Nemesis::pauses().targets(Targets::Majority).interval(Duration::from_secs(2)))
            .nemesis(Nemesis::one_way_partitions().interval(Duration::from_secs(3)))
            .nemesis(Nemesis::slow_links().interval(Duration::from_secs(4)))
            .seeds(0..30)
            .run()
            .assert_valid();
    }

    #[test]
    fn a_restarted_node_counts_from_zero_and_loses_adds() {
        let report = simulation(workload::GCounter)
            .nemesis(Nemesis::kills().interval(Duration::from_secs(1)))
            .rate(50.0)
            .seeds(0..20)
            .run();
        let explanations = report.first_failure().expect("a kill loses an add").explanations();
        assert!(explanations[0].starts_with("the final read of process"), "{explanations:?}");
        assert!(explanations[0].contains(" make "), "{explanations:?}");
        assert!(
            explanations.iter().any(|text| text.contains("was killed and stayed down from")),
            "{explanations:?}"
        );
    }

    #[test]
    fn adds_reach_all_nodes_once_in_every_order() {
        Simulation::<PnCounter>::without_model()
            .nodes(2)
            .scenario(async |cluster| Ok(cluster.client("n0").add(3).await?))
            .scenario(async |cluster| Ok(cluster.client("n1").add(-1).await?))
            .eventually("all nodes have the sum", |nodes| nodes.iter().all(|node| node.read() == 2))
            .every_order(Bounds::default().timers(2).losses(1).duplicates(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<PnCounter>::new(workload::PnCounter);
        Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
    }
}
