//! The records of one file, each with its line.

use std::{
    borrow::Cow,
    collections::BTreeMap,
    fmt, fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use maelstrom::{
    Error, Result,
    driver_api::RawJson,
    storage::{Batch, Json, Record},
};

use super::{
    manifest::with_row,
    member_checksums::MemberChecksums,
    names::{Field, Shape},
    rows::{self, BadLine, Row},
};
use crate::operator::backup_file::failure;

pub(super) struct Table {
    pub(super) path: PathBuf,
    pub(super) field: Field,
    pub(super) shape: Shape,
    pub(super) state: State,
    /// The entries, sorted by their storage keys.
    entries: Vec<Entry>,
}

/// How a file compares with the export.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum State {
    Unchanged,
    Changed,
    New,
}

struct Entry {
    /// The entry's key in the storage.
    place: Arc<str>,
    /// That key as the file spells it.
    given_place: Arc<str>,
    line: usize,
    value: Json,
}

impl Table {
    /// `exported_crc32` is the file's checksum in the manifest.
    pub(super) fn read(
        path: PathBuf,
        field: Field,
        shape: Shape,
        exported_crc32: Option<u32>,
    ) -> Result<Self> {
        let refuse = |BadLine { line, cause }| refusal(&path, line, cause);
        let bytes = fs::read(&path).map_err(|error| failure("reading", path.display(), error))?;
        let text = rows::decode(&bytes).map_err(refuse)?;
        let rows = rows::parse(&text, shape).map_err(refuse)?;

        let add = |crc32, row: &Row<'_>| with_row(crc32, row.key.map_or("", RawJson::get), row.value.get());
        let state = match exported_crc32 {
            Some(crc32) if crc32 == rows.iter().fold(0, add) => State::Unchanged,
            Some(_) => State::Changed,
            None => State::New,
        };

        let prefix = field.prefix();
        let stored = |json| {
            if state == State::Unchanged { Cow::Borrowed(RawJson::get(json)) } else { rows::compact(json) }
        };
        let entry = |Row { line, key, value }| {
            let place = key.map_or_else(|| field.name.clone(), |key| [&*prefix, &*stored(key)].concat());
            let place = Arc::from(place);

            Ok(Entry {
                given_place: Arc::clone(&place),
                place,
                line,
                value: Json::of(&RawJson::parse(&stored(value))?)?,
            })
        };
        let entries = rows.into_iter().map(entry).collect::<Result<_>>()?;

        let mut table = Self { path, field, shape, state, entries };
        table.sort()?;
        Ok(table)
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Returns each value with its line number.
    pub(super) fn values(&self) -> impl Iterator<Item = (usize, &Json)> {
        self.entries.iter().map(|entry| (entry.line, &entry.value))
    }

    /// Returns the checksums to compare with the exported ones.
    pub(super) fn member_checksums(&self, exported: &MemberChecksums) -> MemberChecksums {
        let prefix = self.field.prefix();
        let mut checksums = exported.emptied();

        for Entry { given_place, value, .. } in &self.entries {
            checksums.add_row(given_place.strip_prefix(&prefix).unwrap_or_default(), value.as_str());
        }
        checksums
    }

    pub(super) fn records(&self) -> Batch {
        let mut records = Batch::default();

        for Entry { place, value, .. } in &self.entries {
            records.push(self.in_part(Record::Put { key: Arc::clone(place), value: value.clone() }));
        }
        records
    }

    /// Moves entries to the storage keys that the program uses for them. Returns the removals and the puts that do the same to a
    /// snapshot.
    pub(super) fn respell(&mut self, own_places: &BTreeMap<String, String>) -> Result<[Batch; 2]> {
        let (mut removals, mut puts) = (Batch::default(), Batch::default());

        for index in 0..self.entries.len() {
            let Entry { place, line, value, .. } = &self.entries[index];
            let Some(own_place) = own_places.get(&**place) else { continue };
            if own_place.is_empty() {
                return Err(self.refusal(*line, "the program can read this key, but could not store it"));
            }

            let own_place = Arc::<str>::from(&**own_place);
            removals.push(self.in_part(Record::Remove { key: Arc::clone(place) }));
            puts.push(self.in_part(Record::Put { key: Arc::clone(&own_place), value: value.clone() }));
            self.entries[index].place = own_place;
        }

        self.sort()?;
        Ok([removals, puts])
    }

    /// Returns the line of the record with the storage key `place`, if this file has it.
    pub(super) fn line_of(&self, part: &str, place: &str) -> Option<usize> {
        let index = self.entries.binary_search_by(|entry| (*entry.place).cmp(place)).ok()?;
        (part == self.field.part).then_some(self.entries[index].line)
    }

    /// Returns the line of the record whose storage key was `place` before respelling, or else the first line.
    pub(super) fn line_before_respelling(&self, place: &str) -> usize {
        self.entries.iter().find(|entry| *entry.given_place == *place).map_or(1, |entry| entry.line)
    }

    pub(super) fn refusal(&self, line: usize, cause: impl fmt::Display) -> Error {
        refusal(&self.path, line, cause)
    }

    /// Fails at the first line that repeats a key.
    fn sort(&mut self) -> Result<()> {
        self.entries.sort_unstable_by(|one, other| (&one.place, one.line).cmp(&(&other.place, other.line)));

        let repeats = self.entries.windows(2).filter(|pair| pair[0].place == pair[1].place);
        let Some([first, repeat]) = repeats.min_by_key(|pair| pair[1].line) else { return Ok(()) };

        let key = &first.place[self.field.prefix().len()..];
        Err(self
            .refusal(repeat.line, format_args!("the key {key:.200} is repeated from line {}", first.line)))
    }

    fn in_part(&self, record: Record) -> Record {
        match &*self.field.part {
            "" => record,
            part => Record::Part { name: part.into(), record: Box::new(record) },
        }
    }
}

fn refusal(path: &Path, line: usize, cause: impl fmt::Display) -> Error {
    Error::malformed_request(format_args!("{}, line {line}: {cause}", path.display()))
}
