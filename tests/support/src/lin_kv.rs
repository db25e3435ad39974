//! The store of `lin-kv` as a model, and its histories in the model's types.

use std::collections::BTreeMap;

use maelstrom::{Error, Result};
use maelstrom_workbench::{
    Value,
    history::{History, Kind, Process},
};

/// The model: each key is a register, which is null at first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store {
    values: BTreeMap<Value, Value>,
}

#[maelstrom::node]
impl Store {
    #[rpc(reply(value))]
    fn read(&self, key: Value) -> Value {
        self.values.get(&key).cloned().unwrap_or_default()
    }

    #[rpc]
    fn write(&mut self, key: Value, value: Value) {
        self.values.insert(key, value);
    }

    #[rpc]
    fn cas(&mut self, key: Value, from: Value, to: Value) -> Result<()> {
        if self.read(key.clone()) != from {
            return Err(Error::precondition_failed("it has another value"));
        }
        self.write(key, to);
        Ok(())
    }
}

/// Returns a history of `lin-kv` as one of typed operations.
pub fn typed(history: &History) -> History {
    let mut typed = History::new();
    for operation in history.operations() {
        let mut operation = operation.clone();
        // The store has other errors than a node, since to it every key exists.
        operation.error = None;
        if let (Process::Client(_), Some([key, value])) = (operation.process, operation.value.as_list()) {
            let is_ok = operation.kind == Kind::Ok;
            let fields = match (&*operation.f, value.as_list()) {
                ("read", _) if is_ok => vec![("value", value.clone())],
                ("read", _) => vec![("key", key.clone())],
                _ if is_ok => vec![],
                ("cas", Some([from, to])) => {
                    vec![("key", key.clone()), ("from", from.clone()), ("to", to.clone())]
                }
                _ => vec![("key", key.clone()), ("value", value.clone())],
            };
            operation.value = if fields.is_empty() { Value::Null } else { Value::object(fields) };
        }
        typed.push(operation).unwrap();
    }
    typed
}
