//! The methods that `Gossip` has for each ready type.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{
    Gossip,
    gossip::{Counter, GrowCounter, Max, Min, OrMap, OrSet, Register},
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
