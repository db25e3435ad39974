//! Gossip Glomers 3a, single-node broadcast: clients `broadcast` values, and `read` all of them.
//!
//! Unlike echo, this node has state. A handler that changes it takes `&mut self`; handlers run one after another, so
//! a read sees every value that was acknowledged before it.

use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub(crate) struct Broadcast {
    seen: BTreeSet<u64>,
}

#[maelstrom::node]
impl Broadcast {
    /// Maelstrom proposes neighbours. A single node has none, so this only replies `topology_ok`.
    #[rpc]
    fn topology(&mut self) {}

    #[rpc]
    fn broadcast(&mut self, message: u64) {
        self.seen.insert(message);
    }

    /// Replies `{"type": "read_ok", "messages": [1, 2, 3]}`. The set is encoded in place, not cloned.
    #[rpc(reply(messages))]
    fn read(&self) -> &BTreeSet<u64> {
        &self.seen
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Broadcast>()
}

#[cfg(test)]
mod tests {
    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{Bounds, Simulation, TestCluster, workload};

    use super::Broadcast;

    #[test]
    fn a_read_returns_each_value_once() {
        let mut node = TestNode::<Broadcast>::new("n1", ["n1"]);
        for message in [3, 1, 3] {
            let reply = node.request(json!({"type": "broadcast", "message": message})).unwrap();
            assert_eq!(reply, json!({"type": "broadcast_ok"}));
        }
        let reply = node.request(json!({"type": "read"})).unwrap();
        assert_eq!(reply, json!({"type": "read_ok", "messages": [1, 3]}));
    }

    #[test]
    fn a_topology_is_acknowledged_and_ignored() {
        let mut node = TestNode::<Broadcast>::new("n1", ["n1", "n2"]);
        let reply = node.request(json!({"type": "topology", "topology": {"n1": ["n2"]}})).unwrap();
        assert_eq!(reply, json!({"type": "topology_ok"}));

        node.request(json!({"type": "broadcast", "message": 1})).unwrap();
        assert_eq!(node.sent(), []);
    }

    #[test]
    fn a_simulated_node_is_valid() {
        let simulation = Simulation::<Broadcast>::new(workload::Broadcast);
        simulation.nodes(1).rate(10.0).seeds(0..10).run().assert_valid();
    }

    #[test]
    fn acknowledged_values_are_read_in_every_order() {
        let client = |message: u64| {
            async move |cluster: TestCluster<Broadcast>| {
                let client = cluster.client("n0");
                client.broadcast(message).await?;
                assert!(client.read().await?.contains(&message));
                Ok(())
            }
        };
        Simulation::<Broadcast>::without_model()
            .nodes(1)
            .scenario(client(1))
            .scenario(client(2))
            .every_order(Bounds::default())
            .assert_valid();
    }
}
