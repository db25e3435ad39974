//! Ends a leader's turn with a gap in its log: the messages of one write are lost, and those of the next
//! operation arrive. The leader is removed before it retries.

use std::time::Duration;

use super::super::{Controls, Offer};
use crate::harness::nemesis::FaultKind;

/// The progress of creating a gap in a leader's log: a write whose messages are lost, followed by an operation that succeeds.
#[derive(Clone, Copy)]
pub(super) enum Gap {
    AwaitsWrite,
    /// The write has begun. What the leader sends from this time on gets through again, so the next operation may begin then.
    AwaitsNext(Duration),
    /// The second operation has begun, which completes the gap.
    Made,
}

impl Gap {
    /// Returns whether the leader gets this operation.
    pub(super) fn admits(&mut self, offer: Offer, controls: &mut Controls<'_>) -> bool {
        let (now, latency) = (controls.now(), controls.round_trip() / 2);

        match *self {
            Self::AwaitsWrite if offer.is_write => {
                controls.take_away(offer.node, FaultKind::Partition, latency * 3 / 2);
                *self = Self::AwaitsNext(now + latency);
                true
            }
            Self::AwaitsNext(time) if now >= time => {
                *self = Self::Made;
                true
            }
            _ => false,
        }
    }
}
