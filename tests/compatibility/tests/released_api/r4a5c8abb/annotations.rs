//! The annotations that are new in this release, and the bounds that the generated files can't name.

use std::cell::RefCell;

use maelstrom::{
    CallError, Context, Durable, DurableMap, Error, HandlerError, Result,
    storage::Key,
    testing::{TestNode, json},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

#[derive(Debug, Serialize, Deserialize)]
struct SoldOut;

impl HandlerError for SoldOut {}

impl From<SoldOut> for Error {
    fn from(_: SoldOut) -> Self {
        Error::precondition_failed("sold out")
    }
}

#[maelstrom::protocol(rename_all = "kebab-case")]
trait Prices {
    #[rpc(reply(unit_price))]
    fn price(&self, item_id: u64) -> u64;
}

#[derive(Default)]
struct Shop {
    stock: Durable<u64>,
    stock_at_start: u64,
}

#[maelstrom::node(
    durable(stock(rename = "left")),
    volatile(stock_at_start),
    rename_all = "camelCase",
    handlers(admin),
    protocols(Prices)
)]
impl Shop {
    #[loaded]
    fn remember(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.stock_at_start = *self.stock;
        Ok(())
    }

    #[rpc(typed_error, reply(items_left))]
    fn sell(&mut self, item_count: u64) -> Result<u64, CallError<SoldOut>> {
        *self.stock = self.stock.checked_sub(item_count).ok_or(SoldOut)?;
        Ok(*self.stock)
    }
}

#[maelstrom::handlers]
impl Prices for Shop {
    fn price(&self, item_id: u64) -> u64 {
        item_id
    }
}

mod admin {
    use super::Shop;

    #[maelstrom::handlers(rename_all = "SCREAMING_SNAKE_CASE")]
    impl Shop {
        #[rpc]
        fn restock(&mut self, item_count: u64) {
            *self.stock += item_count;
        }
    }
}

#[derive(Default)]
struct Shared<K, V> {
    last: RefCell<Durable<V>>,
    values: RefCell<DurableMap<K, V>>,
}

#[maelstrom::node(durable(last, values))]
impl<K: Key + Default, V: Default + PartialEq + Serialize + DeserializeOwned + Sync + 'static> Shared<K, V> {
    #[loaded]
    fn check(&self) {}

    #[rpc]
    async fn put(&self, key: K, value: V) {
        self.values.borrow_mut().insert(key, value);
    }
}

#[test]
fn each_block_spells_its_own_fields() {
    let mut node = TestNode::<Shop>::new("n1", ["n1"]);
    node.request(json!({"type": "restock", "ITEM_COUNT": 3})).unwrap();

    assert_eq!(node.request(json!({"type": "sell", "itemCount": 1})).unwrap()["itemsLeft"], 2);
    assert_eq!(node.request(json!({"type": "price", "item-id": 5})).unwrap()["unit-price"], 5);
}

#[test]
fn loaded_sees_the_stored_value() {
    let mut node = TestNode::<Shop>::new("n1", ["n1"]);
    node.request(json!({"type": "restock", "ITEM_COUNT": 3})).unwrap();

    node.restart();

    assert_eq!(node.state().stock_at_start, 3);
}

#[test]
fn the_question_mark_converts_a_handler_error() {
    assert!(matches!(Shop::default().sell(1), Err(CallError::Handler(SoldOut))));
}
