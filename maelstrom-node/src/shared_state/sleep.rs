//! Futures that wait for a point in time.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    fmt,
    hash::{Hash, Hasher},
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, Waker},
    time::Duration,
};

use super::{Runtime, observed::fingerprint::nanos_until};

/// The wakers of sleeping tasks, by deadline.
#[derive(Default)]
pub(crate) struct Sleepers {
    /// The wakers, each with the name of the step in which its task began to sleep, for fingerprints.
    wakers: RefCell<BTreeMap<(Duration, u64), (Waker, u64)>>,
    next_id: Cell<u64>,
}

impl Sleepers {
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.wakers.borrow().first_key_value().map(|((deadline, _), _)| *deadline)
    }

    /// Wakes the tasks whose deadline has passed, earliest first.
    pub(crate) fn wake(&self, now: Duration) {
        loop {
            let mut wakers = self.wakers.borrow_mut();
            let Some(first) = wakers.first_entry().filter(|first| first.key().0 <= now) else { break };
            let (waker, _) = first.remove();
            drop(wakers);
            waker.wake();
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.wakers.borrow().len()
    }

    /// Writes the remaining time of each sleeping task, and the hash of the step in which it began to sleep, for a fingerprint.
    pub(crate) fn describe(&self, now: Duration, writer: &mut impl fmt::Write) -> fmt::Result {
        self.wakers
            .borrow()
            .iter()
            .try_for_each(|((due, _), (_, step))| write!(writer, "{} {step},", nanos_until(*due, now)))
    }

    /// Returns the deadline and the id of each sleeping task.
    pub(crate) fn keys(&self) -> Vec<(Duration, u64)> {
        self.wakers.borrow().keys().copied().collect()
    }

    pub(crate) fn list_deadlines(&self, deadlines: &mut Vec<Duration>) {
        deadlines.extend(self.wakers.borrow().keys().map(|(due, _)| *due));
    }

    /// Like [`describe`](Self::describe), with exact times.
    pub(crate) fn hash_pending(&self, now: Duration, hasher: &mut impl Hasher) {
        for ((due, _), (_, step)) in &*self.wakers.borrow() {
            (due.saturating_sub(now), step).hash(hasher);
        }
    }

    /// Like [`hash_pending`](Self::hash_pending), but ignores the order of sleeps that end in the same millisecond.
    pub(crate) fn hash_unordered(&self, now: Duration, hasher: &mut impl Hasher) {
        let wakers = self.wakers.borrow();
        let mut sleeps: Vec<_> =
            wakers.iter().map(|((due, _), (_, step))| (due.saturating_sub(now).as_millis(), *step)).collect();

        sleeps.sort_unstable();
        sleeps.hash(hasher);
    }

    pub(crate) fn clear(&self) {
        // Not dropped while borrowed: a waker may drop a task that sleeps.
        drop(self.wakers.take());
    }
}

/// A future that completes after a time, counted from its creation. Made by [`Context::sleep`](crate::Context::sleep).
#[must_use = "futures do nothing unless you `.await` them"]
pub struct Sleep {
    runtime: Rc<Runtime>,
    deadline: Duration,
    id: Option<u64>,
}

impl Sleep {
    pub(crate) fn new(runtime: &Rc<Runtime>, time: Duration) -> Self {
        let deadline = runtime.deadline_after(runtime.paced_delay(time));
        Self { deadline, runtime: Rc::clone(runtime), id: None }
    }

    pub(crate) fn deadline(&self) -> Duration {
        self.deadline
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let sleepers = &self.runtime.sleepers;
        if self.runtime.now() > self.deadline {
            self.runtime.mix("overslept");
            return Poll::Ready(());
        }
        // At the deadline itself, wait to be woken by the engine: otherwise a task that sleeps for no time in a loop
        // would block all others.
        let mut wakers = sleepers.wakers.borrow_mut();
        if let Some(id) = self.id {
            let Some((waker, _)) = wakers.get_mut(&(self.deadline, id)) else { return Poll::Ready(()) };
            waker.clone_from(cx.waker());
        } else {
            let id = sleepers.next_id.replace(sleepers.next_id.get() + 1);
            wakers.insert((self.deadline, id), (cx.waker().clone(), self.runtime.step_name()));
            drop(wakers);
            self.id = Some(id);
        }
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some(id) = self.id {
            let waker = self.runtime.sleepers.wakers.borrow_mut().remove(&(self.deadline, id));
            self.runtime.deadline_cancelled(self.deadline);
            drop(waker);
        }
    }
}

impl fmt::Debug for Sleep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sleep").field("deadline", &self.deadline).finish_non_exhaustive()
    }
}
