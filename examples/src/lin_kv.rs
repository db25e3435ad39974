//! The node of the example `lin-kv`: a key-value store as a state machine, and [`Raft`] as a part that replicates it.

use std::{collections::BTreeMap, fmt};

use maelstrom::{Context, Error, Part, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::raft::{Paper, Raft, Rules, StateMachine, migrate_to_part};

/// A node of the store. `R` is for tests, which break the rules of Raft.
pub struct KvNode<R: Rules = Paper> {
    /// The replicated log.
    pub raft: Part<Raft<Store, R>>,
}

#[maelstrom::node(parts(raft: Raft<Store, R>))]
impl<R: Rules> KvNode<R> {
    #[init]
    fn new(ctx: &Context<Self>) -> Result<Self> {
        migrate_to_part(ctx.storage(), "raft", command_of)?;
        Ok(Self { raft: Part::default() })
    }

    /// Returns the value of a key. Error 20 if the key does not exist.
    #[rpc(reply(value))]
    async fn read(&self, key: Value) -> Result<Value> {
        self.run(Command::Read { key }).await
    }

    /// Sets the value of a key.
    #[rpc]
    async fn write(&self, key: Value, value: Value) -> Result<()> {
        self.run(Command::Write { key, value }).await.map(drop)
    }

    /// Changes the value of a key. Error 20 if the key does not exist, 22 if it has another value than `from`.
    #[rpc]
    async fn cas(&self, key: Value, from: Value, to: Value) -> Result<()> {
        self.run(Command::Cas { key, from, to }).await.map(drop)
    }

    async fn run(&self, command: Command) -> Result<Value> {
        self.raft.run(self.raft.ctx(), command).await
    }
}

impl<R: Rules> fmt::Debug for KvNode<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.raft.fmt(f)
    }
}

/// A command. Keys and values are any JSON.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "the fields are those of the messages")]
pub enum Command {
    Read { key: Value },
    Write { key: Value, value: Value },
    Cas { key: Value, from: Value, to: Value },
}

/// The values by the text of their keys.
#[derive(Debug, Default)]
pub struct Store(BTreeMap<String, Value>);

impl StateMachine for Store {
    type Command = Command;
    /// The value that was read, or null.
    type Answer = Value;

    fn is_read_only(command: &Command) -> bool {
        matches!(command, Command::Read { .. })
    }

    fn apply(&mut self, command: &Command) -> Result<Value> {
        match command {
            Command::Read { key } => self.value(key).cloned(),
            Command::Write { key, value } => {
                self.0.insert(key.to_string(), value.clone());
                Ok(Value::Null)
            }
            Command::Cas { key, from, to } => {
                let value = self.value(key)?;
                if value != from {
                    let text = format_args!("key {key} has the value {value}, and not {from}");
                    return Err(Error::precondition_failed(text));
                }
                value.clone_from(to);
                Ok(Value::Null)
            }
        }
    }
}

impl Store {
    fn value(&mut self, key: &Value) -> Result<&mut Value> {
        let unknown = || Error::key_does_not_exist(format_args!("nothing was written to key {key}"));
        self.0.get_mut(&key.to_string()).ok_or_else(unknown)
    }
}

/// Converts `{"type": "write", …}` into `{"write": {…}}`.
fn command_of(mut payload: Value) -> Value {
    match payload.as_object_mut().and_then(|fields| fields.remove("type")) {
        Some(Value::String(kind)) => Value::from_iter([(kind, payload)]),
        _ => payload,
    }
}
