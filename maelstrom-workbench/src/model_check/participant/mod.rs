//! Participants: a node, a client, or Maelstrom's services. Each is a deterministic function of its inputs.

mod client;
mod node;
mod services;

use std::{any::Any, fmt, io, sync::Arc, time::Duration};

use maelstrom::engine::{self, Output};

pub(super) use self::{
    client::RunningClient,
    node::{NodePlan, RunningNode},
    services::initial_services,
};
use super::hashing::{Digest, PinnedHash};
use crate::{harness::handshake::HandshakeError, workload::Op};

pub(super) trait Participant {
    /// Performs a step, and replaces `output`. `seed` is a hash of the state before it and of the event.
    fn step(&mut self, seed: PinnedHash, event: Event<'_>, output: &mut Output) -> Result<(), Failure>;

    /// Whether the seed of a step decides the random numbers in it.
    fn draws_from_seed(&self, _event: Event<'_>) -> bool {
        true
    }

    /// Returns `None` if its state can't be seen. Then its past inputs identify the state.
    fn fingerprint(&mut self) -> Option<Fingerprint> {
        None
    }

    /// Returns the workload's operation whose request it sent last.
    fn operation(&self) -> Option<&Op> {
        None
    }

    /// Returns how many timers fired in the last step.
    fn timers_fired(&self) -> u8 {
        0
    }

    /// Returns for how long timers fired in the last step, if the step gave up waiting for an effect.
    fn idle_time(&self) -> Duration {
        Duration::ZERO
    }

    /// Returns the time until its next timer fires.
    fn timer(&self) -> Option<Duration> {
        None
    }

    /// Returns the state of a node, for properties.
    fn state(&self) -> Option<&dyn Any> {
        None
    }

    /// Returns the state of a node as text, for reports.
    fn debug_state(&mut self) -> Option<String> {
        None
    }
}

/// What happens to a participant in a step.
#[derive(Clone, Copy, Debug)]
pub(super) enum Event<'l> {
    /// It starts. If it runs already, it is killed, and restarts with its storage.
    Start,
    Message(&'l Arc<str>),
    Timers(Firing),
    /// Its clock advances.
    Wait(Duration),
}

/// How many timers fire in a step.
#[derive(Clone, Copy, Debug)]
pub(super) enum Firing {
    /// Until one sends a message or changes the state. A recurring timer that does nothing is not worth a
    /// step.
    UntilEffect,
    /// As many as when the step was first executed, which saves comparing states.
    Exactly(u8),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Fingerprint {
    /// Covers all that decides what the participant does next. States with the same one are merged.
    pub(super) identity: Digest,
    /// Covers a node's own fields, without timers and tasks. It seeds the next step, and so names the tasks
    /// that begin in it. If those depended on everything, states would rarely be equal.
    pub(super) fields: PinnedHash,
}

/// A bug that a participant showed in a step.
pub(crate) enum Failure {
    /// A handler panicked, for example.
    Engine(engine::Failure),
    /// A node's process can't be driven any more.
    Process(io::Error),
    Handshake(HandshakeError),
    UnknownDestination {
        node: String,
        dest: String,
        message: String,
    },
    ScenarioFailed(Box<dyn fmt::Display>),
    ScenarioPanicked {
        location: String,
        message: String,
    },
    ScenarioBlocked,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Engine(failure) => failure.fmt(f),
            Self::Process(error) => error.fmt(f),
            Self::Handshake(error) => error.fmt(f),
            Self::UnknownDestination { node, dest, message } => {
                write!(f, "{node} sent a message to {dest}, which does not exist: `{message}`")
            }
            Self::ScenarioFailed(error) => write!(f, "the scenario failed {error}"),
            Self::ScenarioPanicked { location, message } => {
                write!(f, "the scenario panicked at {location}: {message}")
            }
            Self::ScenarioBlocked => f.write_str(
                "the scenario waits for something else than a reply, so it can't be model checked: remove \
                 `sleep` and faults. Time is up to the search, and `Bounds` allow timers, kills and losses",
            ),
        }
    }
}
