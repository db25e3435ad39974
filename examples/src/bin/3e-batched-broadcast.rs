//! Gossip Glomers 3e, efficient broadcast, part II: less than 20 messages per operation, and values everywhere within a
//! second in the median.
//!
//! New since 3d: batching. A value has to reach 24 other nodes, so fewer messages means several values in one. Each node
//! collects the values of its clients for a second, and then sends them to all others. That is at most 25 · 24 messages
//! per second, or 6 per operation at 100 operations per second. The price is latency: a value waits for half a second on
//! average, and a second at most.
//!
//! `hardened/broadcast-fast` collects values on one node: 1.4 messages per operation, at half the latency.

use std::{collections::BTreeSet, mem};

use maelstrom::{Context, Result, rand::seq::IteratorRandom};

#[derive(Debug, Default)]
pub(crate) struct Broadcast {
    seen: BTreeSet<u64>,
    /// Values from this node's clients that were not sent yet.
    batch: Vec<u64>,
}

#[maelstrom::node]
impl Broadcast {
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
        self.batch.push(message);
    }

    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }

    /// The values are a list, since decoding a set would build a tree only to take it apart.
    #[message]
    fn gossip(&mut self, values: &[u64]) {
        self.seen.extend(values);
    }

    #[every(1s)]
    fn send_batch(&mut self, ctx: &Context<Self>) {
        if !self.batch.is_empty() {
            ctx.peers(ctx.others()).gossip(&mem::take(&mut self.batch));
        }
    }

    #[every(500ms)]
    fn repair(&self, ctx: &Context<Self>) {
        let values: Vec<u64> = self.seen.iter().copied().collect();
        ctx.peers(ctx.others().choose(&mut ctx.rng())).gossip(&values);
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
    fn values_share_a_message() {
        let mut node = TestNode::<Broadcast>::new("n1", ["n1", "n2", "n3", "n4"]);
        for message in [1, 2] {
            node.request(json!({"type": "broadcast", "message": message})).unwrap();
        }
        assert!(node.sent().is_empty());
        let mut messages_in = |time| {
            node.advance(Duration::from_millis(time));
            node.sent().len()
        };
        assert_eq!(messages_in(999), 1, "anti-entropy");
        assert_eq!(messages_in(1), 3 + 1, "the batch, and anti-entropy");
        assert_eq!(messages_in(1_000), 2, "anti-entropy: there is no new batch");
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
    fn the_nodes_converge_but_never_fall_silent() {
        let simulation = Simulation::<Broadcast>::new(workload::Broadcast).time_limit(Duration::from_secs(5));
        simulation.clone().converges(|node| node.seen.clone()).run().assert_valid();

        let run = simulation.falls_silent(Duration::from_secs(5)).run_seed(0);
        assert!(run.problems[0].text.contains("types: 50 `gossip`"), "{:?}", run.problems);
    }

    #[test]
    fn values_reach_all_nodes_in_every_order() {
        Simulation::<Broadcast>::without_model()
            .nodes(3)
            .scenario(async |cluster| Ok(cluster.client("n0").broadcast(1).await?))
            .scenario(async |cluster| Ok(cluster.client("n1").broadcast(2).await?))
            .eventually("all nodes have all values", |nodes| nodes.iter().all(|node| node.seen.len() == 2))
            .every_order(Bounds::default().timers(2).losses(1))
            .assert_valid();
    }
}
