//! [`Bounds`] of a search.

use std::time::Duration;

/// How much can happen while a search tries every order of deliveries: by default, nothing but deliveries.
///
/// Each number is that of a whole run. With `timers(2)`, for example, up to two timers fire, at any node and any time.
/// States multiply with each, so begin with small numbers.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    pub(super) timers: u8,
    pub(super) kills: u8,
    pub(super) losses: u8,
    pub(crate) duplicates: u8,
    pub(crate) operations: usize,
    pub(crate) clients_are_remote: bool,
    pub(super) states: usize,
    pub(super) walks: u64,
    pub(super) time: Duration,
}

impl Default for Bounds {
    fn default() -> Self {
        Self {
            timers: 0,
            kills: 0,
            losses: 0,
            duplicates: 0,
            operations: 3,
            clients_are_remote: false,
            states: 100_000_000,
            walks: 0,
            time: Duration::from_secs(60),
        }
    }
}

impl Bounds {
    /// Allows all that can happen: the greatest number stands for no limit.
    pub(crate) fn without_limits(self) -> Self {
        Self { timers: u8::MAX, kills: u8::MAX, losses: u8::MAX, duplicates: u8::MAX, ..self }
    }

    /// Sets how many timers can fire. Each runs its node's timers until the node sends something or changes its state.
    #[must_use]
    pub fn timers(self, timers: u8) -> Self {
        Self { timers, ..self }
    }

    /// Sets how many times a node can be killed. It restarts immediately, with its storage.
    #[must_use]
    pub fn kills(self, kills: u8) -> Self {
        Self { kills, ..self }
    }

    /// Sets how many messages between nodes can be lost.
    #[must_use]
    pub fn losses(self, losses: u8) -> Self {
        Self { losses, ..self }
    }

    /// Sets how many messages between nodes can be delivered twice.
    #[must_use]
    pub fn duplicates(self, duplicates: u8) -> Self {
        Self { duplicates, ..self }
    }

    /// Sets how many operations of the [load](crate::Simulation::load) or workload clients perform at most. The default is 3. Fewer are
    /// tried before.
    #[must_use]
    pub fn operations(self, operations: usize) -> Self {
        Self { operations, ..self }
    }

    /// Makes the messages of clients steps of their own. By default an operation begins when its request arrives, and ends
    /// when the reply is sent. That finds the same errors with fewer states: other runs differ only in that operations take
    /// longer, which makes more orders of them legal. It has no effect with one of Maelstrom's workloads.
    #[must_use]
    pub fn remote_clients(self) -> Self {
        Self { clients_are_remote: true, ..self }
    }

    /// Sets how many states are searched at most. The default is 100 million.
    #[must_use]
    pub fn states(self, states: usize) -> Self {
        Self { states, ..self }
    }

    /// Sets how many random walks are made at least, within the [time](Self::time), if there are more than the
    /// [states](Self::states) that are searched. By default, walks end with the search. With a load, each draw of
    /// operations has an equal part of both numbers.
    #[must_use]
    pub fn walks(self, walks: u64) -> Self {
        Self { walks, ..self }
    }

    /// Sets how long to search at most. The default is 60 s.
    #[must_use]
    pub fn time(self, time: Duration) -> Self {
        Self { time, ..self }
    }
}
