//! Random streams whose results the caller prescribes, so that all outcomes of a random function can be
//! enumerated.

use super::Stream;

/// The largest bound for which the result of a draw is dictated. Draws with a larger bound stay random.
const MAX_DICTATED_BOUND: u64 = 1 << 12;

/// Predetermined results for bounded draws. Each draw takes one digit, and the digit 0 stands for the greatest possible result.
#[derive(Clone, Debug)]
pub(crate) enum Dictation {
    /// The digits of this number in mixed radix, least significant first. The bound of each draw is the base of its digit.
    Number(u64),
    /// The greatest digit for every draw.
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
