//! The service that is measured.

use maelstrom::{DurableMap, NodeId, Protocol, Result};

use crate::load::{Operation, VALUE_BYTES};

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

/// Calls as a client does by default: with an idempotency key, and with retries.
pub(crate) async fn call(
    store: <Store as Protocol>::Client<'_, NodeId>,
    operation: Operation,
    key: String,
    value: String,
) -> Result<()> {
    match operation {
        Operation::Write => store.put(key, value).await?,
        Operation::Read => assert_eq!(store.get(key).await?.map(|value| value.len()), Some(VALUE_BYTES)),
    }
    Ok(())
}
