//! Hints about likely mistakes that the compiler can't see.
//!
//! A correct node may cause one on purpose. So a hint changes no reply and no verdict, and is logged once in each life of the node.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    fmt,
};

use smol_str::SmolStr;

use super::{
    Runtime,
    dropped::{Dropped, EXAMPLE_INIT},
};

/// The maximum number of hints that are logged. The type of an untyped call may come from the node's input,
/// so there could be any number.
const MAX_HINTS: usize = 100;

#[derive(Default)]
pub(crate) struct Hints {
    given: RefCell<BTreeSet<Hint>>,
    /// Whether hints go to stderr instead of the log, which a unit test may compare. A hint about a certain
    /// mistake goes to both.
    pub(crate) go_to_stderr: Cell<bool>,
    /// Whether hints are disabled. They are disabled once the node stops, since stopping drops the calls that the node has
    /// prepared.
    pub(crate) are_off: Cell<bool>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Hint {
    Dropped(Dropped),
    UnlistedGossip {
        owner: &'static str,
        state: &'static str,
    },
    BrokenByLoaded {
        invariant: String,
    },
    /// A client has sent a message before any `init`.
    BeforeInit,
    /// The handler of `kind` returns a type without fields, which an alias or a type parameter has hidden from the macro.
    UnnamedValue {
        kind: SmolStr,
    },
    /// How the node's author can fix the refusal of messages of the type `kind`.
    Advice {
        kind: SmolStr,
        advice: String,
    },
}

impl Runtime {
    #[cold]
    pub(crate) fn hint(&self, hint: &Hint) {
        if self.hints.are_off.get() || !self.hints.insert(hint) {
            return;
        }

        if self.hints.go_to_stderr.get() {
            eprintln!("{hint}");
        }
        if hint.is_certain() || !self.hints.go_to_stderr.get() {
            self.log(hint);
        }
    }
}

impl Hint {
    /// Returns whether a message or a reply was lost to a mistake, in the node or in its input.
    fn is_certain(&self) -> bool {
        matches!(
            self,
            Self::Advice { .. }
                | Self::Dropped(
                    Dropped::Acknowledgement { .. }
                        | Dropped::RequestWithoutId { .. }
                        | Dropped::SeveralLines
                )
        )
    }
}

impl Hints {
    /// Records a hint. Returns whether it is new, and the limit on hints has not been reached.
    fn insert(&self, hint: &Hint) -> bool {
        let mut given = self.given.borrow_mut();
        given.len() < MAX_HINTS && given.insert(hint.clone())
    }
}

impl fmt::Display for Hint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Dropped(dropped) => dropped.fmt(f),
            Self::UnlistedGossip { owner, state } => write!(
                f,
                "a field never gossips: list it in `#[maelstrom::node(gossip(field))]`. It is a `Gossip<{state}>` of `{owner}`"
            ),
            Self::BrokenByLoaded { invariant } => write!(
                f,
                "`#[loaded]` has broken the invariant `{invariant}`, whose `before` had the stored data"
            ),
            Self::BeforeInit => {
                write!(f, "messages wait until the node has got its `init`: send {EXAMPLE_INIT}")
            }
            Self::UnnamedValue { kind } => write!(
                f,
                "the reply to `{kind}` has its value in the field `$value`: to name that field, use `#[rpc(reply(name))]`"
            ),
            Self::Advice { kind, advice } => write!(f, "refused `{kind}`. {advice}"),
        }
    }
}
