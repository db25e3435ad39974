//! The source of random choices for a generated test case.

use std::time::Duration;

use maelstrom_workbench::random::{Stream, Streams};

pub(crate) struct Draw(Stream);

impl Draw {
    pub(crate) fn new(seed: u64) -> Self {
        Self(Streams::new(seed).stream("case"))
    }

    pub(crate) fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.0.index(choices.len())]
    }

    /// Returns `true` once in this many times.
    pub(crate) fn one_in(&mut self, times: u64) -> bool {
        self.0.below(times) == 0
    }

    pub(crate) fn millis(&mut self, choices: &[u64]) -> Duration {
        Duration::from_millis(self.one_of(choices))
    }

    pub(crate) fn seed(&mut self) -> u64 {
        self.0.below(1_000_000)
    }

    /// Returns up to `count` of the choices, in random order.
    pub(crate) fn some_of<T>(&mut self, mut choices: Vec<T>, count: usize) -> Vec<T> {
        self.0.shuffle(&mut choices);
        choices.truncate(count);
        choices
    }
}
