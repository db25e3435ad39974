//! The delta log: the recent deltas of a replica, in the order in which they changed its state.
//!
//! Each link has a position in this log, so a delta is sent without the name of its origin. Version vectors would let
//! any two nodes find their difference, but a node's name and a sequence number take four times the bytes of a typical
//! delta.

use std::collections::VecDeque;

use crate::gossip::{
    Replica,
    merge::delta::{Delta, Fidelity},
};

/// A position in the delta log: the number of changes that a replica has had so far. It identifies the
/// replica's state at that point, which at 0 is empty.
pub(crate) type Position = u64;

/// The memory of an entry, without the text of its delta.
const ENTRY_BYTES: usize = 64;

/// The log of recent deltas. One log serves all peers, each of which has a position in it, so a suspected
/// peer costs no extra memory.
#[derive(Hash)]
pub(crate) struct Log {
    /// The position before the first entry.
    start: Position,
    entries: VecDeque<Entry>,
    /// The total size of the entries' deltas, in bytes.
    bytes: usize,
    max_bytes: usize,
}

#[derive(Hash)]
pub(crate) struct Entry {
    pub(crate) delta: Delta,
    pub(crate) fidelity: Fidelity,
    /// The peer that sent the delta, and so does not need it.
    pub(crate) source: Option<Replica>,
}

impl Entry {
    pub(crate) fn is_from(&self, peer: Option<&Replica>) -> bool {
        peer.is_some() && self.source.as_ref() == peer
    }
}

impl Log {
    /// Returns an empty log, which takes up to this much memory.
    pub(crate) fn new(max_bytes: usize) -> Self {
        Self { start: 0, entries: VecDeque::new(), bytes: 0, max_bytes }
    }

    /// Starts the log at position 1, because a state was loaded from storage and position 0 stands for the empty state.
    pub(crate) fn skip_loaded_state(&mut self) {
        self.start = 1;
    }

    /// Drops all entries. A peer that may lack them then gets a repair.
    pub(crate) fn clear(&mut self) {
        *self = Self { start: self.head(), ..Self::new(self.max_bytes) };
    }

    /// Returns the position of the current state.
    pub(crate) fn head(&self) -> Position {
        self.start + self.entries.len() as u64
    }

    /// Whether the log has all deltas since a position.
    pub(crate) fn covers(&self, position: Position) -> bool {
        self.start <= position
    }

    /// Whether the log has every delta since the empty state, in no more than this many bytes.
    pub(crate) fn is_whole_within(&self, bytes: usize) -> bool {
        self.covers(0) && self.bytes <= bytes
    }

    /// Returns the entries after a position, which the log must cover.
    pub(crate) fn since(&self, position: Position) -> impl Iterator<Item = &Entry> {
        let index = usize::try_from(position - self.start).expect("it is not beyond the head");
        self.entries.range(index..)
    }

    /// Adds an entry, and drops the oldest entries while the log exceeds its memory limit.
    pub(crate) fn push(&mut self, entry: Entry) {
        self.bytes += entry.delta.bytes();
        self.entries.push_back(entry);

        while self.bytes + ENTRY_BYTES * self.entries.len() > self.max_bytes
            && let Some(oldest) = self.entries.pop_front()
        {
            self.bytes -= oldest.delta.bytes();
            self.start += 1;
        }
    }
}
