//! Tasks of `async` handlers, and the engine's executor: it polls them on the engine's thread, first in, first out.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    pin::Pin,
    rc::Rc,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, Wake},
    thread::{self, ThreadId},
};

use futures_util::{StreamExt, future::Either, stream::FuturesUnordered};

use super::wakes::Counted;
use crate::engine::{Runtime, Waker};

pub(crate) type BoxFuture<T = ()> = Pin<Box<dyn Future<Output = T>>>;

/// The task of a handler: itself, or within one that observes it for fingerprints.
type AnyTask = Either<HandlerTask, BoxFuture>;

thread_local! {
    /// `thread::current` changes a reference count, atomically.
    static THREAD_ID: ThreadId = thread::current().id();
}

/// The tasks of one node. Dropping it drops them.
pub(crate) struct Executor {
    pub(crate) tasks: FuturesUnordered<Counted<AnyTask>>,
    ready: Arc<Ready>,
    /// `ready`, as a waker.
    waker: std::task::Waker,
}

/// Whether a task is ready to be polled.
struct Ready {
    is_set: AtomicBool,
    host: Waker,
    /// The engine's thread.
    home: ThreadId,
}

impl Wake for Ready {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.is_set.store(true, Ordering::Release);
        // Woken by another thread, which the host does not know about.
        if THREAD_ID.with(|id| *id != self.home) {
            (self.host)();
        }
    }
}

impl Executor {
    pub(crate) fn new(host: Waker) -> Self {
        let ready = Ready { is_set: AtomicBool::new(false), host, home: thread::current().id() };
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
        for task in runtime.spawned.borrow_mut().drain(..) {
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

/// The task of a pending `async` handler. It calls the host's observer after each poll, and reports a panic while the handler is
/// dropped, which would end the process.
pub(crate) struct HandlerTask {
    runtime: Rc<Runtime>,
    name: &'static str,
    /// The number of the input line whose handling it belongs to.
    line: Option<u64>,
    /// The length of the message that it keeps in the node's backlog.
    message_bytes: Option<usize>,
    future: Option<BoxFuture>,
}

impl HandlerTask {
    pub(crate) fn new(runtime: &Rc<Runtime>, name: &'static str, future: BoxFuture) -> Self {
        let line = runtime.handled.get();
        Self { runtime: Rc::clone(runtime), name, line, message_bytes: None, future: Some(future) }
    }

    /// Counts the handler's message, if it has one, as waiting until the task ends.
    pub(crate) fn holding(mut self, message_bytes: Option<usize>) -> Self {
        if let Some(bytes) = message_bytes {
            self.runtime.backlog.add(bytes);
        }

        self.message_bytes = message_bytes;
        self
    }
}

impl Future for HandlerTask {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.runtime.count_poll();
        let previous = self.runtime.handled.replace(self.line);
        let poll = self.future.as_mut().map_or(Poll::Ready(()), |future| future.as_mut().poll(cx));
        self.runtime.handler_returned(format_args!("`{}`", self.name));
        self.runtime.handled.set(previous);
        poll
    }
}

impl Drop for HandlerTask {
    fn drop(&mut self) {
        if let Some(bytes) = self.message_bytes {
            self.runtime.backlog.remove(bytes);
        }

        let future = self.future.take();
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| drop(future))) {
            self.runtime.report_panic(&format!("dropping the pending handler `{}`", self.name), panic);
        }
    }
}
