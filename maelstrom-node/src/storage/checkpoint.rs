//! Compaction checkpoints: log lines that tell a later process which data was synced without an error.
//!
//! A checkpoint is written only after such a sync, so whoever reads one can rely on all that is before it. It is a batch that removes a
//! key which never exists, so every release reads it, and it changes no data.

use std::io::{self, BufRead};

use super::wal_format::{Lines, SEAL};

const PREFIX: &str = r#"[["part","$compaction",["remove",""#;
const SUFFIX: &str = r#""]]]"#;

/// A checkpoint in the copy that a compaction writes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Checkpoint {
    /// The number of the checkpoint's own line in the copy.
    pub(super) line: u64,
    /// The number of lines that the old file had when the compaction began.
    pub(super) first_line: u64,
}

impl Checkpoint {
    /// Returns the last checkpoint of an unfinished copy.
    pub(super) fn find_last(copy: impl BufRead) -> io::Result<Option<Self>> {
        let (_, mut lines) = Lines::after_header(copy)?;
        let mut last = None;

        while let Some((line, batch)) = lines.next_batch()? {
            // A sealed copy may already have been renamed, and after a power loss one file can have both
            // names.
            if batch == SEAL {
                return Ok(None);
            }
            last = first_line_of(batch).map(|first_line| Self { line, first_line }).or(last);
        }
        Ok(last)
    }
}

pub(super) fn to_batch(first_line: u64) -> String {
    format!("{PREFIX}{first_line}{SUFFIX}")
}

/// Parses the batch of a checkpoint, and returns its `first_line`. Returns `None` if the batch is not a checkpoint.
pub(super) fn first_line_of(batch: &str) -> Option<u64> {
    batch.strip_prefix(PREFIX)?.strip_suffix(SUFFIX)?.parse().ok()
}
