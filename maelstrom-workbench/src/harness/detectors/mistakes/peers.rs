//! Detects messages between nodes that have no type, and replies that can't complete their calls.
//!
//! Such a mistake is in every reply of its type, so the first messages of a run suffice, and the others need no parsing.

use std::collections::BTreeSet;

use super::{Mistake, shown_name};
use crate::{
    Value,
    harness::reply::{body_of, type_of},
};

/// The number of messages between nodes that are examined, and the size of each, in bytes.
const MAX_MESSAGES: usize = 2_000;
const MAX_BYTES: usize = 64 << 10;

/// The calls among the first messages between nodes.
#[derive(Debug, Default)]
pub(super) struct PeerCalls {
    examined: usize,
    calls: BTreeSet<Call>,
}

/// A message with a `msg_id`.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Call {
    kind: String,
    callee: usize,
    caller: usize,
}

impl PeerCalls {
    /// Examines a message from one node to another. A message `X_ok` is assumed to be the reply to a call
    /// `X`.
    pub(super) fn check(
        &mut self,
        node: usize,
        dest: usize,
        line: &str,
        names: &[String],
    ) -> Option<Mistake> {
        // This needs no parsing, so it also finds a message that is rare.
        if !line.contains(r#""type""#) {
            return Some(untyped(node, &names[dest]));
        }
        if self.examined == MAX_MESSAGES || line.len() > MAX_BYTES {
            return None;
        }
        self.examined += 1;

        let body = body_of(line)?;
        let Some(kind) = type_of(&body) else { return Some(untyped(node, &names[dest])) };

        let Some(request) = kind.strip_suffix("_ok") else {
            if has_integer(&body, "msg_id") {
                self.calls.insert(Call { kind: kind.to_owned(), callee: dest, caller: node });
            }
            return None;
        };

        let answered = self.calls.iter().filter(|call| call.kind == request && call.callee == node);
        let callers: Vec<usize> = answered.map(|call| call.caller).collect();
        let request = shown_name(request);
        let to = &names[dest];

        let mistake = if callers.contains(&dest) && !has_integer(&body, "in_reply_to") {
            let description = format!("answered a `{request}` of {to} without an integer `in_reply_to`");
            Mistake::new(
                node,
                description,
                "if the caller waits for this reply, copy its `msg_id` to `in_reply_to`",
            )
        } else if dest == node && !callers.is_empty() && !callers.contains(&node) {
            let description = format!("sent its reply to another node's `{request}` to itself");
            Mistake::new(node, description, "the `dest` of a reply is the `src` of its request")
        } else {
            return None;
        };
        Some(mistake)
    }
}

fn untyped(node: usize, dest: &str) -> Mistake {
    let fix = "give each body a string `type`, by which most libraries choose the handler";
    Mistake::new(node, format!("sent {dest} a message without a `type`"), fix)
}

fn has_integer(body: &Value, name: &str) -> bool {
    body.get(name).and_then(Value::as_integer).is_some()
}
