#[maelstrom::protocol]
pub trait Kv {
    #[rpc(reply(value))]
    fn get(&self, key: u64) -> u64;
}

#[maelstrom::protocol]
pub trait Settings {
    #[rpc(name = "settings.get", reply(value))]
    fn get(&self) -> bool;
}

#[derive(Default)]
pub struct Store;

#[maelstrom::node(protocols(Kv, Settings))]
impl Store {}

#[maelstrom::handlers]
impl Kv for Store {
    fn get(&self, key: u64) -> u64 {
        key
    }
}

#[maelstrom::handlers]
impl Settings for Store {
    fn get(&self) -> bool {
        true
    }
}

fn main() {}
