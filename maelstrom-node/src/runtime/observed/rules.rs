//! The rules that a test checks after each handler, and how their failures are told from panics.

use crate::runtime::output::Failure;

/// Receives the name of a task after each poll, while the node is still lent.
pub(crate) type PollObserver = Box<dyn Fn(&'static str)>;

/// Which rules an engine checks. By default it checks none.
#[derive(Clone, Copy, Debug, Default)]
pub struct CheckedRules {
    /// The methods with `#[invariant]`.
    pub invariants: bool,
}

/// What a node has broken. Failures with an equal rule show the same bug, whatever their values.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rule {
    /// The method with this name, after the fields of its parts: `ledger.is_balanced`.
    Invariant(String),
}

impl CheckedRules {
    /// Those of every test whose nodes are in its own process.
    pub const IN_EVERY_TEST: Self = Self { invariants: true };
}

impl Rule {
    /// Returns the rule that a failure is about, if any.
    pub fn of(failure: &Failure) -> Option<&Self> {
        failure.panic.as_ref()?.downcast_ref()
    }

    /// `Failure` was released and can't get a field, so the rule takes the place of a panic's payload.
    pub(crate) fn broken_by(self, handler: &str, text: String) -> Failure {
        Failure { doing: format!("handling {handler}"), text, panic: Some(Box::new(self)) }
    }
}
