//! A replicated key-value store, whose members of both versions have to stay linearizable together.

use maelstrom::{DurableMap, Error, Result};
use maelstrom_replicated::Replicated;

#[derive(Debug, Default)]
struct Store {
    values: DurableMap<i64, i64>,
}

#[maelstrom::node(atomic, durable(values))]
impl Store {
    #[rpc(reply(value))]
    fn read(&self, key: i64) -> Result<i64> {
        self.values.get(&key).copied().ok_or_else(|| Error::key_does_not_exist("no such key"))
    }

    #[rpc]
    fn write(&mut self, key: i64, value: i64) {
        self.values.insert(key, value);
    }

    #[rpc]
    fn cas(&mut self, key: i64, from: i64, to: i64) -> Result<()> {
        let value = self.read(key)?;
        if value != from {
            return Err(Error::precondition_failed(format_args!("expected {from}, but it is {value}")));
        }

        self.write(key, to);
        Ok(())
    }
}

fn main() -> Result<()> {
    maelstrom::run::<Replicated<Store>>()
}
