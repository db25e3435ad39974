//! [`History`]: the changes that were made, and what each one's writer had seen.

use std::{collections::BTreeMap, mem::discriminant};

use super::{
    change::{Change, Leaf, Place, Removal, Value, Version, Within},
    receipts::{Receipt, Receipts},
};

#[derive(Default)]
pub(super) struct History {
    /// Oldest first.
    pub(super) writes: BTreeMap<Place, Vec<Write>>,
    /// The changes of nodes whose disks had been restored.
    pub(super) after_restoring: Receipts,
    /// The changes of the old version.
    pub(super) by_old_nodes: Receipts,
    removals: Vec<MadeRemoval>,
    /// For each change, those that no replica may lack if it has that one.
    prerequisites: Vec<Receipts>,
}

pub(super) struct Writer {
    pub(super) version: Version,
    pub(super) seen: Receipts,
    pub(super) is_restored: bool,
}

pub(super) struct Write {
    pub(super) receipt: Receipt,
    pub(super) place: Place,
    pub(super) value: Value,
    pub(super) seen: Receipts,
    /// The removals that have seen it, and so undo it.
    pub(super) undone_by: Receipts,
    /// The concurrent removals from an `OrMap` that may have ended its entry.
    pub(super) threatened_by: Receipts,
}

struct MadeRemoval {
    receipt: Receipt,
    removal: Removal,
    version: Version,
    seen: Receipts,
    /// The writes that it undoes.
    undone: Receipts,
}

impl History {
    pub(super) fn prerequisites(&self, receipt: Receipt) -> Receipts {
        self.prerequisites[receipt]
    }

    /// Notes the changes of one handler, and returns their receipts. A `refused` one has nothing but its receipt.
    pub(super) fn note(&mut self, writer: &Writer, changes: &[Change], refused: Receipts) -> Receipts {
        let first = self.prerequisites.len();
        let receipts: Receipts = (first..first + changes.len()).collect();

        for (receipt, change) in (first..).zip(changes) {
            let seen = writer.seen.union((first..receipt).collect());
            self.prerequisites.push(seen.union(receipts));

            match change.clone() {
                _ if refused.contains(receipt) => {}
                Change::Write(place, value) => self.note_write(receipt, place, value, seen),
                Change::Remove(removal) => self.note_removal(receipt, removal, writer.version, seen),
            }
        }

        if writer.is_restored {
            self.after_restoring = self.after_restoring.union(receipts);
        }
        if writer.version == Version::Old {
            self.by_old_nodes = self.by_old_nodes.union(receipts);
        }
        receipts
    }

    fn note_write(&mut self, receipt: Receipt, place: Place, value: Value, seen: Receipts) {
        let none = Receipts::default();
        let mut write = Write { receipt, place, value, seen, undone_by: none, threatened_by: none };

        let threats = self.removals.iter().filter(|removal| removal.threatens(&write));
        write.threatened_by = threats.map(|removal| removal.receipt).collect();
        self.writes.entry(place).or_default().push(write);
    }

    fn note_removal(&mut self, receipt: Receipt, removal: Removal, version: Version, seen: Receipts) {
        let mut made = MadeRemoval { receipt, removal, version, seen, undone: Receipts::default() };

        for write in self.writes.values_mut().flatten() {
            if seen.contains(write.receipt) && made.aims_at(write) {
                made.undone.insert(write.receipt);
                write.undone_by.insert(receipt);
            }
        }

        for write in self.writes.values_mut().flatten().filter(|write| made.threatens(write)) {
            write.threatened_by.insert(receipt);
        }
        self.removals.push(made);
    }
}

impl Write {
    /// Whether it hides another write of its place.
    pub(super) fn beats(&self, other: &Self) -> bool {
        match self.place.leaf {
            // All clocks are right.
            Leaf::Register | Leaf::Tags => self.receipt > other.receipt,
            Leaf::Max => self.value > other.value,
            _ => false,
        }
    }

    /// Whether it overwrites another write of its place, or inserts the same element again.
    pub(super) fn replaces(&self, other: &Self) -> bool {
        self.seen.contains(other.receipt) && (self.beats(other) || self.value == other.value)
    }

    pub(super) fn is_undone(&self, receipts: Receipts) -> bool {
        self.undone_by.overlaps(receipts)
    }
}

impl MadeRemoval {
    fn aims_at(&self, write: &Write) -> bool {
        match &self.removal {
            Removal::Element(place, number) => {
                let element = self.version.read(place.leaf, write.value);
                write.place == *place && element.is_some_and(|element| element.number == *number)
            }
            Removal::AllElements(place) => write.place == *place,
            Removal::Key(path) => write.place.path.starts_with(path),
            Removal::AllKeys(path) => {
                let (map, outer) = path.split_last().expect("it ends at a map");
                write.place.path.starts_with(outer)
                    && discriminant(map) == discriminant(&write.place.path[outer.len()])
            }
        }
    }

    fn threatens(&self, write: &Write) -> bool {
        let (Removal::Key(path) | Removal::AllKeys(path)) = &self.removal else { return false };

        let does_update_win = path.iter().any(|within| matches!(within, Within::AwMap(_)));
        let is_concurrent = !self.seen.contains(write.receipt) && !write.seen.contains(self.receipt);
        // Without an overlap, the write is in an entry that the remover did not know.
        let may_share_entry = write.seen.overlaps(self.undone);

        !does_update_win && is_concurrent && may_share_entry && self.aims_at(write)
    }
}
