//! Handlers that can't be reliable.

use maelstrom::{Context, Result};

#[derive(Default)]
struct Counter;

#[maelstrom::node]
impl Counter {
    #[rpc(reliable)]
    fn read(&self) {}

    #[message(reliable)]
    async fn add(&self) {}

    #[message(name = "$reliable")]
    fn batch(&self) {}

    #[every(1s)]
    fn spread(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.peer("n2").add()
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Counter>()
}
