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
//! A part of a set is a set, too. So `gossip(elements)` sends each peer only the values that it is not known to have.
//!
//! The example tolerates partitions, lost, duplicated, reordered and slow messages, and pauses. A node that crashes gets
//! everything back, except for an acknowledged value that it had not sent yet. `gossip(elements(durable))` keeps that too.

use std::collections::BTreeSet;

use maelstrom::{Gossip, Result};

#[derive(Debug, Default, Hash)]
struct GSet {
    elements: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(elements))]
impl GSet {
    #[rpc]
    fn add(&mut self, element: u64) {
        self.elements.insert(element);
    }

    #[rpc(reply(value))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.elements
    }
}

fn main() -> Result<()> {
    maelstrom::run::<GSet>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom_workbench::{
        Bounds, Simulation,
        nemesis::{Nemesis, Targets},
        workload,
    };
    use test_support::soak::{Soak, some_seeds};

    use super::*;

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
    #[ignore = "takes minutes; run by .ci/soak"]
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
