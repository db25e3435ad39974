//! The whole storage of one node, kept in parts of the storage of another.

use std::sync::Arc;

use super::{Batch, Record, Snapshot, Storage};

/// The inner node's own data is the part with this name, and its part `p` is `NAME/p`.
#[derive(Debug)]
pub struct Nested<'s> {
    storage: Storage<'s>,
    name: Arc<str>,
}

impl<'s> Nested<'s> {
    /// Returns the nested storage of this name, which starts empty.
    pub fn new(storage: Storage<'s>, name: &str) -> Self {
        Self { storage: storage.part(""), name: name.into() }
    }

    /// Stores what the inner node has written.
    pub fn apply(&self, batch: Batch) {
        for record in batch.0 {
            self.storage.write(match record {
                Record::Part { name, record } => {
                    Record::Part { name: format!("{}/{name}", self.name).into(), record }
                }
                own => Record::Part { name: Arc::clone(&self.name), record: Box::new(own) },
            });
        }
    }

    /// Returns the data as the inner node has written it.
    pub fn to_snapshot(&self) -> Snapshot {
        nested_snapshot(&self.storage.snapshot(), &self.name)
    }

    /// Returns the approximate size of its records.
    pub fn bytes(&self) -> usize {
        let all = self.storage.snapshot();
        all.part(&self.name).size() + all.parts_within(&self.name).map(|(_, part)| part.size()).sum::<usize>()
    }

    /// Removes its logs, and up to `count` keys. Returns whether that was all.
    pub fn remove_some(&self, mut count: usize) -> bool {
        let mut names = vec![Arc::clone(&self.name)];
        names.extend(self.storage.snapshot().parts_within(&self.name).map(|(name, _)| Arc::clone(name)));

        for name in &names {
            let part = self.storage.part(name);
            let keys: Vec<_> = part.snapshot().all_keys().take(count).cloned().collect();

            count -= keys.len();
            part.truncate(0);
            for key in keys {
                part.write(Record::Remove { key });
            }
        }
        count > 0
    }
}

/// Returns the data of the [`Nested`] storage of this name, as the inner node has written it.
pub fn nested_snapshot(outer: &Snapshot, name: &str) -> Snapshot {
    let mut own = outer.part(name).clone();

    for (path, part) in outer.parts_within(name) {
        own.add_part(&path[name.len() + 1..], part.clone());
    }
    own
}

/// Returns the records of a snapshot in batches that end after this many bytes.
pub fn chunks(snapshot: &Snapshot, bytes: usize) -> impl Iterator<Item = Batch> {
    snapshot.batches_of(bytes)
}

/// Returns the approximate size of the records of a part.
pub fn part_bytes(part: Storage<'_>) -> usize {
    part.snapshot().size()
}
