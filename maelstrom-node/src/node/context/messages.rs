//! The methods of `Context` that send messages and replies.

use serde::Serialize;

use super::{
    Caller, Context,
    deferred_reply::{self, Later, Reply},
};
use crate::{
    base::{
        error::Error,
        wire::{NodeId, WithoutIds, write_json},
    },
    node::{
        atomic::Deferred,
        client::{Call, KeyValue, PeerHandle, Request, Timestamps, reply},
        definition::Node,
        protocol::Protocol,
    },
    shared_state::dropped::Dropped,
};

impl<N: Node> Context<N> {
    /// Returns the typed client of one node: `ctx.peer("n2").gossip(values)` sends the message that the node's `gossip`
    /// handler takes.
    ///
    /// A `#[message]` is sent at once. An `#[rpc]` returns a [`Call`], which is sent when you await it, or give it a
    /// [callback](Call::on_reply).
    ///
    /// ```
    /// # use maelstrom::{Context, Result};
    /// # #[derive(Default)]
    /// # struct Counter { total: u64 }
    /// # #[maelstrom::node]
    /// # impl Counter {
    /// #     #[message]
    /// #     fn add(&mut self, delta: u64) { self.total += delta; }
    /// #     #[rpc(reply(total))]
    /// #     fn read(&self) -> u64 { self.total }
    /// # }
    /// async fn add_and_read(ctx: &Context<Counter>) -> Result<u64> {
    ///     ctx.peer("n2").add(5);
    ///     ctx.peer("n3").read().await
    /// }
    /// ```
    pub fn peer(&self, id: impl Into<NodeId>) -> N::Client<'_, NodeId> {
        PeerHandle::new::<N>(self.runtime(), Caller::of(self), &self.any.shared.prefix, id.into()).into()
    }

    /// Like [`peer`](Self::peer), for a node of another type, such as one with another [role](Self::nodes_of), or for any node
    /// with a [protocol](macro@crate::protocol): `ctx.peer_as::<dyn Kv>(id)`.
    ///
    /// It adds no prefix to the types of messages, so `dyn Kv` does not reach a part that is declared with a prefix.
    ///
    /// ```
    /// # use maelstrom::{Context, Node, Result};
    /// # #[derive(Default)]
    /// # struct Counter { total: u64 }
    /// # #[maelstrom::node]
    /// # impl Counter {
    /// #     #[rpc(reply(total))]
    /// #     fn add(&mut self, delta: u64) -> u64 { self.total += delta; self.total }
    /// # }
    /// async fn count_to_two<N: Node>(ctx: &Context<N>) -> Result<u64> {
    ///     let counter = ctx.peer_as::<Counter>("n1");
    ///     counter.add(1).await?;
    ///     counter.add(1).await
    /// }
    /// ```
    pub fn peer_as<M: Protocol + ?Sized>(&self, id: impl Into<NodeId>) -> M::Client<'_, NodeId> {
        PeerHandle::new::<M>(self.runtime(), Caller::of(self), "", id.into()).into()
    }

    /// Returns the typed client of several nodes. A message is serialized once, and sent to each. A request
    /// returns [`Calls`](crate::Calls): `ctx.peers(ctx.others()).vote(term).quorum(2).await`.
    pub fn peers<I>(&self, ids: I) -> N::Client<'_, Vec<NodeId>>
    where
        I: IntoIterator,
        I::Item: Into<NodeId>,
    {
        let ids = ids.into_iter().map(Into::into).collect();
        PeerHandle::new::<N>(self.runtime(), Caller::of(self), &self.any.shared.prefix, ids).into()
    }

    /// Like [`peers`](Self::peers), for nodes of another type: `ctx.peers_as::<Store>(ctx.nodes_of("store"))`.
    pub fn peers_as<M: Protocol + ?Sized>(
        &self,
        ids: impl IntoIterator<Item: Into<NodeId>>,
    ) -> M::Client<'_, Vec<NodeId>> {
        let ids = ids.into_iter().map(Into::into).collect();
        PeerHandle::new::<M>(self.runtime(), Caller::of(self), "", ids).into()
    }

    /// Sends a one-way message with any payload that serializes as an object with a `type`, such as a variant of the
    /// node's payload enum.
    ///
    /// To forward a client's JSON, put it into a field of your own message. If that JSON is the whole payload, the client chooses which
    /// handler runs at the receiver, even a handler that is only for peers.
    ///
    /// An [`atomic`](crate::annotations::block::node::atomic) or replicated node refuses a payload with a `msg_id` or an `in_reply_to`, and the
    /// types `init`, `$reliable`, `$reliable_ack` and `$replicated.…`. Nothing is sent then, an atomic handler is undone, and a test fails.
    /// There is one exception: if the node has a `#[fallback]`, any of its handlers may send a payload with a number in `in_reply_to`, as a
    /// handwritten reply. That reply is sent only if the fallback has received the request from `to` since the node's start, and the request is
    /// still unanswered. Otherwise it is dropped and logged.
    pub fn send<T: Serialize + ?Sized>(&self, to: impl Into<NodeId>, payload: &T) {
        self.runtime().send(&[to.into()], "", payload);
    }

    /// Stops resending to a node that has left permanently, and returns the number of `#[message(reliable)]`s
    /// that it has not acknowledged. That node may already have handled the oldest of these messages, or may
    /// still handle them. The queued messages of all parts are dropped too. Messages that you send afterwards
    /// are delivered as usual, and their receiver logs that earlier ones are missing.
    pub fn cancel_reliable(&self, to: impl Into<NodeId>) -> usize {
        self.runtime().mix("link");
        self.runtime().cancel_reliable(&to.into())
    }

    /// Returns an untyped call: a request with any payload, to any node or service. The reply, including its
    /// `type`, can be read into any `Deserialize` type. Use it for messages that the typed client
    /// ([`peer`](Self::peer)) does not have.
    ///
    /// ```
    /// # use maelstrom::{Context, Node, Result, testing::{Value, json}};
    /// async fn status<N: Node>(ctx: &Context<N>) -> Result<Value> {
    ///     ctx.rpc("n2", &json!({"type": "status"})).await
    /// }
    /// ```
    pub fn rpc<T, P>(&self, to: impl Into<NodeId>, payload: &P) -> Call<T>
    where
        P: Serialize + ?Sized,
    {
        let request = Request::new(self.runtime(), &WithoutIds { payload, in_reply_to: None });
        Call::new(request.made_by(Caller::of(self)), to.into(), reply::Expected::Any(reply::Flat))
    }

    /// Returns a client of `lin-kv`, a linearizable store: a read returns the last written value.
    pub fn lin_kv(&self) -> KeyValue {
        KeyValue::new(self.runtime(), Caller::of(self), "lin-kv")
    }

    /// Returns a client of `seq-kv`, a sequentially consistent store: all nodes see all writes in the same order, but
    /// **a read may return an old value**, for as long as this node writes nothing. A write that changes something
    /// brings the node up to date. So to read the latest value, first write a new value to a key of the node's own,
    /// such as a counter.
    pub fn seq_kv(&self) -> KeyValue {
        KeyValue::new(self.runtime(), Caller::of(self), "seq-kv")
    }

    /// Returns a client of `lww-kv`, an eventually consistent store with several replicas. Each request goes to a
    /// random one, and the last write wins when they are merged. A read may return an old value or none, a `cas` may
    /// miss an earlier write, and **an acknowledged write may be lost**. (In Maelstrom itself the replicas are never
    /// merged.)
    pub fn lww_kv(&self) -> KeyValue {
        KeyValue::new(self.runtime(), Caller::of(self), "lww-kv")
    }

    /// Returns a client of `lin-tso`, a linearizable source of unique, increasing timestamps.
    pub fn lin_tso(&self) -> Timestamps {
        Timestamps::new(self.runtime(), Caller::of(self))
    }

    /// Replies to the message being handled, with any payload. This is for `#[fallback]` handlers and for [`Node`]s
    /// without the macro: other handlers return their reply.
    ///
    /// Nothing is sent if the message has no `msg_id`, as with the typed call of a `#[message]`. That is
    /// logged if the sender may wait for the reply. A second reply is dropped and logged. So is a reply from
    /// a task, a timer or an event, since their contexts have no request. Use
    /// [`reply_later`](Self::reply_later) in those cases.
    pub fn reply<T: Serialize + ?Sized>(&self, payload: &T) {
        if !self.any.expects_reply {
            self.any.note_unrequested_reply(N::MESSAGES, Some(&|text| write_json(text, payload)));
        }

        self.send_reply(&WithoutIds { payload, in_reply_to: self.any.request.get() });
    }

    /// Like [`reply`](Self::reply), for a payload that is known to have no ids.
    #[doc(hidden)]
    #[inline]
    pub fn send_reply<T: Serialize + ?Sized>(&self, payload: &T) {
        self.any.send_reply(&|text| write_json(text, payload));
    }

    /// Returns a [`Later`] for a handler to return or to await, and a [`Reply`] to complete when the value is known.
    ///
    /// ```
    /// # use maelstrom::{Context, Later, Reply};
    /// #[derive(Default)]
    /// struct Leader { pending: Vec<Reply<u64>> }
    ///
    /// #[maelstrom::node]
    /// impl Leader {
    ///     #[rpc(reply(index))]
    ///     fn append(&mut self, ctx: &Context<Self>) -> Later<u64> {
    ///         let (reply, later) = ctx.later();
    ///         self.pending.push(reply);
    ///         later
    ///     }
    ///
    ///     #[message]
    ///     fn commit(&mut self, index: u64) {
    ///         for reply in self.pending.drain(..) {
    ///             reply.send(index);
    ///         }
    ///     }
    /// }
    /// ```
    pub fn later<T>(&self) -> (Reply<T>, Later<T>) {
        deferred_reply::pair(self.runtime())
    }

    /// Replies to the message being handled when `later` is completed. `payload` makes the reply's payload from the
    /// value. This is how a `#[fallback]` replies from a task:
    ///
    /// ```
    /// # use maelstrom::{Context, RawMessage, testing::Value};
    /// # #[derive(Default)]
    /// # struct Proxy;
    /// #[maelstrom::node]
    /// impl Proxy {
    ///     #[fallback]
    ///     fn forward(&mut self, ctx: &Context<Self>, message: &RawMessage<'_>) {
    ///         let call = ctx.rpc::<Value, _>("lin-kv", &message.body.payload);
    ///         let (reply, later) = ctx.later();
    ///         ctx.reply_later(later, |payload| payload);
    ///
    ///         ctx.spawn(async move |_, _| {
    ///             reply.complete(call.await);
    ///             Ok(())
    ///         });
    ///     }
    /// }
    /// ```
    pub fn reply_later<T, P>(&self, later: Later<T>, payload: impl FnOnce(T) -> P + 'static)
    where
        T: 'static,
        P: Serialize,
    {
        if !self.any.expects_reply {
            self.any.note_unrequested_reply(N::MESSAGES, None);
        }

        let in_reply_to = self.any.request.get();
        self.try_reply_later(later, move |value| Ok(WithoutIds { payload: payload(value), in_reply_to }));
    }

    /// Like [`reply_later`](Self::reply_later), for a value that may be an error.
    #[doc(hidden)]
    pub fn try_reply_later<T, P>(
        &self,
        later: Later<T>,
        payload: impl FnOnce(T) -> Result<P, Error> + 'static,
    ) where
        T: 'static,
        P: Serialize,
    {
        self.respond_later(later, |ctx, value| payload(value).map(|payload| ctx.send_reply(&payload)));
    }

    /// Passes the request on to `respond`, which runs when `later` is completed. Its error becomes the reply.
    pub(crate) fn respond_later<T: 'static>(
        &self,
        later: Later<T>,
        respond: impl FnOnce(&Self, T) -> Result<(), Error> + 'static,
    ) {
        if self.any.expects_reply && self.any.request.get().is_none() {
            self.runtime().report_dropped(Dropped::SecondReply { to: self.any.sender.clone() });
        }

        let ctx = self.any.with_request_of(&self.any);
        let step = self.runtime().step_name();

        if const { N::MESSAGES.is_atomic } && self.runtime().transactions.is_open.get() {
            let request = Deferred::new(ctx);
            let complete = move |result: Result<T, Error>| {
                let responded = result.and_then(|value| {
                    let ctx = Self::typed(request.ctx.with_request_of(&request.ctx));
                    let _request = ctx.any.return_request_to(&request.ctx);
                    respond(&ctx, value)
                });

                if let Err(error) = responded {
                    request.fail(error);
                }
            };
            return later.attach(step, Box::new(complete));
        }

        let ctx = Self::typed(ctx);
        let complete = move |result: Result<T, Error>| {
            if let Err(error) = result.and_then(|value| respond(&ctx, value)) {
                ctx.any.send_error(&error);
            }
        };
        later.attach(step, Box::new(complete));
    }
}
