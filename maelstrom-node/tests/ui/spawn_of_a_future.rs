//! `ctx.spawn` gets a future, as `tokio::spawn` does.

use maelstrom::{Context, Result};

#[derive(Default)]
struct Counter;

#[maelstrom::node]
impl Counter {
    #[rpc]
    fn add(&self, ctx: &Context<Self>) {
        ctx.spawn(async move { Result::<()>::Ok(()) });
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Counter>()
}
