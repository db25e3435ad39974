//! The requests of the three stores, and their effects on a value.

use std::fmt;

use super::edn::{Bare, Edn};
use crate::Value;

/// The types of requests, for the texts of errors.
pub(super) const KNOWN: &str = "read, write and cas";

/// The value of a missing field.
static NULL: Value = Value::Null;

/// A request. It reads or writes only the value of one key.
#[derive(Clone, Copy, Debug)]
pub(super) struct Request<'b> {
    pub(super) key: &'b Value,
    operation: Operation<'b>,
}

#[derive(Clone, Copy, Debug)]
enum Operation<'b> {
    Read,
    Write { value: &'b Value },
    Cas { from: &'b Value, to: &'b Value, create: bool, is_bare: bool },
}

impl<'b> Request<'b> {
    /// Reads the body of a request. `None` if it has another type.
    pub(super) fn read(body: &'b Value) -> Option<Self> {
        let field = |name| body.get(name).unwrap_or(&NULL);
        let operation = match field("type").as_str()? {
            "read" => Operation::Read,
            "write" => Operation::Write { value: field("value") },
            "cas" => Operation::Cas {
                from: field("from"),
                to: field("to"),
                // In Clojure, all other values are true.
                create: !matches!(field("create_if_not_exists"), Value::Null | Value::Bool(false)),
                is_bare: false,
            },
            _ => return None,
        };
        Some(Self { key: field("key"), operation })
    }

    /// Returns the request as Maelstrom's `lww-kv` understands it: without `create_if_not_exists`, and with the second value
    /// of error 22 without quotes (`Quirk::LwwKvNeverCreates`).
    pub(super) fn as_in_lww_kv(mut self) -> Self {
        if let Operation::Cas { create, is_bare, .. } = &mut self.operation {
            (*create, *is_bare) = (false, true);
        }
        self
    }

    /// Whether it is a write, whose reply does not depend on the value.
    pub(super) fn is_write(&self) -> bool {
        matches!(self.operation, Operation::Write { .. })
    }

    /// Returns the value that it writes if the key has this value, or none.
    pub(super) fn writes(self, current: Option<&Value>) -> Option<&'b Value> {
        match self.operation {
            Operation::Write { value } => Some(value),
            Operation::Cas { from, to, create, .. } => {
                current.map_or(create, |current| current == from).then_some(to)
            }
            Operation::Read => None,
        }
    }

    /// Whether it does not change the store if the key has this value, or none.
    pub(super) fn changes_nothing(self, current: Option<&Value>) -> bool {
        self.writes(current).is_none_or(|value| current == Some(value))
    }

    /// Returns the fields of the reply if the key has this value, or none.
    pub(super) fn reply(self, current: Option<&Value>) -> String {
        match (self.operation, current) {
            (Operation::Write { .. }, _) => r#""type":"write_ok""#.to_owned(),
            (Operation::Cas { .. }, _) if self.writes(current).is_some() => r#""type":"cas_ok""#.to_owned(),
            (_, None) => error(20, "key does not exist"),
            (Operation::Read, Some(value)) => format!(r#""type":"read_ok","value":{value}"#),
            (Operation::Cas { from, is_bare, .. }, Some(value)) => {
                let from = if is_bare { Bare(from).to_string() } else { Edn(from).to_string() };
                error(22, format_args!("current value {} is not {from}", Edn(value)))
            }
        }
    }
}

/// Returns the fields of an error reply.
pub(super) fn error(code: u8, text: impl fmt::Display) -> String {
    let text = serde_json::to_string(&text.to_string()).expect("strings can be written");
    format!(r#""type":"error","code":{code},"text":{text}"#)
}
