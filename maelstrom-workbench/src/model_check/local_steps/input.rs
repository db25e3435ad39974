//! The inputs by which local steps are looked up.

use std::{
    hash::{Hash, Hasher},
    time::Duration,
};

use crate::{
    base::layout::NodeChange,
    model_check::{
        ids::{InitId, MessageId},
        messages::{Messages, Role},
        participant::{Firing, StepInput},
        trace::Outcome,
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Input {
    pub(crate) cause: Cause,
    pub(crate) outcome: Outcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    Start,
    Message(MessageId),
    /// Timers fire until one has a visible effect.
    Timers,
    NextTimer,
    /// Time passes, and the timers fire that become due.
    Wait {
        nanos: u64,
    },
    Join(InitId),
    /// A node change other than a join.
    Change(NodeChange),
}

impl Input {
    /// Returns the input with the first outcome.
    #[inline]
    pub(crate) fn of(cause: Cause) -> Self {
        Self { cause, outcome: Outcome::FIRST }
    }

    pub(crate) fn wait(time: Duration) -> Self {
        Self::of(Cause::Wait { nanos: u64::try_from(time.as_nanos()).unwrap_or(u64::MAX) })
    }

    /// Converts this input to the event that the participant gets. `firing` applies only to [`Cause::Timers`].
    pub(super) fn event(self, firing: Firing, messages: &Messages) -> StepInput<'_> {
        match self.cause {
            Cause::Start => StepInput::Start,
            Cause::Message(id) if messages.get(id).role == Role::Timeout => {
                StepInput::Timeout(&messages.get(id).line)
            }
            Cause::Message(id) => StepInput::Message(&messages.get(id).line),
            Cause::Timers => StepInput::Timers(firing),
            Cause::NextTimer => StepInput::Timers(Firing::Exactly(1)),
            Cause::Wait { nanos } => StepInput::Wait(Duration::from_nanos(nanos)),
            Cause::Join(init) => StepInput::Join(messages.init(init)),
            Cause::Change(change) => StepInput::Change(change),
        }
    }
}

/// Hashes the input as a single `u64`, since a search spends most of its time looking up steps.
impl Hash for Input {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let (kind, content) = match self.cause {
            Cause::Start => (0, 0),
            Cause::Message(id) => (1, id.index() as u64),
            Cause::Timers => (2, 0),
            Cause::NextTimer => (3, 0),
            Cause::Wait { nanos } => (4, nanos),
            Cause::Join(init) => (5, init.index() as u64),
            Cause::Change(change) => (6, change as u64),
        };
        hasher.write_u64(content.rotate_left(19) ^ u64::from(self.outcome.0) << 3 ^ kind);
    }
}
