//! The methods of `Context` that sleep, set timeouts, and run `async` handlers.

use std::{panic::AssertUnwindSafe, pin::pin, rc::Rc, thread, time::Duration};

use futures_util::FutureExt;

use super::{AnyContext, Context};
use crate::{
    base::error::Error,
    node::{
        atomic::{Stretches, Ticket},
        client::timeout,
        definition::Node,
    },
    shared_state::{
        Sleep,
        dropped::Dropped,
        tasks::{BoxFuture, HandlerTask},
    },
};

impl<N: Node> Context<N> {
    /// Waits for `time` to pass. Even a duration of zero lets other ready tasks run first, and the node may
    /// take input or crash meanwhile.
    pub fn sleep(&self, time: Duration) -> Sleep {
        Sleep::new(self.runtime(), time)
    }

    /// Runs a future with a timeout.
    ///
    /// # Errors
    /// The future's own error, or `timeout (0)` if the future has not completed in time. The future is then dropped.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use maelstrom::{Context, Node, Result};
    /// async fn transfer<N: Node>(ctx: &Context<N>) -> Result<u64> {
    ///     ctx.within(Duration::from_secs(2), async {
    ///         let ticket = ctx.lin_tso().ts().await?;
    ///         ctx.lin_kv().write("ticket", ticket).await?;
    ///         Ok(ticket)
    ///     })
    ///     .await
    /// }
    /// ```
    #[doc(alias = "with_timeout")]
    pub fn within<T>(
        &self,
        limit: Duration,
        work: impl Future<Output = Result<T, Error>>,
    ) -> impl Future<Output = Result<T, Error>> {
        let runtime = Rc::clone(self.runtime());
        async move { timeout(&runtime, limit, "not completed", pin!(work)).await }
    }

    /// Returns a context that outlives the handler. It has no request to reply to.
    ///
    /// Use it for a long-lived value that needs a context, such as an adapter through which a library writes to the node's storage.
    #[must_use]
    pub fn detached(&self) -> Self {
        Self::typed(self.any.detached())
    }

    /// Runs the body of an `async` handler, which replies through the context that it is passed. The body is polled at once, and
    /// becomes a task only if it is pending. If the backlog of waiting handlers is full, a message is refused before its body
    /// runs.
    #[doc(hidden)]
    pub fn run_async<W>(&self, name: &'static str, body: W)
    where
        W: AsyncFnOnce(&Self) -> Result<(), Error> + 'static,
    {
        // A transaction needs the node, which the caller still borrows.
        if const { N::MESSAGES.is_atomic } {
            return run_with_handle(self, name, body);
        }

        if let Some(handler) = self.admit(name, body) {
            self.any.begin(name, handler);
        }
    }

    /// Makes the future of a handler, which takes over the request, or refuses its message.
    #[inline]
    fn admit<W>(&self, name: &'static str, body: W) -> Option<BoxFuture>
    where
        W: AsyncFnOnce(&Self) -> Result<(), Error> + 'static,
    {
        if !self.any.admits(name) {
            return None;
        }

        let ctx = Self::typed(self.any.with_request_of(&self.any));
        if const { N::MESSAGES.is_atomic } {
            let (origin, message_bytes) = (Ticket::current(), self.any.message_bytes());
            ctx.any.set_repeatable(true);

            return Some(Box::pin(async move {
                let result = Stretches::run(&ctx.any, origin, message_bytes, Box::pin(body(&ctx))).await;
                ctx.any.finish_async(name, result);
            }));
        }

        Some(Box::pin(async move {
            let result = AssertUnwindSafe(body(&ctx)).catch_unwind().await;
            ctx.any.finish_async(name, result);
        }))
    }
}

impl AnyContext {
    /// Returns whether the backlog has capacity for one more waiting handler. If not, it refuses the message.
    fn admits(&self, name: &str) -> bool {
        if let Some(collector) = self.collector() {
            collector.is_async.set(true);
        }

        let runtime = self.runtime();
        if self.message_bytes().is_none_or(|bytes| runtime.input.backlog.has_capacity(bytes)) {
            return true;
        }

        let error = runtime.input.backlog.refusal("in `async` handlers");
        runtime.report_refused(name, &self.sender, error.text());
        self.send_error(&error);
        false
    }

    /// Polls a handler, and makes it a task if it is pending.
    fn begin(&self, name: &'static str, handler: BoxFuture) {
        let mut handler = self.runtime().adopt(handler);
        if (&mut handler).now_or_never().is_none() {
            self.runtime().tasks.spawned.borrow_mut().push(self.task(name, handler));
        }
    }

    fn begin_later(&self, name: &'static str, handler: BoxFuture) {
        let handler = self.runtime().adopt(handler);
        self.runtime().tasks.unbegun.borrow_mut().push_back(self.task(name, handler));
    }

    fn finish_async(&self, name: &str, result: thread::Result<Result<(), Error>>) {
        if let (Some(collector), Ok(result)) = (self.collector(), &result) {
            let handler = match self.message_bytes() {
                None if self.is_of_part() => self.path_of_event(name),
                _ => format!("{}{name}", self.shared.prefix),
            };
            collector.note_result(&handler, result, self.request.get().is_some());
            if self.message_bytes().is_none() {
                collector.note_last_attempt(&handler, result);
            }
        }

        match result {
            _ if self.is_of_message => {
                self.finish(result, &|| format!("handling `{name}` from {}", self.sender));
            }
            Ok(Err(error)) => self.runtime().report_dropped(Dropped::Error {
                doing: self.handling_event(name),
                error: error.after_request().to_string(),
            }),
            _ => self.finish(result, &|| self.handling_event(name)),
        }
    }

    /// Describes the work of a timer or an event, which has no sender.
    fn handling_event(&self, method: &str) -> String {
        format!("handling `{}`", self.path_of_event(method))
    }

    /// Returns the name of a timer's or an event's method, prefixed with the path of its part, as in `election.time_out`.
    fn path_of_event(&self, method: &str) -> String {
        if self.is_of_part() {
            format!("{}.{method}", self.part_path().replace('/', "."))
        } else {
            method.to_owned()
        }
    }

    fn task(&self, name: &'static str, handler: BoxFuture) -> HandlerTask {
        HandlerTask::new(self.runtime(), name, handler).holding(self.message_bytes())
    }

    /// Returns the length of the message that is being handled. Timers and events have none.
    fn message_bytes(&self) -> Option<usize> {
        let runtime = self.runtime();
        runtime.input.line.get().map(|_| runtime.input.bytes.get())
    }
}

/// Like [`Context::run_async`], for a handler that takes a [`Handle`](super::Handle). The caller borrows the node, so the engine polls the
/// body as soon as that has returned.
pub fn run_with_handle<N: Node, W>(ctx: &Context<N>, name: &'static str, body: W)
where
    W: AsyncFnOnce(&Context<N>) -> Result<(), Error> + 'static,
{
    if let Some(handler) = ctx.admit(name, body) {
        ctx.any.begin_later(name, handler);
    }
}
