//! [`Inbox`], which upholds the rule that the changes of a peer are merged whole and in order.
//!
//! A part of a group may have the removal of an old value without the write that has replaced it. So a replica only ever goes on to
//! a whole state of its peer: this is the causal delta-merging condition of Almeida, Shoker and Baquero. It needs no knowledge of the
//! deltas, and therefore also holds for users' types and for the deltas of other versions.

use std::{collections::BTreeMap, mem};

use crate::gossip::{
    merge::delta::Delta,
    state::log::Position,
    wire::{Group, Number, PlaceInGroup, Receipt},
};

/// It may be dropped at any time. The sender learns of that from the next receipt.
#[derive(Default, Hash)]
pub(crate) struct Inbox {
    /// The batches that have arrived since the last message to the peer.
    pub(crate) acks: Vec<Number>,
    /// The latest position of the peer whose whole state this replica has.
    merged: Position,
    /// The pieces that wait for others, by their index. They are on their way into the state, and like it have no limit.
    held: BTreeMap<Group, BTreeMap<u64, Vec<Delta>>>,
}

impl Inbox {
    /// Takes a piece. Returns the deltas that the caller has to merge now.
    pub(crate) fn accept(
        &mut self,
        PlaceInGroup { group, index }: PlaceInGroup,
        deltas: Vec<Delta>,
    ) -> Vec<Delta> {
        self.held.entry(group).or_default().insert(index, deltas);
        let mut ready = Vec::new();

        // Groups are sorted by the position that they wait for, so one pass finds all that are ready.
        for (group, pieces) in &mut self.held {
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

    pub(crate) fn take_receipt(&mut self) -> Receipt {
        let acks = mem::take(&mut self.acks);
        Receipt { merged: (!acks.is_empty()).then_some(self.merged), acks }
    }
}
