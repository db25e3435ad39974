//! The node that wrote the sample `durable` whose catalog is a list: a `Durable`, two `DurableMap`s, a renamed field, and idempotency keys.

use maelstrom::{Durable, DurableMap, Error, Result};

use crate::durable::assert_opens_whole;

struct Till {
    total: Durable<u64>,
    items: DurableMap<(String, u8), Vec<i64>>,
    /// This map was emptied, and must not get its first values again.
    samples: DurableMap<u8, u8>,
}

impl Default for Till {
    fn default() -> Self {
        Self { total: 0.into(), items: DurableMap::new(), samples: [(1, 1)].into() }
    }
}

#[maelstrom::node(not_atomic, durable(total, items(rename = "stock"), samples))]
impl Till {
    #[rpc]
    fn put(&mut self, item: String, values: Vec<i64>) {
        self.items.insert((item, 1), values);
    }

    #[rpc]
    fn remove(&mut self, item: String) -> Result<()> {
        self.items.remove(&(item, 1)).ok_or_else(|| Error::key_does_not_exist("no such item"))?;
        self.samples.clear();
        Ok(())
    }

    #[rpc(reply(total))]
    fn add(&mut self, delta: u64) -> u64 {
        *self.total += delta;
        *self.total
    }

    #[rpc(reply(state))]
    fn read(&self) -> serde_json::Value {
        serde_json::json!([*self.total, self.items.iter().collect::<Vec<_>>(), self.samples.len()])
    }
}

#[test]
fn fields_and_keys_are_read_whole() {
    assert_opens_whole::<Till>("4a5c8abb", &[0, 1, 2]);
}
