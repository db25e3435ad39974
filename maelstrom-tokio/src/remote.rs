//! [`Remote`], through which tasks reach their node.

use std::{
    any::type_name,
    fmt,
    marker::PhantomData,
    pin::Pin,
    rc::Rc,
    task::{self, Poll},
};

use maelstrom::{Context, Node};

use crate::scope::{Scope, ScopeId};

/// A task's way to the [`Context`] of its node: to the storage, the typed clients, the timers and the log.
///
/// Unlike a context it is `Send` and `Sync`, so it fits into a library's transport and storage. It works in the node's tasks and
/// handlers, but not on other threads, such as those of `spawn_blocking`.
pub struct Remote<N: Node> {
    scope: ScopeId,
    context: usize,
    node: PhantomData<fn() -> N>,
}

/// The future of [`Remote::call`]. It is `Send`, and dropping it cancels the call.
#[must_use = "a call is sent when it is awaited"]
pub struct RemoteCall<T> {
    scope: ScopeId,
    key: u64,
    output: PhantomData<fn() -> T>,
}

type LocalFuture<T> = Pin<Box<dyn Future<Output = T>>>;

impl<N: Node> Remote<N> {
    /// Returns the remote of a node or a part.
    ///
    /// # Panics
    /// If the node is not declared with `#[maelstrom::node(tokio)]`.
    #[track_caller]
    pub fn new(ctx: &Context<N>) -> Self {
        let Some(scope) = Scope::current() else {
            panic!("`{}` does not run tokio: declare it with `#[maelstrom::node(tokio)]`", type_name::<N>());
        };

        Self { scope: scope.id(), context: scope.keep_context(ctx), node: PhantomData }
    }

    /// Passes the context to `work`, and returns its result: `remote.with(|ctx| ctx.storage().put("vote", &vote))`.
    ///
    /// # Panics
    /// Outside the tasks and handlers of its node.
    #[track_caller]
    pub fn with<R>(&self, work: impl FnOnce(&Context<N>) -> R) -> R {
        work(&current(&self.scope).context(self.context))
    }

    /// Makes the future that `start` returns `Send`: `remote.call(|ctx| ctx.peer("n1").vote(term)).await`.
    ///
    /// # Panics
    /// Outside the tasks and handlers of its node.
    #[track_caller]
    pub fn call<F: Future + 'static>(&self, start: impl FnOnce(&Context<N>) -> F) -> RemoteCall<F::Output> {
        let future: LocalFuture<F::Output> = Box::pin(self.with(start));

        let scope = current(&self.scope);
        let key = scope.new_call_key();
        scope.put_call(key, Box::new(future));

        RemoteCall { scope: self.scope.clone(), key, output: PhantomData }
    }
}

impl<T: 'static> Future for RemoteCall<T> {
    type Output = T;

    fn poll(self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<T> {
        // The future is outside the scope meanwhile, since it may make calls itself.
        let scope = current(&self.scope);
        let mut kept = scope.take_call(self.key).expect("a call is not polled after it has completed");
        let future: &mut LocalFuture<T> = kept.downcast_mut().expect("a key comes with the type of its call");

        let poll = future.as_mut().poll(cx);
        if poll.is_pending() {
            scope.put_call(self.key, kept);
        }
        poll
    }
}

impl<T> Drop for RemoteCall<T> {
    fn drop(&mut self) {
        // Elsewhere its future stays until the node ends.
        if let Some(scope) = Scope::of(&self.scope) {
            drop(scope.take_call(self.key));
        }
    }
}

#[track_caller]
fn current(id: &ScopeId) -> Rc<Scope> {
    Scope::of(id).expect(
        "a `Remote` works only in the tasks and handlers of its node: not in `spawn_blocking`, on another thread, in a \
         status, `Debug` or property, or after a restart",
    )
}

impl<N: Node> Clone for Remote<N> {
    fn clone(&self) -> Self {
        Self { scope: self.scope.clone(), context: self.context, node: PhantomData }
    }
}

impl<N: Node> fmt::Debug for Remote<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Remote")
    }
}

impl<T> fmt::Debug for RemoteCall<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RemoteCall")
    }
}
