//! The sizes that bound a member.

use std::{
    any::TypeId,
    collections::BTreeMap,
    num::NonZeroUsize,
    sync::{Mutex, PoisonError},
};

use maelstrom::{Error, Result};

/// The limits that tests have set, by the type of the service.
static OF_TESTS: Mutex<BTreeMap<TypeId, Limits>> = Mutex::new(BTreeMap::new());

/// The limits that tests shrink.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The size after which a batch, a message with entries or requests, or a chunk of a snapshot ends.
    pub message_bytes: usize,
    /// The size of the records of one batch, which has at least one step of the service.
    pub batch_bytes: usize,
    /// The size from which the log is shortened, if the data is less than four times as large.
    pub log_bytes: usize,
    /// The number of unanswered requests at one member.
    pub requests: usize,
    /// The size of the requests that wait at one member, and of the output that waits for its commit.
    pub waiting_bytes: usize,
    /// The number of entries that are loaded or removed before the member attends to its peers again.
    pub slice: NonZeroUsize,
}

impl Limits {
    /// The limits outside of tests.
    pub const USUAL: Self = Self {
        message_bytes: 256 << 10,
        batch_bytes: 48 << 20,
        log_bytes: 1 << 20,
        requests: 10_000,
        waiting_bytes: 32 << 20,
        slice: NonZeroUsize::new(10_000).expect("it is not zero"),
    };

    /// Gives them to each `Replicated<S>` that starts in this process from now on.
    pub fn set_for<S: 'static>(self) {
        OF_TESTS.lock().unwrap_or_else(PoisonError::into_inner).insert(TypeId::of::<S>(), self);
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

    pub(crate) fn of(service: TypeId) -> Self {
        OF_TESTS.lock().unwrap_or_else(PoisonError::into_inner).get(&service).copied().unwrap_or(Self::USUAL)
    }
}
