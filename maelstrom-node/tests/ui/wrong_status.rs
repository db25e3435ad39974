//! `#[status]` methods that change the node, wait, take parameters, or return nothing that can be shown.

use maelstrom::Context;

#[derive(Default)]
struct Counter {
    total: u64,
}

#[maelstrom::node]
impl Counter {
    #[rpc]
    fn add(&mut self) {}

    #[status]
    fn changes(&mut self) -> u64 {
        self.total
    }

    #[status]
    async fn waits(&self, _ctx: &Context<Self>) -> u64 {
        self.total
    }

    #[status]
    fn silent(&self) {}

    #[status]
    fn total(&self) -> Option<u64> {
        Some(self.total)
    }

    #[status]
    fn second(&self) -> u64 {
        self.total
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Counter>()
}
