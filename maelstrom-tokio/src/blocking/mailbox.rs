//! A one-value slot for passing data between two threads. A channel would call `park`, and the thread may be
//! within `park` already.

use std::{
    sync::{Condvar, Mutex, PoisonError},
    time::Duration,
};

/// Long waits are counted in these, so that the time for which the process is suspended counts as one.
pub(super) const SECOND: Duration = Duration::from_secs(1);

pub(super) struct Mailbox<T> {
    content: Mutex<Result<T, Missing>>,
    changed: Condvar,
}

#[derive(Clone, Copy)]
pub(super) enum Missing {
    Empty,
    Closed,
}

impl<T> Mailbox<T> {
    pub(super) fn put(&self, value: T) {
        *self.content.lock().unwrap_or_else(PoisonError::into_inner) = Ok(value);
        self.changed.notify_one();
    }

    pub(super) fn close(&self) {
        *self.content.lock().unwrap_or_else(PoisonError::into_inner) = Err(Missing::Closed);
        self.changed.notify_all();
    }

    /// Waits for a value, for at most a [`SECOND`].
    pub(super) fn take(&self) -> Result<T, Missing> {
        let content = self.content.lock().unwrap_or_else(PoisonError::into_inner);
        let waited = self
            .changed
            .wait_timeout_while(content, SECOND, |content| matches!(content, Err(Missing::Empty)));
        let (mut content, _) = waited.unwrap_or_else(PoisonError::into_inner);

        match *content {
            Ok(_) => std::mem::replace(&mut *content, Err(Missing::Empty)),
            Err(missing) => Err(missing),
        }
    }
}

impl<T> Default for Mailbox<T> {
    fn default() -> Self {
        Self { content: Mutex::new(Err(Missing::Empty)), changed: Condvar::new() }
    }
}
