//! Tests of the methods that `Gossip` has for each built-in CRDT.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{
    Gossip,
    gossip::{AwMap, Counter, GrowCounter, Max, Merge, Min, OrMap, OrSet, Register},
    testing::TestNode,
};
use serde_json::{Value, json};

#[derive(Default)]
struct Everything {
    seen: Gossip<BTreeSet<u8>>,
    items: Gossip<OrSet<u8>>,
    stock: Gossip<OrMap<u8, Counter>>,
    table: Gossip<BTreeMap<u8, Register<u8>>>,
    owner: Gossip<Register<u8>>,
    total: Gossip<Counter>,
    visits: Gossip<GrowCounter>,
    highest: Gossip<Max<u8>>,
    lowest: Gossip<Min<u8>>,
}

#[maelstrom::node(gossip(seen, items, stock, table, owner, total, visits, highest, lowest))]
impl Everything {
    #[rpc(reply(state))]
    fn change(&mut self, key: u8) -> Value {
        self.seen.insert(key);
        self.seen.extend([0]);

        self.items.extend([key, 0]);
        self.items.insert(9);
        self.items.remove(&(key - 1));

        self.stock.entry(key).add(-2);
        self.stock.remove(&(key - 1));

        self.owner.set(0);
        self.table.entry(0).set(key);
        let stamp = self.table.set_all([(key, 7)], self.owner.stamp().cloned());
        self.owner.set_at(stamp, key);

        self.total.add(-1);
        self.visits.add(1);
        self.highest.record(key);
        self.lowest.record(key);

        json!([
            [*self.seen, *self.items],
            [*self.stock, *self.table],
            [*self.owner, *self.total, *self.visits, *self.highest, *self.lowest]
        ])
    }
}

#[test]
fn a_handler_changes_each_type_without_an_edit() {
    let mut node = TestNode::<Everything>::new("n1", ["n1"]);
    node.request(json!({"type": "change", "key": 1})).unwrap();

    assert_eq!(
        node.request(json!({"type": "change", "key": 2})).unwrap()["state"],
        json!([[[0, 1, 2], [0, 2, 9]], [{"2": -2}, {"0": 2, "1": 7, "2": 7}], [2, -2, 2, 2, 1]])
    );
}

#[derive(Default)]
struct Collections {
    set: Gossip<OrSet<u8>>,
    counts: Gossip<OrMap<u8, Counter>>,
    names: Gossip<AwMap<u8, Register<u8>>>,
}

#[maelstrom::node(gossip(set, counts, names))]
impl Collections {
    #[rpc]
    fn keep_even(&mut self) {
        for key in 1..9 {
            self.set.insert(key);
            self.counts.entry(key).add(key.into());
            self.names.entry(key).set(key);
        }

        self.set.retain(|element| element % 2 == 0);
        self.counts.retain(|_, count| count.value() % 2 == 0);
        self.names.retain(|key, _| key % 2 == 0);
    }

    #[rpc]
    fn clear(&mut self) {
        self.set.clear();
        self.counts.clear();
        self.names.clear();
    }

    #[rpc(reply(counts))]
    fn counts(&self) -> &OrMap<u8, Counter> {
        &self.counts
    }

    #[rpc(reply(set))]
    fn set(&self) -> &OrSet<u8> {
        &self.set
    }

    #[rpc(reply(names))]
    fn names(&self) -> &AwMap<u8, Register<u8>> {
        &self.names
    }
}

#[test]
fn a_typed_client_reads_what_retain_and_clear_have_left() {
    TestNode::<Collections>::new("n1", ["n1"]).run(async |node| {
        node.keep_even().await.unwrap();
        assert!(node.set().await.unwrap().range(3..8).eq(&[4, 6]));
        assert!(node.counts().await.unwrap().range(3..8).map(|(_, count)| count.value()).eq([4, 6]));
        assert!(node.names().await.unwrap().range(3..8).filter_map(|(_, name)| name.get()).eq(&[4, 6]));

        node.clear().await.unwrap();
        assert!(node.set().await.unwrap().is_empty());
        assert!(node.counts().await.unwrap().is_empty());
        assert!(node.names().await.unwrap().is_empty());
    });
}

#[test]
fn a_reply_has_no_deltas_that_would_count_twice() {
    TestNode::<Collections>::new("n1", ["n1"]).run(async |node| {
        node.keep_even().await.unwrap();
        let counts = node.counts().await.unwrap();

        assert_eq!((counts.deltas().count(), counts.get(&2).unwrap().deltas().count()), (0, 0));
    });
}
