//! Waiting, and tasks.

use std::{
    panic::AssertUnwindSafe,
    pin::pin,
    rc::{Rc, Weak},
    time::Duration,
};

use futures_util::FutureExt;

use super::Context;
use crate::{
    client::timeout,
    error::Error,
    node::Node,
    task::{BoxFuture, HandlerTask, Sleep},
};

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
        let runtime = self.runtime();
        // Timers and events have no message.
        let message_bytes = runtime.handled.get().map(|_| runtime.handled_bytes.get());
        if message_bytes.is_some_and(|bytes| !runtime.backlog.has_room(bytes)) {
            return self.refuse(name);
        }

        let ctx = Self::new(&self.shared, self.sender.clone(), self.request.take());
        let mut task: BoxFuture = Box::pin(async move {
            let result = AssertUnwindSafe(body(&ctx)).catch_unwind().await;
            ctx.finish(result, &|| format!("handling `{name}` from {}", ctx.sender));
        });
        if (&mut task).now_or_never().is_none() {
            let task = HandlerTask::new(runtime, name, task).holding(message_bytes);
            runtime.spawned.borrow_mut().push(task);
        }
    }

    #[cold]
    fn refuse(&self, name: &str) {
        let error = self.runtime().backlog.refusal("in `async` handlers");

        self.runtime().warn(format_args!("refused `{name}` from {}: {}", self.sender, error.text()));
        self.send_reply(&error);
    }
}

impl<N: Node<State = Rc<N>>> Context<N> {
    /// Starts a task that runs independently of the handler, until it completes or the node ends. It gets the node's
    /// state and a context. An error is logged. Available in nodes with `async` handlers.
    ///
    /// ```
    /// use std::{cell::Cell, time::Duration};
    /// use maelstrom::{Context, testing::{TestNode, json}};
    ///
    /// #[derive(Default)]
    /// struct Countdown { left: Cell<u64> }
    ///
    /// #[maelstrom::node]
    /// impl Countdown {
    ///     /// Replies at once, while the countdown goes on.
    ///     #[rpc]
    ///     async fn start(&self, ctx: &Context<Self>, from: u64) {
    ///         self.left.set(from);
    ///         ctx.spawn(async |node, ctx| {
    ///             while node.left.get() > 0 {
    ///                 ctx.sleep(Duration::from_secs(1)).await;
    ///                 node.left.set(node.left.get() - 1);
    ///             }
    ///             Ok(())
    ///         });
    ///     }
    /// }
    ///
    /// let mut node = TestNode::<Countdown>::new("n1", ["n1"]);
    /// node.request(json!({"type": "start", "from": 3})).unwrap();
    /// node.advance(Duration::from_secs(2));
    /// assert_eq!(node.state().left.get(), 1);
    /// ```
    #[expect(clippy::missing_panics_doc, reason = "the engine runs tasks only while the node exists")]
    pub fn spawn<W>(&self, work: W)
    where
        W: AsyncFnOnce(Rc<N>, Self) -> Result<(), Error> + 'static,
    {
        let (ctx, runtime) = (self.detached(), Rc::clone(self.runtime()));
        let task = async move {
            let node = ctx
                .shared
                .state
                .borrow()
                .as_ref()
                .and_then(Weak::upgrade)
                .expect("tasks run while the node exists");
            match AssertUnwindSafe(work(node, ctx)).catch_unwind().await {
                Ok(Ok(())) => {}
                Ok(Err(error)) => runtime.log(format_args!("a spawned task failed: {error}")),
                Err(panic) => drop(runtime.report_panic("running a spawned task", panic)),
            }
        };
        let task = HandlerTask::new(self.runtime(), "ctx.spawn", Box::pin(task));
        self.runtime().spawned.borrow_mut().push(task);
    }
}
