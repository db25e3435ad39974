use maelstrom::{Durable, DurableMap};
use serde::{Serialize, de::DeserializeOwned};

#[derive(Default)]
struct Store<K, V> {
    last: Durable<Option<V>>,
    values: DurableMap<u64, V>,
    counts: DurableMap<K, u64>,
}

#[maelstrom::node(not_atomic, durable(last, values, counts))]
impl<K, V> Store<K, V>
where
    K: Default + Clone + Ord + Serialize + DeserializeOwned + Send + 'static,
    V: Default + PartialEq + Serialize + DeserializeOwned + 'static,
{
    #[rpc]
    fn put(&mut self, key: u64, value: V) {
        self.values.insert(key, value);
    }
}

fn main() -> maelstrom::Result<()> {
    maelstrom::run::<Store<String, u64>>()
}
