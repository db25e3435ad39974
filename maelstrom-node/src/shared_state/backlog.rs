//! The count of messages that a node has received, and has not finished handling.

use std::cell::Cell;

use crate::base::{
    error::{Error, Result},
    limits::{MAX_LINE_BYTES, MAX_WAITING_MESSAGES},
};

/// The number and the size of the messages that wait for `init`, or in pending `async` handlers.
#[derive(Default)]
pub(crate) struct Backlog {
    messages: Cell<usize>,
    bytes: Cell<usize>,
}

impl Backlog {
    /// Returns whether one more message of this length may wait.
    pub(crate) fn has_capacity(&self, bytes: usize) -> bool {
        self.messages.get() < MAX_WAITING_MESSAGES && self.bytes.get() + bytes <= MAX_LINE_BYTES
    }

    pub(crate) fn add(&self, bytes: usize) {
        self.messages.set(self.messages.get() + 1);
        self.bytes.set(self.bytes.get() + bytes);
    }

    /// Counts a message whose handler waits for a condition, or fails if there are too many. Such messages get only half of the
    /// backlog's capacity, so that they can't keep out the write that they wait for.
    pub(crate) fn add_waiter(&self, bytes: usize) -> Result<()> {
        let (max_messages, max_bytes) = (MAX_WAITING_MESSAGES / 2, MAX_LINE_BYTES / 2);

        if self.messages.get() == max_messages || self.bytes.get() + bytes > max_bytes {
            return Err(Error::temporarily_unavailable(format_args!(
                "too many requests wait for a condition; the limits are {max_messages} and {} MiB",
                max_bytes >> 20
            )));
        }

        self.add(bytes);
        Ok(())
    }

    pub(crate) fn remove(&self, bytes: usize) {
        self.messages.set(self.messages.get() - 1);
        self.bytes.set(self.bytes.get() - bytes);
    }

    /// Returns the error for a message that does not fit into the backlog. It is definite, because no handler
    /// has seen the message.
    pub(crate) fn refusal(&self, place: &str) -> Error {
        let (messages, bytes) = (self.messages.get(), self.bytes.get());

        Error::temporarily_unavailable(format_args!(
            "{messages} messages of {bytes} bytes in all wait {place}; the limits are {MAX_WAITING_MESSAGES} and {} MiB",
            MAX_LINE_BYTES >> 20
        ))
    }
}
