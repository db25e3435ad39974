//! Client sessions: the requests that a client sends, and the state that it keeps between them.

use std::{collections::BTreeMap, fmt};

use serde::{Deserialize, Serialize};

use super::Op;
use crate::{
    Difference, Value,
    base::{envelope::parse_object, history::Kind, keyed::with_key},
};

/// The initial capacity of a body. It is enough for most requests, which then take one allocation.
const TYPICAL_BODY_BYTES: usize = 64;

/// The body of a request without its `msg_id`, which is added when it is sent.
///
/// ```
/// use maelstrom_workbench::workload::RequestBody;
///
/// let body = RequestBody::new().with("type", "write").with("key", "x").with("value", [1, 2]);
/// assert_eq!(body.to_string(), r#"{"type":"write","key":"x","value":[1,2]}"#);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestBody {
    fields: String,
}

impl RequestBody {
    /// An empty body. A request needs at least a `type`.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a field. Fields are sent in the order in which they were added.
    ///
    /// # Panics
    /// If the value can't be written as JSON.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Serialize) -> Self {
        let mut fields = self.fields.into_bytes();
        if fields.is_empty() {
            fields.reserve(TYPICAL_BODY_BYTES);
        } else {
            fields.push(b',');
        }

        serde_json::to_writer(&mut fields, name).expect("a string can be written as JSON");
        fields.push(b':');
        serde_json::to_writer(&mut fields, &value).expect("the value can be written as JSON");

        self.fields = String::from_utf8(fields).expect("JSON is UTF-8");
        self
    }

    /// Returns the same request with an idempotency key.
    pub(crate) fn keyed(&self, key: &str) -> Self {
        Self { fields: with_key(key, &self.fields) }
    }

    pub(crate) fn to_map(&self) -> serde_json::Map<String, serde_json::Value> {
        parse_object(&self.to_string()).expect("it was written as JSON")
    }

    /// Returns its `type`, or nothing if it has none.
    pub(crate) fn message_type(&self) -> String {
        #[derive(Deserialize)]
        struct Typed {
            r#type: String,
        }

        serde_json::from_str::<Typed>(&self.to_string()).map_or_default(|body| body.r#type)
    }

    /// The fields as JSON text, without braces.
    pub(crate) fn fields(&self) -> &str {
        &self.fields
    }
}

impl fmt::Display for RequestBody {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{{{}}}", self.fields)
    }
}

/// The state of one client, for operations of several requests, or of none. A client that replaces another one begins
/// with a new session.
pub trait Session: fmt::Debug {
    /// Begins an operation.
    fn begin(&mut self, op: &Op) -> Next;

    /// Continues an operation with the reply to its last request.
    ///
    /// Not called for errors and timeouts, which end the operation.
    ///
    /// # Errors
    /// If the reply is malformed. The error describes what is wrong with it, and makes the operation's outcome
    /// indeterminate.
    fn reply(&mut self, op: &Op, reply: &Value) -> Result<Next, String>;

    /// Undoes what an operation has done to the session, since one of its requests got a definite error. Returns
    /// what Maelstrom's client would have done instead. Not called with `compat`.
    fn refused(&mut self, op: &Op) -> Option<Difference> {
        let _ = op;
        None
    }

    /// Returns additional fields for the operation's entry in the history: for its invocation, or for its completion.
    fn further(&self, op: &Op, kind: Kind) -> BTreeMap<String, Value> {
        let _ = (op, kind);
        BTreeMap::new()
    }
}

/// The next step of an operation.
#[derive(Clone, Debug, PartialEq)]
pub enum Next {
    /// The client sends a request.
    Request(RequestBody),
    /// The operation succeeds with this value.
    Done(Value),
    /// The client crashes, which makes the operation's outcome indeterminate.
    Crash,
}
