//! Gossip Glomers 3c, fault-tolerant broadcast: values also reach nodes that were partitioned from their sender.
//!
//! New since 3b: a partition drops messages, so sending a value once is not enough. Instead each node sends all values
//! that it has to all others, every 300 ms. The first round after the partition heals delivers whatever is missing.
//! Receiving a value twice, or late, does no harm: a union of sets is the same in any order.
//!
//! Messages grow with the number of values. `hardened/broadcast` sends each node only what it lacks.

use std::collections::BTreeSet;

use maelstrom::{Context, Result};

#[derive(Debug, Default)]
pub(crate) struct Broadcast {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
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

    #[message]
    fn gossip(&mut self, seen: &BTreeSet<u64>) {
        self.seen.extend(seen);
    }

    #[every(300ms)]
    fn send_gossip(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).gossip(&self.seen);
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Broadcast>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{Bounds, Simulation, nemesis::Nemesis, workload};

    use super::Broadcast;

    #[test]
    fn all_values_are_sent_in_every_round() {
        let mut node = TestNode::<Broadcast>::new("n1", ["n1", "n2"]);
        node.request(json!({"type": "broadcast", "message": 7})).unwrap();
        node.send("n2", json!({"type": "gossip", "seen": [8]}));
        for _ in 0..2 {
            node.advance(Duration::from_millis(300));
            assert_eq!(node.sent()[0].body.payload, json!({"type": "gossip", "seen": [7, 8]}));
        }
    }

    #[test]
    fn partitions_lose_no_value() {
        Simulation::<Broadcast>::new(workload::Broadcast)
            .rate(10.0)
            .time_limit(Duration::from_secs(20))
            .nemesis(Nemesis::partitions())
            .seeds(0..20)
            .run()
            .assert_valid();
    }

    #[test]
    fn values_reach_all_nodes_in_every_order() {
        Simulation::<Broadcast>::without_model()
            .nodes(3)
            .scenario(async |cluster| Ok(cluster.client("n0").broadcast(1).await?))
            .scenario(async |cluster| Ok(cluster.client("n1").broadcast(2).await?))
            .eventually("all nodes have all values", |nodes| nodes.iter().all(|node| node.seen.len() == 2))
            .every_order(Bounds::default().timers(1).losses(1))
            .assert_valid();
    }
}
