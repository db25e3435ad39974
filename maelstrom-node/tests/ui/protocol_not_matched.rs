#[maelstrom::protocol]
trait Kv {
    #[rpc(reply(value))]
    fn get(&self, key: String) -> u64;

    #[rpc]
    fn put(&mut self, key: String, value: u64);
}

#[derive(Default)]
struct Incomplete;

#[maelstrom::node(protocols(Kv))]
impl Incomplete {}

#[maelstrom::handlers]
impl Kv for Incomplete {
    fn get(&self, _key: String) -> u64 {
        0
    }

    fn delete(&self) {}
}

#[derive(Default)]
struct OtherTypes;

#[maelstrom::node(protocols(Kv))]
impl OtherTypes {}

#[maelstrom::handlers]
impl Kv for OtherTypes {
    fn get(&self, _key: String) -> i64 {
        0
    }

    #[rpc]
    fn put(&mut self, _key: u64, _value: u64) {}
}

fn main() {}
