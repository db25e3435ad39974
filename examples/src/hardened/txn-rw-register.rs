//! Totally available transactions at read committed, after which all nodes agree in the end.
//!
//! - Adds to `6c-read-committed`: writes that a partition drops are sent again until they are acknowledged.
//! - Costs: a set of unacknowledged registers for each other node, up to 50 ms more until others see a write, and 40
//!   lines more.
//!
//! A node executes a transaction immediately, on its own replica: a handler returns before the next message is handled.
//! So there is nothing to wait for, also during a partition. Afterwards it sends the writes to the other nodes until
//! they are acknowledged.
//!
//! # Read committed
//!
//! No transaction aborts, and only the last write of a transaction to a register is sent, so there are no aborted or
//! intermediate reads. Also, information must not flow in a cycle, neither through writes alone (G0) nor through reads
//! as well (G1c). So every transaction that writes has a **timestamp**: a Lamport clock greater than all that the node
//! has seen, and the node's id. A register keeps the write with the greatest timestamp. Then everything that a
//! transaction has read or overwritten has a smaller timestamp than its own, and a cycle is impossible.
//!
//! Stronger guarantees do not hold. During a partition, nodes may read different values, and a transaction may see a
//! part of another's writes. (Section 5 of Bailis et al., *Highly Available Transactions*, lists what is possible in
//! addition.)
//!
//! A crashed node loses its clock and the writes that it has not sent. To survive a crash, store both, as in
//! `durable-counter`.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{Context, NodeId, Result};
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

/// A unique timestamp.
type Stamp = (u64, NodeId);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Register {
    stamp: Stamp,
    value: u64,
}

#[derive(Debug, Default)]
struct Registers {
    /// The greatest clock value that this node has seen.
    clock: u64,
    values: BTreeMap<u64, Register>,
    /// For each other node, the registers that this node has written, and that it may not have.
    untold: BTreeMap<NodeId, BTreeSet<u64>>,
}

#[maelstrom::node]
impl Registers {
    #[rpc(reply(txn))]
    fn txn(&mut self, ctx: &Context<Self>, mut txn: Vec<MicroOp>) -> Vec<MicroOp> {
        let stamp = (self.clock + 1, ctx.id().clone());
        for MicroOp(kind, key, value) in &mut txn {
            match (kind, *value) {
                (Kind::W, Some(value)) => self.write(ctx, *key, Register { stamp: stamp.clone(), value }),
                _ => *value = self.values.get(key).map(|register| register.value),
            }
        }
        txn
    }

    #[every(50ms)]
    fn tell(&self, ctx: &Context<Self>) {
        for (other, keys) in &self.untold {
            if !keys.is_empty() {
                let written = keys.iter().map(|key| (*key, self.values[key].clone())).collect();
                ctx.peer(other).written(written);
            }
        }
    }

    /// Writes of another node, or later ones to the same registers.
    #[message]
    fn written(&mut self, ctx: &Context<Self>, registers: Vec<(u64, Register)>) {
        let stamps = registers.iter().map(|(key, register)| (*key, register.stamp.clone())).collect();
        ctx.peer(ctx.sender()).known(stamps);
        for (key, register) in registers {
            self.clock = self.clock.max(register.stamp.0);
            if self.values.get(&key).is_none_or(|known| known.stamp < register.stamp) {
                self.values.insert(key, register);
            }
        }
    }

    /// The sender has received these writes. Later ones still have to be sent.
    #[message]
    fn known(&mut self, ctx: &Context<Self>, stamps: Vec<(u64, Stamp)>) {
        let Some(untold) = self.untold.get_mut(ctx.sender()) else { return };
        for (key, stamp) in stamps {
            if self.values.get(&key).is_some_and(|register| register.stamp == stamp) {
                untold.remove(&key);
            }
        }
    }
}

impl Registers {
    fn write(&mut self, ctx: &Context<Self>, key: u64, register: Register) {
        self.clock = register.stamp.0;
        self.values.insert(key, register);
        for other in ctx.others() {
            self.untold.entry(other.clone()).or_default().insert(key);
        }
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
    fn only_last_writes_are_sent_until_they_are_acknowledged() {
        let mut node = TestNode::<Registers>::new("n0", ["n0", "n1"]);
        txn(&mut node, json!([["w", 1, 5], ["w", 1, 6]]));
        let written = json!({"type": "written", "registers": [[1, {"stamp": [1, "n0"], "value": 6}]]});
        for _ in 0..2 {
            node.advance(Duration::from_millis(50));
            assert_eq!(node.sent().remove(0).body.payload, written);
        }
        node.send("n1", json!({"type": "known", "stamps": [[1, [1, "n0"]]]}));
        node.advance(Duration::from_secs(1));
        assert!(node.sent().is_empty());
    }

    #[test]
    fn the_greatest_timestamp_wins_and_later_transactions_have_greater_ones() {
        let mut node = TestNode::<Registers>::new("n0", ["n0", "n1"]);
        txn(&mut node, json!([["w", 1, 5]]));
        let from_n1 = |clock: u64, value: u64| json!({"type": "written", "registers": [[1, {"stamp": [clock, "n1"], "value": value}]]});
        node.send("n1", from_n1(7, 70));
        node.send("n1", from_n1(6, 60));
        assert_eq!(txn(&mut node, json!([["r", 1, null], ["w", 1, 8]])), json!([["r", 1, 70], ["w", 1, 8]]));
        assert_eq!(node.state().values[&1].stamp, (8, "n0".into()));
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
    fn all_nodes_agree_in_every_order() {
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
            .eventually("all nodes have the same values", |nodes| nodes[0].values == nodes[1].values)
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
