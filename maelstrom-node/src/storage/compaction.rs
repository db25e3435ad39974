//! Incremental compaction: writes a copy of the [write-ahead log](super::WriteAheadLog) without its outdated
//! records, in steps between the node's other work.
//!
//! It gets the data as of its beginning, and then the batches that were stored since. Each of those is durable in the old file first, so
//! nothing relies on the copy before it has the log's name.
//!
//! Before a batch is acknowledged, the copy has grown by [`PACE`] times the batch's size, up to a [checkpoint](super::checkpoint). A later
//! process resumes there. So the compaction ends before the old file has grown by half the data, however often the node is restarted. With a
//! start at twice the data, the old file reaches 2.5 times the data, and the copy 1.5 times. `maelstrom-host` derives its advice from that sum.

use std::{
    collections::VecDeque,
    io::{self, BufRead},
    iter::Peekable,
};

use super::{
    Batch, Snapshot,
    checkpoint::{self, Checkpoint},
    directory::DataFile,
    log_file::LogFile,
    wal_format::{Lines, SEAL},
};

/// The bytes that a compaction copies for each byte that the node writes. A higher pace would save little
/// space, and a large write would wait longer for its share of the copying.
const PACE: u64 = 3;

/// The copy is synced after the bytes of this many steps. A single sync at the end would wait for all data.
const STEPS_PER_SYNC: u64 = 16;

pub(super) struct Compaction<F> {
    pub(super) file: LogFile<F>,
    backlog: Backlog,
    step_bytes: u64,
    /// The size of the batches that this process has copied.
    copied_bytes: u64,
    /// The part of `copied_bytes` that precedes a checkpoint.
    synced_bytes: u64,
    /// The value that `synced_bytes` must reach, given the batches that this process has stored.
    required_bytes: u64,
}

/// The batches that a copy still lacks.
pub(super) struct Backlog {
    snapshot: Peekable<Box<dyn Iterator<Item = Batch> + Send + Sync>>,
    later_batches: VecDeque<String>,
    /// The first line of the old file whose data is not in the snapshot.
    first_line: u64,
    /// The first line of the old file that neither the snapshot nor the queued later batches cover.
    next_line: u64,
}

impl<F: DataFile> Compaction<F> {
    pub(super) fn new(file: LogFile<F>, backlog: Backlog, step_bytes: usize) -> Self {
        Self {
            file,
            backlog,
            step_bytes: step_bytes as u64,
            copied_bytes: 0,
            synced_bytes: 0,
            required_bytes: 0,
        }
    }

    /// Continues the copy of an earlier process. Returns `None` unless, up to its checkpoint, it has exactly the lines that this process
    /// would write. So a copy that is damaged, or belongs to other data, is never used.
    pub(super) fn resume(
        copy: impl BufRead,
        file: F,
        header: &str,
        checkpoint: Checkpoint,
        mut backlog: Backlog,
        step_bytes: usize,
    ) -> io::Result<Option<Self>> {
        let (found_header, mut lines) = Lines::after_header(copy)?;
        if found_header != header.as_bytes() {
            return Ok(None);
        }

        let checkpoint_batch = checkpoint::to_batch(checkpoint.first_line);
        for _ in 0..checkpoint.line {
            let Some((_, batch)) = lines.next_batch()? else { return Ok(None) };

            if batch != checkpoint_batch && backlog.pop().is_none_or(|expected| expected != batch) {
                return Ok(None);
            }
        }

        // The checkpoint's own line may not be durable, so it is written again.
        let mut file = LogFile::new(file, lines.position(), checkpoint.line);
        file.append(&checkpoint_batch)?;
        file.file.truncate(file.length)?;

        Ok(Some(Self::new(file, backlog, step_bytes)))
    }

    /// Queues the old file's line with this number for copying.
    pub(super) fn add(&mut self, line: u64, batch: String) {
        self.backlog.push(line, batch);
    }

    /// Notes that the old file has grown. Returns whether a step is due before that write is acknowledged.
    pub(super) fn keep_pace_with(&mut self, line_bytes: u64) -> bool {
        self.required_bytes += PACE * line_bytes;
        self.is_behind()
    }

    /// Writes the next lines.
    pub(super) fn step(&mut self) -> io::Result<()> {
        let goal = self.required_bytes.max(self.copied_bytes + self.step_bytes);

        while self.copied_bytes < goal
            && let Some(batch) = self.backlog.pop()
        {
            self.file.append(&batch)?;
            self.copied_bytes += batch.len() as u64;
        }

        let is_sync_due =
            self.is_behind() || self.copied_bytes >= self.synced_bytes + STEPS_PER_SYNC * self.step_bytes;
        if is_sync_due && !self.backlog.is_empty() {
            self.file.sync()?;
            self.file.append(&checkpoint::to_batch(self.backlog.first_line))?;
            self.synced_bytes = self.copied_bytes;
        }
        Ok(())
    }

    /// Whether the copy has the same data as the old file.
    pub(super) fn has_caught_up(&mut self, old: &LogFile<F>) -> bool {
        assert_eq!(self.backlog.next_line, old.lines, "a compaction gets each line of the old file");
        self.backlog.is_empty()
    }

    /// Returns the checkpoint batch to append after the copy has been renamed. Its presence proves that the new name is durable.
    pub(super) fn last_checkpoint(&self) -> String {
        checkpoint::to_batch(self.backlog.first_line)
    }

    fn is_behind(&self) -> bool {
        self.synced_bytes < self.required_bytes
    }
}

impl Backlog {
    /// Creates the backlog of a compaction. `snapshot` has the data of the old file's lines before `first_line`.
    pub(super) fn new(snapshot: &Snapshot, first_line: u64, step_bytes: usize) -> Self {
        let batches: Box<dyn Iterator<Item = Batch> + Send + Sync> =
            Box::new(snapshot.batches_of(step_bytes));

        Self {
            snapshot: batches.peekable(),
            later_batches: VecDeque::new(),
            first_line,
            next_line: first_line,
        }
    }

    /// Queues the old file's line with this number for copying.
    pub(super) fn push(&mut self, line: u64, batch: String) {
        assert_eq!(line, self.next_line, "a compaction gets the lines of the old file in order");
        self.next_line += 1;

        // These lines have no data, and what they say is true only of their own file.
        if batch != SEAL && checkpoint::first_line_of(&batch).is_none() {
            self.later_batches.push_back(batch);
        }
    }

    fn pop(&mut self) -> Option<String> {
        self.snapshot.next().map(|batch| batch.to_string()).or_else(|| self.later_batches.pop_front())
    }

    fn is_empty(&mut self) -> bool {
        self.snapshot.peek().is_none() && self.later_batches.is_empty()
    }
}
