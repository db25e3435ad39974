//! Gossip Glomers 3b, multi-node broadcast: a value that one node receives reaches all nodes.
//!
//! New since 3a: the node that receives a value from a client sends it to all others. As long as the network loses
//! nothing, every node has it one hop later. Maelstrom's topology is a proposal, and sending directly needs none.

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

    /// `ctx.peers(…)` has a method for each `#[message]` of this node, and sends it to several nodes.
    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.peers(ctx.others()).gossip(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    /// From node to node: unlike an `#[rpc]`, a `#[message]` has no reply.
    #[message]
    fn gossip(&mut self, message: u64) {
        self.seen.insert(message);
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Broadcast>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{Bounds, Simulation, checker::Verdict, nemesis::Nemesis, workload};

    use super::Broadcast;

    #[test]
    fn a_value_from_a_client_is_sent_to_all_others_and_one_from_a_node_to_none() {
        let mut node = TestNode::<Broadcast>::new("n1", ["n1", "n2", "n3"]);
        node.request(json!({"type": "broadcast", "message": 7})).unwrap();
        let sent = node.sent();
        assert_eq!(sent.iter().map(|message| message.dest.as_str()).collect::<Vec<_>>(), ["n2", "n3"]);
        node.send("n2", json!({"type": "gossip", "message": 8}));
        assert!(node.sent().is_empty());
        assert_eq!(node.request(json!({"type": "read"})).unwrap()["messages"], json!([7, 8]));
    }

    fn simulation() -> Simulation<Broadcast> {
        Simulation::new(workload::Broadcast).rate(10.0).time_limit(Duration::from_secs(20))
    }

    #[test]
    fn a_simulated_cluster_is_valid() {
        simulation().seeds(0..10).run().assert_valid();
    }

    /// Why there is a challenge 3c.
    #[test]
    fn a_partition_loses_values() {
        let run = simulation().nemesis(Nemesis::partitions()).run_seed(0);
        assert_eq!(run.verdict(), Verdict::Invalid);
    }

    #[test]
    fn values_reach_all_nodes_in_every_order() {
        Simulation::<Broadcast>::without_model()
            .nodes(3)
            .scenario(async |cluster| Ok(cluster.client("n0").broadcast(1).await?))
            .scenario(async |cluster| Ok(cluster.client("n1").broadcast(2).await?))
            .eventually("all nodes have all values", |nodes| nodes.iter().all(|node| node.seen.len() == 2))
            .every_order(Bounds::default().duplicates(1))
            .assert_valid();
    }
}
