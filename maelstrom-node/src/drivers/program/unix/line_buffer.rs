//! A buffer that splits input into lines.

use std::{io, os::fd::AsFd};

use rustix::{
    buffer::spare_capacity,
    event::{PollFd, PollFlags, poll},
    io::{Errno, read},
};

use crate::base::{
    error::{Error, Result},
    limits::MAX_LINE_BYTES,
};

/// The minimum space for one read.
const READ_BYTES: usize = 64 << 10;

/// Reads input, and splits it into lines. Holds at most one incomplete line, up to the limit, and one read.
#[derive(Default)]
pub(super) struct LineBuffer {
    bytes: Vec<u8>,
    /// The start of the next line.
    start: usize,
    /// How far `bytes` has been searched for newlines.
    searched: usize,
    /// Whether the input is in the rest of a line beyond the limit.
    is_skipping: bool,
}

impl LineBuffer {
    /// Reads once. Returns false at the end of the input.
    pub(super) fn fill(&mut self, stdin: &impl AsFd) -> Result<bool> {
        self.bytes.drain(..self.start);
        self.searched -= self.start;
        self.start = 0;
        let needed = self.bytes.len() + READ_BYTES;
        // After a very long line.
        if self.bytes.capacity() > 16 * needed {
            self.bytes.shrink_to(needed);
        }
        // Doubles like any vector, but not beyond the limit.
        if self.bytes.capacity() < needed {
            let capacity = (2 * self.bytes.capacity()).min(MAX_LINE_BYTES + READ_BYTES).max(needed);
            self.bytes.reserve_exact(capacity - self.bytes.len());
        }
        loop {
            match read(stdin, spare_capacity(&mut self.bytes)) {
                Ok(n) => {
                    if self.is_skipping {
                        self.skip_line();
                    }
                    return Ok(n > 0);
                }
                Err(Errno::INTR) => {}
                // Another process that shares this descriptor has set O_NONBLOCK.
                Err(Errno::AGAIN) => {
                    let _ = poll(&mut [PollFd::new(stdin, PollFlags::IN)], None);
                }
                Err(error) => {
                    return Err(Error::from(io::Error::from(error)).context("reading standard input"));
                }
            }
        }
    }

    /// Skips what has been read of the current line.
    fn skip_line(&mut self) {
        let newline = memchr::memchr(b'\n', &self.bytes);

        self.is_skipping = newline.is_none();
        self.start = newline.map_or(self.bytes.len(), |at| at + 1);
        self.searched = self.start;
    }

    /// Returns all complete lines, without the last newline. Of a line beyond the limit it returns enough for the engine
    /// to refuse it, without waiting for its end.
    pub(super) fn next_lines(&mut self) -> Option<&[u8]> {
        let Some(length) = memchr::memrchr(b'\n', &self.bytes[self.searched..]) else {
            self.searched = self.bytes.len();
            if self.searched - self.start <= MAX_LINE_BYTES {
                return None;
            }

            self.is_skipping = true;
            let start = std::mem::replace(&mut self.start, self.searched);
            return Some(&self.bytes[start..]);
        };
        let (start, end) = (self.start, self.searched + length);
        (self.start, self.searched) = (end + 1, end + 1);
        Some(&self.bytes[start..end])
    }

    /// Returns what follows the last newline, at the end of the input.
    pub(super) fn rest(&self) -> Option<&[u8]> {
        let rest = &self.bytes[self.start..];
        (!rest.is_empty()).then_some(rest)
    }
}
