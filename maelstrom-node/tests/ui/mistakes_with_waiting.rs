//! A handler waits without being `async`, takes its `Handle` for the node, or expects an `Option` of a store.

use maelstrom::{Context, Handle, Result};

#[derive(Default)]
struct Counter {
    total: u64,
}

#[maelstrom::node]
impl Counter {
    #[rpc]
    fn save(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.lin_kv().write("total", self.total).await
    }

    #[rpc(reply(total))]
    async fn total(node: &Handle<Self>) -> u64 {
        node.total
    }

    #[rpc]
    async fn load(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let total = ctx.lin_kv().read("total").await?.unwrap_or(0);
        node.raise(total);
        Ok(())
    }

    fn raise(&mut self, total: u64) {
        self.total = self.total.max(total);
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Counter>()
}
