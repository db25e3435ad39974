//! Type-erased nodes and events.
//!
//! The engine and its drivers know a node only as an [`AnyNode`], so they are compiled once. What is generic here is compiled
//! again for each type of node: it only restores the type, and calls the node.
//!
//! `Engine<N>` and `Context<N>` are thin layers that add the node's type again. The code behind `TestNode` is compiled once, too.

use std::{
    any::{Any, TypeId, type_name},
    borrow::Borrow,
    fmt,
    hash::Hasher,
    pin::Pin,
    rc::Weak,
    task::{self, Poll, ready},
};

use crate::{
    base::{error::Result, wire::RawMessage},
    node::{
        atomic::{self, Access},
        context::{AnyContext, Context, Every},
        definition::{MaybeFuture, Node},
        event_name::EventName,
        part::{self, Member, Messages, NodeState},
    },
    shared_state::{observed::evidence::Fact, tasks::BoxFuture},
};

/// A node of any type before `init`: its configuration, and how to start it.
pub struct UnstartedNode {
    pub(crate) messages: &'static Messages,
    pub(crate) type_name: &'static str,
    pub(crate) init: Init,
}

type Init = Box<dyn FnOnce(&AnyContext) -> MaybeFuture<Box<dyn AnyNode>>>;

/// The state of a running node of any type.
pub(crate) trait AnyNode: Any {
    /// Runs the handler of a message, and answers its error or panic.
    fn receive(&mut self, ctx: AnyContext, message: &mut RawMessage<'_>);

    fn event(&mut self, ctx: &AnyContext, event: AnyEvent) -> Result<()>;

    fn event_name(&self, event: &AnyEvent) -> EventName;

    fn shutdown(&mut self, ctx: AnyContext) -> BoxFuture<Result<()>>;

    /// Returns the node itself, also if its state is an `Rc` of it.
    fn node(&self) -> &dyn Any;

    /// Returns its [`Node::State`].
    fn any_state(&mut self) -> &mut dyn Any;

    /// Returns the node for its tasks, if handlers share it.
    fn shared(&self) -> Option<Weak<dyn Any>>;

    fn parts(&self) -> Vec<Box<dyn Member>>;

    /// Returns the recurring timers of the node and its parts.
    fn timers(&self) -> Vec<Every<AnyEvent>>;

    fn status(&self) -> Option<String>;

    fn debug(&self) -> Option<&dyn fmt::Debug>;

    fn hash(&self, hasher: &mut dyn Hasher) -> bool;
}

/// An event of any type of node.
pub(crate) type AnyEvent = Box<dyn Event>;

pub(crate) trait Event: Any + fmt::Debug {}

impl<E: Any + fmt::Debug> Event for E {}

/// The only implementation of [`AnyNode`], which wraps the state of an `N`.
struct Typed<N: Node>(N::State);

/// The future of an `#[init]` that has not completed yet. An `async` block would work too, but generates more code for each node
/// type.
struct PendingInit<N: Node>(BoxFuture<Result<N::State>>);

const SAME_TYPE: &str = "an engine has one type of node";

impl UnstartedNode {
    /// Returns a node with this configuration.
    pub fn new<N: Node>(config: N::Config) -> Self {
        let init = Box::new(move |ctx: &AnyContext| init::<N>(ctx, config));
        Self { messages: N::MESSAGES, type_name: type_name::<N>(), init }
    }
}

impl fmt::Debug for UnstartedNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("UnstartedNode").field(&self.type_name).finish()
    }
}

impl dyn AnyNode {
    pub(crate) fn state<N: Node>(&self) -> &N::State {
        let node: &dyn Any = self;
        &node.downcast_ref::<Typed<N>>().expect(SAME_TYPE).0
    }

    pub(crate) fn state_mut<N: Node>(&mut self) -> &mut N::State {
        let node: &mut dyn Any = self;
        &mut node.downcast_mut::<Typed<N>>().expect(SAME_TYPE).0
    }

    pub(crate) fn into_state<N: Node>(self: Box<Self>) -> N::State {
        let node: Box<dyn Any> = self;
        node.downcast::<Typed<N>>().expect(SAME_TYPE).0
    }
}

impl<N: Node> AnyNode for Typed<N> {
    fn receive(&mut self, ctx: AnyContext, message: &mut RawMessage<'_>) {
        let ctx = Context::<N>::typed(ctx);
        if const { N::MESSAGES.is_atomic } {
            return receive_atomically(self, N::MESSAGES, &ctx.any, message, &|node, message| {
                part::receive::<N>(node.state_mut::<N>(), &ctx, message)
            });
        }

        ctx.any.handle_message(message, &mut |message| part::receive::<N>(&mut self.0, &ctx, message));
    }

    fn event(&mut self, ctx: &AnyContext, event: AnyEvent) -> Result<()> {
        N::event(&mut self.0, &Context::typed(ctx.detached()), typed_event(event))
    }

    fn event_name(&self, event: &AnyEvent) -> EventName {
        let event: &dyn Any = &**event;
        let Some(event) = event.downcast_ref() else { unreachable!("a node gets only its own events") };

        N::__event_name(event)
    }

    fn shutdown(&mut self, ctx: AnyContext) -> BoxFuture<Result<()>> {
        part::shutdown::<N>(&mut self.0, &Context::typed(ctx))
    }

    fn node(&self) -> &dyn Any {
        let node: &N = self.0.borrow();
        node
    }

    fn any_state(&mut self) -> &mut dyn Any {
        &mut self.0
    }

    fn shared(&self) -> Option<Weak<dyn Any>> {
        shared_state::<N>(&self.0)
    }

    fn parts(&self) -> Vec<Box<dyn Member>> {
        part::parts::<N>(self.0.borrow())
    }

    fn timers(&self) -> Vec<Every<AnyEvent>> {
        part::timers::<N>(self.0.borrow())
    }

    fn status(&self) -> Option<String> {
        part::status::<N>(self.0.borrow())
    }

    fn debug(&self) -> Option<&dyn fmt::Debug> {
        N::debug(&self.0)
    }

    fn hash(&self, hasher: &mut dyn Hasher) -> bool {
        N::hash_state(&self.0, hasher)
    }
}

impl<N: Node> Future for PendingInit<N> {
    type Output = Result<Box<dyn AnyNode>>;

    fn poll(self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<Self::Output> {
        Poll::Ready(erase::<N>(ready!(self.get_mut().0.as_mut().poll(cx))))
    }
}

/// Downcasts a type-erased event to its node's event type.
pub(crate) fn typed_event<E: 'static>(event: AnyEvent) -> E {
    let event: Box<dyn Any> = event;
    *event.downcast().expect("a node gets only its own events")
}

/// Returns the node for its tasks, if handlers share it.
pub(crate) fn shared_state<N: Node>(state: &N::State) -> Option<Weak<dyn Any>> {
    match <N::State as NodeState<N>>::shared(state) {
        Some(node) => Some(node),
        None => None,
    }
}

fn receive_atomically(
    node: &mut dyn AnyNode,
    messages: &Messages,
    ctx: &AnyContext,
    message: &mut RawMessage<'_>,
    handler: &dyn Fn(&mut dyn AnyNode, &mut RawMessage<'_>) -> Result<()>,
) {
    let expects_reply = message.body.msg_id.is_some();
    let access =
        if messages.is_read(message.kind()) { Access::Read { expects_reply } } else { Access::Write };

    let first_record = ctx.runtime().store.next_record();
    let outcome = atomic::run(ctx, node, access, &mut |node| handler(node, message));

    if let Some(collector) = ctx.collector()
        && ctx.whole().durable.has_written_since(ctx.runtime(), first_record)
    {
        collector.note(message.kind(), Fact::Wrote);
    }
    ctx.finish_message(outcome, message);
}

fn init<N: Node>(owner: &AnyContext, config: N::Config) -> MaybeFuture<Box<dyn AnyNode>> {
    owner.set_node_type(TypeId::of::<N>());

    let ctx = Context::<N>::typed(owner.with_request_of(owner));
    let _request = ctx.any.return_request_to(owner);

    match N::init(&ctx, config) {
        MaybeFuture::Ready(state) => MaybeFuture::Ready(erase::<N>(state)),
        MaybeFuture::Future(state) => MaybeFuture::Future(Box::pin(PendingInit::<N>(state))),
    }
}

fn erase<N: Node>(state: Result<N::State>) -> Result<Box<dyn AnyNode>> {
    match state {
        Ok(state) => Ok(Box::new(Typed::<N>(state))),
        Err(error) => Err(error),
    }
}
