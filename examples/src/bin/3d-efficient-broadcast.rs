//! Gossip Glomers 3d, efficient broadcast: 25 nodes with a latency of 100 ms, less than 30 messages per operation, and
//! values everywhere within 400 ms in the median.
//!
//! New since 3c: one mechanism for new values, and another for lost ones.
//!
//! - **Direct mail**: a new value is sent to all others at once, as in 3b. It takes one hop and 24 messages; as half of
//!   the operations are broadcasts, that is 12 per operation.
//! - **Anti-entropy**: every 500 ms each node sends all values that it has to one other node, chosen at random. What a
//!   partition has dropped spreads from node to node that way, for less than 1 message per operation.
//!
//! Source of both terms: Demers et al., Epidemic Algorithms for Replicated Database Maintenance, 1987.

use std::collections::BTreeSet;

use maelstrom::{Context, Result, rand::seq::IteratorRandom};

#[derive(Debug, Default)]
pub(crate) struct Broadcast {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Broadcast {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, ctx: &Context<Self>, message: u64) {
        self.seen.insert(message);
        ctx.peers(ctx.others()).gossip(&BTreeSet::from([message]));
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    #[message]
    fn gossip(&mut self, values: &BTreeSet<u64>) {
        self.seen.extend(values);
    }

    #[every(500ms)]
    fn repair(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others().choose(&mut ctx.rng())).gossip(&self.seen);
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
    fn a_new_value_goes_to_all_at_once_and_all_values_to_one_node_later() {
        let mut node = TestNode::<Broadcast>::new("n1", ["n1", "n2", "n3"]);
        node.send("n2", json!({"type": "gossip", "values": [1]}));
        node.request(json!({"type": "broadcast", "message": 2})).unwrap();
        let sent = node.sent();
        assert_eq!(sent.len(), 2);
        assert!(sent.iter().all(|message| message.body.payload["values"] == json!([2])));
        node.advance(Duration::from_millis(500));
        let sent = node.sent();
        assert_eq!(sent.len(), 1);
        assert_eq!(sent[0].body.payload["values"], json!([1, 2]));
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
