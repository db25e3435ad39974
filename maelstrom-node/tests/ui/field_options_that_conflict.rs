//! Options of parameters that contradict each other, or are incomplete.

use std::collections::BTreeMap;

#[derive(Default)]
struct Store;

#[maelstrom::node]
impl Store {
    #[rpc]
    fn write(&self, _key: u64, #[serde(alias = "key", alias = "msg_id")] _value: u64) {}

    #[rpc]
    fn merge(&self, #[serde(flatten, rename = "all")] _entries: BTreeMap<String, u64>) {}

    #[rpc]
    fn read(&self, #[serde(flatten)] _key: u64, #[serde(with)] _at: u64) {}
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Store>()
}
