//! A grow-only set: the simplest CRDT (*conflict-free replicated data type*).
//!
//! This is for Maelstrom's workload `g-set`, which is not one of fly.io's challenges.
//!
//! Each node has a replica of the set. A client adds to the replica of the node that it is connected to, which replies
//! immediately, also during a partition. Later the replicas are *merged*. The merge is the union of two sets, which has
//! three important properties:
//!
//! - **Idempotent**: `a ∪ a = a`. Duplicate and repeated messages are harmless.
//! - **Commutative**: `a ∪ b = b ∪ a`. The order of messages does not matter.
//! - **Associative**: `(a ∪ b) ∪ c = a ∪ (b ∪ c)`. A node may forward merged values, so they also reach nodes without a
//!   direct connection.
//!
//! So nodes that have received the same values, in any order and over any path, have the same set. It is enough that
//! every value reaches every node eventually.
//!
//! A part of a set is a set, too. So a node sends each other node only the values that it is not known to have. Since a
//! message may be lost, the receiver acknowledges the values, and until then they are sent again. When all nodes have
//! all values, no messages are sent.
//!
//! The example tolerates partitions, lost, duplicated, reordered and slow messages, and pauses. It does not tolerate
//! crashes: an acknowledged value that was not sent yet is lost with the node's memory. That needs storage; see
//! `durable-counter`.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{Context, NodeId, Result};

#[derive(Debug, Default)]
struct GSet {
    elements: BTreeSet<u64>,
    /// For each other node, the values that it is not known to have. All are empty when there is nothing to send.
    unconfirmed: BTreeMap<NodeId, BTreeSet<u64>>,
}

#[maelstrom::node]
impl GSet {
    #[rpc]
    fn add(&mut self, ctx: &Context<Self>, element: u64) {
        self.merge(ctx, &BTreeSet::from([element]));
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }

    /// A message between nodes. Duplicates are acknowledged again, because the first acknowledgement may have been
    /// lost.
    #[message]
    fn gossip(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        self.merge(ctx, elements);
        // The sender has these values.
        self.have(ctx, elements);
        ctx.peer(ctx.sender()).have(elements);
    }

    /// The acknowledgement. It contains the values, not the number of a message, so it is valid whenever and however
    /// often it arrives.
    #[message]
    fn have(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        if let Some(unconfirmed) = self.unconfirmed.get_mut(ctx.sender()) {
            unconfirmed.retain(|element| !elements.contains(element));
        }
    }

    /// The jitter keeps nodes from sending at the same time, and thus the same values.
    #[every(200ms, jitter = 100ms)]
    fn spread(&self, ctx: &Context<Self>) {
        for (node, elements) in &self.unconfirmed {
            if !elements.is_empty() {
                ctx.peer(node).gossip(elements);
            }
        }
    }

    /// Adds values, and schedules new ones for the other nodes.
    fn merge(&mut self, ctx: &Context<Self>, elements: &BTreeSet<u64>) {
        let new: Vec<u64> = elements.difference(&self.elements).copied().collect();
        for node in ctx.others() {
            self.unconfirmed.entry(node.clone()).or_default().extend(&new);
        }
        self.elements.extend(new);
    }
}

fn main() -> Result<()> {
    maelstrom::run::<GSet>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{
        Bounds, Simulation,
        nemesis::{Nemesis, Targets},
        workload,
    };
    use test_support::soak::{Soak, some_seeds};

    use super::*;

    const ROUND: Duration = Duration::from_millis(300);

    #[test]
    fn merge_is_idempotent_commutative_and_associative() {
        let kit = TestNode::<GSet>::new("n1", ["n1", "n2"]);
        let sets = [BTreeSet::from([1, 2]), BTreeSet::from([2, 3]), BTreeSet::from([4])];
        for order in [[0, 1, 2, 0], [2, 1, 0, 0], [1, 0, 1, 2]] {
            let mut node = GSet::default();
            for k in order {
                node.gossip(&kit.context("n2"), &sets[k]);
            }
            assert_eq!(node.read(), &BTreeSet::from([1, 2, 3, 4]));
        }
    }

    #[test]
    fn values_are_not_sent_back_to_their_sender() {
        let kit = TestNode::<GSet>::new("n1", ["n1", "n2", "n3"]);
        let mut node = GSet::default();
        node.gossip(&kit.context("n2"), &BTreeSet::from([7]));
        assert!(node.unconfirmed["n2"].is_empty());
        assert_eq!(node.unconfirmed["n3"], BTreeSet::from([7]));
    }

    #[test]
    fn values_are_sent_until_they_are_acknowledged() {
        let mut node = TestNode::<GSet>::new("n1", ["n1", "n2"]);
        for element in [1, 2] {
            assert_eq!(
                node.request(json!({"type": "add", "element": element})).unwrap(),
                json!({"type": "add_ok"})
            );
        }
        let sent = |node: &mut TestNode<GSet>| {
            node.advance(ROUND);
            node.sent().into_iter().map(|message| message.body.payload).collect::<Vec<_>>()
        };
        assert_eq!(sent(&mut node), [json!({"type": "gossip", "elements": [1, 2]})]);
        node.send("n2", json!({"type": "have", "elements": [1]}));
        assert_eq!(sent(&mut node), [json!({"type": "gossip", "elements": [2]})]);
        node.send("n2", json!({"type": "have", "elements": [2]}));
        assert!(sent(&mut node).is_empty());
        let read = node.request(json!({"type": "read"})).unwrap();
        assert_eq!(read, json!({"type": "read_ok", "value": [1, 2]}));
    }

    #[test]
    fn duplicate_values_are_acknowledged_again() {
        let mut node = TestNode::<GSet>::new("n1", ["n1", "n2"]);
        for _ in 0..2 {
            node.send("n2", json!({"type": "gossip", "elements": [5]}));
            let sent = node.sent();
            assert_eq!(sent.len(), 1);
            assert_eq!(sent[0].dest, "n2");
            assert_eq!(sent[0].body.payload, json!({"type": "have", "elements": [5]}));
        }
    }

    fn simulation() -> Simulation<GSet> {
        Simulation::<GSet>::new(workload::GSet)
            .latency(Duration::from_millis(50))
            .rate(10.0)
            .time_limit(Duration::from_secs(8))
    }

    #[test]
    fn it_tolerates_partitions_and_lost_duplicated_and_reordered_messages() {
        simulation()
            .nemesis(Nemesis::partitions().interval(Duration::from_secs(3)))
            .nemesis(Nemesis::loss().interval(Duration::from_secs(4)))
            .nemesis(Nemesis::duplication().interval(Duration::from_secs(2)))
            .nemesis(Nemesis::reordering().interval(Duration::from_secs(2)))
            .seeds(some_seeds(100))
            .run()
            .assert_valid();
    }

    #[test]
    fn it_tolerates_pauses_one_way_partitions_and_slow_links() {
        simulation()
            .nemesis(Nemesis::pauses().targets(Targets::Majority).interval(Duration::from_secs(2)))
            .nemesis(Nemesis::one_way_partitions().interval(Duration::from_secs(3)))
            .nemesis(Nemesis::slow_links().interval(Duration::from_secs(4)))
            .seeds(0..30)
            .run()
            .assert_valid();
    }

    #[test]
    fn a_crashed_node_loses_values_that_it_has_not_sent() {
        let killed = simulation().nemesis(Nemesis::kills().interval(Duration::from_secs(1)));
        let report = killed.rate(50.0).seeds(0..20).run();
        let explanations =
            report.first_failure().expect("a kill comes between an add and its gossip").explanations();
        assert!(explanations[0].contains("was missing from the final read that process"), "{explanations:?}");
        assert!(
            explanations.iter().any(|text| text.contains("was killed and stayed down from")),
            "{explanations:?}"
        );
    }

    #[test]
    fn elements_reach_all_nodes_in_every_order() {
        Simulation::<GSet>::without_model()
            .nodes(2)
            .scenario(async |cluster| Ok(cluster.client("n0").add(1).await?))
            .scenario(async |cluster| Ok(cluster.client("n1").add(2).await?))
            .eventually("all nodes have all elements", |nodes| {
                nodes.iter().all(|node| node.elements.len() == 2)
            })
            .every_order(Bounds::default().timers(2).losses(1).duplicates(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<GSet>::new(workload::GSet);
        Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
    }
}
