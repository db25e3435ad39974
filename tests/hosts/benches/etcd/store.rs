//! The service that is measured.

use maelstrom::{DurableMap, NodeId, Protocol, Result};
use maelstrom_replicated::Replicated;

use crate::{Operation, VALUE_BYTES};

pub(crate) const NODE_VARIABLE: &str = "BENCHMARK_NODE";

#[derive(Default)]
pub(crate) struct Store {
    values: DurableMap<String, String>,
}

#[maelstrom::node(atomic, durable(values))]
impl Store {
    #[rpc]
    fn put(&mut self, key: String, value: String) {
        self.values.insert(key, value);
    }

    #[rpc(reply(value))]
    fn get(&self, key: String) -> Option<String> {
        self.values.get(&key).cloned()
    }
}

pub(crate) fn run_node() -> Result<()> {
    maelstrom::run::<Replicated<Store>>()
}

/// Calls as a client does by default: with an idempotency key, and with retries.
pub(crate) async fn call(
    store: <Store as Protocol>::Client<'_, NodeId>,
    operation: Operation,
    key: String,
    value: String,
) -> Result<()> {
    match operation {
        Operation::Write => store.put(key, value).await?,
        Operation::Read => assert_eq!(store.get(key).await?.unwrap().len(), VALUE_BYTES),
    }
    Ok(())
}
