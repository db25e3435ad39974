//! A full queue that is ignored.

#![deny(unused_must_use)]

#[derive(Default)]
struct Counter;

#[maelstrom::node]
impl Counter {
    #[message(reliable)]
    fn reset(&self, ctx: &maelstrom::Context<Self>) {
        ctx.peer("n2").reset();
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Counter>()
}
