//! Maelstrom's rule for the elements of a set, which considers only the read that was invoked last.

use super::elements::{Element, Outcome};
use crate::{
    Quirk,
    checker::{Divergence, Verdict},
};

impl Element<'_> {
    /// Returns the element's outcome by Maelstrom's rule, which considers only the read that was invoked last.
    pub(super) fn outcome_by_last_read(&self) -> Outcome {
        // `None` is less than any position.
        if self.last_absent < self.last_present {
            Outcome::Stable
        } else if self.known.is_some()
            && self.last_present < self.last_absent
            && self.known < self.last_absent
        {
            Outcome::Lost
        } else {
            Outcome::NeverRead
        }
    }
}

/// Returns Maelstrom's verdict, if it differs from ours.
pub(super) fn divergence(ours: Verdict, elements: &[Element<'_>], has_lost: bool) -> Option<Divergence> {
    let has = |outcome| elements.iter().any(|element| element.outcome_by_last_read() == outcome);
    if ours != Verdict::Invalid || has(Outcome::Lost) {
        return None;
    }
    let theirs = if has(Outcome::Stable) { Verdict::Valid } else { Verdict::Unknown };
    let (quirk, text) = if has_lost {
        (Quirk::OneFinalRead, "it asks for each value only the read that began last")
    } else {
        (Quirk::BlindSetChecker, "it does not ask whether a value was added")
    };
    Some(Divergence::new(quirk, theirs, text))
}
