//! Messages queued for a node's standard input.

use std::{collections::VecDeque, os::fd::AsFd};

use rustix::io::{Errno, write};

/// Messages for one node, so that a node that does not read delays no other.
#[derive(Debug)]
pub(super) struct InputQueue {
    /// Maximum number of queued bytes.
    limit: usize,
    bytes: VecDeque<u8>,
}

/// The node has closed the pipe.
#[derive(Debug, PartialEq)]
pub(super) struct Closed;

impl InputQueue {
    pub(super) fn new(limit: usize) -> Self {
        Self { limit, bytes: VecDeque::new() }
    }

    pub(super) fn clear(&mut self) {
        *self = Self::new(self.limit);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Adds a line. Returns false if the queue is full.
    pub(super) fn push(&mut self, line: &str) -> bool {
        if !self.is_empty() && self.bytes.len() + line.len() >= self.limit {
            return false;
        }
        self.bytes.extend(line.as_bytes());
        self.bytes.push_back(b'\n');
        true
    }

    /// Writes until the pipe is full.
    pub(super) fn flush(&mut self, pipe: impl AsFd) -> Result<(), Closed> {
        while !self.is_empty() {
            match write(&pipe, self.bytes.as_slices().0) {
                Ok(n) => drop(self.bytes.drain(..n)),
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => return Ok(()),
                Err(_) => return Err(Closed),
            }
        }
        self.bytes.shrink_to(1 << 20);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use rustix::io::read;

    use super::*;
    use crate::programs::process::lines::set_non_blocking;

    #[test]
    fn lines_are_queued_until_the_pipe_has_room() {
        let (reader, writer) = std::io::pipe().unwrap();
        set_non_blocking(&writer).unwrap();
        let mut queue = InputQueue::new(1_000_000);
        let line = "x".repeat(999);
        for _ in 0..1_000 {
            assert!(queue.push(&line));
        }
        assert!(!queue.push("one too many"));
        let mut arrived = 0;
        let mut buffer = vec![0; 100_000];
        while !queue.is_empty() {
            queue.flush(&writer).unwrap();
            arrived += read(&reader, &mut buffer).unwrap();
        }
        while arrived < 1_000_000 {
            arrived += read(&reader, &mut buffer).unwrap();
        }
        assert_eq!(arrived, 1_000_000);
        drop(reader);
        assert!(queue.push("last"));
        assert_eq!(queue.flush(&writer), Err(Closed));
    }

    #[test]
    fn a_full_queue_refuses_lines_but_a_single_line_may_have_any_length() {
        let mut queue = InputQueue::new(1_000_000);
        assert!(queue.push(&"x".repeat(1_000_001)));
        assert!(!queue.push("x"));
    }
}
