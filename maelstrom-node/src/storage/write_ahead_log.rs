//! [`WriteAheadLog`], the durable storage of a program.

use std::io;

use super::{
    Batch, Owner, Record, Snapshot,
    directory::{DataFile, Directory},
    wal_format::{self, Contents, Unreadable},
};
use crate::error::{Error, Result};

const FILE: &str = "storage.wal";
/// The next file, until it is complete. One that exists at the start is the rest of a crash.
const NEW_FILE: &str = "storage.wal.new";

/// A file is rewritten when it is longer than this,
const MIN_REWRITE_BYTES: u64 = 64 << 10;
/// and this many times as long as a snapshot: so rewriting takes only a part of all writes.
const REWRITE_RATIO: u64 = 4;

/// Appends batches to a file, and rewrites it when most of it is outdated.
pub(crate) struct WriteAheadLog<D: Directory> {
    directory: D,
    /// The file to append to. If there is none, the next batch writes a new one.
    file: Option<D::File>,
    /// The length of the file, in bytes.
    length: u64,
    /// The number of lines after the header.
    lines: u64,
    /// The length up to which no snapshot is compared with the file, because finding its size takes a while.
    max_length: u64,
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
    /// Opens the log of a directory, and removes an incomplete last line. Needs no disk space, so that a node can
    /// be restarted on a full disk. A damaged or newer file is an error, and leaves the directory as it is.
    pub(crate) fn open(directory: D) -> Result<(Self, Recovered)> {
        let mut log = Self { directory, file: None, length: 0, lines: 0, max_length: MIN_REWRITE_BYTES };
        let contents = log.read()?;

        log.directory.remove(NEW_FILE).map_err(|error| log.error("removing", NEW_FILE, error))?;
        let Some(contents) = contents else {
            return Ok((log, Recovered::default()));
        };

        log.length = contents.end;
        log.lines = contents.lines;
        let incomplete = contents.incomplete;
        log.reopen(incomplete > 0).map_err(|error| log.error("opening", FILE, error))?;
        let notice = (incomplete > 0).then(|| {
            let (file, end) = (log.path(FILE), contents.end);
            format!("{file} ended with an incomplete write: removed {incomplete} bytes at byte {end}")
        });

        let owner = contents.node.map(|node| Owner { node: node.into(), file: log.path(FILE) });
        if owner.is_none() {
            // The first write replaces a file of version 1, which can hold neither the node nor every record.
            log.file = None;
        }
        Ok((log, Recovered { owner, snapshot: contents.snapshot, notice }))
    }

    /// Makes a batch of `node` durable. `snapshot` is all stored data, including the batch.
    pub(crate) fn store(&mut self, node: &str, batch: &Batch, snapshot: &Snapshot) -> Result<()> {
        // An empty batch would be read as a seal.
        if batch.is_empty() {
            return Ok(());
        }

        let mut is_outdated = false;
        if self.length > self.max_length || batch.records().iter().any(Record::is_drop_prefix) {
            let limit = MIN_REWRITE_BYTES.max(REWRITE_RATIO * snapshot.size() as u64);
            is_outdated = self.length > limit;
            // Some room, since finding the size visits all data.
            self.max_length = if is_outdated { limit } else { limit.max(self.length + self.length / 8) };
        }
        // Put back only if nothing fails: after an error, the system may have dropped data that it could not write.
        let Some(mut file) = self.file.take().filter(|_| !is_outdated) else {
            return self.rewrite(node, snapshot);
        };
        self.write_line(&mut file, batch).map_err(|error| self.error("writing", FILE, error))?;
        file.sync().map_err(|error| self.error("syncing", FILE, error))?;
        self.file = Some(file);
        Ok(())
    }

    /// Returns the path of the file, for messages.
    pub(crate) fn file_path(&self) -> String {
        self.path(FILE)
    }

    /// Reads the file, if it exists.
    fn read(&self) -> Result<Option<Contents>> {
        let file = self.directory.read(FILE).map_err(|error| self.error("reading", FILE, error))?;

        file.map(wal_format::read).transpose().map_err(|unreadable| match unreadable {
            Unreadable::Io(error) => self.error("reading", FILE, error),
            _ => Error::crash(format_args!("{} is {unreadable}", self.path(FILE))),
        })
    }

    /// Opens the existing file. Syncs it before its content is used, because the previous process may have crashed
    /// before its last sync.
    fn reopen(&mut self, is_incomplete: bool) -> io::Result<()> {
        let mut file = self.directory.open(FILE)?;
        if is_incomplete {
            file.truncate(self.length)?;
        }
        file.sync()?;
        self.directory.sync()?;
        self.file = Some(file);
        Ok(())
    }

    /// Replaces the file, atomically, by one that contains only a snapshot.
    fn rewrite(&mut self, node: &str, snapshot: &Snapshot) -> Result<()> {
        let mut file =
            self.write_snapshot(node, snapshot).map_err(|error| self.error("writing", NEW_FILE, error))?;
        file.sync().map_err(|error| self.error("syncing", NEW_FILE, error))?;
        self.directory
            .rename(NEW_FILE, FILE)
            .and_then(|()| self.directory.sync())
            .map_err(|error| self.error("replacing", FILE, error))?;
        self.file = Some(file);
        Ok(())
    }

    fn write_snapshot(&mut self, node: &str, snapshot: &Snapshot) -> io::Result<D::File> {
        let mut file = self.directory.create(NEW_FILE)?;
        let header = wal_format::header(node);
        file.write(header.as_bytes())?;
        self.length = header.len() as u64;
        self.lines = 0;

        let seal = Batch::default();
        for batch in snapshot.to_batches().chain([seal]) {
            self.write_line(&mut file, &batch)?;
        }
        Ok(file)
    }

    fn write_line(&mut self, file: &mut D::File, batch: &Batch) -> io::Result<()> {
        let mut bytes = Vec::new();
        wal_format::write_line(&mut bytes, self.lines, &batch.to_string());
        file.write(&bytes)?;
        self.length += bytes.len() as u64;
        self.lines += 1;
        Ok(())
    }

    fn path(&self, file: &str) -> String {
        self.directory.path().join(file).display().to_string()
    }

    fn error(&self, doing: &str, file: &str, error: io::Error) -> Error {
        Error::from(error).context(format_args!("{doing} {}", self.path(file)))
    }
}
