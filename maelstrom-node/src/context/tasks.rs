//! Waiting, and running `async` handlers.

use std::{panic::AssertUnwindSafe, pin::pin, rc::Rc, time::Duration};

use futures_util::FutureExt;

use super::Context;
use crate::{
    client::timeout,
    error::Error,
    node::Node,
    task::{BoxFuture, HandlerTask, Sleep},
};

/// An `async` handler that has not been polled.
struct Admitted {
    task: BoxFuture,
    /// The length of its message, if it has one.
    message_bytes: Option<usize>,
}

impl<N: Node> Context<N> {
    /// Waits for `time` to pass. Even a time of zero lets other ready tasks run first.
    pub fn sleep(&self, time: Duration) -> Sleep {
        Sleep::new(self.runtime(), time)
    }

    /// Limits the time of a future.
    ///
    /// # Errors
    /// That of the future, or error 0 if it has not completed by then. It is dropped in that case.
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
    /// It is for a value in the node that needs a context of its own, such as the storage that a library owns.
    #[must_use]
    pub fn detached(&self) -> Self {
        Self::new(&self.shared, self.sender.clone(), None)
    }

    /// Runs the body of an `async` handler, which replies through the context that it is passed. It is polled at once,
    /// and becomes a task only if it is pending. A message is refused before that if it could not wait.
    #[doc(hidden)]
    pub fn run_async<W>(&self, name: &'static str, body: W)
    where
        W: AsyncFnOnce(&Self) -> Result<(), Error> + 'static,
    {
        let Some(Admitted { mut task, message_bytes }) = self.admit(name, body) else { return };

        if (&mut task).now_or_never().is_none() {
            let task = HandlerTask::new(self.runtime(), name, task).holding(message_bytes);
            self.runtime().spawned.borrow_mut().push(task);
        }
    }

    /// Makes the future of a handler, which takes over the request, or refuses its message.
    #[inline]
    fn admit<W>(&self, name: &'static str, body: W) -> Option<Admitted>
    where
        W: AsyncFnOnce(&Self) -> Result<(), Error> + 'static,
    {
        let runtime = self.runtime();
        // Timers and events have no message.
        let message_bytes = runtime.handled.get().map(|_| runtime.handled_bytes.get());
        if message_bytes.is_some_and(|bytes| !runtime.backlog.has_room(bytes)) {
            self.refuse(name);
            return None;
        }

        let ctx = Self::new(&self.shared, self.sender.clone(), self.request.take());
        let task = Box::pin(async move {
            let result = AssertUnwindSafe(body(&ctx)).catch_unwind().await;
            ctx.finish(result, &|| format!("handling `{name}` from {}", ctx.sender));
        });
        Some(Admitted { task, message_bytes })
    }

    #[cold]
    fn refuse(&self, name: &str) {
        let error = self.runtime().backlog.refusal("in `async` handlers");

        self.runtime().warn(format_args!("refused `{name}` from {}: {}", self.sender, error.text()));
        self.send_reply(&error);
    }
}

/// Like [`Context::run_async`], for a handler that takes a [`Handle`](super::Handle). The caller borrows the node, so the engine polls the
/// body as soon as that has returned.
pub fn run_with_handle<N: Node, W>(ctx: &Context<N>, name: &'static str, body: W)
where
    W: AsyncFnOnce(&Context<N>) -> Result<(), Error> + 'static,
{
    let Some(Admitted { task, message_bytes }) = ctx.admit(name, body) else { return };

    let task = HandlerTask::new(ctx.runtime(), name, task).holding(message_bytes);
    ctx.runtime().unbegun.borrow_mut().push_back(task);
}
