//! Streams that record their draws, and repeat them with changes. That shows what each draw of a random function decides.

use super::Stream;

/// One call of [`Stream::below`] or [`Stream::fraction`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Drawn {
    pub(crate) bound: u64,
    pub(crate) result: u64,
}

#[derive(Debug)]
pub(super) struct Tape {
    given: Vec<u64>,
    /// The source of the results after the given ones.
    further: Stream,
    drawn: Vec<Drawn>,
}

impl Stream {
    /// Makes the first draws return the `given` results, and takes all others from another stream.
    pub(crate) fn taped(self, given: Vec<u64>, further: Self) -> Self {
        Self { tape: Some(Box::new(Tape { given, further, drawn: Vec::new() })), ..self }
    }

    pub(crate) fn taped_draws(&self) -> &[Drawn] {
        self.tape.as_ref().map_or(&[], |tape| &tape.drawn)
    }

    /// Whether any draw has bypassed the tape and used the generator directly, for example through [`rng`](Self::rng).
    pub(crate) fn has_untaped_draws(&self) -> bool {
        self.generator.get_word_pos() > 0
    }
}

impl Tape {
    pub(super) fn below(&mut self, bound: u64) -> u64 {
        // The random number is drawn even if a result is given, so that later results do not depend on how
        // many were given.
        let random = self.further.below(bound);
        let result =
            self.given.get(self.drawn.len()).and_then(|given| given.checked_rem(bound)).unwrap_or(random);

        self.drawn.push(Drawn { bound, result });
        result
    }
}
