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
//! The file grows ahead of its lines, by [unused space](super::unused_space). That is a change like any other, and a start removes it.
//!
//! The copy needs disk space. It can wait, because a new file always has the same data as the one that it replaces. And it is rare,
//! because a compaction appends a [checkpoint](super::checkpoint) as soon as the new name is durable.

mod compacting;

use std::{
    io::{self, BufRead, Read, Seek, SeekFrom},
    mem,
    ops::Range,
    thread::JoinHandle,
    time::{Duration, Instant},
};

use super::{
    Batch, Owner, Snapshot,
    compaction::{Backlog, Compaction},
    directory::Directory,
    failed_compactions::FailedCompactions,
    log_file::LogFile,
    unused_space::Growth,
    wal_format::{self, Contents, Unreadable},
};
use crate::base::error::{Error, Result};

pub(super) const FILE: &str = "storage.wal";
/// The next file, until it is complete.
const NEW_FILE: &str = "storage.wal.new";

/// Appends batches to a file, and compacts it when much of it is outdated.
pub(crate) struct WriteAheadLog<D: Directory> {
    directory: D,
    state: State<D::File>,
    limits: Limits,
    /// The compaction in progress, if any. Only a durable file has one.
    compaction: Option<Compaction<D::File>>,
    failures: Option<FailedCompactions>,
    warning: Option<String>,
    /// The thread that frees the space of the file that was removed last.
    freeing: Option<JoinHandle<()>>,
}

/// The sizes that tests shrink.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// The file length up to which no compaction begins.
    pub(super) min_file_bytes: u64,
    /// The maximum amount by which a file may exceed twice its data before it is compacted.
    pub(super) allowance_bytes: u64,
    /// The minimum number of bytes that one step of a compaction writes.
    pub(super) step_bytes: usize,
    pub(super) growth: Growth,
}

impl Limits {
    pub(super) const USUAL: Self = Self {
        min_file_bytes: 64 << 10,
        allowance_bytes: 2 << 20,
        step_bytes: 256 << 10,
        growth: Growth::USUAL,
    };
}

/// The real time that storing a batch has taken.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct WriteTimes {
    /// The time to append the batch and sync it.
    pub(crate) sync: Duration,
    /// The time for a step of a compaction, or to copy the file, if that was due.
    pub(crate) compaction: Duration,
}

/// The state of the log's file, which decides what must happen before the next batch is written.
enum State<F> {
    /// There is no file, and the directory itself may not be durable.
    Missing,
    /// The data is durable, but the file has to be copied before the next write: its name may not be durable, or its version is
    /// old.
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

/// The result of opening a directory.
#[derive(Debug, Default)]
pub(crate) struct Recovered {
    /// The node that wrote the file. `None` if there is no file, or the file has version 1.
    pub(crate) owner: Option<Owner>,
    pub(crate) snapshot: Snapshot,
    /// A message for the log.
    pub(crate) notice: Option<String>,
}

impl<D: Directory> WriteAheadLog<D> {
    /// Opens the log of a directory, removes an incomplete last line and unused space, and makes the rest durable. No file grows, so that
    /// a node can be restarted on a full disk. An unfinished compaction is resumed. A damaged or newer file is an error, and leaves
    /// the directory as it is.
    pub(crate) fn open(directory: D) -> Result<(Self, Recovered)> {
        Self::open_with(directory, Limits::USUAL)
    }

    pub(super) fn open_with(directory: D, limits: Limits) -> Result<(Self, Recovered)> {
        let mut log = Self {
            directory,
            state: State::Missing,
            limits,
            compaction: None,
            failures: None,
            warning: None,
            freeing: None,
        };

        let checkpoint = log.find_checkpoint();
        let (contents, backlog) = log.read(checkpoint.map(|checkpoint| checkpoint.first_line))?;

        let node = contents.as_ref().filter(|contents| !needs_copy(contents)).and_then(|it| it.node.as_ref());
        if let (Some(node), Some(checkpoint), Some(backlog)) = (node, checkpoint, backlog) {
            log.compaction = log.resume(node, checkpoint, backlog);
        }
        if !log.is_compacting() {
            log.discard_copy();
        }

        let Some(contents) = contents else { return Ok((log, Recovered::default())) };

        // On a copy-on-write file system, the next start may need the copy's space.
        let reopened = log.reopen(&contents).map_err(|error| log.error("opening", FILE, error));
        log.state = reopened.inspect_err(|_| log.discard_copy())?;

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

        // Before a compaction, which must not change the data.
        let began = Instant::now();
        let (start, text) = (file.length, batch.to_string());
        file.preallocate(&text, self.limits.growth).map_err(|error| {
            self.discard_copy();
            self.error("writing", FILE, error)
        })?;
        self.append_durably(&mut file, &text)?;
        times.sync = began.elapsed();

        let began = Instant::now();
        self.state = State::Durable(self.compact_after_write(node, file, (start, text), snapshot)?);
        times.compaction += began.elapsed();

        Ok(times)
    }

    /// Cuts the unused space off, so that the file of a stopped node has only its lines. If that fails, the next start does it.
    pub(crate) fn close(mut self) {
        if let State::Durable(file) = &mut self.state {
            file.trim().ok();
        }
    }

    /// Appends a batch to the file, and syncs it. After an error, no compaction's copy is left that could
    /// take space from the next process.
    fn append_durably(&mut self, file: &mut LogFile<D::File>, batch: &str) -> Result<()> {
        // A compaction may have taken the last free bytes. The whole line is written again, and no sync has failed so far.
        if let Err(error) = file.append(batch) {
            let error = self.error("writing", FILE, error);
            if !self.free_space(&error, file.length) {
                return Err(error);
            }
            file.append(batch).map_err(|error| self.error("writing", FILE, error))?;
        }

        file.sync().map_err(|error| {
            self.discard_copy();
            self.error("syncing", FILE, error)
        })
    }

    /// Removes the copy of a compaction. If the file can't be removed, the next compaction reports that.
    fn discard_copy(&mut self) {
        self.compaction = None;
        self.directory.remove(NEW_FILE).ok();
    }

    /// Reads the file, if it exists. If a compaction has begun at `first_line`, it also returns all batches that this compaction
    /// has to copy.
    fn read(&self, first_line: Option<u64>) -> Result<(Option<Contents>, Option<Backlog>)> {
        let begin_at = |line: u64, data: &Snapshot| {
            (first_line == Some(line)).then(|| Backlog::new(data, line, self.limits.step_bytes))
        };
        let mut backlog = None;

        let contents = read_contents(self.directory.read(FILE), &self.path(FILE), |line, batch, data| {
            backlog = backlog.take().or_else(|| begin_at(line, data));

            if let Some(backlog) = &mut backlog {
                backlog.push(line, batch.to_owned());
            }
        })?;

        let backlog =
            backlog.or_else(|| contents.as_ref().and_then(|all| begin_at(all.lines, &all.snapshot)));
        Ok((contents, backlog))
    }

    /// Returns the path of the file, for messages.
    pub(crate) fn file_path(&self) -> String {
        self.path(FILE)
    }

    /// Opens the existing file for writing, repeats the last change to its content, and syncs it.
    fn reopen(&self, contents: &Contents) -> io::Result<State<D::File>> {
        let file = self.directory.open(FILE)?;
        let last_line = contents.last_batch.map(|start| self.read_line(start..contents.end)).transpose()?;
        let file = LogFile::recover(file, contents, last_line.as_deref())?;

        // In a file without checkpoints, the last rewrite may have added data.
        self.directory.sync()?;

        if needs_copy(contents) {
            let bytes = contents.start..contents.end;
            let is_sealed = contents.last_batch.is_none();
            return Ok(State::NeedsCopy(Lines { bytes, count: contents.lines, is_sealed }));
        }
        Ok(State::Durable(file))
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

    /// Takes the file to append to, after creating or copying it if necessary, so that both its content and its name are durable.
    /// The log counts as failed until the file is put back.
    fn take_durable_file(&mut self, node: &str) -> Result<LogFile<D::File>> {
        match mem::replace(&mut self.state, State::Failed) {
            State::Durable(file) => Ok(file),
            State::Missing => {
                // Whoever created the directory may have ended before that was synced.
                let synced = self.directory.sync_ancestors();
                synced.map_err(|error| self.error("syncing the directories above", FILE, error))?;
                self.replace(node, LogFile::seal)
            }
            State::NeedsCopy(lines) => {
                let copy = self.replace(node, |new| {
                    new.append_lines(self.read_range(lines.bytes)?, lines.count)?;
                    if lines.is_sealed { Ok(()) } else { new.seal() }
                });

                // A partial copy would keep the disk full until the next start.
                copy.inspect_err(|_| self.discard_copy())
            }
            State::Failed => Err(self.closed()),
        }
    }

    fn closed(&self) -> Error {
        Error::crash(format_args!("{} is closed, since a write has failed", self.path(FILE)))
    }

    /// Replaces the file, atomically. `write_data` writes the data that is durable already, and ends with a seal.
    fn replace(
        &self,
        node: &str,
        write_data: impl FnOnce(&mut LogFile<D::File>) -> io::Result<()>,
    ) -> Result<LogFile<D::File>> {
        let mut file = self.create_new_file(node)?;

        write_data(&mut file).map_err(|error| self.error("writing", NEW_FILE, error))?;
        file.sync().map_err(|error| self.error("syncing", NEW_FILE, error))?;

        let replacing = |error| self.error("replacing", FILE, error);
        self.directory.rename(NEW_FILE, FILE).map_err(replacing)?;
        self.directory.sync().map_err(replacing)?;
        Ok(file)
    }

    fn create_new_file(&self, node: &str) -> Result<LogFile<D::File>> {
        let writing = |error| self.error("writing", NEW_FILE, error);
        let file = self.directory.create(NEW_FILE, FILE).map_err(writing)?;
        let mut file = LogFile::new(file, 0, 0);

        file.write(wal_format::header(node).as_bytes()).map_err(writing)?;
        Ok(file)
    }

    fn path(&self, file: &str) -> String {
        self.directory.path().join(file).display().to_string()
    }

    fn error(&self, doing: &str, file: &str, error: io::Error) -> Error {
        Error::from(error).context(format_args!("{doing} {}", self.path(file)))
    }
}

/// Whether the file has to be copied before it is appended to: its name may not be durable, or it has version 1, which can hold
/// neither the node's name nor every kind of record.
fn needs_copy(contents: &Contents) -> bool {
    contents.last_batch.is_none() || contents.node.is_none()
}

/// Reads a file, if it exists. `path` is for messages, and `observe` for [`wal_format::read`].
pub(super) fn read_contents(
    file: io::Result<Option<impl BufRead + Seek>>,
    path: &str,
    observe: impl FnMut(u64, &str, &Snapshot),
) -> Result<Option<Contents>> {
    let failure = |error: io::Error| Error::from(error).context(format_args!("reading {path}"));

    let contents = file.map_err(failure)?.map(|file| wal_format::read(file, observe));

    contents.transpose().map_err(|unreadable| match unreadable {
        Unreadable::Io(error) => failure(error),
        _ => Error::crash(format_args!("{path} is {unreadable}")),
    })
}
