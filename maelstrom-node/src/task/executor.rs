//! The engine's executor, which polls tasks on the engine's thread, first in, first out.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, Wake},
    thread::{self, ThreadId},
};

use futures_util::{StreamExt, future::Either, stream::FuturesUnordered};

use super::wakes::Counted;
use crate::shared_state::{
    Runtime, Waker,
    tasks::{BoxFuture, HandlerTask},
};

/// A task of the executor: either a handler's task itself, or a wrapper that observes that task for the model checker's
/// fingerprints.
type AnyTask = Either<HandlerTask, BoxFuture>;

pub(crate) type PendingTask = Counted<AnyTask>;

thread_local! {
    /// This thread's id, cached because `thread::current` does an atomic update of a reference count.
    static THREAD_ID: ThreadId = thread::current().id();
}

/// The tasks of one node. Dropping it drops them.
pub(crate) struct Executor {
    pub(crate) tasks: FuturesUnordered<PendingTask>,
    ready: Arc<Ready>,
    /// `ready`, as a waker.
    waker: std::task::Waker,
}

/// Whether a task is ready to be polled.
struct Ready {
    is_set: AtomicBool,
    driver: Waker,
    /// The engine's thread.
    home: ThreadId,
}

impl Wake for Ready {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.is_set.store(true, Ordering::Release);
        // Woken by another thread, which the driver does not know about.
        if THREAD_ID.with(|id| *id != self.home) {
            (self.driver)();
        }
    }
}

impl Executor {
    pub(crate) fn new(driver: Waker) -> Self {
        let ready = Ready { is_set: AtomicBool::new(false), driver, home: thread::current().id() };
        let ready = Arc::new(ready);
        Self { tasks: FuturesUnordered::new(), waker: Arc::clone(&ready).into(), ready }
    }

    /// Adds a task, which is polled in its turn.
    pub(crate) fn spawn(&mut self, task: AnyTask) {
        self.tasks.push(Counted::new(task));
        self.ready.is_set.store(true, Ordering::Release);
    }

    /// Adds the tasks that contexts have queued.
    pub(crate) fn take_spawned(&mut self, runtime: &Runtime) {
        let mut spawned = runtime.tasks.spawned.borrow_mut();
        // Draining an empty list takes 40 instructions, twice for each reply.
        if spawned.is_empty() {
            return;
        }

        for task in spawned.drain(..) {
            let task = match runtime.fingerprints() {
                Some(fingerprints) => Either::Right(fingerprints.observe(Box::pin(task))),
                None => Either::Left(task),
            };
            self.spawn(task);
        }
    }

    /// Polls ready tasks, in a round that ends even if they wake themselves. Returns false if there were none.
    pub(crate) fn run(&mut self) -> bool {
        if !self.is_woken() || !self.ready.is_set.swap(false, Ordering::Acquire) {
            return false;
        }
        let mut context = Context::from_waker(&self.waker);
        while let Poll::Ready(Some(())) = self.tasks.poll_next_unpin(&mut context) {}
        true
    }

    #[inline]
    pub(crate) fn is_ready(&self) -> bool {
        self.is_woken() && !self.tasks.is_empty()
    }

    /// Returns whether [`run`](Self::run) would begin a round.
    #[inline]
    pub(crate) fn is_woken(&self) -> bool {
        self.ready.is_set.load(Ordering::Acquire)
    }
}
