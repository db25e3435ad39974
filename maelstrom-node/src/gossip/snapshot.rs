//! [`Snapshot`], the whole state with the ids of its deltas, by which two replicas can compare it piece by piece.

use std::ops::Range;

use super::{
    delta::{Delta, total_bytes},
    log::Position,
    packet::{Answer, Question},
    sketch::Sketch,
};

#[derive(Hash)]
pub(super) struct Snapshot {
    pub(super) position: Position,
    pub(super) bytes: usize,
    /// In the order of `Merge::deltas`.
    pub(super) deltas: Vec<Delta>,
    /// Ascending.
    pub(super) ids: Vec<u64>,
    /// For each id, the index of its delta.
    pub(super) places: Vec<usize>,
}

/// Consecutive ids of a snapshot, by their indices. It is never empty.
pub(super) type Slice = Range<usize>;

impl Snapshot {
    pub(super) fn new(position: Position, deltas: Vec<Delta>) -> Self {
        let bytes = total_bytes(&deltas);

        let mut entries: Vec<(u64, usize)> = deltas.iter().map(Delta::id).zip(0..).collect();
        entries.sort_unstable();
        // Twins would cancel each other in a sketch.
        entries.dedup_by_key(|(id, _)| *id);

        let (ids, places) = entries.into_iter().unzip();
        Self { position, bytes, deltas, ids, places }
    }

    pub(super) fn sizes(&self, slice: Slice) -> Vec<usize> {
        self.places[slice].iter().map(|place| self.deltas[*place].bytes()).collect()
    }

    pub(super) fn question(&self, slice: Slice) -> Question {
        let ids = &self.ids[slice];
        (ids[0], ids[ids.len() - 1], checksum(ids))
    }

    pub(super) fn answer(&self, (first, last, their_checksum): Question) -> Answer {
        let from_first = &self.ids[self.ids.partition_point(|id| *id < first)..];
        let ids = &from_first[..from_first.partition_point(|id| *id <= last)];

        let needs_sketch = !ids.is_empty() && checksum(ids) != their_checksum;
        (ids.len(), needs_sketch.then(|| Sketch::new(ids).to_bytes()))
    }
}

fn checksum(ids: &[u64]) -> u64 {
    ids.iter().copied().fold(0, u64::wrapping_add)
}
