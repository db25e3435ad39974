//! A backup that has been read and checked to its end.
//!
//! A pipe can be read only once, and a file may change. So the chunks of the restoration wait in a temporary copy.

use std::{
    fmt,
    io::{self, BufRead, BufReader, BufWriter, Seek, Write},
    path::Path,
};

use maelstrom::{
    Result,
    driver_api::{RawJson, wrapper::version_set_by},
};
use maelstrom_admin::BackupChunk;
use tempfile::SpooledTempFile;

use super::{
    destination::{SPOOL_BYTES, SPOOL_NAME},
    directory::{is_copy_of_member, spool_directory},
};
use crate::operator::backup_file::{Header, MAX_RECORD_BYTES, Reader, Summary, failure, open_input};

/// A chunk ends after this many bytes of records.
const CHUNK_BYTES: usize = 256 << 10;

pub(in crate::operator) struct CheckedBackup {
    pub(in crate::operator) header: Header,
    pub(in crate::operator) summary: Summary,
    pub(super) data_version: u32,
    /// A line for each chunk, with commas between its records. The last line has no line feed, and may be empty.
    chunks: BufReader<SpooledTempFile>,
    next_number: u64,
}

/// Divides records into the lines of [`CheckedBackup::chunks`].
struct Chunker<W> {
    lines: W,
    /// The size and the number of the records in the last line.
    bytes: usize,
    records: usize,
}

impl CheckedBackup {
    /// Reads a file, a member's copy from before a migration, or stdin for `-`. A copy that names no service
    /// belongs to `service`.
    pub(in crate::operator) fn read(path: &Path, service: Option<&str>) -> Result<Self> {
        if is_copy_of_member(path) {
            return Self::read_from(path.display(), BufReader::new(spool_directory(path, service)?));
        }

        let (name, file) = open_input(path)?;
        Self::read_from(name, file)
    }

    /// Returns the name by which a cluster identifies this backup. The name includes the chunk size, since chunks are identified
    /// by their numbers.
    pub(super) fn name(&self) -> String {
        format!("{}-{}-{CHUNK_BYTES}", self.summary.crc32, self.summary.records)
    }

    pub(super) fn next_chunk(&mut self) -> Result<BackupChunk> {
        let mut line = String::new();
        self.chunks.read_line(&mut line).map_err(|error| failure("reading", SPOOL_NAME, error))?;

        let number = self.next_number;
        self.next_number += 1;

        let records = RawJson::parse(&format!("[{}]", line.trim_end()))?.into();
        Ok(BackupChunk { backup: self.name(), number, records, is_last: !line.ends_with('\n') })
    }

    fn read_from(name: impl fmt::Display, file: impl BufRead) -> Result<Self> {
        let spooling = |error| failure("writing", SPOOL_NAME, error);
        let mut chunker =
            Chunker { lines: BufWriter::new(SpooledTempFile::new(SPOOL_BYTES)), bytes: 0, records: 0 };

        let (header, reader) = Reader::open(name, file)?;
        let mut data_version = 0;
        let summary = reader.read(|text, record| {
            data_version = version_set_by(record).unwrap_or(data_version);
            chunker.add(text).map_err(spooling)
        })?;

        let mut chunks = chunker.lines.into_inner().map_err(|error| spooling(error.into_error()))?;
        chunks.rewind().map_err(spooling)?;
        Ok(Self { header, summary, data_version, chunks: BufReader::new(chunks), next_number: 0 })
    }
}

impl<W: Write> Chunker<W> {
    /// Appends a record, and ends the chunk when it is full. The chunk boundaries must never change, because one release may
    /// resume a restoration that another has begun.
    fn add(&mut self, record: &str) -> io::Result<()> {
        let commas = self.records;
        if self.bytes + commas + record.len() > MAX_RECORD_BYTES {
            self.end_chunk()?;
        }

        let comma = if self.records > 0 { "," } else { "" };
        write!(self.lines, "{comma}{record}")?;
        self.bytes += record.len();
        self.records += 1;

        if self.bytes >= CHUNK_BYTES {
            self.end_chunk()?;
        }
        Ok(())
    }

    fn end_chunk(&mut self) -> io::Result<()> {
        self.bytes = 0;
        self.records = 0;
        writeln!(self.lines)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chunk_ends_when_it_is_full_or_the_next_record_would_not_fit() {
        let mut chunker = Chunker { lines: Vec::new(), bytes: 0, records: 0 };
        for bytes in [CHUNK_BYTES - 1, 1, 5, MAX_RECORD_BYTES - 5] {
            chunker.add(&"x".repeat(bytes)).unwrap();
        }

        let lengths: Vec<usize> = str::from_utf8(&chunker.lines).unwrap().split('\n').map(str::len).collect();
        assert_eq!(lengths, [CHUNK_BYTES + 1, 5, MAX_RECORD_BYTES - 5, 0]);
    }
}
