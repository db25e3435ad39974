//! Writes the lines of a [write-ahead log](super::wal_format).

use std::io::{self, BufRead};

use super::{
    directory::DataFile,
    unused_space::{FILLER, Growth},
    wal_format::{self, CHECKSUM_LEN, Contents, ERASED_LEN, MAX_PREFIX_LEN},
};

/// A file, and where its next line goes.
pub(super) struct LogFile<F> {
    pub(super) file: F,
    /// The length of the file in bytes, without the unused space.
    pub(super) length: u64,
    /// The number of lines after the header.
    pub(super) lines: u64,
    /// The bytes of [unused space](super::unused_space), all of which are synced.
    pub(super) unused: u64,
    /// The file length at which preallocation is tried again after it has failed.
    pub(super) next_growth: u64,
}

impl<F: DataFile> LogFile<F> {
    /// Wraps a file that ends with its last line, and so has no unused space.
    pub(super) fn new(file: F, length: u64, lines: u64) -> Self {
        Self { file, length, lines, unused: 0, next_growth: 0 }
    }

    /// Recovers the file that an earlier process has left: writes the last line again if that is a batch, truncates what follows,
    /// and syncs.
    pub(super) fn recover(mut file: F, contents: &Contents, last_line: Option<&[u8]>) -> io::Result<Self> {
        let write_again = |file: &mut F| match last_line {
            Some(line) => file.write_at(contents.end - line.len() as u64, line),
            None => Ok(()),
        };

        // A truncation may store zeros before it stores the length. After the beginning of a line, those would be damage.
        // The disk may still have unused space that an unsynced line covers in the cache.
        if contents.has_unused_space || contents.incomplete > 0 {
            write_again(&mut file)?;
            if contents.incomplete > 0 {
                let length = ERASED_LEN.min(usize::try_from(contents.incomplete).unwrap_or(usize::MAX));
                file.write_at(contents.end, &[FILLER; ERASED_LEN][..length])?;
            }
            file.sync()?;
        }

        // Truncate and sync even if nothing is cut off: an earlier process may have truncated the file, and
        // failed to sync it.
        file.truncate(contents.end)?;
        write_again(&mut file)?;
        file.sync()?;

        Ok(Self::new(file, contents.end, contents.lines))
    }

    /// Appends a line with the text of a batch. After an error, the next line is written at the same offset.
    pub(super) fn append(&mut self, batch: &str) -> io::Result<()> {
        assert!(!batch.contains('\n'), "a batch is one line");

        let mut line = Vec::new();
        wal_format::write_line(&mut line, self.lines, batch);

        if self.unused > line.len() as u64 {
            // Without the first digit of its number, a line states no length.
            let (beginning, rest) = line.split_at(CHECKSUM_LEN + 1);
            self.file.write_at(self.length + beginning.len() as u64, rest)?;
            self.file.write_at(self.length, beginning)?;
            self.advance(line.len());
        } else {
            self.write(&line)?;
        }

        self.lines += 1;
        Ok(())
    }

    /// Adds unused space if a small batch needs it. Without that space, as on a full disk, the batch is appended.
    pub(super) fn preallocate(&mut self, batch: &str, growth: Growth) -> io::Result<()> {
        let fits = self.unused >= (batch.len() + MAX_PREFIX_LEN) as u64;
        if fits || batch.len() > growth.max_batch_bytes || self.length < self.next_growth {
            return Ok(());
        }

        let end = self.length + self.unused;

        if self.file.write_at(end, &vec![FILLER; growth.step_bytes]).is_ok() {
            self.unused += growth.step_bytes as u64;
        } else {
            self.file.truncate(end)?;
            self.next_growth = end + growth.step_bytes as u64;
        }

        // If the line shared this sync, a power loss could leave zeros after it, which are damage.
        self.file.sync()
    }

    /// Cuts the unused space off.
    pub(super) fn trim(&mut self) -> io::Result<()> {
        if std::mem::take(&mut self.unused) == 0 {
            return Ok(());
        }

        self.file.truncate(self.length)?;
        self.file.sync()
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
        self.advance(bytes.len());
        Ok(())
    }

    fn advance(&mut self, bytes: usize) {
        self.length += bytes as u64;
        self.unused = self.unused.saturating_sub(bytes as u64);
    }

    pub(super) fn sync(&mut self) -> io::Result<()> {
        self.file.sync()
    }
}
