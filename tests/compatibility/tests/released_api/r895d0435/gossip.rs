//! The options of `gossip(…)`, and what `#[derive(Merge)]` generates.

use std::{collections::BTreeSet, time::Duration};

use ::maelstrom as renamed;
use maelstrom::{
    Gossip,
    gossip::{Edit, Max, Merge, Peers},
    testing::{TestNode, json},
};

#[derive(Debug, Default, Merge)]
pub struct Shop {
    items: BTreeSet<u64>,
    best_sale: Max<u64>,
}

#[derive(Debug, Default, Merge)]
#[merge(crate = renamed)]
pub struct Wrapper<T> {
    inner: T,
}

fn sell(mut shop: Edit<'_, Shop>, wrapper: Edit<'_, Wrapper<Max<u64>>>) {
    ShopEdit::items(shop.by_ref()).insert(1);
    shop.best_sale().record(2);
    wrapper.inner().record(3);
}

fn variants(delta: ShopDelta) {
    match delta {
        ShopDelta::Items(item) => drop::<u64>(item),
        ShopDelta::BestSale(sale) => drop::<u64>(sale),
    }
}

#[derive(Debug, Default)]
pub struct Store {
    shop: Gossip<Shop>,
    plain: Gossip<BTreeSet<u64>>,
    changes: Vec<ShopDelta>,
}

#[maelstrom::node(gossip(
    plain,
    shop(
        durable,
        same_role,
        interval = 50ms,
        timeout = self.patience(),
        peers = Peers::All,
        on_change = changed,
        message_bytes = 1024,
        buffer_bytes = 1 << 20,
    )
))]
impl Store {
    #[rpc]
    fn stock(&mut self, item: u64) {
        self.shop.edit().items().insert(item);
    }

    #[event]
    fn changed(&mut self, deltas: Vec<ShopDelta>) {
        self.changes.extend(deltas);
    }

    fn patience(&self) -> Duration {
        Duration::from_secs(2)
    }
}

#[test]
fn deltas_are_read_from_the_same_message() {
    let mut node = TestNode::<Store>::new("n1", ["n1", "n2"]);
    let deltas = json!([{"items": 4}, {"best_sale": 15}]);

    node.send("n2", json!({"type": "shop.gossip", "link": [81723, null, 2, 0, ""], "batch": [31, deltas]}));
    node.advance(Duration::from_secs(1));

    assert_eq!(node.state().shop.items, BTreeSet::from([4]));
    assert_eq!(json!(node.state().changes), deltas);

    let sent = node.sent();
    let answer = sent.iter().find(|message| message.body.payload["acks"] == json!([31])).unwrap();
    assert_eq!(answer.body.payload["type"], "shop.gossip");
    assert_eq!(answer.body.payload["link"][1], 81723);
}

#[test]
fn deltas_are_sent_in_the_same_message() {
    let mut node = TestNode::<Store>::new("n1", ["n1", "n2"]);
    node.send("n2", json!({"type": "shop.gossip", "link": [81723, null, 0, 0, ""], "has": []}));

    node.request(json!({"type": "stock", "item": 7})).unwrap();
    node.advance(Duration::from_secs(1));

    let sent = node.sent();
    let batch =
        sent.iter().find(|message| message.body.payload["batch"][1] == json!([{"items": 7}])).unwrap();
    assert_eq!(batch.body.payload["type"], "shop.gossip");
}
