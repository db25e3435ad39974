//! Hints about likely mistakes that the compiler can't see.
//!
//! A correct node may cause one on purpose. So a hint changes no reply and no verdict, and is logged once in each life of the node.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    fmt,
};

use smol_str::SmolStr;

use super::Runtime;

/// The type of an untyped call may come from the node's input, so there may be any number of hints.
const MAX_HINTS: usize = 100;

#[derive(Default)]
pub(crate) struct Hints {
    given: RefCell<BTreeSet<Hint>>,
    /// Whether they go to stderr in place of the log, which a unit test may compare.
    pub(crate) go_to_stderr: Cell<bool>,
    /// Set when the node stops, which drops the calls that it has prepared.
    pub(crate) are_off: Cell<bool>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Hint {
    UnsentCall { kind: SmolStr },
    RequestToMessage { kind: &'static str },
    ReplyWithoutRequest,
    HandlerOfReply { kind: SmolStr },
    UnlistedGossip { owner: &'static str, state: &'static str },
    BrokenByLoaded { invariant: String },
}

impl Runtime {
    #[cold]
    pub(crate) fn hint(&self, hint: &Hint) {
        if self.hints.are_off.get() || !self.hints.insert(hint) {
            return;
        }

        if self.hints.go_to_stderr.get() {
            eprintln!("{hint}");
        } else {
            self.log(hint);
        }
    }
}

impl Hints {
    /// Returns whether the hint is new, and there is room for it.
    fn insert(&self, hint: &Hint) -> bool {
        let mut given = self.given.borrow_mut();
        given.len() < MAX_HINTS && given.insert(hint.clone())
    }
}

impl fmt::Display for Hint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnsentCall { kind } => write!(
                f,
                "a call was never sent: `{kind}` was dropped before it was awaited. If you meant to send it, await it, in `ctx.spawn` \
                 if the handler is not `async`, or pass a request to `maelstrom::send_detached`"
            ),
            Self::RequestToMessage { kind } => write!(
                f,
                "a request gets no reply: `{kind}` has a `msg_id`, but its handler is a one-way `#[message]`. To reply, use `#[rpc]`"
            ),
            Self::ReplyWithoutRequest => f.write_str(
                "a reply was dropped: `ctx.reply` has no request in a task, a timer or an event. In the handler, pass the `Later` of \
                 `ctx.later()` to `ctx.reply_later`, and complete its `Reply` in the task",
            ),
            Self::HandlerOfReply { kind } => write!(
                f,
                "a reply does not reach a handler: `{kind}` has a handler, but a reply goes only to its call. Await that call, and remove \
                 the handler"
            ),
            Self::UnlistedGossip { owner, state } => write!(
                f,
                "a field never gossips: list it in `#[maelstrom::node(gossip(field))]`. It is a `Gossip<{state}>` of `{owner}`"
            ),
            Self::BrokenByLoaded { invariant } => write!(
                f,
                "`#[loaded]` has broken the invariant `{invariant}`, whose `before` had the stored data"
            ),
        }
    }
}
