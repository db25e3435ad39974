//! The tasks that wait in [`Handle::until`](crate::Handle::until) or [`Handle::until_entry`](crate::Handle::until_entry).
//!
//! The engine tests their conditions itself, oldest first, and runs each task before it tests the next. So one job wakes one worker.
//!
//! Any code that has the node mutably may change what a condition reads. But if each idle poll tested all others, polls would cost the square
//! of their number. So among many waiters, the transactions that are unlikely to have changed anything share one *delayed test*.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    fmt,
    hash::{Hash, Hasher},
    ops::Range,
    panic::{AssertUnwindSafe, catch_unwind},
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, Waker},
    time::Duration,
};

use futures_util::FutureExt;

use super::{Runtime, Sleep, backlog::Backlog, observed::notice::Notice, supervision::Supervisor};

/// The number of waiters up to which evaluating their conditions is so cheap that it is never delayed.
const FEW_WAITERS: usize = 16;
const TEST_DELAY: Duration = Duration::from_secs(1);

pub(crate) type Condition = Rc<dyn Fn() -> bool>;

/// An entry of a durable map of any type, with which waiters can register by their ids.
pub(crate) trait WatchedEntry {
    fn add(&self, id: u64);

    fn remove(&self, id: u64);
}

/// The tasks that wait for a condition, by id. A later waiter has a greater id.
#[derive(Default)]
pub(crate) struct Waiters {
    of_node: RefCell<BTreeMap<u64, Waiter>>,
    of_entries: RefCell<BTreeMap<u64, Waiter>>,
    next_id: Cell<u64>,
    /// Whether the node may have changed since its waiters were tested.
    has_changed: Cell<bool>,
    /// The time at which the waiters' conditions are evaluated even if no change was noted.
    delayed_test: Cell<Option<Duration>>,
    /// Whether the node or a part has fields that change without a record.
    pub(crate) has_volatile_fields: Cell<bool>,
    /// Whether the last wait in the open transaction has timed out.
    pub(crate) has_timed_out: Cell<bool>,
    /// The ids of the waiters whose watched map entries were written since their conditions were last evaluated.
    written: RefCell<BTreeSet<u64>>,
    /// The number and size of the messages whose handlers wait for a condition.
    pub(crate) messages: Backlog,
}

struct Waiter {
    condition: Condition,
    waker: Waker,
    /// A hash that distinguishes this waiter from others, for fingerprints.
    name: u64,
}

/// The future of [`Handle::until`](crate::Handle::until). Its output says whether the condition holds.
#[must_use = "futures do nothing unless you `.await` them"]
pub struct Until {
    runtime: Rc<Runtime>,
    condition: Condition,
    entry: Option<Box<dyn WatchedEntry>>,
    limit: Sleep,
    /// The id of the registered waiter, or `None` while the future is not waiting.
    id: Option<u64>,
}

impl Runtime {
    /// Notes that code has mutable access to the node, so that the waiters' conditions have to be evaluated, at once or after a
    /// delay. If the code's transaction stores something, that is a [change](Waiters::note_change) in any case.
    #[inline]
    pub(crate) fn note_access(&self) {
        let waiters = &self.waiters;
        let is_change_likely = waiters.has_volatile_fields.get() && !waiters.has_timed_out.get();
        let may_delay = self.transactions.is_open.get();

        if waiters.of_node.borrow().len() <= FEW_WAITERS || is_change_likely || !may_delay {
            waiters.note_change();
        } else if self.fingerprints().is_some() {
            // Fingerprints do not cover a delayed test.
            self.notify(Notice::UndelayedTest);
            waiters.note_change();
        } else if waiters.deadline().is_none() {
            waiters.delayed_test.set(Some(self.now().saturating_add(TEST_DELAY)));
        }
    }

    /// Wraps a condition so that the supervisor attributes its evaluation to the activity that is current now. This costs far
    /// more than an evaluation, so it is done only after a recent crash. Otherwise an evaluation is attributed to the handler
    /// that has changed the node.
    fn attribute(self: &Rc<Self>, condition: Condition) -> Condition {
        if !self.supervision.supervisor.as_deref().is_some_and(Supervisor::has_crashed_lately) {
            return condition;
        }

        let (runtime, activity) = (Rc::clone(self), self.supervision.current());
        Rc::new(move || runtime.supervision.resume(activity.as_ref(), &*condition))
    }
}

impl Waiters {
    pub(crate) fn next_id(&self) -> u64 {
        self.next_id.get()
    }

    #[inline]
    pub(crate) fn note_change(&self) {
        self.has_changed.set(!self.of_node.borrow().is_empty() || !self.written.borrow().is_empty());
    }

    #[inline]
    pub(crate) fn watch_entries(&self) -> bool {
        !self.of_entries.borrow().is_empty()
    }

    pub(crate) fn note_written(&self, ids: &BTreeSet<u64>) {
        self.written.borrow_mut().extend(ids);
        self.note_change();
    }

    #[inline]
    pub(crate) fn need_test(&self) -> bool {
        self.has_changed.get()
    }

    /// Returns the time of the delayed test.
    #[inline]
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.delayed_test.get()
    }

    /// Marks the waiters for evaluation if the delayed test is due.
    pub(crate) fn advance(&self, now: Duration) {
        if self.deadline().is_some_and(|due| due <= now) {
            self.delayed_test.set(None);
            self.note_change();
        }
    }

    /// Begins a round of evaluating the waiters' conditions, and returns the range of waiter ids that it covers.
    pub(crate) fn begin_round(&self) -> Range<u64> {
        self.has_changed.set(false);
        self.delayed_test.set(None);
        0..self.next_id()
    }

    /// Wakes the oldest waiter of a round whose condition holds, and moves the round past it. Returns whether there was one.
    pub(crate) fn wake_next(&self, round: &mut Range<u64>) -> bool {
        let (of_node, of_entries) = (self.of_node.borrow(), self.of_entries.borrow());

        loop {
            let written = self.written.borrow().range(round.clone()).next().copied();
            let mut older = of_node.range(round.start..written.unwrap_or(round.end));
            if let Some((id, _)) = older.find(|(_, waiter)| waiter.wake_if_ready()) {
                round.start = id + 1;
                return true;
            }

            let Some(id) = written else { return false };
            self.written.borrow_mut().remove(&id);
            round.start = id + 1;

            if of_entries[&id].wake_if_ready() {
                return true;
            }
        }
    }

    /// Hashes the order of the waiters. Saved traces rely on the hashes of nodes without any, so for those it adds nothing.
    pub(crate) fn hash_pending(&self, hasher: &mut impl Hasher) {
        let (of_node, of_entries) = (self.of_node.borrow(), self.of_entries.borrow());
        let all: BTreeMap<_, _> = of_node.iter().chain(&*of_entries).collect();

        for (id, waiter) in all {
            (waiter.name, self.need_test(), self.written.borrow().contains(id)).hash(hasher);
        }
    }
}

impl Waiter {
    fn wake_if_ready(&self) -> bool {
        // A condition that panics does so again in its own task, which answers for it.
        let is_ready = catch_unwind(AssertUnwindSafe(&*self.condition)).unwrap_or(true);

        if is_ready {
            self.waker.wake_by_ref();
        }
        is_ready
    }
}

impl Until {
    pub(crate) fn new(
        runtime: &Rc<Runtime>,
        limit: Duration,
        entry: Option<Box<dyn WatchedEntry>>,
        condition: Condition,
    ) -> Self {
        let condition = runtime.attribute(condition);
        Self { runtime: Rc::clone(runtime), condition, entry, limit: Sleep::new(runtime, limit), id: None }
    }

    fn list(&self) -> &RefCell<BTreeMap<u64, Waiter>> {
        let waiters = &self.runtime.waiters;
        if self.entry.is_some() { &waiters.of_entries } else { &waiters.of_node }
    }

    fn register(&mut self, waker: &Waker) {
        if let Some(id) = self.id {
            self.list().borrow_mut().entry(id).and_modify(|waiter| waiter.waker.clone_from(waker));
            return;
        }

        let waiters = &self.runtime.waiters;
        let id = waiters.next_id.replace(waiters.next_id() + 1);
        let (condition, name) = (Rc::clone(&self.condition), self.runtime.name_event());

        self.list().borrow_mut().insert(id, Waiter { condition, waker: waker.clone(), name });
        self.id = Some(id);
        if let Some(entry) = &self.entry {
            entry.add(id);
        }
    }

    fn deregister(&mut self) {
        let Some(id) = self.id.take() else { return };

        self.list().borrow_mut().remove(&id);
        if let Some(entry) = &self.entry {
            entry.remove(id);
            self.runtime.waiters.written.borrow_mut().remove(&id);
        }
    }
}

impl Future for Until {
    type Output = bool;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<bool> {
        let holds = (self.condition)();
        if !holds && self.limit.poll_unpin(cx).is_pending() {
            self.register(cx.waker());
            return Poll::Pending;
        }

        self.deregister();
        self.runtime.waiters.has_timed_out.set(!holds);
        self.runtime.mix(holds);
        Poll::Ready(holds)
    }
}

impl Drop for Until {
    fn drop(&mut self) {
        self.deregister();
    }
}

impl fmt::Debug for Until {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Until").finish_non_exhaustive()
    }
}
