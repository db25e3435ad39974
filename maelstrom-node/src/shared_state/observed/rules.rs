//! The rules that a test checks after each handler.

use std::{collections::BTreeSet, sync::Arc};

use crate::shared_state::output::Failure;

/// Receives the name of a task after each poll, while the node is still lent.
pub(crate) type PollObserver = Box<dyn Fn(&'static str, Option<Handling>)>;

/// The message whose own handler has just run. Events and spawned tasks have none.
#[derive(Clone, Copy)]
pub(crate) struct Handling {
    /// The number of its input line.
    pub(crate) line: u64,
    pub(crate) is_pending: bool,
}

/// What the engine of a test checks besides invariants.
#[derive(Clone, Debug, Default)]
pub struct CheckedRules {
    /// Whether to check that a handler which gives a client a definite error has changed no durable field.
    pub refusals: bool,
    /// Whether to check that `#[loaded]` keeps the invariants with `before`. Otherwise a violation is only a
    /// warning, since a start may do what no handler may.
    pub restarts: bool,
    /// The invariants for which `#[loaded]` gets no warning.
    pub waived_for_loaded: Arc<BTreeSet<String>>,
}

/// A rule that a node has broken. Failures with an equal rule show the same bug, whatever their values.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rule {
    /// The invariant with this method name, prefixed with the fields of its parts: `ledger.is_balanced`.
    Invariant(String),
    /// The rule that the definite errors of this handler change nothing.
    Refusal(String),
}

impl Rule {
    /// Returns the rule that a failure is about, if any.
    pub fn of(failure: &Failure) -> Option<&Self> {
        failure.rule.as_ref()
    }

    pub(crate) fn broken_by(self, handler: &str, text: String) -> Failure {
        Failure { rule: Some(self), ..Failure::new(format!("handling {handler}"), text) }
    }
}
