//! Histories: the operations of clients, in the order in which they were invoked and completed.
//!
//! They are those of [`maelstrom_check`]. This module adds what needs Maelstrom's protocol.

mod errors;
pub(crate) mod nanos;

pub use errors::{ErrorCount, OperationError, OperationErrors};
pub(crate) use errors::{MALFORMED_REPLY, NO_REPLY, is_transient, without_numbers};
pub use maelstrom_check::history::{History, Kind, Operation, OrderError, Process, ReadError};

use crate::Value;

/// Returns the fields of a message's body that its protocol declares, without those of every message. It is null if there
/// are none. These are the values of operations in a node's own types.
pub(crate) fn declared_fields(body: Value) -> Value {
    let Value::Object(mut fields) = body else { return Value::Null };
    fields.retain(|name, _| !["type", "msg_id", "in_reply_to"].contains(&name.as_str()));
    if fields.is_empty() { Value::Null } else { Value::Object(fields) }
}
