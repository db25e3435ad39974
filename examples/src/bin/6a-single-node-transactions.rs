//! Gossip Glomers 6a, single-node transactions: a `txn` reads and writes several registers.
//!
//! Handlers run one after another, so a handler is a transaction: nothing else happens between its first operation and
//! its last.

use std::collections::BTreeMap;

/// `["r", register, null]` or `["w", register, value]`.
type Operation = (char, u64, Option<u64>);

#[derive(Debug, Default)]
pub(crate) struct Registers {
    values: BTreeMap<u64, u64>,
}

#[maelstrom::node]
impl Registers {
    /// Replies with the same operations, and in each read the value, or null if there is none.
    #[rpc(reply(txn))]
    fn txn(&mut self, mut txn: Vec<Operation>) -> Vec<Operation> {
        for (_, register, value) in &mut txn {
            if let Some(written) = value {
                self.values.insert(*register, *written);
            } else {
                *value = self.values.get(register).copied();
            }
        }
        txn
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Registers>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, json};
    use maelstrom_workbench::{
        Bounds, Simulation, TestCluster, checker::RequiredAvailability, workload::TxnRwRegister,
    };

    use super::Registers;

    #[test]
    fn a_transaction_reads_earlier_writes_and_its_own() {
        let mut node = TestNode::<Registers>::new("n1", ["n1"]);
        let mut txn = |txn| node.request(json!({"type": "txn", "txn": txn})).unwrap()["txn"].clone();
        assert_eq!(txn(json!([["r", 1, null], ["w", 1, 5]])), json!([["r", 1, null], ["w", 1, 5]]));
        assert_eq!(
            txn(json!([["r", 1, null], ["w", 1, 6], ["r", 1, null]])),
            json!([["r", 1, 5], ["w", 1, 6], ["r", 1, 6]])
        );
    }

    /// The challenge asks for read uncommitted. One node can do better: this is strict serializability, the default.
    #[test]
    fn a_simulated_node_is_valid() {
        Simulation::<Registers>::new(TxnRwRegister::default())
            .nodes(1)
            .clients_per_node(2)
            .rate(100.0)
            .time_limit(Duration::from_secs(10))
            .availability(RequiredAvailability::Total)
            .seeds(0..5)
            .run()
            .assert_valid();
    }

    #[test]
    fn a_transaction_reads_all_writes_of_another_or_none_in_every_order() {
        let write = |value: u64| {
            async move |cluster: TestCluster<Registers>| {
                cluster.client("n0").txn(vec![('w', 1, Some(value)), ('w', 2, Some(value))]).await?;
                let read = cluster.client("n0").txn(vec![('r', 1, None), ('r', 2, None)]).await?;
                assert_eq!(read[0].2, read[1].2);
                Ok(())
            }
        };
        Simulation::<Registers>::without_model()
            .nodes(1)
            .scenario(write(1))
            .scenario(write(2))
            .every_order(Bounds::default().kills(1))
            .assert_valid();
    }
}
