//! Observed steps, in which the model checker controls and records everything that a node's future behaviour
//! depends on.
//!
//! That is its state, its storage, its timers, its waiting tasks, its random generator and its clock. Futures
//! can't be compared, so a task is named by all that it can have read: see [`Fingerprints::mix`].
//!
//! [`Fingerprints::mix`]: super::fingerprint::Fingerprints::mix
//!
//! Whatever a handler can learn besides its input, its state and its storage must be reported to this module.
//! Otherwise the model checker would treat two different tasks as the same.

use std::{
    cell::{Cell, RefCell},
    time::Duration,
};

use ulid::Ulid;

use super::stable_hasher::hash;

/// The time between two timers that were set in different steps for the same time. It is large enough for the
/// driver's ticks between readings of the clock.
const TIMER_SPACING: Duration = Duration::from_micros(1);
/// The distance within which two timers count as set for the same time.
const SAME_TIME: Duration = Duration::from_micros(100);

/// What a node has used in a step besides its input.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StepUses {
    /// Whether it has read a clock.
    pub clock: bool,
    /// Whether it has drawn a ULID, or from [`Context::rng`](crate::Context::rng).
    pub rng: bool,
}

/// The model checker's control of a node's random numbers and timers.
#[derive(Default)]
pub(crate) struct Observation {
    seed: u64,
    /// `None` unless the current step is observed.
    outcome: Cell<Option<u16>>,
    pub(crate) uses: Cell<StepUses>,
    /// The number of steps that have drawn. It seeds the next draws, so they never repeat earlier ones.
    pub(crate) drawing_steps: Cell<u64>,
    is_step_counted: Cell<bool>,
    /// The deadlines of timers and sleeping tasks at the beginning of the step.
    pub(crate) earlier_deadlines: RefCell<Vec<Duration>>,
}

impl Observation {
    pub(crate) fn new(seed: u64) -> Self {
        Self { seed, ..Self::default() }
    }

    pub(crate) fn is_active(&self) -> bool {
        self.outcome.get().is_some()
    }

    /// Returns the seed of the node's generator for this outcome.
    pub(crate) fn begin_step(&self, outcome: u16) -> u64 {
        self.outcome.set(Some(outcome));
        self.uses.take();
        self.is_step_counted.set(false);

        hash(&(self.seed, self.drawing_steps.get(), outcome))
    }

    pub(crate) fn end(&self) {
        self.outcome.set(None);
    }

    /// Returns the random word that the node gets in place of `word`, which has `bits` bits and comes from its generator.
    ///
    /// The first word of a step is spread evenly over the step's outcomes, in both its high and its low bits. So two outcomes
    /// cover both results of a coin toss, and 2ⁿ outcomes cover all values of a range of up to 2ⁿ values.
    pub(crate) fn draw(&self, word: u64, bits: u32) -> u64 {
        self.uses.set(StepUses { rng: true, ..self.uses.get() });
        if !self.is_active() || self.is_step_counted.replace(true) {
            return word;
        }

        let step = self.drawing_steps.replace(self.drawing_steps.get() + 1);
        self.spread(hash(&(self.seed, step)), bits)
    }

    /// Returns the node's ULID with this number. It does not depend on other draws, so more states are equal.
    pub(crate) fn ulid(&self, millis: u64, number: u64) -> Ulid {
        const FURTHER_BITS: u32 = 80 - u64::BITS;

        self.uses.set(StepUses { rng: true, ..self.uses.get() });
        let word = self.spread(hash(&(self.seed, "ulid", number)), u64::BITS);
        Ulid::from_parts(millis, u128::from(word) << FURTHER_BITS ^ u128::from(word))
    }

    /// Returns `bits` bits of a random word, varied in both the high and the low bits by the step's outcome.
    fn spread(&self, word: u64, bits: u32) -> u64 {
        let outcome = u64::from(self.outcome.get().unwrap_or_default());
        (word ^ outcome.reverse_bits()) >> (u64::BITS - bits) ^ outcome
    }

    /// Returns a deadline, moved to just after any deadlines that earlier steps have set for the same time. The model checker's
    /// clock stands still between steps, but a real clock would not, so a message could arrive between these timers.
    pub(crate) fn separate(&self, deadline: Duration) -> Duration {
        let same_time = deadline.saturating_sub(TIMER_SPACING)..deadline.saturating_add(SAME_TIME);
        let earlier = self.earlier_deadlines.borrow();
        let last = earlier.iter().filter(|earlier| same_time.contains(earlier)).max();

        last.map_or(deadline, |last| last.saturating_add(TIMER_SPACING))
    }

    /// Forgets the deadline of a cancelled timer. A timer that replaces it then gets the same deadline, and the same fingerprint.
    pub(crate) fn cancel(&self, deadline: Duration) {
        let mut earlier = self.earlier_deadlines.borrow_mut();
        if let Some(position) = earlier.iter().position(|earlier| *earlier == deadline) {
            earlier.swap_remove(position);
        }
    }
}
