//! Scatter-gather calls: one request to several nodes, which waits for a quorum or for all replies.

use std::{
    collections::BTreeSet,
    fmt,
    marker::PhantomData,
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, ready},
    time::Duration,
};

use futures_util::{FutureExt, Stream, StreamExt, stream::FuturesUnordered};

use super::{
    Request,
    detached::{self, Detach},
    reply::{self, Expected, Shape},
    request::Key,
    unsent::Unsent,
};
use crate::{
    base::{
        error::{Error, Result},
        wire::NodeId,
    },
    shared_state::{Backoff, Runtime, pending_calls::CallOutcome, tasks::BoxFuture},
};

/// A request to several nodes, made by the client of [`Context::peers`](crate::Context::peers). It is sent to
/// all of them when a [`quorum`](Self::quorum), [`all`](Self::all), or the first of the
/// [`replies`](Self::replies) is awaited, or by [`on_reply`](Self::on_reply) or [`send_detached`](crate::send_detached).
///
/// It has the same options as a [`Call`](crate::Call), and the timeout and the retries apply to each node
/// separately. A node that is listed twice is asked and counted once.
///
/// ```
/// use std::time::Duration;
/// use maelstrom::{Context, Handle, Result};
///
/// #[derive(Default)]
/// struct Replica { version: u64 }
///
/// #[maelstrom::node]
/// impl Replica {
///     #[rpc(reply(version))]
///     fn version(&self) -> u64 { self.version }
///
///     /// Returns the latest version in a majority that includes this node.
///     #[rpc(reply(version))]
///     async fn latest(node: &Handle<Self>, ctx: &Context<Self>) -> Result<u64> {
///         let calls = ctx.peers(ctx.others()).version().timeout(Duration::from_millis(200));
///         let replies = calls.quorum(ctx.node_ids().len() / 2).await?;
///
///         let own = node.with(|replica| replica.version);
///         Ok(replies.into_iter().map(|(_, version)| version).fold(own, u64::max))
///     }
/// }
/// ```
#[must_use = "the requests are sent when `.quorum(n)`, `.all()` or `.replies().next()` is awaited, so `let _ =` sends nothing. \
              In a handler that is not `async`, add `.on_reply(move |node, ctx, reply| { … })`. If you don't need the replies, pass the \
              requests to `maelstrom::send_detached`, or make their handler a one-way `#[message]`"]
pub struct Calls<T: ?Sized, S = reply::Flat, E = Error> {
    pub(super) request: Request,
    pub(super) unsent: Unsent,
    pub(super) to: Vec<NodeId>,
    pub(super) expected: Expected<S>,
    result: PhantomData<fn(&T) -> E>,
}

/// The results of [`Calls`], one for each node, as they arrive. Dropping it cancels the remaining calls.
///
/// It is also a `Stream` of the crate `futures`. Retries are sent only while it is awaited.
#[must_use = "the requests are sent when `.next()` is awaited"]
pub struct Replies<T, S = reply::Flat, E = Error> {
    runtime: Rc<Runtime>,
    unsent: Unsent,
    pending: FuturesUnordered<BoxFuture<Completed>>,
    expected: Expected<S>,
    result: PhantomData<fn(&T) -> E>,
}

/// The end of the call to one node.
struct Completed {
    node: NodeId,
    outcome: CallOutcome,
}

impl<T: ?Sized, S, E> Calls<T, S, E> {
    pub(super) fn new(request: Request, to: &[NodeId], expected: Expected<S>) -> Self {
        let mut listed = BTreeSet::new();
        let to = to.iter().filter(|node| listed.insert(*node)).cloned().collect();

        Self { unsent: request.unsent(), request, to, expected, result: PhantomData }
    }

    /// Sets how long to wait for each node, per attempt. The default is 1 s.
    pub fn timeout(mut self, time: Duration) -> Self {
        self.request.set_timeout(time);
        self
    }

    /// Retries the request to each node up to this many times, like [`Call::retries`](crate::Call::retries).
    pub fn retries(mut self, times: u32) -> Self {
        self.request.set_retries(times);
        self
    }

    /// Lets the request take effect at most once at each node, like [`Call::at_most_once`](crate::Call::at_most_once).
    pub fn at_most_once(mut self) -> Self {
        self.request.require_key();
        self
    }

    /// Sends this key to each node, like [`Call::idempotency_key`](crate::Call::idempotency_key).
    pub fn idempotency_key(mut self, key: impl fmt::Display) -> Self {
        self.request.key = Some(Key::Given(key.to_string().into()));
        self
    }

    /// Sets the backoff: the pauses between attempts.
    pub fn backoff(mut self, backoff: Backoff) -> Self {
        self.request.backoff = backoff;
        self
    }

    /// Sets an overall deadline: the maximum total time of all attempts, including the pauses between them.
    pub fn deadline(mut self, time: Duration) -> Self {
        self.request.deadline = Some(time);
        self
    }

    /// Declares that the request changes nothing, so that a definite error stays definite.
    ///
    /// In an [`atomic`](crate::annotations::block::node::atomic) node, such a call does not count as sending a message, so a later `Err` still
    /// undoes the handler.
    pub fn read_only(mut self) -> Self {
        self.request.is_read_only = true;
        self
    }
}

impl<T, S: Shape<T> + Unpin, E> Calls<T, S, E> {
    /// Returns each node's value or error as it arrives.
    pub fn replies(self) -> Replies<T, S, E> {
        self.start()
    }

    /// Waits for the values of all nodes, and returns them in the order in which the nodes were listed.
    ///
    /// # Errors
    /// As soon as one call fails; see [`quorum`](Self::quorum).
    pub async fn all(self) -> Result<Vec<(NodeId, T)>> {
        let listed = self.to.clone();
        let mut values = self.quorum(listed.len()).await?;

        values.sort_by_cached_key(|(node, _)| listed.iter().position(|other| other == node));
        Ok(values)
    }

    /// Returns the first `size` values in the order of their arrival, and cancels the remaining calls.
    ///
    /// # Errors
    /// Fails as soon as so many calls have failed that the quorum can't be reached. The error is that of the
    /// last call, with the number of values so far. If any node may have served the request, a definite error
    /// becomes error 13, unless the request is [`read_only`](Self::read_only). With fewer than `size` nodes,
    /// nothing is sent, and the error is 14.
    pub async fn quorum(self, size: usize) -> Result<Vec<(NodeId, T)>> {
        self.quorum_where(size, |_| true).await
    }

    /// Like [`quorum`](Self::quorum), but counts only values that meet a condition, such as granted votes.
    ///
    /// # Errors
    /// See [`quorum`](Self::quorum). A value that does not meet the condition counts as a failed call with `abort (14)`, whose node has
    /// served the request.
    pub async fn quorum_where(
        mut self,
        size: usize,
        mut counts: impl FnMut(&T) -> bool,
    ) -> Result<Vec<(NodeId, T)>> {
        self.unsent.disarm();

        let asked = self.to.len();
        if size > asked {
            return Err(Error::abort(format_args!("a quorum of {size} needs more nodes than {asked}")));
        }

        let is_read_only = self.request.is_read_only;
        let mut replies = self.start::<Error>();
        if size == 0 {
            // One poll sends the requests, or finds that they cannot be serialized.
            return match replies.next().now_or_never().flatten() {
                Some((_, Err(error))) => Err(error),
                _ => Ok(Vec::new()),
            };
        }

        let mut values = Vec::with_capacity(size);
        let mut refusals = 0;
        while values.len() < size
            && let Some((node, result)) = replies.next().await
        {
            let error = match result {
                Ok(value) if counts(&value) => {
                    values.push((node, value));
                    continue;
                }
                Ok(_) => Error::abort("its reply does not count"),
                Err(error) => {
                    refusals += usize::from(error.is_definite());
                    error
                }
            };

            if values.len() + replies.pending.len() < size {
                let may_have_happened = refusals < asked && !is_read_only;
                let error = if may_have_happened && error.is_definite() { error.into_crash() } else { error };
                return Err(
                    error.context(format_args!("{} of {size} required replies; {node}", values.len()))
                );
            }
        }
        Ok(values)
    }

    fn start<F>(self) -> Replies<T, S, F> {
        let call = |node: NodeId| {
            let reply = self.request.clone().send(node.clone());
            reply.map(|outcome| Completed { node, outcome }).boxed_local()
        };
        let pending = self.to.into_iter().map(call).collect();

        Replies {
            runtime: self.request.runtime,
            unsent: self.unsent,
            pending,
            expected: self.expected,
            result: PhantomData,
        }
    }
}

impl<T, S: Shape<T> + Unpin, E: From<Error>> Replies<T, S, E> {
    /// Waits for the next reply or timeout. Returns `None` once the results of all nodes have been returned.
    pub async fn next(&mut self) -> Option<(NodeId, Result<T, E>)> {
        StreamExt::next(self).await
    }
}

impl<T, S: Shape<T> + Unpin, E: From<Error>> Stream for Replies<T, S, E> {
    type Item = (NodeId, Result<T, E>);

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.unsent.disarm();

        let Some(Completed { node, outcome }) = ready!(self.pending.poll_next_unpin(cx)) else {
            return Poll::Ready(None);
        };

        let result = self.expected.result(&self.runtime, &node, outcome);
        Poll::Ready(Some((node, result)))
    }
}

impl<T: ?Sized, S, E> Detach for Calls<T, S, E> {
    fn detach(mut self) {
        self.unsent.disarm();

        for node in self.to {
            let reply = Box::pin(self.request.clone().send(node.clone()));
            detached::start(&self.request.runtime, node, reply);
        }
    }
}

/// No type implements this, so `Calls` is not a future. It makes rustc say what to await instead.
#[diagnostic::on_unimplemented(
    message = "a request to several nodes cannot be awaited itself",
    label = "which replies does it wait for?",
    note = "add `.all()` or `.quorum(n)` before the `.await`, or take each reply from `.replies()`"
)]
pub trait AwaitedCalls {
    /// What awaiting would yield.
    type Output;
}

impl<T: ?Sized, S: AwaitedCalls, E> Future for Calls<T, S, E> {
    type Output = S::Output;

    fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<S::Output> {
        unreachable!("no type implements `AwaitedCalls`")
    }
}

impl<T: ?Sized, S, E> fmt::Debug for Calls<T, S, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Calls").field(&self.to).finish()
    }
}

impl<T, S, E> fmt::Debug for Replies<T, S, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replies").field("pending", &self.pending.len()).finish_non_exhaustive()
    }
}
