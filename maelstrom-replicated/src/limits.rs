//! The size limits of a member.

use std::{any::Any, num::NonZeroUsize};

use maelstrom::{Error, Result};

use crate::format::MAX_BATCH_BYTES;

/// The limits that tests shrink, by making them the configuration of a service.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The size in bytes at which a batch, a message with entries or requests, or a snapshot chunk counts as full.
    pub message_bytes: usize,
    /// The maximum size in bytes of the records of one batch. A batch holds at least one step of the service.
    pub batch_bytes: usize,
    /// The size in bytes at which the log is compacted, provided that the data is less than four times as large.
    pub log_bytes: usize,
    /// The maximum number of unanswered requests at one member.
    pub requests: usize,
    /// The maximum total size of the requests that wait at one member, and of the output that waits for its commit.
    pub waiting_bytes: usize,
    /// The number of entries that are loaded or removed before the member attends to its peers again.
    pub slice: NonZeroUsize,
}

impl Limits {
    /// The limits outside of tests.
    pub const USUAL: Self = Self {
        message_bytes: 256 << 10,
        batch_bytes: MAX_BATCH_BYTES,
        log_bytes: 1 << 20,
        requests: 10_000,
        waiting_bytes: 32 << 20,
        slice: NonZeroUsize::new(10_000).expect("it is not zero"),
    };

    /// Returns how much one step of an atomic node may write. The rest of a batch is for earlier steps, and the runtime's own records.
    pub(crate) fn step_bytes(&self) -> usize {
        self.batch_bytes - self.batch_bytes / 16
    }

    /// Returns the number of entries to load at once. The service's own code decodes them, and may be slow.
    pub(crate) fn load_slice(&self) -> NonZeroUsize {
        self.slice.min(NonZeroUsize::new(500).expect("it is not zero"))
    }

    pub(crate) fn check_batch(&self, bytes: usize) -> Result<()> {
        let limit = self.batch_bytes;

        if bytes > limit {
            return Err(Error::crash(format_args!(
                "it has written {bytes} bytes at once, and the limit is {limit}"
            )));
        }
        Ok(())
    }

    pub(crate) fn of(config: &dyn Any) -> Self {
        config.downcast_ref().copied().unwrap_or(Self::USUAL)
    }
}
