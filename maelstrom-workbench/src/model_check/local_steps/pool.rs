//! A pool of running participants, each in a different state.

use std::collections::VecDeque;

use crate::model_check::{hashing::FastMap, ids::LocalStateId, participant::Participant};

/// A bounded cache that evicts the oldest entry.
pub(super) struct Pool {
    capacity: usize,
    running: FastMap<LocalStateId, Box<dyn Participant>>,
    /// The states in the order of their insertion, including some that were taken since.
    inserted: VecDeque<LocalStateId>,
}

impl Pool {
    pub(super) fn new(capacity: usize) -> Self {
        Self { capacity, running: FastMap::default(), inserted: VecDeque::new() }
    }

    pub(super) fn insert(&mut self, state: LocalStateId, participant: Box<dyn Participant>) {
        while (self.running.len() >= self.capacity || participant.is_short_of_threads())
            && let Some(oldest) = self.inserted.pop_front()
        {
            self.running.remove(&oldest);
        }

        self.running.insert(state, participant);
        self.inserted.push_back(state);
    }

    pub(super) fn get(&mut self, state: LocalStateId) -> Option<&mut dyn Participant> {
        Some(&mut **self.running.get_mut(&state)?)
    }

    pub(super) fn take(&mut self, state: LocalStateId) -> Option<Box<dyn Participant>> {
        self.running.remove(&state)
    }
}
