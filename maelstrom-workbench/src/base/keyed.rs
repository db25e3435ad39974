//! Messages that carry an idempotency key, and the request within them.

use maelstrom::{RawMessage, driver_api::once::KEYED};

use crate::Value;

/// What begins the key that a test's load gives to an operation.
pub(crate) const KEY_OF_LOAD: &str = "@operation-";

/// What all attempts of an operation have in common. The node is no part of it, since the nodes of a service may share keys.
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

/// Returns the fields of a body with a key, given those of its request. Both are without braces.
pub(crate) fn with_key(key: &str, members: &str) -> String {
    format!(r#""type":"{KEYED}","key":{},"request":{{{members}}}"#, Value::from(key))
}

/// Reads any message as its handler gets it.
pub(crate) fn without_key(line: &str) -> Option<RawMessage<'_>> {
    let mut message = RawMessage::from_line(line).ok()?;

    if message.kind() == KEYED
        && let Ok(request) = message.body.payload.field("request")
    {
        message.body.payload = request;
    }
    Some(message)
}

/// Returns the `add` of the label `$once/add`.
pub(crate) fn keyed_type(label: &str) -> Option<&str> {
    label.strip_prefix(KEYED)?.strip_prefix('/')
}
