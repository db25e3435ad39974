//! A request from outside, and its outcome. Values pass as text, so that no number is rounded.

use maelstrom::driver_api::{
    http::{Answer, BadCall, Fields, HTTP_MARK, check_fields, check_key_of, field, request_members},
    once::KEYED,
};
use serde::Deserialize;

use crate::{
    Value,
    base::keyed::{KeyedCall, with_key},
    harness::{operation::op_of_call, workload::Op},
};

/// A request that a client may send.
#[derive(Debug)]
pub struct Call {
    pub(super) node: usize,
    kind: String,
    /// The fields of its body, with the type and without braces.
    pub(super) members: String,
    /// Whether it is sent without a `msg_id`, and no reply is awaited.
    pub is_one_way: bool,
    /// Whether its request ends with the [`HTTP_MARK`].
    is_marked: bool,
}

/// How a [`Call`] has ended.
#[derive(Debug)]
pub enum CallOutcome {
    /// A node has answered.
    Reply(Answer),
    /// The call is one-way, and on its way.
    Sent,
    /// The call was not sent, since its node is down.
    NodeDown,
    /// The node ended before it answered.
    NodeEnded,
    /// No reply came in time.
    TimedOut {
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
        let members = request_members(kind, json)?;
        Ok(Self { node, kind: kind.to_owned(), members, is_one_way: false, is_marked: false })
    }

    /// Checks that the call has only `known` fields. This has to happen before the call gets an idempotency key.
    ///
    /// # Errors
    /// If one of them is not known.
    pub fn check_fields(&self, known: &[String]) -> maelstrom::Result<()> {
        let body = format!("{{{}}}", self.members);
        check_fields(&serde_json::from_str(&body)?, known)
    }

    /// Marks the call so that the node also checks for unknown fields in nested values. This has to happen before the call gets
    /// an idempotency key. `is_flattened` says that the request type has flattened fields.
    pub fn mark_as_http(&mut self, is_flattened: bool) {
        if !self.is_one_way && (is_flattened || self.members.contains('{')) {
            self.members += &mark();
            self.is_marked = true;
        }
    }

    /// Gives the call an idempotency key.
    ///
    /// # Errors
    /// If it is one-way, or no node would take the key.
    pub fn set_key(&mut self, key: &str) -> maelstrom::Result<()> {
        check_key_of(&self.kind, self.is_one_way, key)?;

        self.members = with_key(key, &self.members);
        KEYED.clone_into(&mut self.kind);
        Ok(())
    }

    /// Returns the identity that all attempts of the call share, if it has an idempotency key.
    pub(super) fn keyed(&self) -> Option<KeyedCall> {
        if self.kind != KEYED {
            return None;
        }
        KeyedCall::of(&recordable(&self.unmarked_body())?)
    }

    /// Converts the call to an operation of the history. A body that is not [`recordable`] is kept as text.
    pub(super) fn op(&self) -> Op {
        let body = self.unmarked_body();
        let as_text = || Op { f: self.kind.clone().into(), value: body.as_str().into(), is_final: false };

        recordable(&body).map_or_else(as_text, op_of_call)
    }

    /// Returns the body as its handler gets it.
    fn unmarked_body(&self) -> String {
        let parts = self.members.rsplit_once(&mark()).filter(|_| self.is_marked);
        let (before, after) = parts.unwrap_or((&self.members, ""));

        format!("{{{before}{after}}}")
    }
}

impl Reply<'_> {
    pub(super) fn in_reply_to(&self) -> Option<u64> {
        field(&self.body, "in_reply_to")
    }

    pub(super) fn outcome(&self) -> CallOutcome {
        CallOutcome::Reply(Answer::reply(&self.body))
    }
}

fn mark() -> String {
    format!(r#","{HTTP_MARK}":true"#)
}

/// Parses a body, unless a history with it could not be read again. An entry nests it up to two levels deeper.
pub(super) fn recordable(body: &str) -> Option<Value> {
    let nested: Value = format!("[[{body}]]").parse().ok()?;
    nested.as_list()?.first()?.as_list()?.first().cloned()
}
