//! [`Inbox`], the bounded queue through which other threads reach a hosted node.

use std::{
    any::TypeId,
    collections::BTreeMap,
    fmt, mem,
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use super::caller::Job;
use crate::base::{
    error::{Error, Result},
    limits::MAX_LINE_BYTES,
};

/// The maximum number of queued messages, and also of the queued or running calls of one function.
const CAPACITY: usize = 4_096;

/// The queue through which any thread delivers the messages of other nodes to a [`Host`](super::Host).
#[derive(Clone)]
pub struct Inbox(Arc<Shared>);

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    woken: Condvar,
}

#[derive(Default)]
struct State {
    arrivals: Arrivals,
    /// The number of unfinished calls for each type of call closure. Each type has its own limit, so that long polls can't block
    /// the write that they wait for.
    calls: BTreeMap<TypeId, usize>,
    /// The error that all further input gets, once the node is stopping.
    refusal: Option<Error>,
}

/// The input that has arrived since the node's thread last checked the inbox.
#[derive(Default)]
pub(super) struct Arrivals {
    pub(super) lines: Vec<Vec<u8>>,
    pub(super) jobs: Vec<(TypeId, Job)>,
    pub(super) is_end: bool,
    bytes: usize,
    is_woken: bool,
}

/// A semaphore permit for one running call, which is released when it is dropped.
pub(super) struct Permit {
    pub(super) inbox: Inbox,
    pub(super) function: TypeId,
}

impl Inbox {
    /// Queues a message that another host has passed to its [sending function](super::HostOptions::cluster). It never blocks. A line that
    /// is not a message, or is for another node, is logged and ignored.
    ///
    /// The node trusts the `src` of each line, so accept lines only from your own nodes.
    ///
    /// # Errors
    /// Code 11 if the node has stopped, or more than 4,096 messages or 64 MiB would be queued. Nodes tolerate
    /// lost messages, so a transport may ignore this error.
    pub fn deliver(&self, line: impl Into<Vec<u8>>) -> Result<()> {
        let line = line.into();
        let mut state = self.lock_open()?;
        let arrivals = &mut state.arrivals;
        if arrivals.lines.len() == CAPACITY || arrivals.bytes + line.len() > MAX_LINE_BYTES {
            return Err(Error::temporarily_unavailable(format_args!(
                "the node's inbox has no room; the limits are {CAPACITY} messages and {} MiB",
                MAX_LINE_BYTES >> 20
            )));
        }

        arrivals.bytes += line.len();
        arrivals.lines.push(line);
        self.wake(state);
        Ok(())
    }

    pub(super) fn new() -> Self {
        Self(Arc::default())
    }

    /// Queues a call, which counts until its [`Permit`] is dropped.
    pub(super) fn submit(&self, function: TypeId, job: Job) -> Result<()> {
        let mut state = self.lock_open()?;
        let calls = state.calls.entry(function).or_default();
        if *calls == CAPACITY {
            return Err(Error::temporarily_unavailable(format_args!(
                "{CAPACITY} calls wait for the node already"
            )));
        }

        *calls += 1;
        state.arrivals.jobs.push((function, job));
        self.wake(state);
        Ok(())
    }

    pub(super) fn waker(&self) -> impl Fn() + Send + Sync + 'static {
        let inbox = self.clone();
        move || inbox.wake(inbox.lock())
    }

    /// Waits until something arrives or the waker is called, for at most this time.
    pub(super) fn take(&self, timeout: Duration) -> Arrivals {
        let waited = self.0.woken.wait_timeout_while(self.lock(), timeout, |state| !state.arrivals.is_woken);
        let (mut state, _) = waited.unwrap_or_else(PoisonError::into_inner);

        mem::take(&mut state.arrivals)
    }

    /// Ends the node's input after what is queued.
    pub(super) fn stop(&self) {
        let Ok(mut state) = self.lock_open() else { return };

        state.refusal = Some(Error::temporarily_unavailable("the node has been stopped"));
        state.arrivals.is_end = true;
        self.wake(state);
    }

    /// Refuses further input with this reason, and fails the queued calls by dropping them.
    pub(super) fn fail(&self, reason: &str) {
        self.lock().refusal = Some(Error::temporarily_unavailable(reason));
        drop(self.take(Duration::ZERO));
    }

    fn wake(&self, mut state: MutexGuard<'_, State>) {
        let was_woken = mem::replace(&mut state.arrivals.is_woken, true);
        drop(state);

        if !was_woken {
            self.0.woken.notify_one();
        }
    }

    fn lock_open(&self) -> Result<MutexGuard<'_, State>> {
        let state = self.lock();
        state.refusal.clone().map_or(Ok(state), Err)
    }

    /// Ignores poisoning: no code of the user runs under the lock.
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for Inbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Inbox").finish_non_exhaustive()
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.inbox.lock().calls.entry(self.function).and_modify(|calls| *calls -= 1);
    }
}
