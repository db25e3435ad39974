//! Tracks *strays*: messages to clients that match no pending request.
//!
//! Maelstrom discards them in silence, so that a reply with a wrong address or id looks like a timeout.
//!
//! A stray reply is blamed only if a request then times out, because a late or duplicate reply can be harmless.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use crate::{
    Value,
    harness::{checker::format, network::Address},
};

/// The last stray message of each node: a message that looks like a reply, but completes no request.
#[derive(Debug, Default)]
pub(crate) struct Strays {
    /// The requests that clients no longer wait for, by client and `msg_id`. A reply to one of them is only late.
    abandoned: BTreeSet<(Address, u64)>,
    last: BTreeMap<usize, Stray>,
}

/// A message that looks like a reply, but completes no request.
#[derive(Clone, Debug)]
pub(crate) struct Stray {
    pub(crate) node: usize,
    pub(crate) client: Address,
    /// Whether that client was waiting for a reply.
    pub(crate) was_awaited: bool,
    pub(crate) time: Duration,
    pub(crate) flaw: Flaw,
    /// The beginning of the message.
    pub(crate) line: String,
}

/// Why a message completes no request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    /// The client is its `src`, and not its `dest`.
    Unswapped,
    /// The body is beyond what a [`Value`] can hold.
    Unreadable,
    /// The body has no `in_reply_to`, but perhaps a field with a similar name.
    NoId { similar: Option<String> },
    /// The field `in_reply_to` has this value.
    NotAnInteger(String),
    /// The client waits for no request with this id.
    OtherId(i64),
}

impl Strays {
    pub(crate) fn abandon(&mut self, client: Address, msg_id: u64) {
        self.abandoned.insert((client, msg_id));
    }

    pub(crate) fn is_late_reply(&self, client: Address, flaw: &Flaw) -> bool {
        let Flaw::OtherId(id) = flaw else { return false };
        u64::try_from(*id).is_ok_and(|id| self.abandoned.contains(&(client, id)))
    }

    pub(crate) fn insert(&mut self, stray: Stray) {
        self.last.insert(stray.node, stray);
    }

    /// Returns the stray that was probably meant as the reply to a request of a client to a node. Other nodes can reply in
    /// that node's place. A stray to another client that was waiting was meant for that one.
    pub(crate) fn meant_for(&self, client: Address, node: usize, requested: Duration) -> Option<&Stray> {
        let mut since = self.last.values().filter(|stray| stray.time >= requested);
        let is_misdirected = |stray: &&Stray| stray.node == node && !stray.was_awaited;

        since.clone().find(|stray| stray.client == client).or_else(|| since.find(is_misdirected))
    }
}

impl Flaw {
    /// Returns the flaw of a message that has completed no request, from its body.
    pub(crate) fn from_body(body: Option<&Value>) -> Self {
        let Some(Value::Object(body)) = body else { return Self::Unreadable };

        let Some(id) = body.get("in_reply_to") else {
            let similar = body.keys().find(|name| name.to_lowercase().contains("reply"));
            return Self::NoId { similar: similar.map(|name| format::value(&name.as_str().into())) };
        };
        id.as_i64().map_or_else(|| Self::NotAnInteger(format::value(id)), Self::OtherId)
    }
}
