//! [`WriteAheadLog`], the durable storage of a program.
//!
//! What can be read need not be durable, and a sync does not make it so. After a failed sync Linux keeps the pages
//! readable but marks them clean, so the next sync succeeds without writing them (Rebello et al., "Can Applications
//! Recover from fsync Failures?", ATC 2020). A process can't know whether its predecessor's last sync failed. Hence
//! one rule:
//!
//! **A change is relied on only after one process has both made it and synced it, without an error in between.**
//!
//! No change follows one that is not durable in this sense, so only the last one is in doubt after a restart. It is
//! made again:
//!
//! | The file ends with | In doubt | Made again |
//! | --- | --- | --- |
//! | a batch | that line, and the length | in place, before the data is served |
//! | a seal | its name: a power loss may bring back the file that it has replaced, or none | by a copy, before the next batch |
//!
//! The copy needs disk space. It can wait, because a new file always has the same data as the one that it replaces.

use std::{
    io::{self, BufRead, Read, Seek, SeekFrom},
    mem,
    ops::Range,
    time::{Duration, Instant},
};

use super::{
    Batch, Owner, Snapshot,
    compaction::Compaction,
    directory::{DataFile, Directory},
    log_file::LogFile,
    wal_format::{self, Contents, Unreadable},
};
use crate::error::{Error, Result};

pub(super) const FILE: &str = "storage.wal";
/// The next file, until it is complete. One that exists at the start is the rest of a crash.
const NEW_FILE: &str = "storage.wal.new";

/// A file is rewritten when it is longer than this,
const MIN_REWRITE_BYTES: u64 = 64 << 10;
/// and this many times as long as a snapshot: so rewriting takes only a part of all writes.
const REWRITE_RATIO: u64 = 4;
/// The least that one step of a compaction writes.
const STEP_BYTES: usize = 256 << 10;

/// Appends batches to a file, and rewrites it when most of it is outdated.
pub(crate) struct WriteAheadLog<D: Directory> {
    directory: D,
    state: State<D::File>,
    /// Only a durable file has one.
    compaction: Option<Compaction<D::File>>,
    /// [`MIN_REWRITE_BYTES`] and [`STEP_BYTES`], except in tests.
    min_rewrite_bytes: u64,
    step_bytes: usize,
}

/// The real time that storing a batch has taken.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct WriteTimes {
    /// The time to append the batch and sync it.
    pub(crate) sync: Duration,
    /// The time for a step of a compaction, or to copy the file, if that was due.
    pub(crate) compaction: Duration,
}

/// What the next batch can rely on.
enum State<F> {
    /// There is no file, and the directory itself may not be durable.
    Missing,
    /// The data is durable, but the file has to be copied: its name is in doubt, or its version is old.
    NeedsCopy(Lines),
    Durable(LogFile<F>),
    /// An operation has failed. Only opening the log again finds out what is left.
    Failed,
}

/// The lines after the header of the existing file.
struct Lines {
    bytes: Range<u64>,
    count: u64,
    /// Whether the last one is a seal.
    is_sealed: bool,
}

/// What was found in a directory.
#[derive(Debug, Default)]
pub(crate) struct Recovered {
    /// `None` without a file, or with one of version 1.
    pub(crate) owner: Option<Owner>,
    pub(crate) snapshot: Snapshot,
    /// A message for the log.
    pub(crate) notice: Option<String>,
}

impl<D: Directory> WriteAheadLog<D> {
    /// Opens the log of a directory, removes an incomplete last line, and makes the rest durable. No file grows, so that
    /// a node can be restarted on a full disk. A damaged or newer file is an error, and leaves the directory as it is.
    pub(crate) fn open(directory: D) -> Result<(Self, Recovered)> {
        let mut log = Self {
            directory,
            state: State::Missing,
            compaction: None,
            min_rewrite_bytes: MIN_REWRITE_BYTES,
            step_bytes: STEP_BYTES,
        };
        let contents = read_contents(log.directory.read(FILE), &log.path(FILE))?;

        log.directory.remove(NEW_FILE).map_err(|error| log.error("removing", NEW_FILE, error))?;
        let Some(contents) = contents else {
            return Ok((log, Recovered::default()));
        };

        log.state = log.reopen(&contents).map_err(|error| log.error("opening", FILE, error))?;

        let Contents { node, snapshot, end, incomplete, .. } = contents;
        let file = log.path(FILE);
        let notice = (incomplete > 0).then(|| {
            format!("{file} ended with an incomplete write: removed {incomplete} bytes at byte {end}")
        });
        let owner = node.map(|node| Owner { node: node.into(), file });

        Ok((log, Recovered { owner, snapshot, notice }))
    }

    /// Makes a batch of `node` durable. `snapshot` is all stored data, including the batch. After an error the batch may
    /// be stored or not, and no further one is accepted.
    pub(crate) fn store(&mut self, node: &str, batch: &Batch, snapshot: &Snapshot) -> Result<WriteTimes> {
        self.write(node, batch, Some(snapshot))
    }

    /// Like [`store`](Self::store), but it begins no compaction.
    pub(crate) fn append(&mut self, node: &str, batch: &Batch) -> Result<WriteTimes> {
        self.write(node, batch, None)
    }

    fn write(&mut self, node: &str, batch: &Batch, snapshot: Option<&Snapshot>) -> Result<WriteTimes> {
        let mut times = WriteTimes::default();

        // An empty batch would be read as a seal.
        if batch.is_empty() {
            return Ok(times);
        }

        let copy_began = matches!(self.state, State::NeedsCopy(_)).then(Instant::now);
        let mut file = self.take_durable_file(node)?;
        times.compaction = copy_began.map_or(Duration::ZERO, |began| began.elapsed());

        let compaction = self.compaction.take();
        let replacement = snapshot.filter(|snapshot| self.is_outdated(file.length, snapshot));

        // Also before a compaction, which must not change the data.
        let began = Instant::now();
        let text = batch.to_string();
        file.append(&text).map_err(|error| self.error("writing", FILE, error))?;
        file.sync().map_err(|error| self.error("syncing", FILE, error))?;
        times.sync = began.elapsed();

        match (compaction, replacement) {
            (Some(compaction), _) => times.compaction += self.step(file, compaction, Some(text))?,
            (None, Some(snapshot)) => {
                let compaction = Compaction::new(self.create_new_file(node)?, snapshot, self.step_bytes);
                times.compaction += self.step(file, compaction, None)?;
            }
            (None, None) => self.state = State::Durable(file),
        }
        Ok(times)
    }

    pub(crate) fn is_compacting(&self) -> bool {
        self.compaction.is_some()
    }

    /// Takes a step of the compaction that is under way, if any. Without this, only writes would advance it.
    pub(crate) fn continue_compaction(&mut self, node: &str) -> Result<WriteTimes> {
        let Some(compaction) = self.compaction.take() else { return Ok(WriteTimes::default()) };
        let file = self.take_durable_file(node)?;

        Ok(WriteTimes { sync: Duration::ZERO, compaction: self.step(file, compaction, None)? })
    }

    /// Puts back both files, or the new one in place of the old. Returns the time that it has taken.
    fn step(
        &mut self,
        old: LogFile<D::File>,
        mut compaction: Compaction<D::File>,
        stored: Option<String>,
    ) -> Result<Duration> {
        let began = Instant::now();
        let writing = |error| self.error("writing", NEW_FILE, error);
        compaction.step(stored).map_err(writing)?;

        if !compaction.has_caught_up() {
            self.state = State::Durable(old);
            self.compaction = Some(compaction);
            return Ok(began.elapsed());
        }

        // Windows may refuse to replace a file that is open. Elsewhere, the rename of a closed one would wait for its removal.
        let old = cfg!(unix).then_some(old);

        compaction.file.seal().map_err(writing)?;
        self.state = State::Durable(self.install(compaction.file)?);

        if let Some(old) = old {
            old.file.close_removed(old.length);
        }
        Ok(began.elapsed())
    }

    /// Lets files of any length be rewritten.
    #[cfg(test)]
    pub(super) fn rewrite_small_files(&mut self) {
        self.min_rewrite_bytes = 0;
    }

    #[cfg(test)]
    pub(super) fn compact_in_steps_of(&mut self, bytes: usize) {
        self.step_bytes = bytes;
    }

    /// Returns the path of the file, for messages.
    pub(crate) fn file_path(&self) -> String {
        self.path(FILE)
    }

    /// Repeats the last change to the content of the existing file, and syncs it.
    fn reopen(&self, contents: &Contents) -> io::Result<State<D::File>> {
        let mut file = self.directory.open(FILE)?;

        // Also if nothing is cut off: an earlier process may have done that, and failed to sync it.
        file.truncate(contents.end)?;
        if let Some(start) = contents.last_batch {
            file.write_at(start, &self.read_line(start..contents.end)?)?;
        }
        file.sync()?;

        // In a file of an earlier release, the last rewrite may have added data.
        self.directory.sync()?;

        // A file of version 1 can hold neither the node nor every record.
        if contents.last_batch.is_none() || contents.node.is_none() {
            let bytes = contents.start..contents.end;
            let is_sealed = contents.last_batch.is_none();
            return Ok(State::NeedsCopy(Lines { bytes, count: contents.lines, is_sealed }));
        }
        Ok(State::Durable(LogFile { file, length: contents.end, lines: contents.lines }))
    }

    /// Reads a valid line again.
    fn read_line(&self, bytes: Range<u64>) -> io::Result<Vec<u8>> {
        let mut line = Vec::new();
        line.try_reserve_exact(usize::try_from(bytes.end - bytes.start).unwrap_or(usize::MAX))?;
        self.read_range(bytes)?.read_to_end(&mut line)?;

        // If it was only in the cache, the system may have dropped it since.
        if !wal_format::is_valid(&line) {
            return Err(io::Error::new(
                io::ErrorKind::InvalidData,
                "its last line changed while it was read",
            ));
        }
        Ok(line)
    }

    fn read_range(&self, bytes: Range<u64>) -> io::Result<io::Take<impl BufRead>> {
        let mut file = self.directory.read(FILE)?.ok_or(io::ErrorKind::NotFound)?;
        file.seek(SeekFrom::Start(bytes.start))?;
        Ok(file.take(bytes.end - bytes.start))
    }

    /// Returns the only kind of file that is appended to: one whose content and name are durable. The log counts as
    /// failed until it is put back.
    fn take_durable_file(&mut self, node: &str) -> Result<LogFile<D::File>> {
        match mem::replace(&mut self.state, State::Failed) {
            State::Durable(file) => Ok(file),
            State::Missing => {
                // Whoever created the directory may have ended before that was synced.
                let synced = self.directory.sync_ancestors();
                synced.map_err(|error| self.error("syncing the directories above", FILE, error))?;
                self.replace(node, LogFile::seal)
            }
            State::NeedsCopy(lines) => self.replace(node, |new| {
                new.append_lines(self.read_range(lines.bytes)?, lines.count)?;
                if lines.is_sealed { Ok(()) } else { new.seal() }
            }),
            State::Failed => {
                Err(Error::crash(format_args!("{} is closed, since a write has failed", self.path(FILE))))
            }
        }
    }

    /// Returns whether most of a file of this length is outdated.
    fn is_outdated(&self, length: u64, snapshot: &Snapshot) -> bool {
        length > self.min_rewrite_bytes.max(REWRITE_RATIO * snapshot.size() as u64)
    }

    /// Replaces the file, atomically. `write_data` writes the data that is durable already, and ends with a seal.
    fn replace(
        &self,
        node: &str,
        write_data: impl FnOnce(&mut LogFile<D::File>) -> io::Result<()>,
    ) -> Result<LogFile<D::File>> {
        let mut file = self.create_new_file(node)?;

        write_data(&mut file).map_err(|error| self.error("writing", NEW_FILE, error))?;
        self.install(file)
    }

    fn create_new_file(&self, node: &str) -> Result<LogFile<D::File>> {
        let writing = |error| self.error("writing", NEW_FILE, error);
        let file = self.directory.create(NEW_FILE).map_err(writing)?;
        let mut file = LogFile { file, length: 0, lines: 0 };

        file.write(wal_format::header(node).as_bytes()).map_err(writing)?;
        Ok(file)
    }

    /// Gives the new file, which is sealed, the name of the log.
    fn install(&self, mut file: LogFile<D::File>) -> Result<LogFile<D::File>> {
        file.sync().map_err(|error| self.error("syncing", NEW_FILE, error))?;

        let replacing = |error| self.error("replacing", FILE, error);
        self.directory.rename(NEW_FILE, FILE).map_err(replacing)?;
        self.directory.sync().map_err(replacing)?;
        Ok(file)
    }

    fn path(&self, file: &str) -> String {
        self.directory.path().join(file).display().to_string()
    }

    fn error(&self, doing: &str, file: &str, error: io::Error) -> Error {
        Error::from(error).context(format_args!("{doing} {}", self.path(file)))
    }
}

/// Reads a file, if it exists. `path` is for messages.
pub(super) fn read_contents(
    file: io::Result<Option<impl BufRead + Seek>>,
    path: &str,
) -> Result<Option<Contents>> {
    let failure = |error: io::Error| Error::from(error).context(format_args!("reading {path}"));

    file.map_err(failure)?.map(wal_format::read).transpose().map_err(|unreadable| match unreadable {
        Unreadable::Io(error) => failure(error),
        _ => Error::crash(format_args!("{path} is {unreadable}")),
    })
}
