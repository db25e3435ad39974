//! The faults that a test says its nodes survive.

use std::time::Duration;

use crate::{
    base::layout::Roster,
    harness::nemesis::{FaultKind, LinkFaultKind, Nemesis},
};

/// The faults that a search may cause, with their limits.
#[derive(Clone, Debug)]
pub(crate) struct Tolerance(Vec<Nemesis>);

impl Tolerance {
    pub(crate) fn new(faults: Vec<Nemesis>) -> Self {
        Self(faults)
    }

    /// Adds holds, unless the test has its own. A network can always delay a message.
    pub(crate) fn with_holds(mut self) -> Self {
        if self.of_kind(FaultKind::Hold).next().is_none() {
            self.0.insert(0, Nemesis::holds());
        }
        self
    }

    pub(super) fn faults(&self) -> &[Nemesis] {
        &self.0
    }

    /// Returns the fault of a kind that may hit a node. Of several, the last counts.
    pub(super) fn at(&self, kind: FaultKind, node: usize, roster: &Roster) -> Option<&Nemesis> {
        self.of_kind(kind).rfind(|fault| roster.has_role(node, fault.aimed_at()))
    }

    /// Returns how much later than a message its copy may arrive, if there may be copies. A late copy is a duplicate that
    /// was held.
    pub(super) fn max_age_of_copies(&self, receiver: usize, roster: &Roster) -> Option<Duration> {
        let holds = self.at(FaultKind::Hold, receiver, roster).filter(|_| self.has_duplicates())?;
        Some(holds.max_length())
    }

    pub(crate) fn has_duplicates(&self) -> bool {
        self.of_kind(FaultKind::Messages(LinkFaultKind::Duplicate)).next().is_some()
    }

    fn of_kind(&self, kind: FaultKind) -> impl DoubleEndedIterator<Item = &Nemesis> {
        self.0.iter().filter(move |fault| fault.kind == kind)
    }
}
