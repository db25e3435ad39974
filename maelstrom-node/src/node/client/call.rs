//! [`Call`], the future of a request to one node.
//!
//! A call is sent only when it is awaited, so that the caller can first set its timeout, or join or race it with other
//! calls. A timeout is Maelstrom's error 0, so a handler that passes it on with `?` correctly tells its client that the
//! outcome is unknown.

use std::{
    fmt,
    marker::PhantomData,
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, ready},
    time::Duration,
};

use super::{
    Request,
    detached::{self, Detach},
    reply::{self, Expected},
    request::Key,
    unsent::Unsent,
};
use crate::{
    base::{
        error::{Error, Result},
        wire::NodeId,
    },
    node::context::Caller,
    shared_state::{Backoff, Runtime, pending_calls::CallOutcome, tasks::BoxFuture},
};

/// A request that is sent when it is awaited, and returns its reply as a `T`, or an [`Error`].
///
/// An error reply becomes an `Err` with its code, text and extra fields. If no reply arrives within the
/// [`timeout`](Self::timeout), the result is an error with code 0, and the request may have been served. A
/// dropped call is cancelled; late and duplicate replies are ignored.
///
/// To send it without waiting, use [`on_reply`](Self::on_reply), or [`send_detached`](crate::send_detached) if you don't need the reply. A
/// call that is dropped before it was sent is logged, once for each message type.
///
/// Its options are the methods [`timeout`](Self::timeout), [`retries`](Self::retries), [`backoff`](Self::backoff),
/// [`deadline`](Self::deadline), [`read_only`](Self::read_only), [`at_most_once`](Self::at_most_once) and
/// [`idempotency_key`](Self::idempotency_key).
///
/// `S` says which fields of the reply hold the value. To await a `Call<T, S>` of any kind, a helper needs the bound
/// `S: maelstrom::reply::Shape<T> + Unpin`.
///
/// ```
/// use std::time::Duration;
/// use maelstrom::{Context, NodeId, Result, testing::{TestNode, json}};
///
/// #[derive(Default)]
/// struct Follower;
///
/// #[maelstrom::node]
/// impl Follower {
///     #[rpc(reply(term))]
///     fn term(&self) -> u64 { 7 }
///
///     /// Requests `term` from another node, and returns it.
///     #[rpc(reply(term))]
///     async fn term_of(ctx: &Context<Self>, node: NodeId) -> Result<u64> {
///         ctx.peer(node).term().timeout(Duration::from_millis(500)).await
///     }
/// }
///
/// let mut node = TestNode::<Follower>::new("n1", ["n1", "n2"]);
/// let reply = node.start_request("c1", json!({"type": "term_of", "node": "n2"}));
/// let request = node.sent().remove(0);
/// assert_eq!((request.dest.as_str(), &request.body.payload), ("n2", &json!({"type": "term"})));
/// node.answer(&request, json!({"type": "term_ok", "term": 9}));
/// assert_eq!(node.reply(reply).unwrap().unwrap(), json!({"type": "term_of_ok", "term": 9}));
/// ```
#[must_use = "a call is sent when it is awaited, so `let _ =` sends nothing. In a handler that is not `async`, add \
              `.on_reply(move |node, ctx, reply| { … })`. If you don't need the reply, pass the call to `maelstrom::send_detached`, or \
              make its handler a one-way `#[message]`"]
pub struct Call<T: ?Sized, S = reply::Flat, E = Error> {
    runtime: Rc<Runtime>,
    pub(super) caller: Caller,
    pub(super) to: NodeId,
    /// The request, or `None` once it has been sent.
    pub(super) request: Option<Request>,
    unsent: Unsent,
    reply: Option<BoxFuture<CallOutcome>>,
    expected: Expected<S>,
    value: PhantomData<fn() -> T>,
    error: PhantomData<fn() -> E>,
}

impl<T: ?Sized, S, E> Call<T, S, E> {
    pub(crate) fn new(request: Request, to: NodeId, expected: Expected<S>) -> Self {
        let runtime = Rc::clone(&request.runtime);
        Self {
            runtime,
            caller: request.caller.clone(),
            to,
            unsent: request.unsent(),
            request: Some(request),
            reply: None,
            expected,
            value: PhantomData,
            error: PhantomData,
        }
    }

    /// Sets how long to wait for a reply, per attempt. The default is 1 s.
    pub fn timeout(self, time: Duration) -> Self {
        self.with(|request| request.set_timeout(time))
    }

    /// Retries up to this many times after a timeout or after error 11 (temporarily unavailable).
    ///
    /// A request that has timed out may have been served. So if a later attempt gets a definite error, the
    /// call returns error 0 instead, unless it is [`read_only`](Self::read_only). If the request must not run
    /// twice, add [`at_most_once`](Self::at_most_once).
    pub fn retries(self, times: u32) -> Self {
        self.with(|request| request.set_retries(times))
    }

    /// Gives all attempts one new *idempotency key*, so that the request takes effect at most once, however many
    /// [`retries`](Self::retries) it needs.
    ///
    /// The receiver stores its reply atomically with the handler's writes, and a retry gets that reply. That
    /// includes typed errors and the error of a panic. Handlers need no code for this.
    ///
    #[doc = include_str!("../../../docs/at_most_once.md")]
    pub fn at_most_once(self) -> Self {
        self.with(Request::require_key)
    }

    /// Like [`at_most_once`](Self::at_most_once), with a key of your own, such as the id of an order. Other calls can then repeat
    /// the request, also after their caller has restarted.
    ///
    /// A key has 1 to 255 bytes, and all callers of a node share one key space. Reusing a key for a different
    /// request returns error 12.
    ///
    /// To repeat a request in a new call, do so while the receiver still keeps the key: **for two minutes, or for its
    /// [`idempotency_ttl`](Self::at_most_once).** A new call knows nothing of the earlier ones. So if it fails with `node-not-found (1)`,
    /// `not-supported (10)`, `temporarily-unavailable (11)` or `malformed-request (12)`, an earlier call may still have taken effect.
    pub fn idempotency_key(self, key: impl fmt::Display) -> Self {
        self.with(|request| request.key = Some(Key::Given(key.to_string().into())))
    }

    /// Sets the backoff: the pauses between attempts.
    pub fn backoff(self, backoff: Backoff) -> Self {
        self.with(|request| request.backoff = backoff)
    }

    /// Declares that the request changes nothing. A definite error of a retry then stays definite, even if an earlier attempt got no reply.
    ///
    /// In an [`atomic`](crate::annotations::block::node::atomic) node, such a call does not count as sending a message, so a later `Err` still
    /// undoes the handler.
    pub fn read_only(self) -> Self {
        self.with(|request| request.is_read_only = true)
    }

    /// Sets an overall deadline: the maximum total time of all attempts, including the pauses between them.
    pub fn deadline(self, time: Duration) -> Self {
        self.with(|request| request.deadline = Some(time))
    }

    /// Turns the request into the future of its reply, unless that has happened.
    fn begin(&mut self) {
        if let Some(request) = self.request.take() {
            self.unsent.disarm();
            self.reply = Some(Box::pin(request.send(self.to.clone())));
        }
    }

    /// Returns the receiver, the expected shape, and the future of the reply.
    pub(super) fn into_reply(mut self) -> (NodeId, Expected<S>, BoxFuture<CallOutcome>) {
        self.begin();
        (self.to, self.expected, self.reply.expect("the call has begun"))
    }

    fn with(mut self, set: impl FnOnce(&mut Request)) -> Self {
        if let Some(request) = &mut self.request {
            set(request);
        }
        self
    }
}

impl<T, S: reply::Shape<T> + Unpin, E: From<Error>> Future for Call<T, S, E> {
    type Output = Result<T, E>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<T, E>> {
        let call = self.get_mut();
        call.begin();

        let reply = call.reply.as_mut().expect("the request has been sent");
        let outcome = ready!(reply.as_mut().poll(cx));
        Poll::Ready(call.expected.result(&call.runtime, &call.to, outcome))
    }
}

impl<T: ?Sized, S, E> Detach for Call<T, S, E> {
    fn detach(mut self) {
        self.begin();
        detached::start(&self.runtime, self.to, self.reply.expect("the call has begun"));
    }
}

impl<T: ?Sized, S, E> fmt::Debug for Call<T, S, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Call").field(&self.request.as_ref().map(|_| &self.to)).finish()
    }
}
