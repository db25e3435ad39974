//! Two implementations of one node, with durable fields and with handwritten storage. Both write the same records.

use std::collections::BTreeMap;

use maelstrom::{Context, Durable, DurableMap, Result};

const RATINGS: usize = 100;

#[derive(Default)]
pub(crate) struct WithFields {
    stock: DurableMap<String, u64>,
    sold: Durable<u64>,
    ratings: Durable<Vec<u64>>,
}

#[maelstrom::node(not_atomic, durable(stock, sold, ratings))]
impl WithFields {
    #[rpc]
    fn restock(&mut self, item: String) {
        *self.stock.entry(item).or_default() += 1;
    }

    #[rpc]
    fn sell(&mut self) {
        *self.sold += 1;
    }

    #[rpc]
    fn rate(&mut self) {
        self.ratings.resize(RATINGS, 1_000);
        self.ratings[0] += 1;
    }

    #[rpc]
    fn sweep(&mut self) {
        self.stock.remove_where(|_, count| *count == u64::MAX);
        self.sell();
    }
}

pub(crate) struct ByHand {
    stock: BTreeMap<String, u64>,
    sold: u64,
    ratings: Vec<u64>,
}

#[maelstrom::node]
impl ByHand {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        Ok(Self {
            stock: ctx.storage().map("stock").range(..).collect::<Result<_>>()?,
            sold: ctx.storage().get("sold")?.unwrap_or_default(),
            ratings: ctx.storage().get("ratings")?.unwrap_or_default(),
        })
    }

    #[rpc]
    fn restock(&mut self, ctx: &Context<Self>, item: &str) -> Result<()> {
        let count = self.stock.entry(item.to_owned()).or_default();
        *count += 1;
        ctx.storage().map::<String, u64>("stock").put(item, count)
    }

    #[rpc]
    fn sell(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.sold += 1;
        ctx.storage().put("sold", &self.sold)
    }

    #[rpc]
    fn rate(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.ratings.resize(RATINGS, 1_000);
        self.ratings[0] += 1;
        ctx.storage().put("ratings", &self.ratings)
    }

    /// No count is that high, so there is no removal to store.
    #[rpc]
    fn sweep(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.stock.retain(|_, count| *count != u64::MAX);
        self.sell(ctx)
    }
}
