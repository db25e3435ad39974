//! A service that survives the loss of a machine.

use maelstrom::{DurableMap, Error, Result};
use maelstrom_replicated::Replicated;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Shop {
    stock: DurableMap<String, u64>,
}

// With `atomic`, an error or a panic undoes what its handler has done. List each field in `durable`.
// With `deny_unknown_fields`, a request with a misspelt field is refused.
// Derive `schemars::JsonSchema` for your own types in requests and replies, so that `/openapi.json` describes them.
#[maelstrom::node(atomic, deny_unknown_fields, durable(stock))]
impl Shop {
    #[rpc(reply(left))]
    fn restock(&mut self, item: String, count: u64) -> Result<u64> {
        let left = self.stock.entry(item).or_default();
        *left = left.checked_add(count).ok_or_else(|| Error::precondition_failed("too many"))?;
        Ok(*left)
    }

    #[rpc(reply(left))]
    fn buy(&mut self, item: String) -> Result<u64> {
        let left = self.stock.entry(item).or_default();
        *left = left.checked_sub(1).ok_or_else(|| Error::precondition_failed("sold out"))?;
        Ok(*left)
    }

    /// Tests check this after each handler. It can also do without `before`.
    #[invariant]
    fn no_item_is_forgotten(&self, before: &Self) -> bool {
        before.stock.keys().all(|item| self.stock.contains_key(item))
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Replicated<Shop>>()
}

/// Calls every handler, also those that you add, under kills and jumps of time. It does not judge the replies.
#[test]
fn the_shop_is_sound() {
    maelstrom_workbench::Simulation::<Shop>::derived().find(200).assert_valid();
}

/// The same on three members, under partitions too.
#[test]
fn the_shop_survives_failovers() {
    maelstrom_workbench::Simulation::<Replicated<Shop>>::derived().find(5).assert_valid();
}
