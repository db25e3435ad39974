//! A service that survives the loss of a machine.

use maelstrom::{DurableMap, Error, Result};
use maelstrom_replicated::Replicated;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Shop {
    stock: DurableMap<String, u64>,
}

// With `atomic`, an error or a panic undoes what its handler has done. List each field in `durable`.
#[maelstrom::node(atomic, durable(stock))]
impl Shop {
    #[rpc(reply(left))]
    fn restock(&mut self, item: String, count: u64) -> u64 {
        let left = self.stock.entry(item).or_default();
        *left += count;
        *left
    }

    #[rpc(reply(left))]
    fn buy(&mut self, item: String) -> Result<u64> {
        let left = self.stock.entry(item).or_default();
        *left = left.checked_sub(1).ok_or_else(|| Error::precondition_failed("sold out"))?;
        Ok(*left)
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Replicated<Shop>>()
}

#[test]
fn three_members_behave_like_one_shop() {
    use maelstrom_workbench::{Simulation, nemesis::Nemesis};

    Simulation::<Replicated<Shop>>::model::<Shop>()
        .load(|shop, random| {
            let item = format!("item {}", random.below(5));
            match random.below(3) {
                0 => shop.restock(item, 2).into(),
                _ => shop.buy(item).into(),
            }
        })
        .independent_by("item")
        .nodes(3)
        .nemeses([Nemesis::partitions(), Nemesis::kills()])
        .run()
        .assert_valid();
}
