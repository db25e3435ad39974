//! Tasks of `ctx.spawn`, and [`Task`], which awaits or cancels one.

use std::{
    any::Any,
    cell::RefCell,
    fmt, mem,
    panic::{AssertUnwindSafe, Location},
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, Waker},
};

use futures_util::{
    FutureExt,
    future::{AbortHandle, Abortable, Aborted},
};

use crate::{
    base::error::{Error, Result},
    shared_state::{Runtime, observed::fingerprint::KeptValue, output::Failure, tasks::HandlerTask},
};

/// The name of a replicated member's own tasks, which the user has not spawned. It begins like the member's own messages.
const WRAPPER_TASK: &str = "$replicated.task";

/// A handle to a task started by [`Context::spawn`](crate::Context::spawn). Dropping the handle does not
/// cancel the task.
///
/// Awaiting the handle yields the task's result. If the task has panicked or was cancelled, it yields error
/// 13, since the task may have done part of its work.
///
/// ```
/// # use maelstrom::{Context, Node, Result};
/// async fn sum<N: Node<State = N>>(ctx: &Context<N>) -> Result<u64> {
///     let first = ctx.spawn(async |_, ctx| ctx.lin_kv().read_or("a", 0).await);
///     let second: u64 = ctx.lin_kv().read_or("b", 0).await?;
///
///     Ok(first.await? + second)
/// }
/// ```
pub struct Task<T = ()> {
    runtime: Rc<Runtime>,
    /// A hash that distinguishes this task from others, for fingerprints.
    origin: u64,
    progress: Rc<RefCell<Progress<T>>>,
    abort: AbortHandle,
}

/// The place in the source at which a task was spawned.
///
/// Only the log shows it. The error of a task may become a reply or a part of the node's state, and neither may change when a line moves.
#[derive(Clone, Copy, Debug)]
pub struct SpawnSite(&'static Location<'static>);

enum Progress<T> {
    Running { waiter: Option<Waker> },
    Ended { result: Result<T>, kept: Option<KeptValue> },
    Awaited,
}

impl<T: 'static> Task<T> {
    pub(crate) fn spawn(
        runtime: Rc<Runtime>,
        site: SpawnSite,
        work: impl Future<Output = Result<T>> + 'static,
    ) -> Self {
        let origin = runtime.name_event();
        let progress = Rc::new(RefCell::new(Progress::Running { waiter: None }));
        let (abort, registration) = AbortHandle::new_pair();
        let task = Self { runtime: Rc::clone(&runtime), origin, progress: Rc::clone(&progress), abort };

        queue(&task.runtime, async move {
            // The block also drops cancelled work, whose locals may panic then.
            let work = async { Abortable::new(work, registration).await };
            let ended = AssertUnwindSafe(work).catch_unwind().await;

            let waiter = progress.borrow_mut().take_waiter();
            let result = match ended {
                Ok(Ok(result)) if waiter.is_some() => result,
                Ok(Ok(result)) => result.inspect_err(|error| site.log_error(&runtime, error)),
                Ok(Err(Aborted)) => Err(Error::crash("the task was cancelled")),
                Err(panic) => Err(site.report_panic(&runtime, panic)),
            };

            // `Ok(())` says nothing of how the task went, so states need not differ by it.
            let has_content = result.is_err() || size_of::<T>() > 0;
            let fingerprints = runtime.fingerprints().filter(|_| has_content);
            let kept = fingerprints.map(|fingerprints| fingerprints.keep(origin));

            progress.replace(Progress::Ended { result, kept });
            waiter.into_iter().for_each(Waker::wake);
        });
        task
    }
}

impl<T> Task<T> {
    /// Cancels the task at its current `.await`, unless it has already ended. The task runs no further, and
    /// its locals are dropped once the current handler has returned or is suspended.
    pub fn cancel(&self) {
        // What this does depends on how far the task is.
        self.runtime.mix("cancel");

        // A task that has not been polled yet has no waker, whose wake would count.
        if !self.abort.is_aborted() && matches!(*self.progress.borrow(), Progress::Running { .. }) {
            self.runtime.note_effect();
        }

        let abort = self.abort.clone();
        self.runtime.on_commit(move |_| abort.abort());
    }

    /// Returns whether the task has ended.
    pub fn is_finished(&self) -> bool {
        let is_finished = !matches!(*self.progress.borrow(), Progress::Running { .. });

        self.runtime.mix(is_finished);
        is_finished
    }
}

impl<T> Progress<T> {
    fn take_waiter(&mut self) -> Option<Waker> {
        match self {
            Self::Running { waiter } => waiter.take(),
            Self::Ended { .. } | Self::Awaited => None,
        }
    }
}

impl<T> Future for Task<T> {
    type Output = Result<T>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<T>> {
        let mut progress = self.progress.borrow_mut();

        match mem::replace(&mut *progress, Progress::Awaited) {
            Progress::Running { .. } => {
                *progress = Progress::Running { waiter: Some(cx.waker().clone()) };
                Poll::Pending
            }
            Progress::Ended { result, kept } => {
                self.runtime.mix(kept.map(|kept| kept.name));
                Poll::Ready(result)
            }
            Progress::Awaited => panic!("a `Task` was awaited again after it had yielded its result"),
        }
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        // From now on, an error is logged.
        self.progress.borrow_mut().take_waiter();
    }
}

impl<T> fmt::Debug for Task<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The flag `-` is for fingerprints, which have to know which task or result it stands for.
        match (&*self.progress.borrow(), f.sign_minus()) {
            (Progress::Running { .. }, true) => write!(f, "Task({})", self.origin),
            (Progress::Ended { kept: Some(_), .. }, true) => write!(f, "Task({}, finished)", self.origin),
            (Progress::Running { .. }, false) => f.write_str("Task(running)"),
            (Progress::Ended { .. }, _) => f.write_str("Task(finished)"),
            (Progress::Awaited, _) => f.write_str("Task(awaited)"),
        }
    }
}

impl SpawnSite {
    #[track_caller]
    pub(crate) fn caller() -> Self {
        Self(Location::caller())
    }

    pub(crate) fn log_error(self, runtime: &Runtime, error: &Error) {
        runtime.log(format_args!("a spawned task failed: {} (spawned at {})", error.after_request(), self.0));
    }

    pub(crate) fn report_panic(self, runtime: &Runtime, panic: Box<dyn Any + Send>) -> Error {
        runtime.report_with_note(
            Failure::of_panic("running a spawned task", panic),
            &format_args!(" (spawned at {})", self.0),
        )
    }
}

/// Queues a task for the executor.
pub(crate) fn queue(runtime: &Rc<Runtime>, task: impl Future<Output = ()> + 'static) {
    let name = if runtime.tasks.are_of_wrapper.get() { WRAPPER_TASK } else { "ctx.spawn" };
    let task = HandlerTask::new(runtime, name, runtime.adopt(Box::pin(task)));
    runtime.tasks.spawned.borrow_mut().push(task);
}
