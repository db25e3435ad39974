//! Writes the lines of a [write-ahead log](super::wal_format).

use std::io::{self, BufRead};

use super::{directory::DataFile, wal_format};

/// A file, and where its next line goes.
pub(super) struct LogFile<F> {
    pub(super) file: F,
    /// In bytes.
    pub(super) length: u64,
    /// The number of lines after the header.
    pub(super) lines: u64,
}

impl<F: DataFile> LogFile<F> {
    /// Takes the text of a batch. After an error, the next line goes to the same place.
    pub(super) fn append(&mut self, batch: &str) -> io::Result<()> {
        assert!(!batch.contains('\n'), "a batch is one line");

        let mut line = Vec::new();
        wal_format::write_line(&mut line, self.lines, batch);

        self.write(&line)?;
        self.lines += 1;
        Ok(())
    }

    /// Copies this number of lines from another file.
    pub(super) fn append_lines(&mut self, mut source: io::Take<impl BufRead>, count: u64) -> io::Result<()> {
        while source.limit() > 0 {
            let bytes = source.fill_buf()?;
            let length = bytes.len();
            if length == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }

            self.write(bytes)?;
            source.consume(length);
        }

        self.lines += count;
        Ok(())
    }

    pub(super) fn seal(&mut self) -> io::Result<()> {
        self.append(wal_format::SEAL)
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_at(self.length, bytes)?;
        self.length += bytes.len() as u64;
        Ok(())
    }

    pub(super) fn sync(&mut self) -> io::Result<()> {
        self.file.sync()
    }
}
