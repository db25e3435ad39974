//! Gossip Glomers 6b, totally available transactions at read uncommitted: every node replies, also during a partition.
//!
//! New since 6a: a node executes a transaction on its own copy of the registers, without waiting for anyone, and sends
//! the writes to the others afterwards.
//!
//! Read uncommitted prohibits dirty writes (G0): if two transactions write the same two registers, the same one has to
//! win in both, on every node. So all writes of a transaction have the same timestamp, a ULID, and the last write wins.
//!
//! ULIDs follow the nodes' clocks, which may differ. So a transaction can read a value that has a later timestamp than
//! its own, and then its own write to that register is lost: information flows in a cycle (G1c). 6c rules that out.

use std::collections::BTreeMap;

use maelstrom::{Context, Result, Ulid};

/// `["r", register, null]` or `["w", register, value]`.
type Operation = (char, u64, Option<u64>);

#[derive(Debug, Default)]
pub(crate) struct Registers {
    /// The last write to each register: its timestamp and the value.
    values: BTreeMap<u64, (Ulid, u64)>,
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
        let timestamp = ctx.ulid();
        self.write(timestamp, &writes);
        ctx.peers(ctx.others()).write(timestamp, &writes);
        txn
    }

    #[message]
    fn write(&mut self, timestamp: Ulid, writes: &BTreeMap<u64, u64>) {
        for (register, value) in writes {
            let last = self.values.entry(*register).or_default();
            *last = (*last).max((timestamp, *value));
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

    use super::*;

    #[test]
    fn the_last_write_wins_in_whatever_order_writes_arrive() {
        let (early, late) = (Ulid::from_parts(1, 0), Ulid::from_parts(2, 0));
        let mut node = Registers::default();
        node.write(late, &BTreeMap::from([(1, 20), (2, 20)]));
        node.write(early, &BTreeMap::from([(2, 10), (3, 10)]));
        assert_eq!(node.values, BTreeMap::from([(1, (late, 20)), (2, (late, 20)), (3, (early, 10))]));
    }

    /// Why this is not read committed. Maelstrom does not find it, as it can't see in which order writes took effect.
    #[test]
    fn a_write_can_lose_to_one_that_its_transaction_has_read() {
        let mut node = TestNode::<Registers>::new("n1", ["n1", "n2"]);
        let of_a_fast_clock = Ulid::from_parts((1 << 48) - 1, 0);
        node.send("n2", json!({"type": "write", "timestamp": of_a_fast_clock, "writes": {"1": 5}}));
        let mut txn = |txn| node.request(json!({"type": "txn", "txn": txn})).unwrap()["txn"].clone();
        assert_eq!(txn(json!([["r", 1, null], ["w", 1, 6]])), json!([["r", 1, 5], ["w", 1, 6]]));
        assert_eq!(txn(json!([["r", 1, null]])), json!([["r", 1, 5]]));
    }

    #[test]
    fn it_is_read_uncommitted_and_always_available() {
        Simulation::<Registers>::new(TxnRwRegister::default())
            .nodes(2)
            .clients_per_node(2)
            .rate(200.0)
            .time_limit(Duration::from_secs(10))
            .nemesis(Nemesis::partitions().interval(Duration::from_secs(3)))
            .consistency_models("read-uncommitted")
            .availability(RequiredAvailability::Total)
            .seeds(0..10)
            .run()
            .assert_valid();
    }

    #[test]
    fn the_same_transaction_wins_in_all_registers_in_every_order() {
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
            .always("there is no dirty write", |nodes| {
                nodes.iter().all(|node| node.values.get(&1) == node.values.get(&2))
            })
            .eventually("all nodes have the same values", |nodes| nodes[0].values == nodes[1].values)
            .every_order(Bounds::default().duplicates(1))
            .assert_valid();
    }
}
