//! A linearizable key-value store that survives the loss of any minority of its machines: the workload `lin-kv`.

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

#[test]
fn the_store_is_sound() {
    maelstrom_workbench::Simulation::<Store>::derived().find(20).assert_valid();
}

#[test]
fn it_is_linearizable_under_partitions_and_kills() {
    use std::time::Duration;

    use maelstrom_workbench::{Simulation, nemesis::Nemesis, workload::LinKv};

    Simulation::<Replicated<Store>>::new(LinKv)
        .nodes(3)
        .clients_per_node(2)
        .rate(30.0)
        .time_limit(Duration::from_secs(20))
        .nemeses(
            [Nemesis::partitions(), Nemesis::kills()].map(|fault| fault.interval(Duration::from_secs(3))),
        )
        .seeds(0..3)
        .run()
        .assert_valid();
}
