//! The list of the files that `export` has written. With it, an import knows which files are changed, new or missing.
//!
//! It is stored in `runtime.records`, which has the lines of a backup under another format's name, so that `restore` refuses it:
//!
//! ```text
//! ["part","$export",["put","stock.jsonl",{"field":{"part":"","name":"stock"},"shape":"map","crc32":2383191887,"rows":1,"members":{…}}]]
//! ```

use std::{collections::BTreeMap, fs::File, path::Path};

use crc32fast::Hasher;
use maelstrom::{
    Result,
    storage::{Batch, Json, Record, Snapshot},
};
use serde::{Deserialize, Serialize};

use super::{
    member_checksums::MemberChecksums,
    names::{Field, Shape},
};
use crate::{
    operator::backup_file::{Format, Header, Reader, failure},
    text::decode_stream,
};

pub(super) const RUNTIME_FILE: &str = "runtime.records";
/// The name of the storage part that holds the manifest.
pub(super) const MANIFEST_PART: &str = "$export";

/// The files by their names.
pub(super) type Manifest = BTreeMap<String, ExportedFile>;

#[derive(Serialize, Deserialize)]
pub(super) struct ExportedFile {
    pub(super) field: Field,
    pub(super) shape: Shape,
    /// The [checksum](with_row) of its rows.
    pub(super) crc32: u32,
    /// The number of rows. An export without counts has neither this nor `members`.
    pub(super) rows: Option<usize>,
    pub(super) members: Option<MemberChecksums>,
}

pub(super) struct RuntimeFile {
    pub(super) header: Header,
    pub(super) manifest: Manifest,
    /// The records that are in no other file.
    pub(super) data: Snapshot,
}

impl ExportedFile {
    pub(super) fn new(field: Field, shape: Shape) -> Self {
        Self { field, shape, crc32: 0, rows: Some(0), members: Some(MemberChecksums::default()) }
    }

    /// Adds a row to the file's checksums and row count. A plain value has an empty key.
    pub(super) fn add_row(&mut self, key: &str, value: &str) {
        self.crc32 = with_row(self.crc32, key, value);
        *self.rows.get_or_insert_default() += 1;
        self.members.get_or_insert_default().add_row(key, value);
    }

    pub(super) fn record(&self, file_name: &str) -> Result<Record> {
        let record = Record::Put { key: file_name.into(), value: Json::of(self)? };
        Ok(Record::Part { name: MANIFEST_PART.into(), record: Box::new(record) })
    }
}

impl RuntimeFile {
    pub(super) fn read(path: &Path) -> Result<Self> {
        let file = File::open(path).map_err(|error| failure("reading", path.display(), error))?;
        let (header, reader) = Reader::open_as(Format::Export, path.display(), decode_stream(file))?;

        let mut manifest = Manifest::new();
        let mut records = Batch::default();
        reader.read(|_, record| {
            match split(record) {
                (MANIFEST_PART, Record::Put { key, value }) => {
                    manifest.insert(key.to_string(), value.read()?);
                }
                _ => records.push(record.clone()),
            }
            Ok(())
        })?;

        let mut data = Snapshot::default();
        data.apply(&records);
        Ok(Self { header: header.with_format(Format::Backup), manifest, data })
    }
}

/// Adds a row to the checksum of a file, which begins at 0. Line ends and byte-order marks have no effect on it.
pub(super) fn with_row(crc32: u32, key: &str, value: &str) -> u32 {
    let mut hasher = Hasher::new_with_initial(crc32);

    for text in [key, "\n", value, "\n"] {
        hasher.update(text.as_bytes());
    }
    hasher.finalize()
}

/// Returns the name of a record's part, and the write within that.
pub(super) fn split(record: &Record) -> (&str, &Record) {
    match record {
        Record::Part { name, record } if !name.is_empty() => (name, record),
        own => ("", own),
    }
}
