//! Gossip Glomers 6c, totally available transactions at read committed.
//!
//! New since 6b: a Lamport clock in place of ULIDs. A transaction's timestamp is greater than all that its node has seen.
//!
//! Read committed prohibits three more anomalies. Reads of aborted transactions (G1a): none aborts. Intermediate reads
//! (G1b): only a transaction's last write to a register is stored and sent. Cycles of information (G1c): whatever a
//! transaction reads or overwrites has a smaller timestamp than its own.
//!
//! Writes that a partition drops are not sent again, and read committed does not ask for it. `hardened/txn-rw-register`
//! sends them until they are acknowledged.

use std::collections::BTreeMap;

use maelstrom::{Context, NodeId, Result};

/// `["r", register, null]` or `["w", register, value]`.
type Operation = (char, u64, Option<u64>);
/// A Lamport clock's time, and the node, so that no two transactions have the same timestamp.
type Timestamp = (u64, NodeId);

#[derive(Debug, Default)]
pub(crate) struct Registers {
    /// The greatest time that this node has seen.
    clock: u64,
    /// The last write to each register: its timestamp and the value.
    values: BTreeMap<u64, (Timestamp, u64)>,
}

#[maelstrom::node]
impl Registers {
    #[rpc(reply(txn))]
    fn txn(&mut self, ctx: &Context<Self>, mut txn: Vec<Operation>) -> Vec<Operation> {
        let mut writes = BTreeMap::new();
        for (_, register, value) in &mut txn {
            if let Some(written) = value {
                writes.insert(*register, *written);
            } else {
                let stored = self.values.get(register).map(|(_, value)| value);
                *value = writes.get(register).or(stored).copied();
            }
        }
        let timestamp = (self.clock + 1, ctx.id().clone());
        self.write(&timestamp, &writes);
        ctx.peers(ctx.others()).write(&timestamp, &writes);
        txn
    }

    #[message]
    fn write(&mut self, timestamp: &Timestamp, writes: &BTreeMap<u64, u64>) {
        self.clock = self.clock.max(timestamp.0);
        for (register, value) in writes {
            let write = (timestamp.clone(), *value);
            let last = self.values.entry(*register).or_insert_with(|| write.clone());
            *last = write.max(last.clone());
        }
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Registers>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{
        Bounds, Simulation, TestCluster, checker::RequiredAvailability, nemesis::Nemesis,
        workload::TxnRwRegister,
    };

    use super::Registers;

    #[test]
    fn a_transaction_is_later_than_what_its_node_has_seen_and_sends_its_last_writes() {
        let mut node = TestNode::<Registers>::new("n1", ["n1", "n2"]);
        node.send("n2", json!({"type": "write", "timestamp": [7, "n2"], "writes": {"1": 5}}));
        let txn = json!([["r", 1, null], ["w", 1, 6], ["w", 1, 7]]);
        let reply = node.request(json!({"type": "txn", "txn": txn})).unwrap();
        assert_eq!(reply["txn"], json!([["r", 1, 5], ["w", 1, 6], ["w", 1, 7]]));
        let write = json!({"type": "write", "timestamp": [8, "n1"], "writes": {"1": 7}});
        assert_eq!(node.sent()[0].body.payload, write);
    }

    /// Clocks may be wrong, as a Lamport clock does not depend on them.
    #[test]
    fn it_is_read_committed_and_always_available() {
        let every = Duration::from_secs(3);
        Simulation::<Registers>::new(TxnRwRegister::default())
            .nodes(2)
            .clients_per_node(2)
            .rate(200.0)
            .time_limit(Duration::from_secs(10))
            .nemeses([Nemesis::partitions().interval(every), Nemesis::wrong_clocks().interval(every)])
            .consistency_models("read-committed")
            .availability(RequiredAvailability::Total)
            .seeds(0..10)
            .run()
            .assert_valid();
    }

    #[test]
    fn all_nodes_agree_in_every_order() {
        let write = |node: &'static str, value: u64| {
            async move |cluster: TestCluster<Registers>| {
                cluster.client(node).txn(vec![('w', 1, Some(value)), ('w', 2, Some(value))]).await?;
                Ok(())
            }
        };
        Simulation::<Registers>::without_model()
            .nodes(2)
            .scenario(write("n0", 1))
            .scenario(write("n1", 2))
            .eventually("all nodes have the same values", |nodes| nodes[0].values == nodes[1].values)
            .every_order(Bounds::default().duplicates(1))
            .assert_valid();
    }
}
