//! The inputs by which local steps are looked up.

use std::time::Duration;

use crate::model_check::{
    hashing::PinnedHash,
    ids::MessageId,
    messages::Messages,
    participant::{Event, Firing},
};

/// The number of timer inputs, which differ in the random numbers that the node draws.
const TIMER_VARIANTS: u32 = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Input {
    Start,
    Message(MessageId),
    Timer {
        variant: u32,
    },
    /// Time passes, but not enough for a timer to fire.
    Wait {
        millis: u32,
    },
}

impl Input {
    /// Returns the input that fires a timer after the node has fired this many in a row.
    ///
    /// With a single one, a node that gossips to a random peer would choose the same peer for ever, since its
    /// state does not change.
    pub(crate) fn timer_after(fired: u32) -> Self {
        Self::Timer { variant: fired % TIMER_VARIANTS }
    }

    pub(super) fn event(self, firing: Firing, messages: &Messages) -> Event<'_> {
        match self {
            Self::Start => Event::Start,
            Self::Message(id) => Event::Message(&messages.get(id).line),
            Self::Timer { .. } => Event::Timers(firing),
            Self::Wait { millis } => Event::Wait(Duration::from_millis(millis.into())),
        }
    }

    /// Returns the seed of a step from a state. The numbers are arbitrary, but saved traces rely on them.
    pub(super) fn seed(self, state: PinnedHash, messages: &Messages) -> PinnedHash {
        state.and(match self {
            Self::Start => PinnedHash(1),
            Self::Message(id) => messages.get(id).hash,
            Self::Timer { variant: 0 } => PinnedHash(0),
            Self::Timer { variant } => PinnedHash((u32::MAX - 1 - variant).into()),
            Self::Wait { millis } => PinnedHash(u64::MAX - u64::from(millis)),
        })
    }
}
