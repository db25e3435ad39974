//! The benchmark's service. It is compiled twice, with the working tree and with the baseline.

use maelstrom::{DurableMap, Result};
use maelstrom_replicated::Replicated;

#[derive(Default)]
struct Store {
    values: DurableMap<String, String>,
}

#[maelstrom::node(atomic, durable(values))]
impl Store {
    #[rpc]
    fn put(&mut self, entries: Vec<(String, String)>) {
        self.values.extend(entries);
    }

    #[rpc(reply(count))]
    fn count(&self) -> usize {
        self.values.len()
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Replicated<Store>>()
}
