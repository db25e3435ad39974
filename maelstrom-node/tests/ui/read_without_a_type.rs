//! Nothing says which type a stored value has.

use maelstrom::{Context, Result};

#[derive(Default)]
struct Counter;

#[maelstrom::node]
impl Counter {
    #[rpc]
    async fn add(ctx: &Context<Self>) -> Result<()> {
        let sum = ctx.seq_kv().read("sum").await?;
        ctx.seq_kv().write("sum", sum + 1).await
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Counter>()
}
