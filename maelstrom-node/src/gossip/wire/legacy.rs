//! Translates the messages of earlier releases, for rolling upgrades.
//!
//! - Up to `a4f57fb6`, a node sends no `group` and no `merged`: it merges each batch as it arrives, and its own batches are merged
//!   so. It reads "ask later" as "empty", and the flags `gw` as `g`.
//! - At `895d0435`, a node sends no `answer` and none of the flags `0` to `2`. Its fourth number in `link` tells how many of its
//!   changes have arrived. With the flag `a` it asks for `has`, a summary of the receiver's state.

use super::{
    Answer, Packet, Receipt,
    header::{Header, Reach},
};
use crate::gossip::{merge::delta::Delta, state::log::Position};

/// The fourth number in the `link` of this release.
pub(crate) const NOTHING_KNOWN: Position = 0;

/// The field `has`.
pub(crate) type Summary = Vec<Delta>;

/// What only the header of `895d0435` says.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LegacyHeader {
    /// The position up to which the receiver has the sender's state.
    known: Position,
    asks_for_summary: bool,
}

/// What a link remembers of a peer of `895d0435`.
#[derive(Default, Hash)]
pub(crate) struct LegacyPeer {
    first_head: Option<Position>,
}

impl LegacyHeader {
    pub(crate) fn new(known: Position, flags: &str) -> Self {
        Self { known, asks_for_summary: flags.contains('a') }
    }
}

impl LegacyPeer {
    /// Returns the reach in a header of any release.
    pub(crate) fn reach(&mut self, header: &Header) -> Reach {
        let Some(LegacyHeader { known, .. }) = header.legacy else { return header.reach };
        let first_head = *self.first_head.get_or_insert(header.head);

        if known >= first_head { Reach::All } else { Reach::Nobody }
    }
}

impl Packet {
    /// Returns the summary that the sender waits for. An empty one makes it send its whole state.
    pub(crate) fn requested_summary(&self) -> Option<Summary> {
        self.header.legacy.filter(|legacy| legacy.asks_for_summary).map(|_| Summary::new())
    }

    /// Returns the answer to a question that it acknowledges. A peer that gives none gets the whole state.
    pub(crate) fn answer(&self) -> &Answer {
        self.content.answer.as_ref().unwrap_or(&Answer::Empty)
    }
}

impl Receipt {
    /// Whether the peer merges each batch that it acknowledges.
    pub(crate) fn ignores_groups(&self) -> bool {
        self.merged.is_none()
    }
}
