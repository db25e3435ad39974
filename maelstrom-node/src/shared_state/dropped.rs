//! The reasons for which the runtime drops a message or a reply, and how each is reported.
//!
//! A correct node meets the following, so they are not reported:
//!
//! - A reply whose call has ended, by a timeout, a quorum or a restart. A duplicate or an unknown `in_reply_to` looks the same.
//! - The return value of an `#[rpc]` that a peer has sent without a `msg_id`, and `ctx.reply` to any such message in a `#[fallback]`.
//! - The messages of an atomic handler that fails, and those that arrive during a shutdown.
//! - Whatever the sender learns from an error reply, such as a request without a handler, or a `Reply` that was dropped.

use std::fmt;

use smol_str::SmolStr;

use super::{Runtime, hints::Hint};
use crate::base::wire::NodeId;

/// The prefix of the log line about a lost acknowledgement. No correct node causes that line, so even a valid
/// run shows it.
pub const LOST_ACKNOWLEDGEMENT: &str = "an acknowledgement was dropped: ";

/// The prefixes of the log lines that a test shows. A node in a separate program offers nothing but these
/// texts.
pub const BEGINNINGS: [&str; 12] = [
    LOST_ACKNOWLEDGEMENT,
    "a reply was dropped: ",
    "dropped a second reply to ",
    "a reply to ",
    "a reply does not reach a handler: ",
    "a request gets no reply: ",
    "a call was never sent: ",
    "could not send a request to ",
    "failed while handling ",
    "refused `",
    "refused a reliable message from ",
    "ignored a line that ",
];

/// The first line that a node needs, for those who type its input.
pub(crate) const EXAMPLE_INIT: &str =
    r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":0,"node_id":"n1","node_ids":["n1"]}}"#;

/// Why a message or a reply was dropped. `kind` is the type of the message.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Dropped {
    /// A `#[message]` has replied to a one-way message, and the node has a handler that waits for that reply.
    Acknowledgement {
        kind: &'static str,
    },
    /// A handler has replied to a one-way message, as in `Acknowledgement`, but it is unknown whether the sender waits for that
    /// reply.
    ReplyToOneWay {
        kind: &'static str,
    },
    ReplyWithoutRequest,
    SecondReply {
        to: NodeId,
    },
    /// A handwritten reply answers no open request of its receiver.
    UnrequestedReply {
        to: NodeId,
        request: u64,
    },
    LongReply {
        to: NodeId,
        cause: String,
    },
    ReplyOfOtherNode {
        called: NodeId,
        sender: NodeId,
    },
    HandlerOfReply {
        kind: SmolStr,
    },
    RequestToMessage {
        kind: &'static str,
    },
    /// A client has sent `init` or the message of an `#[rpc]` without a `msg_id`.
    RequestWithoutId {
        kind: SmolStr,
    },
    UnsentCall {
        kind: SmolStr,
    },
    UnserializableRequest {
        to: NodeId,
        cause: String,
    },
    /// An error has no request to answer. That includes a one-way message that has no handler, or can't be read.
    Error {
        doing: String,
        error: String,
    },
    /// No handler has seen the message, for example because a queue is full.
    Refused {
        kind: SmolStr,
        sender: NodeId,
        cause: String,
    },
    UnreadableReliable {
        sender: NodeId,
        cause: String,
    },
    UnreadableLine {
        fault: String,
        excerpt: String,
    },
    /// A JSON object is spread over several lines of the input.
    SeveralLines,
    WithoutInit {
        messages: usize,
    },
}

impl Runtime {
    /// Logs why something was dropped: once for a mistake in the node's code, and at a limited rate for what input can cause.
    #[cold]
    pub(crate) fn report_dropped(&self, dropped: Dropped) {
        match dropped {
            Dropped::Acknowledgement { .. }
            | Dropped::ReplyToOneWay { .. }
            | Dropped::ReplyWithoutRequest
            | Dropped::ReplyOfOtherNode { .. }
            | Dropped::HandlerOfReply { .. }
            | Dropped::RequestToMessage { .. }
            | Dropped::RequestWithoutId { .. }
            | Dropped::SeveralLines
            | Dropped::UnsentCall { .. } => self.hint(&Hint::Dropped(dropped)),

            Dropped::SecondReply { .. }
            | Dropped::UnrequestedReply { .. }
            | Dropped::LongReply { .. }
            | Dropped::UnserializableRequest { .. }
            | Dropped::Refused { .. }
            | Dropped::UnreadableReliable { .. }
            | Dropped::UnreadableLine { .. } => self.warn(dropped),

            Dropped::Error { .. } | Dropped::WithoutInit { .. } => {
                self.log(dropped);
            }
        }
    }

    /// Reports a message that no handler gets.
    #[cold]
    pub(crate) fn report_refused(&self, kind: &str, sender: &NodeId, cause: impl fmt::Display) {
        let (kind, sender, cause) = (kind.into(), sender.clone(), cause.to_string());
        self.report_dropped(Dropped::Refused { kind, sender, cause });
    }
}

impl fmt::Display for Dropped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Acknowledgement { kind } => write!(
                f,
                "{LOST_ACKNOWLEDGEMENT}`{kind}` is a one-way `#[message]`, so its `ctx.reply` sends nothing. Make it an `#[rpc]` and \
                 await the call, or send a message with `ctx.peer(ctx.sender())`"
            ),
            Self::ReplyToOneWay { kind } => write!(
                f,
                "a reply was dropped: `{kind}` is a one-way `#[message]`, and came without a `msg_id`. Make it an `#[rpc]`, and await \
                 the call"
            ),
            Self::ReplyWithoutRequest => f.write_str(
                "a reply was dropped: `ctx.reply` has no request in a task, a timer or an event. In the handler, pass the `Later` of \
                 `ctx.later()` to `ctx.reply_later`, and complete its `Reply` in the task",
            ),
            Self::SecondReply { to } => write!(
                f,
                "dropped a second reply to {to}: a request has only one. An `#[rpc]` replies with its return value, so it needs no `ctx.reply`"
            ),
            Self::UnrequestedReply { to, request } => write!(
                f,
                "a reply to {to} was not sent: its `in_reply_to` is {request}, but the `#[fallback]` has no unanswered request with \
                 that id from {to}"
            ),
            Self::LongReply { to, cause } => write!(f, "a reply to {to} was not sent: {cause}"),
            Self::ReplyOfOtherNode { called, sender } => write!(
                f,
                "a reply was dropped: it came from {sender}, but the call went to {called}. A node that forwards a request has to \
                 await the reply, and pass it on"
            ),
            Self::HandlerOfReply { kind } => write!(
                f,
                "a reply does not reach a handler: `{kind}` has a handler, but a reply goes only to its call. Await that call, and remove \
                 the handler"
            ),
            Self::RequestToMessage { kind } => write!(
                f,
                "a request gets no reply: `{kind}` has a `msg_id`, but its handler is a one-way `#[message]`. To reply, use `#[rpc]`"
            ),
            Self::RequestWithoutId { kind } => write!(
                f,
                "`{kind}` gets no reply, because it has no `msg_id`: add one to its body, as in `\"msg_id\": 1`"
            ),
            Self::UnsentCall { kind } => write!(
                f,
                "a call was never sent: `{kind}` was dropped before it was awaited. If you meant to send it, await it. In a handler \
                 that is not `async`, give a request a callback with `.on_reply(…)`, or pass it to `maelstrom::send_detached`"
            ),
            Self::UnserializableRequest { to, cause } => write!(f, "could not send a request to {to}: {cause}"),
            Self::Error { doing, error } => write!(f, "failed while {doing}: {error}"),
            Self::Refused { kind, sender, cause } => write!(f, "refused `{kind}` from {sender}: {cause}"),
            Self::UnreadableReliable { sender, cause } => {
                write!(f, "refused a reliable message from {sender}: {cause}")
            }
            Self::UnreadableLine { fault, excerpt } => write!(f, "ignored a line that {fault}: {excerpt}"),
            Self::SeveralLines => write!(
                f,
                "ignored JSON that is spread over several lines: a message must be on one line, as in {EXAMPLE_INIT}. `jq -c` converts a file \
                 to that form"
            ),
            Self::WithoutInit { messages } => {
                write!(f, "the input ended without `init`; messages dropped: {messages}")
            }
        }
    }
}
