//! [`LogEntries`], the log of a [`Snapshot`](super::Snapshot).

use std::{fmt, ops::Deref};

use super::Json;

/// A list that shrinks at either end, in amortized time for the removed entries alone. Unlike a `VecDeque` it is one slice,
/// which [`Snapshot::log`](super::Snapshot::log) returns.
#[derive(Clone, Default)]
pub(super) struct LogEntries {
    slots: Vec<Json>,
    /// The number of vacant slots before the first entry. It never exceeds the number of entries.
    vacant: usize,
    text_bytes: usize,
}

impl LogEntries {
    pub(super) const fn new() -> Self {
        Self { slots: Vec::new(), vacant: 0, text_bytes: 0 }
    }

    /// Returns the total length of the entries as JSON.
    pub(super) fn text_bytes(&self) -> usize {
        self.text_bytes
    }

    pub(super) fn into_entries(self) -> impl Iterator<Item = Json> {
        self.slots.into_iter().skip(self.vacant)
    }

    pub(super) fn push(&mut self, entry: Json) {
        self.text_bytes += entry.as_str().len();
        self.slots.push(entry);
    }

    /// Removes all but the first `count` entries, which have to exist.
    pub(super) fn keep_first(&mut self, count: usize) {
        for entry in self.slots.drain(self.vacant + count..) {
            self.text_bytes -= entry.as_str().len();
        }
        self.reclaim_slots();
    }

    /// Removes the first `count` entries, which have to exist.
    pub(super) fn remove_first(&mut self, count: usize) {
        for slot in &mut self.slots[self.vacant..][..count] {
            self.text_bytes -= slot.as_str().len();
            // An entry may be large, so its text is freed before its slot is.
            *slot = Json::placeholder();
        }

        self.vacant += count;
        self.reclaim_slots();
    }

    /// Puts removed entries back before the first.
    pub(super) fn prepend(&mut self, entries: Vec<Json>) {
        let first = self.vacant.saturating_sub(entries.len());

        self.text_bytes += entries.iter().map(|entry| entry.as_str().len()).sum::<usize>();
        self.slots.splice(first..self.vacant, entries);
        self.vacant = first;
    }

    /// Frees the vacant slots by moving the entries to the front, but only when there are more vacant slots than entries.
    fn reclaim_slots(&mut self) {
        if self.vacant > self.len() {
            self.slots.drain(..self.vacant);
            self.slots.shrink_to(2 * self.slots.len());
            self.vacant = 0;
        }
    }
}

impl Deref for LogEntries {
    type Target = [Json];

    fn deref(&self) -> &[Json] {
        &self.slots[self.vacant..]
    }
}

impl PartialEq for LogEntries {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Eq for LogEntries {}

impl fmt::Debug for LogEntries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}
