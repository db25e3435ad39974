//! [`Bounds`] of a model check.

use std::time::Duration;

/// The bounds of a model check. By default, nothing happens but deliveries, in every order.
///
/// Each number is that of a whole trace. With `timers(2)`, for example, up to two timers fire, at any node
/// and any time. States multiply with each, so begin with small numbers.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    pub(super) timers: u8,
    pub(super) kills: u8,
    pub(super) losses: u8,
    pub(crate) duplicates: u8,
    pub(crate) operations: usize,
    pub(super) clients: ClientPlacement,
    pub(super) states: usize,
    pub(super) walks: u64,
    pub(super) time: Duration,
}

/// Whether the messages of clients take time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientPlacement {
    /// An operation begins when its request arrives, and ends when the reply is sent.
    Local,
    /// An operation begins when its request is sent, and ends when the reply arrives.
    Remote,
}

impl Default for Bounds {
    fn default() -> Self {
        Self {
            timers: 0,
            kills: 0,
            losses: 0,
            duplicates: 0,
            operations: 3,
            clients: ClientPlacement::Local,
            states: 100_000_000,
            walks: 0,
            time: Duration::from_secs(60),
        }
    }
}

impl Bounds {
    /// The greatest bound is never used up.
    pub(super) const UNLIMITED: u8 = u8::MAX;

    /// Allows any number of timers and faults.
    pub(crate) fn without_limits(self) -> Self {
        Self {
            timers: Self::UNLIMITED,
            kills: Self::UNLIMITED,
            losses: Self::UNLIMITED,
            duplicates: Self::UNLIMITED,
            ..self
        }
    }

    /// Sets how many timers can fire. Each runs its node's timers until the node sends something or changes
    /// its state.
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

    /// Sets how many operations of the [load](crate::Simulation::load) or workload clients perform at most.
    /// The default is 3. Fewer are tried before.
    #[must_use]
    pub fn operations(self, operations: usize) -> Self {
        Self { operations, ..self }
    }

    /// Makes the messages of clients steps of their own. By default an operation begins when its request
    /// arrives, and ends when the reply is sent. That finds the same errors with fewer states: other runs
    /// differ only in that operations take longer, which makes more orders of them legal. It has no effect
    /// with one of Maelstrom's workloads.
    #[must_use]
    pub fn remote_clients(self) -> Self {
        Self { clients: ClientPlacement::Remote, ..self }
    }

    /// Sets how many states are searched at most. The default is 100 million.
    #[must_use]
    pub fn states(self, states: usize) -> Self {
        Self { states, ..self }
    }

    /// Sets how many random walks are made at least, within the [time](Self::time), if there are more than
    /// the [states](Self::states) that are searched. By default, walks end with the search. With a load, each
    /// sample of client scripts has an equal part of both numbers.
    #[must_use]
    pub fn walks(self, walks: u64) -> Self {
        Self { walks, ..self }
    }

    /// Sets how long to search at most. The default is 60 s. The audit of merged states may take a tenth
    /// more, and a counterexample that was found in time is still confirmed. More time also lets more
    /// traces recover for the whole ten seconds, if the result says that some were cut short.
    #[must_use]
    pub fn time(self, time: Duration) -> Self {
        Self { time, ..self }
    }
}
