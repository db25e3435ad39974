//! Chooses the worker that gets the next operation.

use std::collections::BTreeSet;

use crate::base::layout::Roster;

/// The workers without an operation. They are chosen round-robin, with the nemesis as one more worker, as in Maelstrom.
#[derive(Debug)]
pub(crate) struct FreeWorkers {
    pub(super) free: BTreeSet<usize>,
    /// The workers whose nodes have no clients now, because of their role or because they are no members.
    idle: BTreeSet<usize>,
    count: usize,
    /// The round-robin position, which advances with each operation and each step of the nemesis.
    pub(super) cursor: usize,
}

impl FreeWorkers {
    pub(super) fn new(count: usize, roster: &Roster) -> Self {
        let mut workers = Self { free: (0..count).collect(), idle: BTreeSet::new(), count, cursor: 0 };
        workers.follow(roster);
        workers
    }

    /// Lets only the workers of nodes that have clients get further operations.
    pub(crate) fn follow(&mut self, roster: &Roster) {
        let has_clients =
            |worker: usize| worker.checked_rem(roster.len()).is_some_and(|node| roster.has_clients(node));
        self.idle = (0..self.count).filter(|worker| !has_clients(*worker)).collect();
    }

    pub(super) fn count(&self) -> usize {
        self.count
    }

    pub(crate) fn is_idle(&self, worker: usize) -> bool {
        self.idle.contains(&worker)
    }

    pub(crate) fn are_all_idle(&self) -> bool {
        self.idle.len() == self.count
    }

    /// Whether a worker can take an operation.
    pub(super) fn has_available(&self) -> bool {
        if self.idle.is_empty() { !self.free.is_empty() } else { !self.free.is_subset(&self.idle) }
    }

    /// Returns the worker for the next operation.
    pub(super) fn next(&mut self) -> Option<usize> {
        let worker = if self.idle.is_empty() {
            let start = self.cursor % (self.count + 1);
            *self.free.range(start..).next().or_else(|| self.free.first())?
        } else {
            // By the rule above, the worker after some idle ones would get their turns, too.
            let available = || self.free.difference(&self.idle);
            *available().nth(self.cursor.checked_rem(available().count())?)?
        };

        self.cursor += 1;
        Some(worker)
    }

    pub(crate) fn are_all_free(&self) -> bool {
        self.free.len() == self.count
    }
}
