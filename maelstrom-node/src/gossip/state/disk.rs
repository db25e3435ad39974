//! The stored copy of a durable state: its deltas, in the log of the part's storage.

use maelstrom::{Result, storage::Storage};

use super::store::Store;
use crate::gossip::merge::delta::{Delta, total_bytes};

/// The size below which the stored log is not compacted.
const MIN_BYTES: usize = 4 << 10;

#[derive(Hash)]
pub(crate) struct Disk {
    bytes: usize,
    /// The size of the log at the last check for compaction.
    checked_bytes: usize,
}

impl Disk {
    /// Opens the stored log, and returns it with its deltas.
    pub(crate) fn open(storage: Storage<'_>) -> Result<(Self, Vec<Delta>)> {
        let deltas = storage.entries(..)?;

        Ok((Self { bytes: total_bytes(&deltas), checked_bytes: 0 }, deltas))
    }

    /// Stores a delta that the state has merged. No message of the node leaves before that is durable.
    pub(crate) fn store(&mut self, storage: Storage<'_>, delta: &Delta, store: &mut Store) {
        self.append(storage, delta);

        // The log doubles between two checks, so they take constant time per delta.
        if self.bytes > MIN_BYTES.max(2 * self.checked_bytes) {
            self.compact(storage, &store.compact());
            self.checked_bytes = self.bytes;
        }
    }

    fn compact(&mut self, storage: Storage<'_>, state: &[Delta]) {
        if 4 * total_bytes(state) > 3 * self.bytes {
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
        storage.append_verbatim(delta).expect("a delta is JSON, and the log has indices left");
        self.bytes += delta.bytes();
    }
}
