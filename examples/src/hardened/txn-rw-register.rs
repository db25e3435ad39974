//! Totally available transactions at read committed, after which all nodes agree in the end.
//!
//! - Adds to `6c-read-committed`: writes that a partition drops are sent again until they are acknowledged.
//! - Costs: up to 300 ms more until others see a write.
//!
//! A node executes a transaction immediately, on its own replica: a handler returns before the next message is handled.
//! So there is nothing to wait for, also during a partition. Afterwards gossip brings the writes to the other nodes.
//!
//! # Read committed
//!
//! No transaction aborts, and only the last write of a transaction to a register is sent, so there are no aborted or
//! intermediate reads. Also, information must not flow in a cycle, neither through writes alone (G0) nor through reads
//! as well (G1c). So every transaction that writes has a **timestamp**: a unique one, which is greater than those
//! of all that it has read or overwritten. A register keeps the write with the greatest timestamp. Then information flows only
//! towards greater timestamps, and a cycle is impossible.
//!
//! Stronger guarantees do not hold. During a partition, nodes may read different values, and a transaction may see a
//! part of another's writes. (Section 5 of Bailis et al., *Highly Available Transactions*, lists what is possible in
//! addition.)
//!
//! A crashed node loses the writes that it has not sent. `gossip(values(durable))` would keep them.

use std::collections::BTreeMap;

use maelstrom::{Gossip, Result, gossip::Register};
use serde::{Deserialize, Serialize};

/// `["r", key, null]` or `["w", key, value]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct MicroOp(Kind, u64, Option<u64>);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    R,
    W,
}

#[derive(Debug, Default, Hash)]
struct Registers {
    values: Gossip<BTreeMap<u64, Register<u64>>>,
}

#[maelstrom::node(gossip(values))]
impl Registers {
    #[rpc(reply(txn))]
    fn txn(&mut self, mut txn: Vec<MicroOp>) -> Vec<MicroOp> {
        let mut writes = BTreeMap::new();
        let mut read_stamps = Vec::new();

        for MicroOp(kind, key, value) in &mut txn {
            if let (Kind::W, Some(value)) = (kind, *value) {
                writes.insert(*key, value);
                continue;
            }

            let register = self.values.get(key);
            *value = writes.get(key).or_else(|| register?.get()).copied();
            read_stamps.extend(register.and_then(Register::stamp).cloned());
        }

        self.values.edit().set_all(writes, read_stamps);
        txn
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Registers>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use maelstrom::testing::{TestNode, Value, json};
    use maelstrom_workbench::{
        Bounds, Simulation, TestCluster,
        checker::{RequiredAvailability, Verdict},
        nemesis::Nemesis,
        workload::TxnRwRegister,
    };
    use test_support::soak::{Soak, some_seeds};

    use super::*;

    fn txn(node: &mut TestNode<Registers>, txn: Value) -> Value {
        node.request(json!({"type": "txn", "txn": txn})).unwrap()["txn"].clone()
    }

    #[test]
    fn a_transaction_reads_earlier_writes_and_its_own() {
        let mut node = TestNode::<Registers>::new("n0", ["n0", "n1"]);
        let done = txn(&mut node, json!([["r", 1, null], ["w", 1, 5], ["r", 1, null], ["w", 1, 6]]));
        assert_eq!(done, json!([["r", 1, null], ["w", 1, 5], ["r", 1, 5], ["w", 1, 6]]));
        assert_eq!(txn(&mut node, json!([["r", 1, null]])), json!([["r", 1, 6]]));
    }

    #[test]
    fn a_transaction_is_later_than_what_it_has_read_or_overwritten() {
        let mut node = TestNode::<Registers>::new("n0", ["n0", "n1"]);
        let stamp = |node: &TestNode<Registers>, key| node.state().values[&key].stamp().cloned().unwrap();

        // The clock stands still.
        txn(&mut node, json!([["w", 1, 5]]));
        let first = stamp(&node, 1);
        txn(&mut node, json!([["w", 1, 6]]));
        txn(&mut node, json!([["r", 1, null], ["w", 2, 7], ["w", 3, 8]]));

        assert!(first < stamp(&node, 1) && stamp(&node, 1) < stamp(&node, 2));
        assert_eq!(stamp(&node, 2), stamp(&node, 3));
    }

    /// The criteria of Gossip Glomers, and in addition lost, duplicated and reordered messages.
    #[test]
    fn it_is_read_committed_and_always_available() {
        let seconds = Duration::from_secs;
        let faults = [
            Nemesis::partitions().interval(seconds(4)),
            Nemesis::loss().interval(seconds(3)),
            Nemesis::duplication().interval(seconds(3)),
            Nemesis::reordering().interval(seconds(3)),
        ];
        for (nodes, latency, nemeses) in [(2, 0, &faults[..1]), (5, 20, &faults[..])] {
            Simulation::<Registers>::new(TxnRwRegister::default())
                .nodes(nodes)
                .clients_per_node(2)
                .latency(Duration::from_millis(latency))
                .rate(100.0)
                .time_limit(seconds(20))
                .nemeses(nemeses.iter().copied())
                .consistency_models("read-committed")
                .availability(RequiredAvailability::Total)
                .seeds(some_seeds(10))
                .run()
                .assert_valid();
        }
    }

    #[test]
    fn it_is_not_stronger_than_read_committed() {
        let report = Simulation::<Registers>::new(TxnRwRegister::default())
            .nodes(2)
            .clients_per_node(2)
            .rate(100.0)
            .time_limit(Duration::from_secs(20))
            .nemesis(Nemesis::partitions().interval(Duration::from_secs(4)))
            .consistency_models("snapshot-isolation")
            .seeds(0..5)
            .run();
        assert_eq!(report.verdict(), Verdict::Invalid);
    }

    #[test]
    #[ignore = "run by `cargo deep-tests`"]
    fn deep_all_nodes_agree_in_every_order() {
        let write = |node: &'static str, value: u64| {
            async move |cluster: TestCluster<Registers>| {
                let write = |key| MicroOp(Kind::W, key, Some(value));
                cluster.client(node).txn(vec![write(1), write(2)]).await?;
                Ok(())
            }
        };
        Simulation::<Registers>::without_model()
            .nodes(2)
            .scenario(write("n0", 1))
            .scenario(write("n1", 2))
            .eventually("all nodes have the same values", |nodes| *nodes[0].values == *nodes[1].values)
            .every_order(Bounds::default().timers(2).losses(1).duplicates(1))
            .assert_valid();
    }

    #[test]
    fn no_short_random_run_is_invalid() {
        let simulation =
            Simulation::<Registers>::new(TxnRwRegister::default()).consistency_models("read-committed");
        Soak::new(simulation).without([Nemesis::kills()]).assert_never_invalid();
    }
}
