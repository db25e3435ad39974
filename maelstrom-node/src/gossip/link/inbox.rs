//! [`Inbox`], which buffers a peer's changes so that they are merged in complete groups and in causal order.
//!
//! A part of a group may have the removal of an old value without the write that has replaced it. So a replica only ever goes on to
//! a whole state of its peer: this is the causal delta-merging condition of Almeida, Shoker and Baquero. It needs no knowledge of the
//! deltas, and therefore also holds for users' types and for the deltas of other versions.

use std::{collections::BTreeMap, mem};

use crate::gossip::{
    merge::delta::{Delta, total_bytes},
    state::log::Position,
    wire::{Group, Number, PlaceInGroup, Receipt},
};

/// The receiving side of a gossip link: buffers the peer's changes until they can be merged. The inbox, or
/// any group in it, may be dropped at any time. The sender learns of that from the next receipt.
#[derive(Default, Hash)]
pub(crate) struct Inbox {
    /// The batches that have arrived since the last message to the peer.
    pub(crate) acks: Vec<Number>,
    /// The position in the peer's log up to which this replica has merged all of the peer's state.
    merged: Position,
    /// The groups that can't be merged yet. At most one is independent, and may be as large as the peer's state.
    held: BTreeMap<Group, Held>,
}

/// The pieces of a group that have arrived so far.
#[derive(Default, Hash)]
struct Held {
    /// The pieces, by their index in the group.
    pieces: BTreeMap<u64, Vec<Delta>>,
    bytes: usize,
}

impl Inbox {
    /// Buffers one piece of a group of deltas. Returns the deltas of all groups that have become ready, which the caller has to
    /// merge now.
    pub(crate) fn accept(
        &mut self,
        PlaceInGroup { group, index }: PlaceInGroup,
        deltas: Vec<Delta>,
    ) -> Vec<Delta> {
        let held = self.held.entry(group).or_default();
        held.pieces.entry(index).or_insert_with(|| {
            held.bytes += total_bytes(&deltas);
            deltas
        });

        let mut ready = Vec::new();

        // Groups are sorted by the position that they wait for, so one pass finds all that are ready.
        for (group, Held { pieces, .. }) in &mut self.held {
            let is_whole = pieces.len() as u64 == group.batches;

            if is_whole && group.after <= self.merged && self.merged < group.end {
                ready.extend(mem::take(pieces).into_values().flatten());
                self.merged = group.end;
            }
        }

        // Duplicates go too, and the pieces of a group that a later one has made needless.
        self.held.retain(|group, _| self.merged < group.end);
        ready
    }

    /// Drops the buffered groups that the peer has superseded. Also drops all groups that wait for an earlier group, if together
    /// they exceed `max_bytes`.
    pub(crate) fn trim(&mut self, max_bytes: usize) {
        let independent = self.held.keys().filter(|group| group.is_independent());

        if let Some(&latest) = independent.max_by_key(|group| group.number) {
            self.held
                .retain(|group, _| *group == latest || !group.is_independent() && latest.end < group.end);
        }

        let dependent = self.held.iter().filter(|(group, _)| !group.is_independent());
        if dependent.map(|(_, held)| held.bytes).sum::<usize>() > max_bytes {
            self.held.retain(|group, _| group.is_independent());
        }
    }

    /// Returns the number of groups that wait for an earlier one.
    pub(crate) fn waiting_groups(&self) -> usize {
        self.held.keys().filter(|group| self.merged < group.after).count()
    }

    pub(crate) fn take_receipt(&mut self) -> Receipt {
        let acks = mem::take(&mut self.acks);
        Receipt { merged: (!acks.is_empty()).then_some(self.merged), acks }
    }
}
