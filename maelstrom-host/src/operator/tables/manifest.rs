//! The list of the files that `export` has written. With it, an import knows which files are changed, new or missing.
//!
//! It is stored in `runtime.records`, which has the lines of a backup under another format's name, so that `restore` refuses it:
//!
//! ```text
//! ["part","$export",["put","stock.jsonl",{"field":{"part":"","name":"stock"},"shape":"map","crc32":2383191887}]]
//! ```

use std::{collections::BTreeMap, fs::File, io::BufReader, path::Path};

use crc32fast::Hasher;
use maelstrom::{
    Result,
    storage::{Batch, Json, Record, Snapshot},
};
use serde::{Deserialize, Serialize};

use super::names::{Field, Shape};
use crate::operator::backup_file::{Format, Header, Reader, failure};

pub(super) const RUNTIME_FILE: &str = "runtime.records";
/// The part of that file with the list.
pub(super) const MANIFEST_PART: &str = "$export";

/// The files by their names.
pub(super) type Manifest = BTreeMap<String, ExportedFile>;

#[derive(Serialize, Deserialize)]
pub(super) struct ExportedFile {
    pub(super) field: Field,
    pub(super) shape: Shape,
    /// The checksum of its keys and values, on which line ends and byte-order marks have no effect.
    pub(super) crc32: u32,
}

pub(super) struct RuntimeFile {
    pub(super) header: Header,
    pub(super) manifest: Manifest,
    /// The records that are in no other file.
    pub(super) data: Snapshot,
}

impl ExportedFile {
    pub(super) fn new(field: Field, shape: Shape) -> Self {
        Self { field, shape, crc32: 0 }
    }

    /// A plain value has an empty key.
    pub(super) fn add_row(&mut self, key: &str, value: &str) {
        let mut hasher = Hasher::new_with_initial(self.crc32);

        for text in [key, "\n", value, "\n"] {
            hasher.update(text.as_bytes());
        }
        self.crc32 = hasher.finalize();
    }

    pub(super) fn record(&self, file_name: &str) -> Result<Record> {
        let record = Record::Put { key: file_name.into(), value: Json::of(self)? };
        Ok(Record::Part { name: MANIFEST_PART.into(), record: Box::new(record) })
    }
}

impl RuntimeFile {
    pub(super) fn read(path: &Path) -> Result<Self> {
        let file = File::open(path).map_err(|error| failure("reading", path.display(), error))?;
        let (header, reader) = Reader::open_as(Format::Export, path.display(), BufReader::new(file))?;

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

/// Returns the name of a record's part, and the write within that.
pub(super) fn split(record: &Record) -> (&str, &Record) {
    match record {
        Record::Part { name, record } if !name.is_empty() => (name, record),
        own => ("", own),
    }
}
