//! A key-value store of strings on top of the write-ahead log, for the services of `maelstrom-workbench run`.

use std::path::Path;

use super::{Batch, Json, Record, Snapshot, SystemDirectory, WriteAheadLog};
use crate::base::error::Result;

/// A durable map from keys to strings. Its directory is locked until this value is dropped.
#[expect(missing_debug_implementations, reason = "the log has none")]
pub struct DurableTexts {
    log: WriteAheadLog<SystemDirectory>,
    snapshot: Snapshot,
}

// These are inline so that only a crate which calls them generates their code.
impl DurableTexts {
    /// Opens a directory, and creates it if need be.
    ///
    /// # Errors
    /// If it is in use, or its log can't be read.
    #[inline]
    pub fn open(directory: &Path) -> Result<Self> {
        let (log, recovered) = WriteAheadLog::open(SystemDirectory::lock(directory, "the data")?)?;
        Ok(Self { log, snapshot: recovered.snapshot })
    }

    /// Returns all keys with their texts.
    #[inline]
    pub fn entries(&self) -> impl Iterator<Item = (&str, String)> {
        self.snapshot.keys().filter_map(|key| Some((key, self.snapshot.get(key)?.read().ok()?)))
    }

    /// Makes all of these entries durable, or none.
    ///
    /// # Errors
    /// If they can't be written.
    #[inline]
    pub fn store(&mut self, entries: &[(String, String)]) -> Result<()> {
        let mut batch = Batch::default();
        for (key, text) in entries {
            batch.push(Record::Put { key: key.as_str().into(), value: Json::of(text)? });
        }

        self.snapshot.apply(&batch);
        self.log.store("workbench", &batch, &self.snapshot).map(drop)
    }
}
