#[maelstrom::protocol]
trait Kv {
    #[rpc(reply(value))]
    fn get(&self, key: String) -> u64;

    #[rpc]
    fn put(&mut self, key: String, value: u64);
}

#[derive(Default)]
struct Unlisted;

#[maelstrom::node]
impl Unlisted {
    #[rpc]
    fn ping(&self) {}
}

#[maelstrom::handlers]
impl Kv for Unlisted {
    fn get(&self, _key: String) -> u64 {
        0
    }

    fn put(&mut self, _key: String, _value: u64) {}
}

#[derive(Default)]
struct Unimplemented;

#[maelstrom::node(protocols(Kv))]
impl Unimplemented {}

#[derive(Default)]
struct WithoutAttribute;

#[maelstrom::node(protocols(Kv))]
impl WithoutAttribute {}

impl Kv for WithoutAttribute {
    fn get(&self, _key: String) -> u64 {
        0
    }

    fn put(&mut self, _key: String, _value: u64) {}
}

fn main() {
    maelstrom::describe::<String>();
}
