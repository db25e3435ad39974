//! A configuration of the search: the state that a linearization of the calls so far leaves for the remaining
//! calls.

use std::{iter, ops::Range, rc::Rc};

use super::{
    State,
    window::{Slots, Window},
};

/// The value of the register, and what has become of the calls in flight.
///
/// A call is *covered* if it was invoked before the last write in the order. It can still be put just before that write,
/// which hides its effect from all later calls.
#[derive(Clone)]
pub(super) struct Configuration {
    pub(super) value: State,
    /// The successful calls that have yet to be linearized. A covered write is not among them: it can always be hidden.
    pub(super) owed: Slots,
    /// The successful writes and cas that may yet be linearized.
    pub(super) available: Slots,
    pub(super) covered: Slots,
    /// The position in the history at which the last write took effect.
    pub(super) written_at: usize,
    pub(super) used: Used,
}

impl Configuration {
    /// Returns the configuration before any call. The window has to be at the start.
    pub(super) fn first(window: &Window<'_>) -> Self {
        let used = Used::none(window.indeterminate.len());
        let mut first = Self { value: 0, owed: 0, available: 0, covered: 0, written_at: 0, used };
        first.admit(window, window.in_flight);
        first
    }

    /// Adds calls that were just invoked.
    pub(super) fn admit(&mut self, window: &Window<'_>, calls: Slots) {
        self.owed |= calls & !window.reads_of(self.value);
        self.available |= calls & !window.reads;
    }

    /// Forgets a call that has completed, so that its slot is free.
    pub(super) fn forget(&mut self, slot: usize) {
        self.take(slot);
        self.covered &= !(1 << slot);
    }

    /// Marks a successful call as linearized.
    pub(super) fn take(&mut self, slot: usize) {
        self.owed &= !(1 << slot);
        self.available &= !(1 << slot);
    }

    /// Records that a write takes effect now.
    pub(super) fn cover(&mut self, window: &Window<'_>) {
        self.owed &= !window.writes;
        self.covered = window.in_flight;
        self.written_at = window.now();
    }

    /// Whether every continuation of `other` is also possible from this configuration: it has the same value, no more calls that
    /// must be linearized, and no fewer that may be.
    pub(super) fn dominates(&self, other: &Self) -> bool {
        self.value == other.value
            && self.owed & !other.owed == 0
            && other.available & !self.available == 0
            && self.written_at >= other.written_at
            && self.used.is_subset(&other.used)
    }

    /// Relaxes this configuration so that it also dominates `other`, which has the same value. The result may be a
    /// configuration that no real order leads to.
    pub(super) fn merge(&mut self, other: &Self) {
        self.owed &= other.owed;
        self.available |= other.available;
        self.covered |= other.covered;
        self.written_at = self.written_at.max(other.written_at);
        self.used.intersect(&other.used);
    }

    /// Returns a heuristic cost of continuing from this configuration. The cost is lower than that of any configuration that this
    /// one dominates, if the two differ in a call.
    pub(super) fn handicap(&self, window: &Window<'_>) -> u32 {
        let observers = (self.owed & !window.writes).count_ones();
        let writes = (self.owed & window.writes).count_ones();

        16 * self.used.count + 4 * observers + writes + 2 * self.available.count_zeros()
    }

    pub(super) fn bytes(&self) -> u64 {
        (size_of::<Self>() + size_of_val(&*self.used.words)) as u64
    }
}

/// The indeterminate calls that are linearized, by their places in [`Window::indeterminate`]. Most steps use none, so
/// configurations share the set.
#[derive(Clone)]
pub(super) struct Used {
    words: Rc<[u64]>,
    count: u32,
}

impl Used {
    fn none(calls: usize) -> Self {
        Self { words: vec![0; calls.div_ceil(64)].into(), count: 0 }
    }

    pub(super) fn has(&self, call: usize) -> bool {
        self.words[call / 64] >> (call % 64) & 1 == 1
    }

    pub(super) fn insert(&mut self, call: usize) {
        Rc::make_mut(&mut self.words)[call / 64] |= 1 << (call % 64);
        self.count += 1;
    }

    pub(super) fn first_unused(&self, calls: Range<usize>) -> Option<usize> {
        let mut call = calls.start;

        while call < calls.end {
            let unused = !self.words[call / 64] >> (call % 64);
            if unused != 0 {
                return Some(call + unused.trailing_zeros() as usize).filter(|call| *call < calls.end);
            }
            call = (call / 64 + 1) * 64;
        }
        None
    }

    fn is_subset(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.words, &other.words)
            || self.count <= other.count && self.pairs(other).all(|(these, those)| these & !those == 0)
    }

    fn intersect(&mut self, other: &Self) {
        if !self.is_subset(other) {
            self.words = self.pairs(other).map(|(these, those)| these & those).collect();
            self.count = self.words.iter().map(|word| word.count_ones()).sum();
        }
    }

    fn pairs(&self, other: &Self) -> impl Iterator<Item = (u64, u64)> {
        iter::zip(self.words.iter().copied(), other.words.iter().copied())
    }
}
