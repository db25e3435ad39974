//! [`Context::spawn`], whose signature depends on whether the node's `async` handlers take `&self`.

use std::{
    panic::AssertUnwindSafe,
    rc::{Rc, Weak},
};

use futures_util::FutureExt;

use super::{Context, Handle};
use crate::{
    base::error::Result,
    node::{atomic::Stretches, definition::Node},
    task::{self, SpawnSite, Task},
};

impl<N: Node> Context<N> {
    /// Starts a task that runs independently of the handler, until it completes, is cancelled, or the node
    /// ends. The task gets a [`Handle`] of the node and a context, and begins once the handler has returned
    /// or is suspended at an `.await`.
    ///
    /// Returns a [`Task`], which can be awaited, cancelled or dropped. An error that nobody awaits is logged,
    /// with the source location of this call and the request that has failed. A panic is logged in the same
    /// way. If you wrap `spawn` in a function of your own, mark that function `#[track_caller]`.
    ///
    /// ```
    /// use std::time::Duration;
    /// use maelstrom::{Context, Task, testing::{TestNode, json}};
    ///
    /// #[derive(Default)]
    /// struct Countdown { left: u64, task: Option<Task> }
    ///
    /// #[maelstrom::node]
    /// impl Countdown {
    ///     /// Replies at once, while the countdown goes on.
    ///     #[rpc]
    ///     fn start(&mut self, ctx: &Context<Self>, from: u64) {
    ///         let task = ctx.spawn(async move |node, ctx| {
    ///             for left in (0..=from).rev() {
    ///                 node.with(|countdown| countdown.left = left);
    ///                 ctx.sleep(Duration::from_secs(1)).await;
    ///             }
    ///             Ok(())
    ///         });
    ///
    ///         if let Some(earlier) = self.task.replace(task) {
    ///             earlier.cancel();
    ///         }
    ///     }
    /// }
    ///
    /// let mut node = TestNode::<Countdown>::new("n1", ["n1"]);
    /// node.request(json!({"type": "start", "from": 3})).unwrap();
    /// node.advance(Duration::from_secs(2));
    /// assert_eq!(node.state().left, 1);
    /// ```
    ///
    /// If `async` handlers of the node take `&self`, the task gets an `Rc` of the node and returns `Result<()>`, and `spawn`
    /// returns nothing.
    // The type of the task's value is not a type parameter, so that callers can write `spawn::<W>`.
    #[track_caller]
    // rustc quotes the next line if `work` is no such closure, and ignores `on_unimplemented` there.
    pub fn spawn<W>(&self, work: W /* write `async move |node, ctx| { … }` */) -> W::Task
    where
        N::State: ForTasks<N>,
        W: Work<N, N::State> + 'static,
        W: AsyncFnOnce(<N::State as ForTasks<N>>::Node, Self) -> Result<W::Value>,
    {
        work.spawn(self.detached(), SpawnSite::caller())
    }
}

/// The state of a node that can have tasks.
#[diagnostic::on_unimplemented(
    message = "it is not known what the tasks of `{N}` get",
    note = "add the bound `{N}: Node<State = {N}>`"
)]
pub trait ForTasks<N: Node> {
    /// The form in which a task gets its node.
    type Node;

    /// Returns the node for a task.
    fn node(ctx: &Context<N>) -> Self::Node;
}

impl<N: Node> ForTasks<N> for N {
    type Node = Handle<N>;

    fn node(ctx: &Context<N>) -> Handle<N> {
        Handle::new(ctx)
    }
}

impl<N: Node> ForTasks<N> for Rc<N> {
    type Node = Self;

    fn node(ctx: &Context<N>) -> Self {
        let node = ctx.any.shared.state.borrow().as_ref().and_then(Weak::upgrade);
        let node = node.expect("tasks run while the node exists");
        node.downcast().expect("it is the context of this type of node")
    }
}

/// The closure of a task, in a node with the state `S`.
pub trait Work<N: Node, S> {
    /// The value that the task returns, within a `Result`.
    type Value;
    /// What `spawn` returns.
    type Task;

    /// Queues the task.
    fn spawn(self, ctx: Context<N>, site: SpawnSite) -> Self::Task;
}

impl<N: Node, T: 'static, W> Work<N, N> for W
where
    W: AsyncFnOnce(Handle<N>, Context<N>) -> Result<T> + 'static,
{
    type Value = T;
    type Task = Task<T>;

    fn spawn(self, ctx: Context<N>, site: SpawnSite) -> Task<T> {
        let runtime = Rc::clone(ctx.runtime());
        let work = async move |ctx: Context<N>| self(Handle::new(&ctx), ctx).await;

        if const { N::MESSAGES.is_atomic } {
            let own = ctx.any.detached();
            return Task::spawn(runtime, site, Stretches::of_task(own, work(ctx)));
        }
        Task::spawn(runtime, site, work(ctx))
    }
}

/// A task of a node whose handlers share it in an `Rc`. For such nodes, `spawn` is documented to return `()`.
impl<N: Node, W> Work<N, Rc<N>> for W
where
    W: AsyncFnOnce(Rc<N>, Context<N>) -> Result<()> + 'static,
{
    type Value = ();
    type Task = ();

    fn spawn(self, ctx: Context<N>, site: SpawnSite) {
        let runtime = Rc::clone(ctx.runtime());

        task::queue(&Rc::clone(&runtime), async move {
            let node = <Rc<N> as ForTasks<N>>::node(&ctx);

            match AssertUnwindSafe(self(node, ctx)).catch_unwind().await {
                Ok(Ok(())) => {}
                Ok(Err(error)) => site.log_error(&runtime, &error),
                Err(panic) => drop(site.report_panic(&runtime, panic)),
            }
        });
    }
}
