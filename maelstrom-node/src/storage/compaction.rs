//! A new file for the [write-ahead log](super::WriteAheadLog), which is written in steps beside the node's work.
//!
//! It gets the data as of its beginning, and then the batches that were stored since. Each of those is durable in the old file first, so
//! nothing relies on the new file before it has the log's name.
//!
//! Each batch pays for a step of twice its size. So the waiting batches take at most half the size of the data, and the compaction ends
//! before the old file has grown by the whole size.

use std::{collections::VecDeque, io, iter::Peekable};

use super::{Batch, Snapshot, directory::DataFile, log_file::LogFile};

/// The file is synced after the bytes of this many steps. A single sync at the end would wait for all data.
const STEPS_PER_SYNC: u64 = 16;

pub(super) struct Compaction<F> {
    pub(super) file: LogFile<F>,
    snapshot: Peekable<Box<dyn Iterator<Item = Batch> + Send + Sync>>,
    later_batches: VecDeque<String>,
    step_bytes: u64,
    synced_length: u64,
}

impl<F: DataFile> Compaction<F> {
    pub(super) fn new(file: LogFile<F>, snapshot: &Snapshot, step_bytes: usize) -> Self {
        let batches: Box<dyn Iterator<Item = Batch> + Send + Sync> =
            Box::new(snapshot.batches_of(step_bytes));

        Self {
            file,
            snapshot: batches.peekable(),
            later_batches: VecDeque::new(),
            step_bytes: step_bytes as u64,
            synced_length: 0,
        }
    }

    /// Takes the text of the batch that was just stored, if there is one, and writes the next lines.
    pub(super) fn step(&mut self, stored: Option<String>) -> io::Result<()> {
        let mut due_bytes = self.step_bytes.max(2 * stored.as_ref().map_or(0, String::len) as u64);
        self.later_batches.extend(stored);

        while due_bytes > 0
            && let Some(batch) = self.next_batch()
        {
            self.file.append(&batch)?;
            due_bytes = due_bytes.saturating_sub(batch.len() as u64);
        }

        if self.file.length >= self.synced_length + STEPS_PER_SYNC * self.step_bytes {
            self.file.sync()?;
            self.synced_length = self.file.length;
        }
        Ok(())
    }

    /// Whether the new file has the same data as the old one.
    pub(super) fn has_caught_up(&mut self) -> bool {
        self.snapshot.peek().is_none() && self.later_batches.is_empty()
    }

    fn next_batch(&mut self) -> Option<String> {
        self.snapshot.next().map(|batch| batch.to_string()).or_else(|| self.later_batches.pop_front())
    }
}
