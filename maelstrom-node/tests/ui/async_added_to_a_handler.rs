//! A handler with `&self` has become `async`. In each kind of block, only that handler has an error.

use maelstrom::{Context, Result};

#[derive(Default)]
pub struct Counter {
    total: u64,
}

#[maelstrom::node]
impl Counter {
    #[rpc]
    fn add(&mut self, delta: u64) {
        self.total += delta;
    }

    #[message]
    fn reset(&mut self) {
        self.total = 0;
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>) -> Result<u64> {
        ctx.lin_kv().read("total").await
    }

    #[every(1s)]
    async fn store(&self, ctx: &Context<Self>) -> Result<()> {
        ctx.lin_kv().write("total", &self.total).await
    }
}

#[derive(Default)]
pub struct InModule;

#[maelstrom::node(handlers(waiting))]
impl InModule {
    #[message]
    fn change(&mut self) {}
}

mod waiting {
    #[maelstrom::handlers]
    impl super::InModule {
        #[message]
        async fn wait(&self) {}
    }
}

#[derive(Default)]
pub struct BesideModule;

#[maelstrom::node(handlers(changing))]
impl BesideModule {
    #[message]
    async fn wait(&self) {}
}

mod changing {
    #[maelstrom::handlers]
    impl super::BesideModule {
        #[message]
        fn change(&mut self) {}
    }
}

#[maelstrom::protocol]
pub trait Waiting {
    #[message]
    fn wait(&self);
}

#[derive(Default)]
pub struct InProtocol;

#[maelstrom::node(protocols(Waiting))]
impl InProtocol {
    #[message]
    fn change(&mut self) {}
}

#[maelstrom::handlers]
impl Waiting for InProtocol {
    async fn wait(&self) {}
}

#[derive(Default)]
pub struct ByOption;

#[maelstrom::node(async)]
impl ByOption {
    #[message]
    fn change(&mut self) {}

    #[message]
    fn reset(&mut self) {}
}

fn main() -> Result<()> {
    maelstrom::run::<Counter>()
}
