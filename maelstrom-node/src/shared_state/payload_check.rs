//! Prevents message injection: rejects a payload of an atomic or replicated node that could be mistaken for
//! one of the runtime's own messages.
//!
//! A payload may be a client's JSON. It is read here as its receiver will read it, while its handler can still be undone. Other nodes
//! are not checked, since they may speak the protocol by hand.
//!
//! Replies need no check of their type, because no runtime acts on that. Their ids are refused when they are serialized.
//!
//! A node with a `#[fallback]` may write a reply by hand, which is sent only if it answers an [open request](super::open_requests). Any
//! other such reply is dropped, but fails no handler: a correct node may answer a request from before its restart.

use std::fmt;

use serde::ser::Error as _;

use crate::{
    base::{limits::shortened, wire::read_body},
    delivery::reliable::{ACKNOWLEDGEMENT, BATCH},
};

/// The prefix of the message types that only the members and the operator of a replicated service send.
pub const REPLICATION_PREFIX: &str = "$replicated.";

#[derive(Clone, Copy)]
pub(crate) struct PayloadCheck {
    /// Whether a payload may be a handwritten reply. Only a `#[fallback]` handler sees the id of a request, so only a node with
    /// such a handler can write a reply by hand on purpose.
    pub(crate) allows_replies: bool,
}

impl PayloadCheck {
    /// Checks the body of a request with this id, or of a one-way message. Returns the `in_reply_to` of a handwritten reply.
    #[inline(never)]
    pub(super) fn run(self, body: &[u8], msg_id: Option<u64>) -> serde_json::Result<Option<u64>> {
        let body = read_body(body)
            .map_err(|error| refusal(format_args!("it is not the body of a message ({error})")))?;

        if body.in_reply_to.is_some() {
            return if self.allows_replies {
                Ok(body.in_reply_to)
            } else {
                Err(refusal("the field `in_reply_to` is reserved"))
            };
        }
        if body.msg_id != msg_id {
            return Err(refusal("the field `msg_id` is reserved"));
        }

        let kind = body.payload.kind();
        if ["init", BATCH, ACKNOWLEDGEMENT].contains(&kind) || kind.starts_with(REPLICATION_PREFIX) {
            return Err(refusal(format_args!("the type `{kind}` is reserved")));
        }
        Ok(None)
    }
}

fn refusal(problem: impl fmt::Display) -> serde_json::Error {
    let problem = shortened(&problem.to_string());
    serde_json::Error::custom(format_args!("{problem}: send the value as a field of a message of your own"))
}
