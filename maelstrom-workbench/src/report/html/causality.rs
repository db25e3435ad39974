//! The operation that caused a message.
//!
//! A message belongs to the operation of the request that it answers, else to that of the message whose handler sent it.
//! What timers send belongs to none. Programs that do not tell why they send a message have known requests and replies only.

use std::collections::HashMap;

use super::{body::Line, messages::Words};
use crate::base::journal::{Cause, Event};

/// Follows the messages of a journal back to operations. It keeps a few bytes for each message that an operation caused, and
/// for each request without a reply.
#[derive(Debug, Default)]
pub(super) struct Causality {
    /// For each message id, the index of the operation that caused the message.
    operations: HashMap<u64, usize>,
    /// Requests without a reply, by sender, receiver and `msg_id`.
    requests: HashMap<(usize, usize, u64), u64>,
    names: Words,
}

/// What a message was sent for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Origin {
    pub(super) request: Option<u64>,
    /// The operation that caused it, by the index of its invocation.
    pub(super) operation: Option<usize>,
}

impl Causality {
    /// Returns the origin of the next message that was sent.
    pub(super) fn origin(&mut self, event: &Event, cause: Option<Cause>, line: &Line<'_>) -> Origin {
        let [src, dest] = [&line.src, &line.dest].map(|name| self.names.number(name));
        let request = line.id("in_reply_to").and_then(|id| self.requests.remove(&(dest, src, id)));
        if let Some(msg_id) = line.id("msg_id") {
            self.requests.insert((src, dest, msg_id), event.id);
        }
        let operation = match cause {
            Some(Cause::Operation(index)) => Some(index),
            cause => {
                let handled = event.handled.or(match cause {
                    Some(Cause::Message(id)) => Some(id),
                    _ => None,
                });
                request.into_iter().chain(handled).find_map(|id| self.operations.get(&id).copied())
            }
        };
        self.operations.extend(operation.map(|operation| (event.id, operation)));
        Origin { request, operation }
    }
}
