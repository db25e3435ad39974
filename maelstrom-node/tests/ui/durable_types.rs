use std::{cell::Cell, sync::Mutex};

use maelstrom::{Durable, DurableMap};

#[derive(Default, serde::Serialize, serde::Deserialize)]
struct Lease;

#[derive(Default)]
struct Shop {
    plain: u64,
    cell: Durable<Cell<u64>>,
    lock: DurableMap<u8, Mutex<u64>>,
    lease: Durable<Lease>,
    key: DurableMap<f64, u8>,
}

#[maelstrom::node(not_atomic, durable(plain, cell, lock, lease, key, missing))]
impl Shop {
    #[rpc]
    fn ping() {}
}

#[derive(Default)]
struct Shared {
    count: Durable<u64>,
}

#[maelstrom::node(not_atomic, durable(count))]
impl Shared {
    #[rpc]
    async fn ping(&self) {}
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Shop>()
}
