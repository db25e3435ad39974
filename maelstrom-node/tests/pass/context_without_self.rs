//! `&Context` alone is the context of the node whose handler takes it.

#![deny(warnings)]

use maelstrom::{Context, Result};

#[derive(Default)]
struct Counter {
    total: u64,
}

#[maelstrom::node]
impl Counter {
    #[rpc]
    fn add(&mut self, ctx: &Context, delta: u64) {
        self.total += delta;
        self.tell(ctx);
    }

    #[message]
    fn total(&mut self, _ctx: &maelstrom::Context, total: u64) {
        self.total = total;
    }

    fn tell(&self, ctx: &Context<Self>) {
        ctx.peers(ctx.others()).total(self.total);
    }
}

compile_only!(main);

fn main() -> Result<()> {
    maelstrom::run::<Counter>()?;
    Ok(())
}
