//! Gossip Glomers 3b to 3e, by annotation: the node declares a set, and the runtime makes it converge.
//!
//! The numbered solutions and `hardened/broadcast` show how that works. The default options make one node a hub, which sends
//! what is new every 150 ms.

use std::collections::BTreeSet;

use maelstrom::{Gossip, Result};

#[derive(Debug, Default)]
pub(crate) struct Broadcast {
    seen: Gossip<BTreeSet<u64>>,
}

#[maelstrom::node(gossip(seen))]
impl Broadcast {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Broadcast>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload};
    use test_support::soak::Soak;

    use super::Broadcast;

    fn simulation() -> Simulation<Broadcast> {
        Simulation::<Broadcast>::new(workload::Broadcast).converges(|node| node.seen.clone())
    }

    /// The settings of 3d and 3e, with the stricter bound on messages.
    #[test]
    fn a_value_costs_few_messages_and_bytes() {
        let big = simulation().nodes(25).rate(100.0).latency(Duration::from_millis(100));
        let report =
            big.time_limit(Duration::from_secs(20)).falls_silent(Duration::from_secs(5)).seeds(0..1).run();
        report.assert_valid();

        // Half of the operations are reads.
        assert!(report.bytes().per_operation().unwrap() < 1_000.0 / 2.0);
        assert!(report.runs()[0].messages_per_operation().unwrap() < 20.0);
    }

    #[test]
    fn values_reach_all_nodes_in_every_order() {
        simulation().nodes(3).every_order(Bounds::default().operations(2).losses(1)).assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        Soak::new(simulation()).without([Nemesis::kills()]).assert_never_invalid();
    }
}
