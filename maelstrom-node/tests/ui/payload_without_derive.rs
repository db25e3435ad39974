#[maelstrom::protocol]
pub trait Kv {
    #[rpc(reply(value))]
    fn get(&self, key: u64) -> u64;
}

pub fn equals_its_copy(request: &KvPayload) -> bool {
    KvPayload::clone(request) == *request
}

#[derive(Default)]
pub struct Store;

#[maelstrom::node]
impl Store {
    #[rpc]
    fn ping() {}
}

pub fn copy(request: &StorePayload) -> StorePayload {
    StorePayload::clone(request)
}

pub fn twice(request: KvPayload) -> [KvPayload; 2] {
    [request.clone(), request]
}

fn main() {}
