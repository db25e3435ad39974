//! Transactions for the `async` code of an atomic node. Each *stretch* of code, from one suspending `.await`
//! to the next, is one transaction.
//!
//! Once a stretch has had an effect, an `Err` undoes nothing, since the last changes may be the refund for
//! the first. The caller then gets an indefinite error. A read-only call does not count as an effect, and
//! neither does a request that the host could not deliver.

use std::{
    cell::Cell,
    future::poll_fn,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    rc::Rc,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::{Context, Poll, Wake, Waker},
};

use futures_util::future::LocalBoxFuture;

use super::{
    Access, Ticket,
    transaction::{Committed, Outcome, Transaction},
};
use crate::{
    base::error::{Error, Result},
    node::context::AnyContext,
};

type Work<'w> = LocalBoxFuture<'w, Result<()>>;

pub(crate) struct Stretches<'w> {
    ctx: &'w AnyContext,
    /// The handler's or task's future. `None` once it has ended.
    work: Option<Work<'w>>,
    /// The number of requests that were sent in committed transactions and are not read-only. `undelivered_writes` counts how
    /// many of them have reached no node.
    sent_writes: usize,
    undelivered_writes: Rc<Cell<usize>>,
    has_other_effect: bool,
    /// The length of the handler's message. Events and tasks have none.
    message_bytes: Option<usize>,
    /// Whether the message counts as one that waits for a condition.
    is_waiter: bool,
    waker: Option<Arc<TicketWaker>>,
}

/// A handler's waker that records the ticket of the transaction which wakes it, for example through a channel.
struct TicketWaker {
    task: Waker,
    ticket: Mutex<Option<Ticket>>,
}

impl<'w> Stretches<'w> {
    /// Runs a handler or a task, unless the transaction that has started it, its `origin`, was undone.
    pub(crate) async fn run(
        ctx: &'w AnyContext,
        origin: Option<Ticket>,
        message_bytes: Option<usize>,
        work: Work<'w>,
    ) -> Outcome {
        let mut this = Self {
            ctx,
            work: Some(work),
            sent_writes: 0,
            undelivered_writes: Rc::default(),
            has_other_effect: false,
            message_bytes,
            is_waiter: false,
            waker: None,
        };

        if origin.is_some_and(|origin| origin.is_undone()) {
            let error = Error::crash("the handler that has started it was undone");
            this.drop_work(Err(error.clone()));
            return Ok(Err(error));
        }

        let result = poll_fn(|cx| this.poll(cx.waker())).await?;
        Ok(result.map_err(|error| this.error_for_caller(error)))
    }

    fn poll(&mut self, task: &Waker) -> Poll<Outcome> {
        let runtime = self.ctx.runtime();
        if runtime.is_step_full() {
            runtime.use_up_polls();
            task.wake_by_ref();
            return Poll::Pending;
        }

        let waker = match self.waker_for(task) {
            Ok(waker) => waker,
            Err(error) => return Poll::Ready(Ok(Err(error))),
        };

        let mut polled = Poll::Pending;
        runtime.transactions.undelivered_writes.replace(Some(Rc::clone(&self.undelivered_writes)));
        let outcome = transact(self.ctx, &mut || self.run_stretch(&waker).map(|poll| polled = poll));
        runtime.transactions.undelivered_writes.take();

        match outcome.expect("tasks are polled while the node is lent") {
            Ok(Ok(committed)) => {
                self.count(&committed);
                polled.map(Ok)
            }
            failed => {
                self.drop_work(Err(Error::crash("its last stretch has failed")));
                Poll::Ready(failed.map(|result| result.map(drop)))
            }
        }
    }

    fn count(&mut self, committed: &Committed) {
        self.sent_writes += committed.sent_writes;
        self.has_other_effect |= committed.has_other_effect;

        if committed.has_other_effect || committed.sent_writes > 0 {
            self.ctx.set_repeatable(false);
        }
    }

    fn has_effect(&self) -> bool {
        self.has_other_effect || self.sent_writes > self.undelivered_writes.get()
    }

    /// Polls the work once, as one transaction. Returns an error if the transaction has to be rolled back.
    fn run_stretch(&mut self, waker: &Waker) -> Result<Poll<Result<()>>> {
        let waiters = &self.ctx.runtime().waiters;
        let next_waiter = waiters.next_id();
        let mut work = self.work.take().expect("it is not polled after its end");

        match work.as_mut().poll(&mut Context::from_waker(waker)) {
            Poll::Ready(Err(error)) if !self.has_effect() => Err(error),
            Poll::Ready(result) => Ok(Poll::Ready(result)),
            Poll::Pending => {
                let begins_to_wait = !self.is_waiter && waiters.next_id() > next_waiter;
                if let Some(bytes) = self.message_bytes.filter(|_| begins_to_wait) {
                    waiters.messages.add_waiter(bytes)?;
                    self.is_waiter = true;
                }

                self.work = Some(work);
                Ok(Poll::Pending)
            }
        }
    }

    /// Returns the waker with which to poll the work. For a message's handler, that waker records which transaction wakes it.
    /// Fails if the last wake came from a transaction that was rolled back, since what that transaction sent through a channel
    /// can't be taken back.
    fn waker_for(&mut self, task: &Waker) -> Result<Waker> {
        // A task in the background must outlive any request, and nobody would start it again.
        if self.message_bytes.is_none() {
            return Ok(task.clone());
        }

        let ticket = self.waker.as_ref().and_then(|waker| waker.ticket().take());
        if ticket.is_some_and(|ticket| ticket.is_undone()) {
            return Err(Error::crash(
                "the handler that has woken this one was undone: wait with `until` in place of a channel",
            ));
        }

        // The first poll does not come from the executor.
        self.waker.take_if(|waker| !waker.task.will_wake(task));
        let new = || Arc::new(TicketWaker { task: task.clone(), ticket: Mutex::default() });
        Ok(Arc::clone(self.waker.get_or_insert_with(new)).into())
    }

    fn error_for_caller(&self, error: Error) -> Error {
        if self.has_effect() && self.message_bytes.is_some() && error.is_definite() {
            return Error::crash(format_args!(
                "the handler has stored or sent something before an `.await`, and then failed with {error}"
            ));
        }
        error
    }

    /// Drops the unfinished future. That happens within a transaction, which ends with `result`, since the destructors of the
    /// future's locals may use the node.
    fn drop_work(&mut self, result: Result<()>) {
        if self.work.is_none() {
            return;
        }

        let runtime = self.ctx.runtime();
        let outcome = transact(self.ctx, &mut || {
            self.work = None;
            result.clone()
        });

        match outcome {
            Some(Ok(Ok(committed))) => self.count(&committed),
            Some(Err(panic)) => drop(runtime.report_panic("dropping a pending handler or task", panic)),
            Some(Ok(_)) | None => {}
        }
    }

    /// Runs a task of `ctx.spawn` in an atomic node, with one transaction for each poll.
    pub(crate) fn of_task<T>(
        ctx: AnyContext,
        work: impl Future<Output = Result<T>>,
    ) -> impl Future<Output = Result<T>> {
        let origin = Ticket::current();

        async move {
            let mut value = None;
            let work = Box::pin(async { work.await.map(|returned| value = Some(returned)) });

            Stretches::run(&ctx, origin, None, work).await.unwrap_or_else(|panic| resume_unwind(panic))?;
            Ok(value.expect("the work has succeeded"))
        }
    }
}

impl Drop for Stretches<'_> {
    fn drop(&mut self) {
        self.drop_work(Ok(()));

        if let Some(bytes) = self.message_bytes.filter(|_| self.is_waiter) {
            self.ctx.runtime().waiters.messages.remove(bytes);
        }
    }
}

impl TicketWaker {
    fn ticket(&self) -> MutexGuard<'_, Option<Ticket>> {
        self.ticket.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Wake for TicketWaker {
    fn wake(self: Arc<Self>) {
        if let Some(ticket) = Ticket::of_wake() {
            let mut kept = self.ticket();
            *kept = kept.take().filter(Ticket::is_undone).or(Some(ticket));
        }
        self.task.wake_by_ref();
    }
}

/// Runs code that reaches the node through its handle. Returns `None`, without running it, if the node is gone.
fn transact(ctx: &AnyContext, code: &mut dyn FnMut() -> Result<()>) -> Option<Outcome<Committed>> {
    let shared = ctx.whole().root.upgrade().filter(|_| !ctx.runtime().store.has_discarded())?;

    let transaction = shared.place.with_lent(|node| Transaction::begin(&shared, node, Access::Async))?;
    let outcome = catch_unwind(AssertUnwindSafe(code));
    shared.place.with_lent(|node| transaction.end(node, outcome))
}
