//! Messages that carry an idempotency key, and the request within them.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{__private::once::KEYED, RawMessage};

use super::layout::role_of;
use crate::Value;

/// What all attempts of an operation have in common. The node is no part of it, since the nodes of a service may share keys.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct KeyedCall {
    key: String,
    pub(crate) request: Value,
}

/// The types that all versions of a role serve as atomic reads. Each attempt of those runs, and so is an operation of its own.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reads(pub(crate) BTreeMap<String, BTreeSet<String>>);

impl Reads {
    pub(crate) fn contains(&self, node: &str, call: &KeyedCall) -> bool {
        let kind = call.request.get("type").and_then(Value::as_str);
        self.0.get(&role_of(node)).zip(kind).is_some_and(|(reads, kind)| reads.contains(kind))
    }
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

/// Returns the members of a body with a key, given those of its request. Both are without braces.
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
