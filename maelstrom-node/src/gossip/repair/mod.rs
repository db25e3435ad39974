//! [`Repair`], a set reconciliation that finds the deltas which a peer lacks when the log does not reach back
//! far enough.
//!
//! This is partitioned set reconciliation. The peer answers a question about a slice of the state with a sketch. If the difference
//! is too large for that, the slice is split. So the cost follows the difference, and the peer has to remember nothing.

mod sketch;
pub(crate) mod snapshot;

use std::rc::Rc;

use self::{
    sketch::{CAPACITY, Sketch, WIRE_BYTES},
    snapshot::{Slice, Snapshot},
};
use crate::gossip::{
    merge::delta::Delta,
    state::log::Position,
    wire::{Answer, Question},
};

/// The minimum number of pieces into which a slice is split.
const MIN_PIECES: usize = 4;

#[derive(Hash)]
pub(crate) struct Repair {
    snapshot: Rc<Snapshot>,
    /// The slices that are yet to be asked about.
    unasked: Vec<Slice>,
    /// The slices to ask about again in the next round.
    put_off: Vec<Slice>,
    /// The deltas that the peer was found to lack, as indices into the snapshot.
    found: Vec<usize>,
}

impl Repair {
    /// Begins a repair from a snapshot. A state of up to `small_bytes` is sent whole, without asking the peer what it lacks.
    pub(crate) fn new(snapshot: Rc<Snapshot>, small_bytes: usize) -> Self {
        let all = 0..snapshot.ids.len();
        let mut repair = Self { snapshot, unasked: Vec::new(), put_off: Vec::new(), found: Vec::new() };

        if repair.snapshot.bytes <= small_bytes {
            repair.send_whole(all);
        } else {
            repair.unasked.push(all);
        }
        repair
    }

    /// Returns the log position up to which the peer will have the state after this repair.
    pub(crate) fn position(&self) -> Position {
        self.snapshot.position
    }

    pub(crate) fn next_question(&mut self) -> Option<(Slice, Question)> {
        self.unasked.pop().map(|slice| (slice.clone(), self.snapshot.question(slice)))
    }

    /// Processes the peer's answer about a slice.
    pub(crate) fn learn(&mut self, slice: Slice, answer: &Answer) {
        match answer {
            Answer::Empty => self.send_whole(slice),
            Answer::Equal { .. } => {}
            Answer::Differs { count, sketch } => self.compare(slice, *count, sketch),
            Answer::Later => self.put_off.push(slice),
        }
    }

    pub(crate) fn is_put_off(&self) -> bool {
        !self.put_off.is_empty()
    }

    pub(crate) fn ask_again(&mut self) {
        self.unasked.append(&mut self.put_off);
    }

    /// Returns the deltas to send. They keep the order of their type, in which a write precedes the removal of what it replaces.
    pub(crate) fn into_missing(mut self) -> Vec<Delta> {
        self.found.sort_unstable();
        self.found.iter().map(|place| self.snapshot.deltas[*place].clone()).collect()
    }

    fn send_whole(&mut self, slice: Slice) {
        self.found.extend(&self.snapshot.places[slice]);
    }

    fn compare(&mut self, slice: Slice, their_count: usize, sketch: &[u8]) {
        let Snapshot { ids, places, .. } = &*self.snapshot;
        let difference = Sketch::from_bytes(sketch).and_then(|sketch| sketch.difference(&ids[slice.clone()]));
        let Some(difference) = difference else { return self.split(slice, their_count) };

        // The other ids are the peer's, which makes a repair of its own.
        let own = difference.iter().filter_map(|id| ids.binary_search(id).ok());
        self.found.extend(own.map(|index| places[index]));
    }

    fn split(&mut self, slice: Slice, their_count: usize) {
        let least_difference = slice.len().abs_diff(their_count);
        let pieces = (least_difference / CAPACITY).max(MIN_PIECES).min(slice.len());

        // At worst, the peer has the largest deltas already.
        let mut sizes = self.snapshot.sizes(slice.clone());
        sizes.sort_unstable();
        let wasted_bytes: usize = sizes.iter().rev().take(their_count).sum();

        if pieces == 1 || wasted_bytes <= pieces * WIRE_BYTES {
            return self.send_whole(slice);
        }

        let length = slice.len().div_ceil(pieces);
        self.unasked.extend(slice.clone().step_by(length).map(|start| start..slice.end.min(start + length)));
    }
}
