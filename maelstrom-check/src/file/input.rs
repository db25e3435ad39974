//! The text of a file as a stream: decompressed and decoded, with line numbers, and within limits.

use std::io::{self, BufRead, ErrorKind, Read};

use flate2::read::MultiGzDecoder;

use crate::{
    decoding::decoded,
    history::ReadError,
    limits::{self, MAX_ENTRY_BYTES},
};

/// The maximum size of a file's text. It stops the reading of a file whose entries are too few and far apart to reach other
/// limits.
const MAX_TEXT_BYTES: u64 = 16 << 30;

/// How much is read at a time.
const CHUNK: usize = 1 << 16;

const GZIP: &[u8] = b"\x1f\x8b";

/// The magic bytes of unsupported formats that users may pass by mistake, each with the advice for the error message.
const OTHER_FORMATS: [(&[u8], &str); 6] = [
    (GZIP, "compressed twice; unpack it once"),
    (b"PK\x03\x04", "a zip archive; unpack it"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd; unpack it"),
    (b"\xfd7zXZ", "compressed with xz; unpack it"),
    (b"BZh9", "compressed with bzip2; unpack it"),
    (b"JEPSEN\0", "in Jepsen's binary format; check the history.edn beside it"),
];

pub(super) struct Input<'r> {
    source: Box<dyn Read + 'r>,
    buffer: Vec<u8>,
    /// The place of the next byte in the buffer.
    next: usize,
    /// The number of bytes before the buffer.
    passed: u64,
    is_at_end: bool,
    /// The line of the next byte, from 1.
    line: usize,
    /// The byte offset and the line at which the last entry ended.
    mark: (u64, usize),
}

impl<'r> Input<'r> {
    /// Starts to read a file, and decompresses it if it begins with the magic bytes of gzip.
    pub(super) fn open(source: impl Read + 'r) -> Result<Self, ReadError> {
        let mut input = Self::new(Box::new(source));
        if input.starts_with(GZIP)? {
            input = Self::new(Box::new(MultiGzDecoder::new(input.into_rest())));
        }

        for (start, what) in OTHER_FORMATS {
            if input.starts_with(start)? {
                return Err(input.error(&format!("the file is {what}")));
            }
        }

        input = Self::new(Box::new(decoded(input.into_rest())));
        if input.look_ahead(16)?.iter().take(16).any(|byte| *byte == 0) {
            return Err(
                input.error("the file is binary, or UTF-16 without a byte-order mark; save it as UTF-8")
            );
        }
        Ok(input)
    }

    /// Creates an input from text that is part of line `line` of a file.
    pub(super) fn of_line(text: &[u8], line: usize) -> Self {
        Self { buffer: text.to_vec(), is_at_end: true, line, ..Self::new(Box::new(io::empty())) }
    }

    pub(super) fn line(&self) -> usize {
        self.line
    }

    /// Returns an error at the current line.
    pub(super) fn error(&self, text: &str) -> ReadError {
        ReadError::new(self.line, text)
    }

    /// Records that an entry has ended, so that the size limit for the next one counts from here.
    pub(super) fn end_entry(&mut self) {
        self.mark = (self.position(), self.line);
    }

    /// Returns the text from the end of the last entry to the end of the current line, as far as it is in memory.
    pub(super) fn since_last_entry(&self) -> &[u8] {
        let start =
            usize::try_from(self.mark.0.saturating_sub(self.passed)).expect("it is within the buffer");
        let rest_of_line = self.buffer[self.next..].iter().take_while(|byte| is_in_line(**byte)).count();

        &self.buffer[start..self.next + rest_of_line]
    }

    /// Returns the next bytes: at least `count`, unless the file ends before.
    #[inline]
    pub(super) fn look_ahead(&mut self, count: usize) -> Result<&[u8], ReadError> {
        while self.buffer.len() - self.next < count && !self.is_at_end {
            self.read_more()?;
        }
        Ok(&self.buffer[self.next..])
    }

    #[inline]
    pub(super) fn peek(&mut self) -> Result<Option<u8>, ReadError> {
        Ok(self.look_ahead(1)?.first().copied())
    }

    pub(super) fn starts_with(&mut self, start: &[u8]) -> Result<bool, ReadError> {
        Ok(self.look_ahead(start.len())?.starts_with(start))
    }

    /// Returns the rest of the line without its end, unless it is longer than about `max` bytes.
    pub(super) fn peek_line(&mut self, max: usize) -> Result<Option<&[u8]>, ReadError> {
        let mut searched = 0;
        while searched <= max {
            let available = self.look_ahead(searched + 1)?;

            // This is the standard library's `memchr`.
            let count = (&available[searched..]).skip_until(b'\n').expect("a slice can be read");
            searched += count;

            if count == 0 || available[searched - 1] == b'\n' {
                let length = searched - usize::from(count > 0);
                return Ok(Some(&self.buffer[self.next..][..length]));
            }
        }
        Ok(None)
    }

    /// Skips `count` bytes, which have to be in the buffer already and must not contain a line break.
    #[inline]
    pub(super) fn advance(&mut self, count: usize) {
        self.next += count;
    }

    /// Consumes bytes while `holds` accepts them, and passes them to `keep` in chunks.
    #[inline]
    pub(super) fn take_while(
        &mut self,
        mut holds: impl FnMut(u8) -> bool,
        mut keep: impl FnMut(&[u8]),
    ) -> Result<(), ReadError> {
        loop {
            let available = self.look_ahead(1)?;
            let mut lines = 0;
            let end = available.iter().position(|&byte| {
                let is_taken = holds(byte);
                lines += usize::from(is_taken && byte == b'\n');
                !is_taken
            });
            let count = end.unwrap_or(available.len());
            keep(&available[..count]);

            self.next += count;
            self.line += lines;
            if end.is_some() || count == 0 {
                return Ok(());
            }
        }
    }

    #[inline]
    pub(super) fn skip_while(&mut self, holds: impl FnMut(u8) -> bool) -> Result<(), ReadError> {
        self.take_while(holds, |_| {})
    }

    fn new(source: Box<dyn Read + 'r>) -> Self {
        Self { source, buffer: Vec::new(), next: 0, passed: 0, is_at_end: false, line: 1, mark: (0, 1) }
    }

    /// Returns a reader of the bytes that have not been consumed yet.
    fn into_rest(mut self) -> impl Read + 'r {
        // A terminal would wait for another end of its input.
        let source = self.source.take(if self.is_at_end { 0 } else { u64::MAX });

        io::Cursor::new(self.buffer.split_off(self.next)).chain(source)
    }

    fn position(&self) -> u64 {
        self.passed + self.next as u64
    }

    /// Reads the next chunk into the buffer, and enforces the size limits. All input passes through here, so no loop of a parser
    /// can exceed them.
    fn read_more(&mut self) -> Result<(), ReadError> {
        let (entry_start, entry_line) = self.mark;
        // The chunk that comes now must not make a copy of the entry double its memory once more.
        if self.position() - entry_start > (MAX_ENTRY_BYTES - 2 * CHUNK) as u64 {
            let line = if self.line > entry_line { entry_line + 1 } else { entry_line };
            return Err(ReadError::new(line, &limits::entry_too_long()));
        }
        if self.position() > MAX_TEXT_BYTES {
            let text =
                format!("the file has more than {} GB of text, which is the limit", MAX_TEXT_BYTES >> 30);
            return Err(self.error(&text));
        }

        self.passed = self.position();
        self.buffer.drain(..self.next);
        self.next = 0;

        match self.source.by_ref().take(CHUNK as u64).read_to_end(&mut self.buffer) {
            Ok(count) => self.is_at_end = count < CHUNK,
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => {
                return Err(self.error("the compressed file is cut off"));
            }
            Err(error) => return Err(self.error(&format!("could not be read: {error}"))),
        }
        Ok(())
    }
}

/// Whether a byte belongs to a line, and not to its end.
pub(super) fn is_in_line(byte: u8) -> bool {
    byte != b'\n' && byte != b'\r'
}
