#[maelstrom::protocol]
pub trait Kv {
    #[rpc(reply(value))]
    fn get(&self, key: u64) -> u64;
}

#[derive(Default)]
pub struct Store;

#[maelstrom::node(protocols(Kv))]
impl Store {}

#[maelstrom::handlers]
impl Kv for Store {
    fn get(&self, key: u64) -> u64 {
        key
    }
}

mod caller {
    pub async fn ask(ctx: &maelstrom::Context<super::Store>) -> maelstrom::Result<u64> {
        ctx.peer("n0").get(1).await
    }
}

pub fn through_a_bound<S: Kv>(store: &S) -> u64 {
    store.get(1)
}

pub fn through_an_object(store: &dyn Kv) -> u64 {
    store.get(1)
}

fn main() {}
