//! The stored copy of a durable state: its deltas, in the log of the part's storage.

use maelstrom::{Error, Result, storage::Storage};

use super::replicated::{Delta, Replicated, bytes_of};

/// A shorter log is not worth compacting.
const MIN_BYTES: usize = 16 << 10;

#[derive(Debug, Default, Hash)]
pub(super) struct Disk {
    bytes: usize,
    /// The size when it was last seen whether the state is much smaller.
    checked_bytes: usize,
}

impl Disk {
    /// Merges what is stored into the state, and returns it too.
    pub(super) fn load(storage: Storage<'_>, state: &mut dyn Replicated) -> Result<(Self, Vec<Delta>)> {
        let mut deltas = Vec::new();
        let mut bytes = 0;

        for (index, delta) in (storage.first_index()..).zip(storage.entries::<Delta>(..)?) {
            bytes += delta.bytes();

            // Skipping it would lose an acknowledged change at the next compaction.
            let unreadable = |error| Error::from(error).context(format_args!("reading stored delta {index}"));
            if state.merge_json(&delta).map_err(unreadable)? {
                deltas.push(delta);
            }
        }
        Ok((Self { bytes, checked_bytes: 0 }, deltas))
    }

    /// Stores a delta that the state has merged. No message of the node leaves before that is durable.
    pub(super) fn store(&mut self, storage: Storage<'_>, delta: &Delta, state: &dyn Replicated) {
        self.append(storage, delta);

        // The log doubles between two checks, so they take constant time per delta.
        if self.bytes > MIN_BYTES.max(2 * self.checked_bytes) {
            self.compact(storage, &state.to_deltas());
            self.checked_bytes = self.bytes;
        }
    }

    fn compact(&mut self, storage: Storage<'_>, state: &[Delta]) {
        if 4 * bytes_of(state) > 3 * self.bytes {
            return;
        }

        // A crash keeps all writes of a handler, or none.
        storage.drop_prefix(storage.log_len());
        self.bytes = 0;

        for delta in state {
            self.append(storage, delta);
        }
    }

    fn append(&mut self, storage: Storage<'_>, delta: &Delta) {
        storage.append(delta).expect("a delta is JSON, and the log has indices left");
        self.bytes += delta.bytes();
    }
}
