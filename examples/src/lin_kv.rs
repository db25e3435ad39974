//! The node of the example `lin-kv`: a key-value store as a state machine, and [`Raft`] as a part that replicates it.

use std::{collections::BTreeMap, fmt};

use maelstrom::{Context, Error, Handle, Part, Result};
use serde::{Deserialize, Deserializer, Serialize, de};
use serde_json::{Value, value::RawValue};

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
    async fn read(node: &Handle<Self>, #[field(deserialize_with = exact)] key: Value) -> Result<Value> {
        Self::run(node, Command::Read { key }).await
    }

    /// Sets the value of a key.
    #[rpc]
    async fn write(
        node: &Handle<Self>,
        #[field(deserialize_with = exact)] key: Value,
        #[field(deserialize_with = exact)] value: Value,
    ) -> Result<()> {
        Self::run(node, Command::Write { key, value }).await.map(drop)
    }

    /// Changes the value of a key. Error 20 if the key does not exist, 22 if it has another value than `from`.
    #[rpc]
    async fn cas(
        node: &Handle<Self>,
        #[field(deserialize_with = exact)] key: Value,
        #[field(deserialize_with = exact)] from: Value,
        #[field(deserialize_with = exact)] to: Value,
    ) -> Result<()> {
        Self::run(node, Command::Cas { key, from, to }).await.map(drop)
    }

    async fn run(node: &Handle<Self>, command: Command) -> Result<Value> {
        let (raft, ctx) = node.with(|kv| Part::detached(&kv.raft));
        Raft::run(&raft, &ctx, command).await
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
                    let [key, value, from] = [key, value, from].map(quoted);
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
        let unknown =
            || Error::key_does_not_exist(format_args!("nothing was written to key {}", quoted(key)));
        self.0.get_mut(&key.to_string()).ok_or_else(unknown)
    }
}

/// Returns the beginning of a value, for an error: that is a message, too, and must not grow with the value.
fn quoted(value: &Value) -> String {
    let text = value.to_string();

    match text.char_indices().nth(200) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

/// Reads a key or a value. Refuses integers beyond 64 bits, which a `Value` would round: two keys would become one.
fn exact<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Value, D::Error> {
    let text = Box::<RawValue>::deserialize(deserializer)?;
    let value = serde_json::from_str(text.get()).map_err(de::Error::custom)?;

    if has_huge_integer(&text) {
        return Err(de::Error::custom("an integer beyond 64 bits would be rounded: send it as a string"));
    }
    Ok(value)
}

fn has_huge_integer(json: &RawValue) -> bool {
    let text = json.get();

    if text.starts_with('[') {
        serde_json::from_str::<Vec<_>>(text).is_ok_and(|items| items.into_iter().any(has_huge_integer))
    } else if text.starts_with('{') {
        serde_json::from_str::<BTreeMap<String, _>>(text)
            .is_ok_and(|map| map.into_values().any(has_huge_integer))
    } else {
        let is_integer = text.bytes().all(|byte| matches!(byte, b'-' | b'0'..=b'9'));
        is_integer && text.parse::<i64>().is_err() && text.parse::<u64>().is_err()
    }
}

/// Converts `{"type": "write", …}` into `{"write": {…}}`.
fn command_of(mut payload: Value) -> Value {
    match payload.as_object_mut().and_then(|fields| fields.remove("type")) {
        Some(Value::String(kind)) => Value::from_iter([(kind, payload)]),
        _ => payload,
    }
}
