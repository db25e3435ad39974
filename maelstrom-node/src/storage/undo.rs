//! The undo information for a record that is applied to a [`Snapshot`].

use super::{Json, Record, Snapshot};

/// What a record has removed from a snapshot.
pub(super) enum Removed {
    Value(Option<Json>),
    /// The entries at one end of the log, and the index at which the log began.
    Entries {
        entries: Vec<Json>,
        first_index: u64,
    },
}

impl Removed {
    /// Returns the entries that a record is about to remove, if it shortens a log.
    #[inline]
    pub(super) fn from_log(snapshot: &Snapshot, record: &Record) -> Option<Self> {
        let (part, record) = match record {
            Record::Part { name, record } => (&**name, &**record),
            record => ("", record),
        };
        let indices = match record {
            Record::Truncate { len } => *len..u64::MAX,
            Record::DropPrefix { first_index } => 0..*first_index,
            _ => return None,
        };

        let snapshot = snapshot.part(part);
        let entries = snapshot.entries_from(indices.start).take_while(|(index, _)| indices.contains(index));
        let entries = entries.map(|(_, entry)| entry.clone()).collect();
        Some(Self::Entries { entries, first_index: snapshot.first_index() })
    }
}
