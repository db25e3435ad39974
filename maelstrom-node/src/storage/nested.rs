//! Nested storage: the whole storage of an inner node, kept in parts of the storage of its wrapper.

use std::{
    collections::HashSet,
    hash::{BuildHasherDefault, DefaultHasher},
    sync::Arc,
};

use super::{Batch, Record, Snapshot, Storage};

/// The storage of an inner node, kept within its wrapper's storage. The inner node's own data is the part `NAME`, and its part
/// `p` is `NAME/p`.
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

    /// Stores the result of several batches, without the writes that a later one replaces. Most idempotency keys come and go within them.
    pub fn apply_together(&self, batches: &[Batch]) {
        // Without random keys, since an engine reads no entropy.
        let mut written = HashSet::<_, BuildHasherDefault<DefaultHasher>>::default();
        written.reserve(batches.iter().map(|batch| batch.0.len()).sum());
        let mut needed = Vec::new();

        for record in batches.iter().flat_map(Batch::records).rev() {
            let (part, write) = record.split();
            let part = part.map(|name| &**name);

            let is_needed = match write {
                Record::Put { key, .. } => written.insert((part, key)),
                Record::Remove { key } => written.insert((part, key)) && self.contains(part, key),
                _ => true,
            };
            if is_needed {
                needed.push(record.clone());
            }
        }

        needed.reverse();
        self.apply(Batch(needed));
    }

    fn contains(&self, part: Option<&str>, key: &str) -> bool {
        let name = part.map_or_else(|| self.name.to_string(), |part| [&self.name, "/", part].concat());
        self.storage.snapshot().part(&name).get(key).is_some()
    }

    /// Returns the data as the inner node has written it.
    pub fn to_snapshot(&self) -> Snapshot {
        nested_snapshot(&self.storage.snapshot(), &self.name)
    }

    /// Returns the approximate size of the inner node's records, in bytes.
    pub fn bytes(&self) -> usize {
        let all = self.storage.snapshot();
        all.part(&self.name).size() + all.parts_within(&self.name).map(|(_, part)| part.size()).sum::<usize>()
    }

    /// Removes the inner node's logs, and up to `count` of its keys. Returns whether the removal is known to be complete.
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
pub fn chunks(snapshot: &Snapshot, bytes: usize) -> impl Iterator<Item = Batch> + use<> {
    snapshot.batches_of(bytes)
}

/// Returns the approximate size of the records of a part.
pub fn part_bytes(part: Storage<'_>) -> usize {
    part.snapshot().size()
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng, rngs::ChaCha8Rng};

    use super::*;
    use crate::storage::Store;

    fn random_record(random: &mut ChaCha8Rng) -> Record {
        let key = ["a", "b", r#"$map/\"m\"/1"#][random.random_range(0..3)];
        let value = random.random_range(0..5);
        let write = match random.random_range(0..6) {
            0 => format!(r#"["append",{value}]"#),
            1 => format!(r#"["truncate",{value}]"#),
            2 | 3 => format!(r#"["remove","{key}"]"#),
            _ => format!(r#"["put","{key}",{value}]"#),
        };

        let part = random.random_range(0..3);
        if part == 0 { write } else { format!(r#"["part","p{part}",{write}]"#) }.parse().unwrap()
    }

    #[test]
    fn batches_have_the_same_result_together_as_one_by_one() {
        let random = &mut ChaCha8Rng::seed_from_u64(0);
        let store = Store::new(Snapshot::default(), None);
        let nested = Nested::new(Storage::new(&store), "inner");
        let mut expected = Snapshot::default();

        for round in 0..500 {
            let batches: Vec<Batch> =
                (0..round % 7).map(|_| Batch((0..4).map(|_| random_record(random)).collect())).collect();
            for batch in &batches {
                expected.apply(batch);
            }

            nested.apply_together(&batches);
            assert_eq!(nested.to_snapshot().to_batch(), expected.to_batch());
        }
    }
}
