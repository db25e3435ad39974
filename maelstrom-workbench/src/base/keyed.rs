//! Messages that carry an idempotency key, and the request within them.

use maelstrom::{RawMessage, driver_api::once::KEYED};

use crate::Value;

/// The prefix of the idempotency keys that a test's load gives to its operations.
pub(crate) const KEY_OF_LOAD: &str = "@operation-";

/// The idempotency key and the request that all attempts of an operation share. The node is left out, since the nodes of a
/// service may share keys.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct KeyedCall {
    key: String,
    pub(crate) request: Value,
}

impl KeyedCall {
    /// Reads the body of a request. Returns `None` if it has no key.
    pub(crate) fn of(body: &Value) -> Option<Self> {
        if body.get("type")?.as_str()? != KEYED {
            return None;
        }

        Some(Self { key: body.get("key")?.as_str()?.to_owned(), request: body.get("request")?.clone() })
    }
}

/// Wraps the JSON fields of a request in the fields of a body with an idempotency key. Neither text has enclosing braces.
pub(crate) fn with_key(key: &str, members: &str) -> String {
    format!(r#""type":"{KEYED}","key":{},"request":{{{members}}}"#, Value::from(key))
}

/// Parses a message, and removes the wrapper with the idempotency key if there is one, so that it is as its handler receives it.
pub(crate) fn without_key(line: &str) -> Option<RawMessage<'_>> {
    let mut message = RawMessage::from_line(line).ok()?;

    if message.kind() == KEYED
        && let Ok(request) = message.body.payload.field("request")
    {
        message.body.payload = request;
    }
    Some(message)
}

/// Returns the request type in the label of a request with an idempotency key: `add` for `$once/add`.
pub(crate) fn keyed_type(label: &str) -> Option<&str> {
    label.strip_prefix(KEYED)?.strip_prefix('/')
}
