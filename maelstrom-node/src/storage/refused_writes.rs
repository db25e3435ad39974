//! Tracks the values whose change was refused, because it would erase a field that only another program knows.
//!
//! A refused write stops a node that is not `atomic`. If a reliable message has caused it, the node stores the id of the value. Its next
//! start watches that id, and so finds out whether the message would stop it again, without running the handler.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    hash::Hasher,
};

use siphasher::sip::SipHasher13;

#[derive(Default)]
pub(crate) struct RefusedWrites {
    /// The id of the last value whose change was refused in this step.
    pub(crate) last: Cell<Option<u64>>,
    /// Whether a durable field has loaded a record that another version has written. Only the change of such a record is refused.
    pub(crate) has_foreign_records: Cell<bool>,
    /// For each watched id, whether this program is known to be unable to change the value.
    watched: RefCell<BTreeMap<u64, bool>>,
}

impl RefusedWrites {
    /// Sets the ids to watch. It has to be called before the node loads its data.
    pub(crate) fn watch(&self, ids: impl Iterator<Item = u64>) {
        self.watched.replace(ids.map(|id| (id, false)).collect());
    }

    /// Marks each watched id for which `is_unwritable` returns true. Usually no id is watched.
    pub(crate) fn confirm(&self, is_unwritable: &dyn Fn(u64) -> bool) {
        for (id, is_confirmed) in self.watched.borrow_mut().iter_mut() {
            *is_confirmed = *is_confirmed || is_unwritable(*id);
        }
    }

    /// Returns whether a change of this watched value would be refused again.
    pub(crate) fn is_confirmed(&self, id: u64) -> bool {
        self.watched.borrow().get(&id) == Some(&true)
    }
}

/// Returns the id of a record of a durable field, which is the same in every program.
pub(super) fn record_id(part: &str, place: &str) -> u64 {
    let mut hasher = SipHasher13::new();

    // UTF-8 never has the separator.
    for bytes in [part.as_bytes(), &[0xFF], place.as_bytes()] {
        hasher.write(bytes);
    }
    hasher.finish()
}
