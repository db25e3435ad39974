//! The output of a node, split into lines.

use std::{collections::VecDeque, io, os::fd::AsFd};

use rustix::{
    buffer::spare_capacity,
    io::{Errno, read},
};

/// Room for a read, in bytes: as much as a pipe holds.
const CHUNK_SIZE: usize = 64 << 10;
/// Number of last lines kept for the report of a crash.
const MAX_KEPT_LINES: usize = 32;
/// Maximum length of a kept line, in bytes.
const MAX_KEPT_LENGTH: usize = 2_000;

/// The result of a read.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fill {
    /// This many bytes were read.
    Bytes(usize),
    /// Nothing is available now.
    Nothing,
    /// The pipe is closed.
    End,
}

/// A line, without its line break.
#[derive(Debug, PartialEq)]
pub(super) enum Line<'b> {
    Whole(&'b [u8]),
    /// The beginning of a line beyond the limit. The rest is skipped.
    TooLong(&'b [u8]),
}

/// Reads from a non-blocking pipe, and splits the input into lines. Buffers at most a line, up to the limit, and a chunk.
#[derive(Debug)]
pub(super) struct LineReader {
    /// Grows with long lines.
    bytes: Vec<u8>,
    /// Start of the next line.
    start: usize,
    /// End of the part without line breaks.
    scanned: usize,
    limit: usize,
    /// Whether this is the rest of a line beyond the limit.
    skipping: bool,
    /// Whether the buffer could not grow, so that the line in it counts as too long.
    is_out_of_memory: bool,
}

impl LineReader {
    /// Accepts lines of at most `limit` bytes.
    pub(super) fn new(limit: usize) -> Self {
        Self { bytes: Vec::new(), start: 0, scanned: 0, limit, skipping: false, is_out_of_memory: false }
    }

    /// Reads once.
    pub(super) fn fill(&mut self, pipe: impl AsFd) -> Fill {
        self.bytes.drain(..self.start);
        self.scanned -= self.start;
        self.start = 0;
        // Releases the memory of a very long line.
        let needed = self.bytes.len() + CHUNK_SIZE;
        if self.bytes.capacity() > 16 * needed {
            self.bytes.shrink_to(needed);
        }
        if self.bytes.capacity() < needed {
            // Doubles, but not beyond the limit. If many nodes write long lines, memory can run out before that.
            let more = self.bytes.len().min(self.limit.saturating_sub(self.bytes.len())) + CHUNK_SIZE;
            self.is_out_of_memory = self.bytes.try_reserve_exact(more).is_err();
            if self.is_out_of_memory {
                return Fill::Nothing;
            }
        }
        loop {
            return match read(&pipe, spare_capacity(&mut self.bytes)) {
                Ok(0) => Fill::End,
                Ok(n) => Fill::Bytes(n),
                Err(Errno::INTR) => continue,
                Err(Errno::AGAIN) => Fill::Nothing,
                // Treated as closed.
                Err(_) => Fill::End,
            };
        }
    }

    /// Returns the last `n` bytes of the input.
    pub(super) fn last(&self, n: usize) -> &[u8] {
        &self.bytes[self.bytes.len() - n..]
    }

    /// Returns the next whole line.
    pub(super) fn next_line(&mut self) -> Option<Line<'_>> {
        loop {
            let Some(length) = memchr::memchr(b'\n', &self.bytes[self.scanned..]) else {
                self.scanned = self.bytes.len();
                let start = self.start;
                if self.skipping {
                    self.start = self.bytes.len();
                } else if self.is_too_long(&self.bytes[start..]) {
                    (self.skipping, self.is_out_of_memory) = (true, false);
                    self.start = self.bytes.len();
                    return Some(Line::TooLong(&self.bytes[start..]));
                }
                return None;
            };
            let (start, end) = (self.start, self.scanned + length);
            (self.start, self.scanned) = (end + 1, end + 1);
            if !std::mem::take(&mut self.skipping) {
                return Some(Line::Whole(&self.bytes[start..end]));
            }
        }
    }

    /// Whether to give up on a line that has not ended yet. A line may exceed one chunk only if it begins like a message.
    fn is_too_long(&self, line: &[u8]) -> bool {
        let is_hopeless = line.len() > CHUNK_SIZE && !begins_like_message(&line[..CHUNK_SIZE]);
        line.len() > self.limit || is_hopeless || self.is_out_of_memory
    }

    /// Returns the text after the last line that was taken.
    pub(super) fn pending(&self) -> &[u8] {
        &self.bytes[self.start..]
    }

    /// Whether there is another whole line.
    pub(super) fn has_line(&self) -> bool {
        memchr::memchr(b'\n', &self.bytes[self.scanned..]).is_some()
    }

    /// Returns the text after the last line break, at the end of input.
    pub(super) fn rest(&mut self) -> Option<&[u8]> {
        let start = std::mem::replace(&mut self.start, self.bytes.len());
        let rest = &self.bytes[start..];
        (!rest.is_empty() && !self.skipping).then_some(rest)
    }
}

#[derive(Debug, Default)]
pub(super) struct Tail(VecDeque<Vec<u8>>);

impl Tail {
    pub(super) fn push(&mut self, line: &[u8]) {
        // Reuses the memory of the oldest line.
        let mut kept =
            if self.0.len() < MAX_KEPT_LINES { None } else { self.0.pop_front() }.unwrap_or_default();
        kept.clear();
        kept.extend_from_slice(&line[..line.len().min(MAX_KEPT_LENGTH)]);
        self.0.push_back(kept);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn lines(&self) -> Vec<String> {
        self.0.iter().map(|line| String::from_utf8_lossy(line).into_owned()).collect()
    }
}

pub(super) fn begins_like_message(line: &[u8]) -> bool {
    line.trim_ascii_start().starts_with(b"{")
}

/// Returns the beginning of a line.
pub(super) fn excerpt(line: &[u8]) -> String {
    if line.len() <= MAX_KEPT_LENGTH {
        return String::from_utf8_lossy(line).into_owned();
    }
    format!("{}… ({} bytes)", String::from_utf8_lossy(&line[..MAX_KEPT_LENGTH]), line.len())
}

/// Makes this end of a pipe non-blocking. The node's end is not affected.
pub(super) fn set_non_blocking(pipe: impl AsFd) -> io::Result<()> {
    Ok(rustix::io::ioctl_fionbio(pipe, true)?)
}

#[cfg(test)]
mod tests {
    use rustix::io::write;

    use super::*;

    /// Writes and reads each chunk, and returns the lines.
    fn split(chunks: &[&str], limit: usize) -> Vec<String> {
        let (reader, writer) = io::pipe().unwrap();
        set_non_blocking(&reader).unwrap();
        let mut line_reader = LineReader::new(limit);
        let mut lines = Vec::new();
        for chunk in chunks {
            write(&writer, chunk.as_bytes()).unwrap();
            assert_eq!(line_reader.fill(&reader), Fill::Bytes(chunk.len()));
            assert_eq!(line_reader.last(chunk.len()), chunk.as_bytes());
            while let Some(line) = line_reader.next_line() {
                lines.push(match line {
                    Line::Whole(line) => String::from_utf8_lossy(line).into_owned(),
                    Line::TooLong(line) => format!("too long: {}", String::from_utf8_lossy(line)),
                });
            }
        }
        assert_eq!(line_reader.fill(&reader), Fill::Nothing);
        drop(writer);
        assert_eq!(line_reader.fill(&reader), Fill::End);
        lines.extend(line_reader.rest().map(|rest| format!("rest: {}", String::from_utf8_lossy(rest))));
        lines
    }

    #[test]
    fn lines_do_not_depend_on_chunks() {
        assert_eq!(split(&["a\nb", "c\n\nd\n", "e"], 100), ["a", "bc", "", "d", "rest: e"]);
        assert_eq!(split(&["a\n"], 100), ["a"]);
    }

    #[test]
    fn a_line_beyond_the_limit_is_reported_once_and_skipped() {
        assert_eq!(split(&["abcdef", "ghi", "jkl\nm\n"], 5), ["too long: abcdef", "m"]);
        assert_eq!(split(&["abcdef", "ghi"], 5), ["too long: abcdef"]);
    }

    #[test]
    fn the_last_lines_are_kept_in_order() {
        let mut tail = Tail::default();
        for line in 0..40 {
            tail.push(line.to_string().as_bytes());
        }
        let lines = tail.lines();
        assert_eq!((lines.len(), &*lines[0], &*lines[31]), (32, "8", "39"));
    }
}
