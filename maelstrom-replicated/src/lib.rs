//! State machine replication with Raft, which makes a [`maelstrom`] node survive the loss of a machine. A
//! cluster of [`Replicated<S>`](Replicated) behaves like one `S` with a disk, and to that `S` a failover
//! looks like a kill and a restart.
//!
#![doc = include_str!("../docs/crate.md")]

// A *member* is a node that runs openraft on the node's own executor. While a member leads, it runs an *instance* of the user's
// node in an inner engine, and acts as the disk and the network of that engine. The crate reaches the runtime through
// `driver_api::wrapper`.
//
// Only `raft` and `runtime` use openraft. What members store and send has types of our own, so that no release of openraft
// changes it. Only this file is generic over the user's node, so the rest is compiled once.
//
// `safety.rs` says why this is correct. The test program `tests/mistakes` plants mistakes in a copy of this source.

mod disk_check;
mod entry_cache;
mod format;
mod limits;
mod link;
mod member;
mod peers;
mod raft;
mod replica;
mod runtime;
mod safety;
mod service;
mod slowdown;
mod succession;
mod timing;
mod wire;

use std::{cell::Ref, fmt, marker::PhantomData, ops::Deref, rc::Rc};

use maelstrom::{
    Context, Error, MaybeFuture, Node, PeerHandle, RawMessage, Recipients, Result,
    driver_api::{
        Messages, UnstartedNode,
        parameters::{Input, Parameter},
        wrapper,
    },
    storage::Snapshot,
};

use self::{limits::Limits, member::Member, service::Service};

/// For this project's tests. **Not part of the public interface.**
#[doc(hidden)]
pub mod __private {
    pub use crate::limits::Limits;
}

/// A member of a cluster that behaves like one node `S` with a disk. See the [crate's documentation](crate).
pub struct Replicated<S> {
    member: Rc<Member>,
    service: PhantomData<fn() -> S>,
}

/// The typed client of a [`Replicated`] node. It dereferences to the client of `S`.
pub struct Client<'c, S: Node, To: Recipients>(S::Client<'c, To>);

impl<S: Node> Replicated<S> {
    /// Returns the inner node if this member currently runs it, for use in a test's properties.
    ///
    /// The node is ahead of the log, so a failover may undo its last changes. A deposed leader briefly keeps
    /// running its node too, and during an election no member runs one. So look for acknowledged writes with
    /// `eventually_in_cluster`.
    pub fn node(&self) -> Option<Ref<'_, S>> {
        Ref::filter_map(self.member.engine()?, |engine| engine.node()?.downcast_ref()).ok()
    }

    /// Returns this member's copy of the node's storage, which has only committed writes.
    pub fn stored(&self) -> Snapshot {
        self.member.replica.data()
    }
}

// This is compiled for each type of node, so it only passes calls on.
impl<S: Node<Config: Clone>> Node for Replicated<S> {
    type State = Self;
    type Config = S::Config;
    type Event = std::convert::Infallible;
    type Client<'c, To: Recipients> = Client<'c, S, To>;

    const MESSAGES: &'static Messages = &Messages::replicating::<S>();

    fn __read_parameter<'m, D: Input<'m>>(parameter: Parameter<'_, 'm>, input: D) -> Result<(), D::Error> {
        S::__read_parameter(parameter, input)
    }

    fn init(ctx: &Context<Self>, config: S::Config) -> MaybeFuture<Self> {
        let Some(node) = wrapper::outer(ctx) else {
            return MaybeFuture::Ready(Err(Error::crash(
                "`Replicated` can't be a part: replicate the whole node",
            )));
        };

        let limits = Limits::of(&config);
        let make = Box::new(move || UnstartedNode::new::<S>(config.clone()));
        let service = Service::new(S::MESSAGES, make);

        let member = Member::start(node, service, limits);
        MaybeFuture::Future(Box::pin(async { Ok(Self { member: member.await?, service: PhantomData }) }))
    }

    fn receive(this: &mut Self, _: &Context<Self>, message: &RawMessage<'_>) -> Result<()> {
        this.member.receive(message)
    }

    fn event(_: &mut Self, _: &Context<Self>, event: Self::Event) -> Result<()> {
        match event {}
    }

    fn shutdown(this: &mut Self, _: &Context<Self>) -> MaybeFuture<()> {
        this.member.stop();
        MaybeFuture::Ready(Ok(()))
    }

    fn status_text(this: &Self) -> Option<String> {
        Some(this.member.to_string())
    }

    fn debug(this: &Self) -> Option<&dyn fmt::Debug> {
        Some(this)
    }
}

impl<S> fmt::Debug for Replicated<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = f.debug_struct("Replicated");

        fields.field("status", &self.member.to_string());
        if let Some(node) = self.member.engine().and_then(|engine| engine.debug_state()) {
            fields.field("node", &format_args!("{node}"));
        }
        fields.finish_non_exhaustive()
    }
}

impl<'c, S: Node, To: Recipients> From<PeerHandle<'c, Replicated<S>, To>> for Client<'c, S, To> {
    fn from(handle: PeerHandle<'c, Replicated<S>, To>) -> Self {
        Self(handle.part::<S>("").into())
    }
}

impl<'c, S: Node, To: Recipients> Deref for Client<'c, S, To> {
    type Target = S::Client<'c, To>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<S: Node, To: Recipients> fmt::Debug for Client<'_, S, To> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Client")
    }
}
