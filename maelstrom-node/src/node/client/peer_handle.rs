//! [`PeerHandle`], which generated clients are built on.

use std::{borrow::Cow, fmt, marker::PhantomData, rc::Rc};

use serde::Serialize;

use super::{Call, Calls, Request, reply::Expected};
use crate::{
    base::{
        error::{Error, Result},
        wire::{NodeId, WithoutIds, require_readable_fields},
    },
    node::{context::Caller, part::Messages, protocol::Protocol},
    shared_state::Runtime,
};

/// The receivers of a client's messages: one node ([`NodeId`]) or several (`Vec<NodeId>`).
pub trait Recipients: Clone {
    /// Returns the receivers.
    fn ids(&self) -> &[NodeId];
}

impl Recipients for NodeId {
    fn ids(&self) -> &[NodeId] {
        std::slice::from_ref(self)
    }
}

impl Recipients for Vec<NodeId> {
    fn ids(&self) -> &[NodeId] {
        self
    }
}

/// The receivers of a request, which decide what a typed client returns for it.
pub trait CallTarget: Recipients {
    /// [`Call`] for one node, and [`Calls`] for several.
    type Call<T: ?Sized, S, E>;

    /// Returns a request to a handler, whose reply has the type `kind`.
    #[doc(hidden)]
    fn call<P: Serialize, T: ?Sized, S, E>(
        handle: &PeerHandle<'_, impl Sized, Self>,
        payload: &P,
        kind: &'static str,
        shape: S,
    ) -> Self::Call<T, S, E>;
}

impl CallTarget for NodeId {
    type Call<T: ?Sized, S, E> = Call<T, S, E>;

    fn call<P: Serialize, T: ?Sized, S, E>(
        handle: &PeerHandle<'_, impl Sized, Self>,
        payload: &P,
        kind: &'static str,
        shape: S,
    ) -> Call<T, S, E> {
        Call::new(handle.request(payload), handle.to.clone(), Expected::Returned(kind, shape))
    }
}

impl CallTarget for Vec<NodeId> {
    type Call<T: ?Sized, S, E> = Calls<T, S, E>;

    fn call<P: Serialize, T: ?Sized, S, E>(
        handle: &PeerHandle<'_, impl Sized, Self>,
        payload: &P,
        kind: &'static str,
        shape: S,
    ) -> Calls<T, S, E> {
        Calls::new(handle.request(payload), &handle.to, Expected::Returned(kind, shape))
    }
}

/// Sends to one or several nodes of type `N`. Generated clients wrap it; a [`Node`](crate::Node) without the macro can use
/// it as its client.
///
/// With the macro, you don't name this type. `ctx.peer(id)` and `ctx.peers(ids)` return the generated client, which has a method for each
/// handler.
pub struct PeerHandle<'c, N, To> {
    /// The runtime of the sender, which may be a node of another type.
    runtime: &'c Rc<Runtime>,
    caller: Caller,
    /// What the types of the messages begin with, if the receivers are parts.
    prefix: Cow<'c, str>,
    to: To,
    atomic: Option<AtomicReceiver>,
    /// Whether the receivers have an `idempotency_ttl`.
    retains_keys: bool,
    node: PhantomData<fn() -> N>,
}

/// The message declarations of the atomic node type that a handle was created for. The clients of its parts, modules and
/// protocols need them to find out which handlers are read-only.
#[derive(Clone, Copy)]
struct AtomicReceiver {
    messages: &'static Messages,
    /// The length of the receiver's own type prefix, which the types in `messages` do not include.
    prefix_len: usize,
}

impl<'c, N, To: Recipients> PeerHandle<'c, N, To> {
    pub(crate) fn new<P: Protocol + ?Sized>(
        runtime: &'c Rc<Runtime>,
        caller: Caller,
        prefix: &'c str,
        to: To,
    ) -> Self {
        // A constant, so that a caller does not link the declarations of other nodes.
        let messages = const { if P::DECLARED.is_atomic { Some(P::DECLARED) } else { None } };
        let atomic = messages.map(|messages| AtomicReceiver { messages, prefix_len: prefix.len() });
        let retains_keys = const { !P::DECLARED.longest_idempotency_ttl().is_zero() };

        Self { runtime, caller, prefix: Cow::Borrowed(prefix), to, atomic, retains_keys, node: PhantomData }
    }

    /// Sends a one-way message to each receiver. The payload is serialized once.
    pub fn send<T: Serialize + ?Sized>(&self, payload: &T) {
        self.runtime.send(self.to.ids(), &self.prefix, payload);
    }

    /// Queues a one-way message for each receiver, which is resent until it is acknowledged, as with
    /// [`#[message(reliable)]`](crate::annotations::method::message::reliable).
    ///
    /// # Errors
    /// Code 11 if the queue of a receiver is full, 14 if the message has more than 1 MiB, and 13 if it cannot be serialized, or a field is
    /// nested too deeply to be decoded. Then no receiver gets it.
    pub fn send_reliably<T: Serialize + ?Sized>(&self, payload: &T) -> Result<()> {
        let serializing = |error: Error| error.context("serializing a reliable message");
        let json = self.runtime.serialize(payload).map_err(|error| serializing(Error::crash(error)))?;

        // A message that no program can decode would hold up its link for ever.
        require_readable_fields(payload, &json).map_err(serializing)?;

        self.runtime.send_reliably(self.to.ids(), &self.prefix, &json)
    }

    /// Returns a handle of the receivers' parts with this prefix.
    #[doc(hidden)]
    pub fn part<P>(&self, prefix: &'static str) -> PeerHandle<'c, P, To> {
        let prefix = Cow::Owned(format!("{}{prefix}", self.prefix));
        PeerHandle {
            runtime: self.runtime,
            caller: self.caller.clone(),
            prefix,
            to: self.to.clone(),
            atomic: self.atomic,
            retains_keys: self.retains_keys,
            node: PhantomData,
        }
    }

    fn request<P: Serialize + ?Sized>(&self, payload: &P) -> Request {
        let mut request =
            Request::new(self.runtime, payload).made_by(self.caller.clone()).prefix(&self.prefix);
        request.is_for_retaining_node = self.retains_keys;

        if let Some(AtomicReceiver { messages, prefix_len }) = self.atomic {
            request.mark_if_read(messages, &self.prefix[prefix_len..]);
        }
        request
    }
}

impl<N> PeerHandle<'_, N, NodeId> {
    /// Returns a request to the node. `kind` is the expected type of the reply, and `shape` tells how to read its
    /// value.
    pub fn call<T, S, P>(&self, payload: &P, kind: &'static str, shape: S) -> Call<T, S>
    where
        T: ?Sized,
        P: Serialize + ?Sized,
    {
        let request = self.request(&WithoutIds { payload, in_reply_to: None });
        Call::new(request, self.to.clone(), Expected::Payload(kind, shape))
    }
}

impl<N, To: Recipients> fmt::Debug for PeerHandle<'_, N, To> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("PeerHandle").field(&self.to.ids()).finish()
    }
}
