//! What takes part in an exploration: a node, a client, or Maelstrom's services. Each is a deterministic function of its inputs.

use std::{any::Any, sync::Arc, time::Duration};

use maelstrom::engine::Output;

pub(crate) trait Participant {
    /// Performs a step. `name` differs between steps from different states, and between different inputs.
    fn step(&mut self, name: u64, input: Input<'_>, output: &mut Output);

    /// Whether the name of a step with this input decides what the participant draws in it.
    fn draws_by_name(&self, input: Input<'_>) -> bool {
        let _ = input;
        true
    }

    /// Returns what its state is recognised by, or `None` if that can't be seen.
    fn fingerprint(&mut self) -> Option<Fingerprint>;

    /// Returns why it has failed, if it has, besides what its output reports.
    fn failure(&self) -> Option<&str> {
        None
    }

    /// Returns how many timers have fired in the last step.
    fn timers_fired(&self) -> u8 {
        0
    }

    /// Returns how long it waits until its next timer fires.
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

/// What a participant's state is recognised by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Fingerprint {
    /// A hash of all that decides what it does next.
    pub(super) all: u64,
    /// A hash of a node's own state, without its timers and pending tasks. With an input, it names a step: that decides what
    /// the node draws, and how a task is named that waits since then. If that followed from all, states would rarely be equal.
    pub(super) state: u64,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Input<'l> {
    Message(&'l Arc<str>),
    /// Its next timer fires, and then others until one has an effect.
    Timer,
    /// This many timers fire.
    Timers(u8),
    /// It starts. If it runs already, it is killed, and restarts with its storage.
    Start,
}
