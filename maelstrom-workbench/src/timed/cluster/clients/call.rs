//! A request from outside, and its outcome. Values pass as text, so that no number is rounded.

use std::{collections::BTreeMap, fmt, time::Duration};

use maelstrom::{
    __private::once::{KEYED, check_key},
    ErrorCode,
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::value::RawValue;

use crate::{
    Value,
    base::keyed::{KeyedCall, with_key},
    harness::{operation::op_of_call, workload::Op},
};

/// The fields of a body that only the cluster sets.
const HEADER: [&str; 3] = ["type", "msg_id", "in_reply_to"];

type Fields<'t> = BTreeMap<String, &'t RawValue>;

/// A request that a client may send.
#[derive(Debug)]
pub struct Call {
    pub(super) node: usize,
    kind: String,
    /// The members of its body, with the type and without braces.
    pub(super) members: String,
    /// Whether it is sent without a `msg_id`, and no reply is awaited.
    pub is_one_way: bool,
}

/// Why a client may not send a request.
#[derive(Debug)]
pub enum BadCall {
    /// The call is the handshake.
    Init,
    /// The call's fields are no JSON object.
    NoObject(serde_json::Error),
    /// The call has this field of the header.
    Reserved(String),
}

/// How a [`Call`] has ended.
#[derive(Debug)]
pub enum CallOutcome {
    /// A node has answered.
    Reply {
        /// The body as JSON, without its ids.
        body: String,
        /// The code, if the reply is an error.
        error: Option<ErrorCode>,
        /// Whether that error says that the request is only for peers.
        is_peers_only: bool,
    },
    /// The call is one-way, and on its way.
    Sent,
    /// The call was not sent, since its node is down.
    NodeDown,
    /// The node ended before it answered.
    NodeEnded,
    /// No reply came in time.
    TimedOut {
        /// The timeout, which is shorter while very many calls wait.
        limit: Duration,
        /// The mistake of a node that explains this, as a sentence.
        mistake: Option<String>,
    },
}

/// A message to a client.
#[derive(Deserialize)]
pub(super) struct Reply<'l> {
    #[serde(borrow)]
    body: Fields<'l>,
}

impl Call {
    /// Creates a request to the node with this index. `json` has its fields, or is blank.
    ///
    /// # Errors
    /// If no client may send it.
    pub fn new(node: usize, kind: &str, json: &[u8]) -> Result<Self, BadCall> {
        if kind == "init" {
            return Err(BadCall::Init);
        }

        // Editors on Windows write this mark, which RFC 8259 lets a reader ignore.
        let json = json.strip_prefix("\u{feff}".as_bytes()).unwrap_or(json);
        let json = if json.trim_ascii().is_empty() { b"{}" } else { json };
        let mut fields: Fields<'_> = serde_json::from_slice(json).map_err(BadCall::NoObject)?;
        if field::<String>(&fields, "type").is_some_and(|repeated| repeated == kind) {
            fields.remove("type");
        }

        // Go's JSON ignores the case of names.
        let is_reserved = |name: &&String| HEADER.iter().any(|reserved| name.eq_ignore_ascii_case(reserved));
        if let Some(name) = fields.keys().find(is_reserved) {
            return Err(BadCall::Reserved(name.clone()));
        }

        // In JSON a line break can only be white space.
        let members = members(&kind.into(), &fields).replace(['\n', '\r'], " ");
        Ok(Self { node, kind: kind.to_owned(), members, is_one_way: false })
    }

    /// Gives it an idempotency key.
    ///
    /// # Errors
    /// If it is one-way, or no node would take the key.
    pub fn set_key(&mut self, key: &str) -> maelstrom::Result<()> {
        check_key(key)?;
        if self.is_one_way {
            let text = format!("`{}` is a one-way message, which can't have an idempotency key", self.kind);
            return Err(maelstrom::Error::malformed_request(text));
        }

        self.members = with_key(key, &self.members);
        KEYED.clone_into(&mut self.kind);
        Ok(())
    }

    /// Returns what it shares with its other attempts, if it has a key.
    pub(super) fn keyed(&self) -> Option<KeyedCall> {
        if self.kind != KEYED {
            return None;
        }
        KeyedCall::of(&recordable(&format!("{{{}}}", self.members))?)
    }

    /// Returns it for a history. What is not [`recordable`] is kept as text.
    pub(super) fn op(&self) -> Op {
        let body = format!("{{{}}}", self.members);
        let as_text = || Op { f: self.kind.clone().into(), value: body.as_str().into(), is_final: false };

        recordable(&body).map_or_else(as_text, op_of_call)
    }
}

impl fmt::Display for BadCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Init => f.write_str("a client can't send `init`: each node gets it when it starts"),
            Self::NoObject(error) if error.is_data() => {
                f.write_str("the body has to be a JSON object, or empty")
            }
            Self::NoObject(error) => write!(f, "the body is not valid JSON: {error}"),
            Self::Reserved(name) => {
                write!(f, "leave `{name}` out of the body: the workbench sets the type and the ids")
            }
        }
    }
}

impl Reply<'_> {
    pub(super) fn in_reply_to(&self) -> Option<u64> {
        field(&self.body, "in_reply_to")
    }

    pub(super) fn outcome(&self) -> CallOutcome {
        let kind: Value = field(&self.body, "type").unwrap_or_default();
        let code = || field::<i64>(&self.body, "code").map_or(ErrorCode::Crash, ErrorCode::from);
        let error = (kind.as_str() == Some("error")).then(code);
        let is_peers_only = error.is_some() && field(&self.body, "peers_only") == Some(true);

        CallOutcome::Reply { body: format!("{{{}}}", members(&kind, &self.body)), error, is_peers_only }
    }
}

/// Parses a body, unless a history with it could not be read again. An entry nests it up to two levels deeper.
pub(super) fn recordable(body: &str) -> Option<Value> {
    let nested: Value = format!("[[{body}]]").parse().ok()?;
    nested.as_list()?.first()?.as_list()?.first().cloned()
}

fn field<T: DeserializeOwned>(fields: &Fields<'_>, name: &str) -> Option<T> {
    serde_json::from_str(fields.get(name)?.get()).ok()
}

/// Returns the members of a body with this type, and without ids.
fn members(kind: &Value, fields: &Fields<'_>) -> String {
    let mut text = format!(r#""type":{kind}"#);

    for (name, value) in fields.iter().filter(|(name, _)| !HEADER.contains(&name.as_str())) {
        text.extend([",", &Value::from(name.as_str()).to_string(), ":", value.get()]);
    }
    text
}
