//! [`Piece`], the part of a group of deltas that fits into one message.

use std::{collections::VecDeque, mem};

use crate::gossip::{
    merge::delta::{Delta, total_bytes},
    state::log::Position,
    wire::{Batch, Content, Group, Number, PlaceInGroup, UNTRACKED},
};

#[derive(Hash)]
pub(crate) struct Piece {
    pub(crate) place: PlaceInGroup,
    pub(crate) deltas: Vec<Delta>,
    /// The size of the deltas.
    pub(crate) bytes: usize,
}

/// Hands out the numbers of a replica's batches and groups, and cuts groups into pieces.
#[derive(Hash)]
pub(crate) struct Packer {
    last_number: Number,
    pub(crate) message_bytes: usize,
}

impl Piece {
    pub(crate) fn to_content(&self, number: Number) -> Content {
        let batch = Batch { number, deltas: self.deltas.clone() };
        Content { batch: Some(batch), group: Some(self.place), ..Content::default() }
    }
}

impl Packer {
    pub(crate) fn new(message_bytes: usize) -> Self {
        Self { last_number: UNTRACKED, message_bytes }
    }

    pub(crate) fn next_number(&mut self) -> Number {
        self.last_number += 1;
        self.last_number
    }

    /// Forms a [`Group`] from deltas, and returns it split into pieces that each fit one batch. There is at least one piece.
    pub(crate) fn pack(&mut self, deltas: Vec<Delta>, after: Position, end: Position) -> VecDeque<Piece> {
        let batches = self.cut(deltas);
        let number = if batches.len() > 1 { self.next_number() } else { UNTRACKED };
        let group = Group { after, end, number, batches: batches.len() as u64 };

        (0..)
            .zip(batches)
            .map(|(index, deltas)| Piece {
                place: PlaceInGroup { group, index },
                bytes: total_bytes(&deltas),
                deltas,
            })
            .collect()
    }

    /// Splits deltas into pieces that fit into a message. A delta that is too large for a message gets a
    /// piece of its own.
    fn cut(&self, deltas: Vec<Delta>) -> Vec<Vec<Delta>> {
        let mut batches = Vec::new();
        let mut batch = Vec::new();
        let mut bytes = 0;

        for delta in deltas {
            if !batch.is_empty() && bytes + delta.bytes() > self.message_bytes {
                batches.push(mem::take(&mut batch));
                bytes = 0;
            }

            bytes += delta.bytes();
            batch.push(delta);
        }

        batches.push(batch);
        batches
    }
}
