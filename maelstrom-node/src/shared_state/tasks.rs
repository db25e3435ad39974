//! The queue of tasks that handlers pass to the engine's executor, and the limits on polling them.

use std::{
    cell::{Cell, RefCell},
    collections::VecDeque,
    future::poll_fn,
    panic::{AssertUnwindSafe, catch_unwind},
    pin::{Pin, pin},
    rc::Rc,
    task::{Context, Poll},
    time::Duration,
};

use futures_util::FutureExt;

use super::{
    Runtime, Sleep, embedded::Embedded, log::RanHandler, observed::rules::Handling, supervision::Activity,
};
use crate::base::error::{Error, Result};

/// After this number of polls in one step, no further round of the executor begins. If tasks are still ready then, the next
/// deadline is now, so that tasks that always wake themselves or each other do not block input.
pub(crate) const MAX_POLLS_PER_STEP: usize = 1_000;

pub(crate) type BoxFuture<T = ()> = Pin<Box<dyn Future<Output = T>>>;

#[derive(Default)]
pub(crate) struct Tasks {
    /// New tasks for the engine's next step.
    pub(crate) spawned: RefCell<Vec<HandlerTask>>,
    /// The queue of handlers that take a handle, and that begin once the node is no longer borrowed. It holds more than one only
    /// after a batch of messages.
    pub(crate) unbegun: RefCell<VecDeque<HandlerTask>>,
    /// The number of polls of tasks in this step.
    pub(crate) polls: Cell<usize>,
    /// The outcome with which a task wants to stop the node.
    pub(crate) halt: Cell<Option<Result<()>>>,
    /// When the grace period ends, once the input has ended.
    pub(crate) shutdown_deadline: Cell<Option<Duration>>,
    pub(crate) embedded: Option<&'static Embedded>,
    /// Whether the node is a replicated member, whose tasks are not the user's.
    pub(crate) are_of_wrapper: Cell<bool>,
}

impl Runtime {
    /// Stops the node after this round of the executor.
    pub(crate) fn halt(&self, outcome: Result<()>) {
        self.tasks.halt.set(Some(outcome));
        self.use_up_polls();
    }

    /// Makes this round of the executor the last one of the step.
    pub(crate) fn use_up_polls(&self) {
        self.tasks.polls.set(MAX_POLLS_PER_STEP);
    }

    /// Prepares the future of a handler or a task for its first poll.
    #[inline]
    pub(crate) fn adopt(&self, future: BoxFuture) -> BoxFuture {
        match self.tasks.embedded {
            Some(embedded) => (embedded.adopt)(future),
            None => future,
        }
    }

    /// Returns the message whose handler the engine has just called, if any.
    pub(crate) fn handling(&self) -> Option<Handling> {
        let line = self.input.line.get()?;
        let (spawned, unbegun) = (self.tasks.spawned.borrow(), self.tasks.unbegun.borrow());
        let is_pending = spawned.iter().chain(&*unbegun).any(|task| task.own_line() == Some(line));

        Some(Handling { line, is_pending })
    }

    pub(crate) fn count_poll(&self) {
        self.tasks.polls.set(self.tasks.polls.get() + 1);
    }

    pub(crate) fn clear_tasks(&self) {
        // Not dropped while borrowed: a task may spawn, sleep or call in its `Drop`.
        drop(self.tasks.spawned.take());
        drop(self.tasks.unbegun.take());
        self.sleepers.clear();
        self.calls.clear();
    }

    /// Awaits one `#[shutdown]`, and drops it when the grace period ends, so that the next still gets to run.
    pub(crate) async fn within_grace_period(
        self: Rc<Self>,
        hook: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let mut hook = pin!(hook);
        let mut timer = None;

        poll_fn(|cx| match hook.as_mut().poll(cx) {
            Poll::Ready(result) => Poll::Ready(result),
            Poll::Pending if self.grace_left().is_zero() => Poll::Ready(shutdown_timed_out()),
            Poll::Pending => {
                let timer = timer.get_or_insert_with(|| Sleep::new(&self, self.grace_left()));
                timer.poll_unpin(cx).map(|()| shutdown_timed_out())
            }
        })
        .await
    }

    pub(crate) fn grace_left(&self) -> Duration {
        self.tasks.shutdown_deadline.get().unwrap_or(Duration::MAX).saturating_sub(self.now())
    }
}

pub(crate) fn shutdown_timed_out() -> Result<()> {
    Err(Error::timeout("`#[shutdown]` did not return within 1s"))
}

/// The task of a pending `async` handler. It calls the driver's observer after each poll, and reports a panic while the handler is
/// dropped, which would end the process.
pub(crate) struct HandlerTask {
    runtime: Rc<Runtime>,
    name: &'static str,
    /// The number of the input line whose handling this task belongs to.
    line: Option<u64>,
    activity: Option<Activity>,
    /// The length of the message that this task counts towards the node's backlog.
    message_bytes: Option<usize>,
    future: Option<BoxFuture>,
}

impl HandlerTask {
    pub(crate) fn new(runtime: &Rc<Runtime>, name: &'static str, future: BoxFuture) -> Self {
        let line = runtime.input.line.get();
        let activity = runtime.supervision.current();

        Self { runtime: Rc::clone(runtime), name, line, activity, message_bytes: None, future: Some(future) }
    }

    /// Counts the handler's message, if it has one, towards the node's backlog until the task ends.
    pub(crate) fn holding(mut self, message_bytes: Option<usize>) -> Self {
        if let Some(bytes) = message_bytes {
            self.runtime.input.backlog.add(bytes);
        }

        self.message_bytes = message_bytes;
        self
    }

    /// Returns the number of the task's input line if the task is that message's handler. Returns `None` for a task that the
    /// handler has spawned.
    pub(crate) fn own_line(&self) -> Option<u64> {
        self.message_bytes.and(self.line)
    }
}

impl Future for HandlerTask {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.runtime.count_poll();
        let previous = self.runtime.input.line.replace(self.line);
        let Self { runtime, activity, future, .. } = &mut *self;
        let poll = runtime.supervision.resume(activity.as_ref(), || {
            future.as_mut().map_or(Poll::Ready(()), |future| future.as_mut().poll(cx))
        });
        self.runtime.handler_returned(RanHandler::Named(self.name));
        if let Some(observer) = self.runtime.observed.after_poll.get() {
            let handling = self.own_line().map(|line| Handling { line, is_pending: poll.is_pending() });
            observer(self.name, handling);
        }
        self.runtime.input.line.set(previous);
        poll
    }
}

impl Drop for HandlerTask {
    fn drop(&mut self) {
        if let Some(bytes) = self.message_bytes {
            self.runtime.input.backlog.remove(bytes);
        }

        let future = self.future.take();
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| drop(future))) {
            self.runtime.report_panic(&format!("dropping the pending handler `{}`", self.name), panic);
        }
    }
}
