//! The replicated state machine: a map, and the commands that a log orders for it.

use std::collections::BTreeMap;

use maelstrom::{Error, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Names a client's request in the whole cluster, and for all time. Later requests to a node have greater ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RequestId {
    /// The number of the node that has to reply.
    pub node: u64,
    /// How often that node has started.
    pub start: u64,
    /// Counts the requests since that start.
    pub count: u64,
}

/// A client's request, as an entry of the log.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Command {
    /// Tells a copy from a new request.
    pub id: RequestId,
    /// The key that it is about.
    pub key: Value,
    /// What to do with the key.
    pub operation: Operation,
}

/// The operations of `lin-kv`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Operation {
    /// Returns the value.
    Read,
    /// Sets the value.
    Write(Value),
    /// Replaces the value, if it is the expected one.
    Cas {
        /// The expected value.
        from: Value,
        /// The new value.
        to: Value,
    },
}

/// The state that results from a log. It is also the content of a snapshot.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Store {
    /// By the key's JSON text.
    values: BTreeMap<String, Value>,
    /// For each node, the last of its requests that was executed.
    latest: BTreeMap<u64, RequestId>,
}

impl Store {
    /// Executes a command of the log. Returns the value that its key has afterwards.
    pub(crate) fn apply(&mut self, command: Command) -> Result<Value> {
        self.admit(command.id)?;

        let new_value = match command.operation {
            Operation::Read => return self.read(&command.key),
            Operation::Write(value) => value,
            Operation::Cas { from, to } => {
                let value = self.read(&command.key)?;
                if value != from {
                    return Err(Error::precondition_failed(format!("the value is {value}, not {from}")));
                }
                to
            }
        };

        self.values.insert(command.key.to_string(), new_value.clone());
        Ok(new_value)
    }

    pub(crate) fn read(&self, key: &Value) -> Result<Value> {
        let value = self.values.get(&key.to_string()).cloned();
        value.ok_or_else(|| Error::key_does_not_exist(format!("there is no key {key}")))
    }

    /// Lets each request pass at most once.
    ///
    /// Both libraries forward proposals to the leader, which appends every copy that the network makes. Keeping one id
    /// for each node bounds the memory, at the price of also refusing a request that was overtaken. The error is
    /// indefinite, since the two cases look the same.
    pub(crate) fn admit(&mut self, id: RequestId) -> Result<()> {
        if self.latest.get(&id.node).is_some_and(|latest| id <= *latest) {
            return Err(Error::timeout("a later request has been executed"));
        }

        self.latest.insert(id.node, id);
        Ok(())
    }
}
