//! [`Repair`], which finds the deltas that a peer lacks when the log can't tell.
//!
//! This is partitioned set reconciliation. The peer answers a question about a slice of the state with a sketch. If the difference
//! is too large for that, the slice is split. So the cost follows the difference, and the peer has to remember nothing.

mod sketch;
pub(crate) mod snapshot;

use std::{collections::VecDeque, rc::Rc};

use self::{
    sketch::Sketch,
    snapshot::{Slice, Snapshot},
};
use crate::gossip::{merge::delta::Delta, wire::Answer};

/// The least number of pieces into which a slice is split.
const MIN_PIECES: usize = 4;

#[derive(Hash)]
pub(crate) struct Repair {
    pub(crate) snapshot: Rc<Snapshot>,
    /// The slices that are yet to be asked about.
    pub(crate) unasked: Vec<Slice>,
    /// The places in the snapshot of the deltas that were found to be missing.
    found: Vec<usize>,
    /// Those deltas, once all are known.
    missing: VecDeque<Delta>,
}

impl Repair {
    /// A state of up to `small_bytes` is sent without a question.
    pub(crate) fn new(snapshot: Rc<Snapshot>, small_bytes: usize) -> Self {
        let all = 0..snapshot.ids.len();
        let mut repair = Self { snapshot, unasked: Vec::new(), found: Vec::new(), missing: VecDeque::new() };

        if repair.snapshot.bytes <= small_bytes {
            repair.send_whole(all);
        } else {
            repair.unasked.push(all);
        }
        repair
    }

    /// Takes in the answer about a slice. A peer of an earlier release gives none.
    pub(crate) fn learn(&mut self, slice: Slice, answer: Option<&Answer>) {
        match answer {
            None | Some((0, _)) => self.send_whole(slice),
            Some((_, None)) => {}
            Some((count, Some(sketch))) => self.compare(slice, *count, sketch),
        }
    }

    pub(crate) fn send_whole(&mut self, slice: Slice) {
        self.found.extend(&self.snapshot.places[slice]);
    }

    /// Returns the deltas to send. They keep the order of their type, so that no removal overtakes the value that replaces it.
    pub(crate) fn missing(&mut self) -> &mut VecDeque<Delta> {
        self.found.sort_unstable();
        self.missing.extend(self.found.drain(..).map(|place| self.snapshot.deltas[place].clone()));
        &mut self.missing
    }

    pub(crate) fn is_done(&self) -> bool {
        self.unasked.is_empty() && self.found.is_empty() && self.missing.is_empty()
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
        let pieces = (least_difference / sketch::CAPACITY).max(MIN_PIECES).min(slice.len());

        // At worst, the peer has the largest deltas already.
        let mut sizes = self.snapshot.sizes(slice.clone());
        sizes.sort_unstable();
        let wasted_bytes: usize = sizes.iter().rev().take(their_count).sum();

        if pieces == 1 || wasted_bytes <= pieces * sketch::WIRE_BYTES {
            return self.send_whole(slice);
        }

        let length = slice.len().div_ceil(pieces);
        self.unasked.extend(slice.clone().step_by(length).map(|start| start..slice.end.min(start + length)));
    }
}
