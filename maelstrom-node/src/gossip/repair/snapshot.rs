//! [`Snapshot`], the whole state as deltas sorted by id, so that two replicas can compare their states range
//! by range.

use std::ops::Range;

use super::sketch::Sketch;
use crate::gossip::{
    merge::delta::{Delta, total_bytes},
    state::log::Position,
    wire::{Answer, Question},
};

#[derive(Hash)]
pub(crate) struct Snapshot {
    pub(crate) position: Position,
    pub(crate) bytes: usize,
    /// The deltas, in the order of `Merge::deltas`.
    pub(crate) deltas: Vec<Delta>,
    /// The ids of the deltas, in ascending order.
    pub(crate) ids: Vec<u64>,
    /// For each id, the index of its delta.
    pub(crate) places: Vec<usize>,
}

/// Consecutive ids of a snapshot, by their indices. It is never empty.
pub(crate) type Slice = Range<usize>;

impl Snapshot {
    pub(crate) fn new(position: Position, deltas: Vec<Delta>) -> Self {
        let bytes = total_bytes(&deltas);

        let mut entries: Vec<(u64, usize)> = deltas.iter().map(Delta::id).zip(0..).collect();
        entries.sort_unstable();
        // Duplicate ids would cancel each other out in a sketch.
        entries.dedup_by_key(|(id, _)| *id);

        let (ids, places) = entries.into_iter().unzip();
        Self { position, bytes, deltas, ids, places }
    }

    pub(crate) fn sizes(&self, slice: Slice) -> Vec<usize> {
        self.places[slice].iter().map(|place| self.deltas[*place].bytes()).collect()
    }

    pub(crate) fn question(&self, slice: Slice) -> Question {
        let ids = &self.ids[slice];
        Question { first: ids[0], last: ids[ids.len() - 1], checksum: checksum(ids) }
    }

    pub(crate) fn answer(&self, question: Question) -> Answer {
        let from_first = &self.ids[self.ids.partition_point(|id| *id < question.first)..];
        let ids = &from_first[..from_first.partition_point(|id| *id <= question.last)];

        match ids.len() {
            0 => Answer::Empty,
            count if checksum(ids) == question.checksum => Answer::Equal { count },
            count => Answer::Differs { count, sketch: Sketch::new(ids).to_bytes() },
        }
    }
}

fn checksum(ids: &[u64]) -> u64 {
    ids.iter().copied().fold(0, u64::wrapping_add)
}
