//! A `Handle` where it cannot be, and a reference that would outlive `with`.

use maelstrom::{Context, Handle, Result};

#[derive(Default)]
struct Counter {
    total: u64,
}

#[maelstrom::node]
impl Counter {
    #[rpc]
    fn not_async(_node: &Handle<Self>) {}

    #[rpc]
    async fn by_value(_node: Handle<Self>) {}

    #[rpc]
    async fn not_first(_ctx: &Context<Self>, _node: &Handle<Self>) {}

    #[rpc]
    async fn keeps_self(&mut self) {}

    #[rpc]
    async fn escapes(node: &Handle<Self>, ctx: &Context<Self>) -> Result<()> {
        let total = node.with(|counter| &mut counter.total);
        *total += ctx.lin_tso().ts().await?;
        Ok(())
    }
}

#[derive(Default)]
struct Mixed;

#[maelstrom::node]
impl Mixed {
    #[rpc]
    async fn old(&self) {}

    #[rpc]
    async fn new(_node: &Handle<Self>) {}
}

fn main() -> Result<()> {
    maelstrom::run::<Counter>()?;
    maelstrom::run::<Mixed>()
}
