//! `on_reply` in a node whose `async` handlers take `&self`.

use maelstrom::Context;

#[derive(Default)]
struct Shared;

#[maelstrom::node]
impl Shared {
    #[rpc]
    async fn ping(&self, ctx: &Context<Self>) {
        ctx.peer("n2").ping().on_reply(|_, _, _| {});
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Shared>()
}
