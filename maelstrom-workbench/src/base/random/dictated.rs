//! Random streams whose results the caller prescribes, so that all outcomes of a random function can be
//! enumerated.

use super::Stream;

/// Above this bound a draw stays random.
const MAX_DICTATED_BOUND: u64 = 1 << 12;

/// The results of the draws below a bound, as digits that count down from the greatest result.
#[derive(Clone, Debug)]
pub(crate) enum Dictation {
    /// The digits of this number, the lowest first, with the bounds as their bases.
    Number(u64),
    /// The greatest digits.
    Last,
}

#[derive(Debug)]
pub(super) struct Dictated {
    dictation: Dictation,
    bounds: Vec<u64>,
}

impl Stream {
    /// Dictates the results of [`below`](Self::below), and of the methods that use it.
    pub(crate) fn dictate(self, dictation: Dictation) -> Self {
        Self { dictated: Some(Box::new(Dictated { dictation, bounds: Vec::new() })), ..self }
    }

    /// Returns the bounds of the dictated draws so far.
    pub(crate) fn dictated_bounds(&self) -> &[u64] {
        self.dictated.as_ref().map_or(&[], |dictated| &dictated.bounds)
    }
}

impl Dictated {
    pub(super) fn below(&mut self, bound: u64) -> Option<u64> {
        let greatest = bound.checked_sub(1).filter(|_| bound <= MAX_DICTATED_BOUND)?;

        let digit = match &mut self.dictation {
            Dictation::Number(rest) => std::mem::replace(rest, *rest / bound) % bound,
            Dictation::Last => greatest,
        };

        self.bounds.push(bound);
        Some(greatest.saturating_sub(digit))
    }
}
