//! A counter that every node can increment and decrement without coordination.
//!
//! This is for Maelstrom's workload `pn-counter`, which is not one of fly.io's challenges.
//!
//! As in `g-set`, each node has a replica of the state, and replicas are merged. A single number cannot be merged: the
//! sum of two replicas counts common increments twice, and the maximum loses increments that only one of them has. So
//! a `Counter` has a share for each *replica*, which only that replica changes, and a merge keeps the later version of each
//! share. `durable-counter` does the same by hand.
//!
//! The example tolerates partitions, lost, duplicated, reordered and slow messages, and pauses. A node that restarts is a new
//! replica with a new share, so it can count at once. It loses only the adds that it had not sent yet, which
//! `gossip(counter(durable))` would keep.

use maelstrom::{Gossip, Result, gossip::Counter};

#[derive(Debug, Default, Hash)]
struct PnCounter {
    counter: Gossip<Counter>,
}

#[maelstrom::node(gossip(counter))]
impl PnCounter {
    #[rpc]
    fn add(&mut self, delta: i64) {
        self.counter.add(delta);
    }

    /// A counter is serialized as its value.
    #[rpc(reply(value))]
    fn read(&self) -> &Counter {
        &self.counter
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

    #[test]
    fn sums_may_exceed_64_bits() {
        let mut node = TestNode::<PnCounter>::new("n1", ["n1"]);
        for _ in 0..3 {
            node.request(json!({"type": "add", "delta": i64::MIN})).unwrap();
        }

        let value = serde_json::to_string(node.state().read()).unwrap();
        assert_eq!(value, (3 * i128::from(i64::MIN)).to_string());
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
    fn a_crashed_node_loses_adds_that_it_has_not_sent() {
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
    #[ignore = "takes minutes; run by .ci/soak"]
    fn adds_reach_all_nodes_once_in_every_order() {
        Simulation::<PnCounter>::without_model()
            .nodes(2)
            .scenario(async |cluster| Ok(cluster.client("n0").add(3).await?))
            .scenario(async |cluster| Ok(cluster.client("n1").add(-1).await?))
            .eventually("all nodes have the sum", |nodes| nodes.iter().all(|node| node.counter.value() == 2))
            .every_order(Bounds::default().timers(2).losses(1).duplicates(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation = Simulation::<PnCounter>::new(workload::PnCounter);
        Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
    }
}
