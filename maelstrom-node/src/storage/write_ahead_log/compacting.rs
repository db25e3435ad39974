//! Starts, advances, completes and abandons the [compaction](crate::storage::compaction) of a write-ahead
//! log.
//!
//! **A compaction is optional work.** Whatever fails before its rename only removes the copy, and the log goes on with the old file.

use std::{
    io::{self, Seek, SeekFrom},
    mem,
    time::{Duration, Instant},
};

use super::{FILE, Limits, NEW_FILE, State, WriteAheadLog, WriteTimes};
use crate::{
    base::error::{Error, Result},
    storage::{
        Snapshot,
        checkpoint::Checkpoint,
        compaction::{Backlog, Compaction},
        directory::{DataFile, Directory},
        failed_compactions::FailedCompactions,
        log_file::LogFile,
        wal_format,
    },
};

/// Returns the file length beyond which a file with `data_bytes` of data is compacted.
///
/// That is twice the size of the data. A small file may grow to four times that size, since the syncs of its compaction cost more
/// than writing its bytes.
fn longest_file(data_bytes: u64, limits: Limits) -> u64 {
    let allowance = limits.allowance_bytes.min(2 * data_bytes);
    limits.min_file_bytes.max(2 * data_bytes + allowance)
}

impl<D: Directory> WriteAheadLog<D> {
    pub(crate) fn is_compacting(&self) -> bool {
        self.compaction.is_some()
    }

    /// Returns why the last compaction has failed, as long as the file needs one.
    pub(crate) fn compaction_error(&self) -> Option<&Error> {
        Some(&self.failures.as_ref()?.last_error)
    }

    /// Takes the pending warning about a failed compaction, for the node's log.
    pub(crate) fn take_warning(&mut self) -> Option<String> {
        self.warning.take()
    }

    /// Takes a step of the compaction that is under way, if any. Without this, only writes would advance it.
    ///
    /// A resumed compaction goes on before `init`, so this can't need the node's name.
    pub(crate) fn continue_compaction(&mut self) -> Result<WriteTimes> {
        if !self.is_compacting() {
            return Ok(WriteTimes::default());
        }

        let began = Instant::now();
        let State::Durable(file) = mem::replace(&mut self.state, State::Failed) else {
            return Err(self.closed());
        };
        self.state = State::Durable(self.step(file)?);

        Ok(WriteTimes { sync: Duration::ZERO, compaction: began.elapsed() })
    }

    /// Does the work that a batch requires, after it has become the last line of the file, at `start`. Returns the file to append to.
    pub(super) fn compact_after_write(
        &mut self,
        node: &str,
        file: LogFile<D::File>,
        (start, batch): (u64, String),
        snapshot: Option<&Snapshot>,
    ) -> Result<LogFile<D::File>> {
        if let Some(compaction) = &mut self.compaction {
            compaction.add(file.lines - 1, batch);
        } else if let Some(snapshot) = snapshot {
            self.begin_if_due(node, &file, start, snapshot);
        }

        let line_bytes = file.length - start;
        let is_behind = self.compaction.as_mut().is_some_and(|it| it.keep_pace_with(line_bytes));
        if is_behind { self.step(file) } else { Ok(file) }
    }

    /// Returns the last checkpoint of the copy that an earlier process has left, if any.
    pub(super) fn find_checkpoint(&self) -> Option<Checkpoint> {
        Checkpoint::find_last(self.directory.read(NEW_FILE).ok()??).ok()?
    }

    /// Resumes the compaction whose copy an earlier process has left. Returns `None` if that copy can't be used.
    pub(super) fn resume(
        &self,
        node: &str,
        checkpoint: Checkpoint,
        backlog: Backlog,
    ) -> Option<Compaction<D::File>> {
        let copy = self.directory.read(NEW_FILE).ok()??;
        let file = self.directory.open(NEW_FILE).ok()?;
        let header = wal_format::header(node);

        Compaction::resume(copy, file, &header, checkpoint, backlog, self.limits.step_bytes).ok()?
    }

    /// Frees disk space: abandons the compaction, if there is one, and waits until the space of all removed files is freed.
    /// Returns whether there was anything to free.
    pub(super) fn free_space(&mut self, cause: &Error, file_length: u64) -> bool {
        let was_compacting = self.is_compacting();
        if was_compacting {
            self.give_up(cause.clone(), file_length);
        }

        let freeing = self.freeing.take().map(|thread| thread.join().ok());
        was_compacting || freeing.is_some()
    }

    /// Begins a compaction if the file needs one, judged by its length before the last batch.
    fn begin_if_due(&mut self, node: &str, file: &LogFile<D::File>, length: u64, snapshot: &Snapshot) {
        if length <= longest_file(snapshot.size() as u64, self.limits) {
            self.failures = None;
            return;
        }
        if self.failures.as_ref().is_some_and(|failures| !failures.is_retry_due(Instant::now(), length)) {
            return;
        }

        match self.create_new_file(node) {
            Ok(copy) => {
                let backlog = Backlog::new(snapshot, file.lines, self.limits.step_bytes);
                self.compaction = Some(Compaction::new(copy, backlog, self.limits.step_bytes));
            }
            Err(error) => self.give_up(error, file.length),
        }
    }

    /// Takes one step of the compaction. Returns the file to append to: the old file, or the copy if it is complete and has
    /// replaced the old file.
    fn step(&mut self, old: LogFile<D::File>) -> Result<LogFile<D::File>> {
        match self.write_copy(&old) {
            Ok(true) => return self.replace_by_copy(old),
            Ok(false) => {}
            Err(error) => self.give_up(self.error("writing", NEW_FILE, error), old.length),
        }
        Ok(old)
    }

    /// Writes the next lines of the compaction's copy. Returns whether the copy is then complete, sealed and synced.
    fn write_copy(&mut self, old: &LogFile<D::File>) -> io::Result<bool> {
        let compaction = self.compaction.as_mut().expect("only a compaction has steps");

        // At each step, since an operator may change the old file's permissions at any time.
        self.directory.copy_permissions(FILE, &compaction.file.file)?;
        compaction.step()?;

        if !compaction.has_caught_up(old) {
            return Ok(false);
        }
        compaction.file.seal()?;
        compaction.file.sync()?;
        Ok(true)
    }

    fn replace_by_copy(&mut self, old: LogFile<D::File>) -> Result<LogFile<D::File>> {
        let LogFile { file, length, lines, unused, next_growth } = old;

        // Windows may refuse to replace a file that is open. Elsewhere, the rename of a closed one would wait for its removal.
        let file = cfg!(unix).then_some(file);

        if let Err(error) = self.directory.rename(NEW_FILE, FILE) {
            let error = self.error("replacing", FILE, error);
            let copy_length = self.compaction.as_ref().map(|compaction| compaction.file.length);
            self.give_up(error.clone(), length);

            // A rename may fail after it has taken effect, and a write to the old file would then be lost.
            let whole_length = Some(length + unused);
            if copy_length == whole_length || self.length_of(FILE) != whole_length {
                return Err(error);
            }
            let file = file.or_else(|| self.directory.open(FILE).ok()).ok_or(error)?;
            return Ok(LogFile { file, length, lines, unused, next_growth });
        }

        let compaction = self.compaction.take().expect("only a compaction has a copy");
        self.failures = None;
        self.directory.sync().map_err(|error| self.error("replacing", FILE, error))?;

        if let Some(file) = file {
            self.close_removed(file, length);
        }

        // If the file ended with its seal, the next process would have to doubt its name.
        let checkpoint = compaction.last_checkpoint();
        let mut new = compaction.file;
        self.append_durably(&mut new, &checkpoint)?;
        Ok(new)
    }

    /// Removes the copy, and plans the next attempt.
    fn give_up(&mut self, error: Error, file_length: u64) {
        // If it stays, the next attempt replaces it.
        self.directory.remove(NEW_FILE).ok();
        if let Some(Compaction { file: copy, .. }) = self.compaction.take() {
            self.close_removed(copy.file, copy.length);
        }

        // By then, the writes since this attempt have cost a good part of what another attempt does.
        let retry_length = file_length + file_length / 4;
        let warning = FailedCompactions::add(&mut self.failures, error, Instant::now(), retry_length);
        self.warning = warning.or(self.warning.take());
    }

    fn close_removed(&mut self, file: D::File, length: u64) {
        let Some(thread) = file.close_removed(length) else { return };

        if let Some(earlier) = self.freeing.replace(thread) {
            earlier.join().ok();
        }
    }

    fn length_of(&self, name: &str) -> Option<u64> {
        self.directory.read(name).ok()??.seek(SeekFrom::End(0)).ok()
    }
}
