//! [`Chunks`], which splits a snapshot into batches on demand.

use std::sync::Arc;

use super::{Batch, Record, Snapshot};

/// The records of a snapshot, split into numbered batches (chunks). Only the start of each chunk is kept, so chunks can be read
/// in any order.
#[derive(Debug)]
pub struct Chunks {
    data: Snapshot,
    /// The size, in bytes, after which a chunk ends.
    bytes: usize,
    starts: Vec<Position>,
    /// The start of the chunk that has not been found yet. `None` after the last.
    next: Option<Position>,
}

/// The position of a record within a snapshot.
#[derive(Clone, Debug)]
struct Position {
    /// The part that the record belongs to, or `None` for the node's own data.
    part: Option<Arc<str>>,
    place: Place,
}

/// The records of a part come in the order of these variants.
#[derive(Clone, Debug)]
enum Place {
    Key(Arc<str>),
    DroppedPrefix,
    /// A log entry, counted from the first entry that has not been dropped.
    Entry(usize),
}

impl Chunks {
    /// Returns the chunks of a snapshot. None of them is located yet.
    pub fn new(data: Snapshot, bytes: usize) -> Self {
        let first = Position { part: None, place: Place::first() };
        let next = (!data.is_empty()).then_some(first);

        Self { data, bytes, starts: Vec::new(), next }
    }

    /// Locates one more chunk, in a time that does not depend on the others. Returns whether there was one.
    pub fn find_next(&mut self) -> bool {
        let Some(start) = self.next.take() else { return false };

        self.next = self.read(&start).1;
        self.starts.push(start);
        true
    }

    /// Returns the number of chunks that were found.
    pub fn count(&self) -> usize {
        self.starts.len()
    }

    /// Builds the chunk with this number, or returns `None` if it has not been located yet.
    pub fn get(&self, number: usize) -> Option<Batch> {
        Some(self.read(self.starts.get(number)?).0)
    }

    /// Returns all chunks in order. The data of each chunk is freed when that chunk is dropped.
    pub fn into_batches(self) -> impl Iterator<Item = Batch> {
        self.data.batches_of(self.bytes)
    }

    /// Returns the chunk that begins here, and the start of the next.
    fn read(&self, Position { part, place }: &Position) -> (Batch, Option<Position>) {
        let own = part.is_none().then_some((None, &self.data));
        let parts =
            self.data.parts_from(part.as_deref().unwrap_or_default()).map(|(name, data)| (Some(name), data));

        let mut start = place.clone();
        let (mut batch, mut bytes) = (Batch::default(), 0);

        for (name, data) in own.into_iter().chain(parts) {
            for (place, own) in records_from(data, &start) {
                if bytes >= self.bytes {
                    return (batch, Some(Position { part: name.cloned(), place }));
                }

                let record = match name {
                    Some(name) => Record::Part { name: Arc::clone(name), record: Box::new(own) },
                    None => own,
                };
                bytes += record.size();
                batch.push(record);
            }
            start = Place::first();
        }
        (batch, None)
    }
}

impl Place {
    fn first() -> Self {
        Self::Key(Arc::default())
    }
}

/// Returns the records of one part.
fn records_from<'s>(part: &'s Snapshot, start: &Place) -> impl Iterator<Item = (Place, Record)> + use<'s> {
    let (entries, has_prefix, first_entry) = match start {
        Place::Key(first) => (Some(part.entries_from_key(first)), true, 0),
        Place::DroppedPrefix => (None, true, 0),
        Place::Entry(position) => (None, false, *position),
    };

    let puts = entries.into_iter().flatten().map(|(key, value)| {
        (Place::Key(Arc::clone(key)), Record::Put { key: Arc::clone(key), value: value.clone() })
    });

    let first_index = part.first_index();
    let dropped =
        (has_prefix && first_index > 0).then_some((Place::DroppedPrefix, Record::DropPrefix { first_index }));

    let appends = part.log().iter().enumerate().skip(first_entry);
    let appends =
        appends.map(|(position, entry)| (Place::Entry(position), Record::Append { entry: entry.clone() }));

    puts.chain(dropped).chain(appends)
}
