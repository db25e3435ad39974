//! The owner's side of parts: a node starts its parts after itself, routes messages to them, and shuts them
//! down.

use std::{any::Any, borrow::Borrow, future::ready, marker::PhantomData, rc::Rc};

use super::{Handlers, NodeState, Part, PartMessages, Running, Started, init};
use crate::{
    base::{error::Result, wire::RawMessage},
    node::{
        any_node::{AnyEvent, Event, UnstartedNode, typed_event},
        context::{AnyContext, Context, Every, WrapEvent},
        definition::{MaybeFuture, Node},
        durable::PartState,
    },
    shared_state::{Runtime, tasks::BoxFuture},
};

/// Passes a message to the part that handles it, or to the node itself.
#[inline]
pub(crate) fn receive<N: Node>(
    state: &mut N::State,
    ctx: &Context<N>,
    message: &mut RawMessage<'_>,
) -> Result<()> {
    if const { N::MESSAGES.denies_unknown_fields_anywhere() } {
        N::MESSAGES.check_fields(&message.body.payload)?;
    }

    if !N::MESSAGES.parts.is_empty()
        && let Some(part) = N::MESSAGES.part_for(message.kind())
    {
        return N::receive_part(state, ctx, part, message);
    }
    N::receive(state, ctx, message)
}

/// Returns the parts of a node.
pub(crate) fn parts<N: Node>(node: &N) -> Vec<Box<dyn Member>> {
    // Most nodes have none, and so this conversion is not compiled for them.
    if const { N::MESSAGES.parts.is_empty() } {
        return Vec::new();
    }
    node.parts().into_iter().map(|part| part.0).collect()
}

/// Returns the recurring timers of a node and its parts.
pub(crate) fn timers<N: Node>(node: &N) -> Vec<Every<AnyEvent>> {
    all_timers(Every::erase(node.timers()), parts(node), node)
}

/// Returns the status of a node, or else that of its first part that has one.
pub(crate) fn status<N: Node>(node: &N) -> Option<String> {
    match N::status_text(node) {
        Some(status) => Some(status),
        None => first_status(parts(node)),
    }
}

/// Shuts a node down, and then its parts, the last first. Returns the first error.
pub(crate) fn shutdown<N: Node>(state: &mut N::State, ctx: &Context<N>) -> BoxFuture<Result<()>> {
    let own = N::shutdown(state, ctx);
    shut_down_all(Rc::clone(ctx.runtime()), own, parts::<N>((*state).borrow()))
}

fn all_timers(
    mut timers: Vec<Every<AnyEvent>>,
    parts: Vec<Box<dyn Member>>,
    owner: &dyn Any,
) -> Vec<Every<AnyEvent>> {
    for part in parts {
        timers.append(&mut part.timers(owner));
    }
    timers
}

fn first_status(parts: Vec<Box<dyn Member>>) -> Option<String> {
    parts.iter().find_map(|part| part.status())
}

fn shut_down_all(
    runtime: Rc<Runtime>,
    own: MaybeFuture<()>,
    parts: Vec<Box<dyn Member>>,
) -> BoxFuture<Result<()>> {
    Box::pin(async move {
        let mut result = runtime.within_grace_period(own.result()).await;
        for part in parts.iter().rev() {
            result = result.and(part.shutdown().await);
        }
        result
    })
}

/// Returns the registry's weak reference to a part's state. The runtime must not keep a part alive.
fn lent_state<P: Node>(part: &Running<P>) -> PartState {
    let cell = Rc::downgrade(&part.state);

    PartState {
        lend: Box::new(move |work| {
            <P::State as NodeState<P>>::access(&*cell.upgrade()?, |state| work(state))
        }),
        wrap_event: part.ctx.any.wrap_event(),
    }
}

fn without_types<Inner: 'static, Outer: Event>(wrap: fn(Inner) -> Outer) -> WrapEvent {
    Rc::new(move |event| Box::new(wrap(typed_event(event))))
}

fn wrap_timers(timers: Vec<Every<AnyEvent>>, wrap: &WrapEvent) -> Vec<Every<AnyEvent>> {
    let wrap_timer = |timer: Every<AnyEvent>| {
        let wrap = Rc::clone(wrap);
        timer.map(move |event| wrap(event))
    };
    timers.into_iter().map(wrap_timer).collect()
}

/// A part with the type of its owner's events. Made by generated code.
#[expect(missing_debug_implementations, reason = "only generated code uses it")]
pub struct BoundPart<N: Node>(Box<dyn Member>, PhantomData<fn(N) -> N>);

/// A part of any type, or another block of handlers, as its owner sees it.
pub(crate) trait Member: Any {
    fn start(&self, _owner: &AnyContext, _messages: &'static PartMessages) -> BoxFuture<Result<()>> {
        Box::pin(ready(Ok(())))
    }

    fn timers(&self, owner: &dyn Any) -> Vec<Every<AnyEvent>>;

    fn parts(&self) -> Vec<Box<dyn Member>> {
        Vec::new()
    }

    /// Whether nothing else refers to the part any more.
    fn is_dropped(&self) -> bool {
        false
    }

    /// Makes this value refer to the running part `_earlier`, which was in the same field before. Does nothing if this part has
    /// started.
    fn take_over(&self, _earlier: &dyn Member) {}

    fn status(&self) -> Option<String> {
        None
    }

    fn shutdown(&self) -> BoxFuture<Result<()>> {
        Box::pin(ready(Ok(())))
    }
}

/// Another block of handlers, seen as a part. Of the things that a part can have, it has only timers.
struct OtherBlock<N: Handlers<B>, B>(fn(<N as Handlers<B>>::Event) -> <N as Node>::Event);

impl<N: Handlers<B>, B: 'static> Member for OtherBlock<N, B> {
    fn timers(&self, owner: &dyn Any) -> Vec<Every<AnyEvent>> {
        let owner: &N = owner.downcast_ref().expect("a block is bound to its own node");
        let timers = Handlers::timers(owner).into_iter().map(|timer| timer.map(self.0));
        Every::erase(timers.collect())
    }
}

impl<N: Node> BoundPart<N> {
    /// Returns the node's block of handlers `B`, wrapped as a part. `event` converts an event of the block into one of the node.
    pub fn handlers<B: 'static>(event: fn(<N as Handlers<B>>::Event) -> <N as Node>::Event) -> Self
    where
        N: Handlers<B>,
    {
        Self(Box::new(OtherBlock::<N, B>(event)), PhantomData)
    }
}

struct Binding<P: Node> {
    part: Part<P>,
    wrap: WrapEvent,
}

impl<P: Node> Part<P> {
    /// Returns a type-erased handle of the part, for its owner `N`. `event` converts an event of the part into one of the owner.
    #[doc(hidden)]
    pub fn bind<N: Node>(part: &Self, event: fn(P::Event) -> N::Event) -> BoundPart<N> {
        let binding = Binding { part: Self(Rc::clone(&part.0)), wrap: without_types(event) };
        BoundPart(Box::new(binding), PhantomData)
    }
}

impl<P: Node> Member for Binding<P> {
    fn start(&self, owner: &AnyContext, messages: &'static PartMessages) -> BoxFuture<Result<()>> {
        let &PartMessages { name, prefix, .. } = messages;
        let part = Rc::clone(&self.part.0);
        let ctx = Context::<P>::typed(owner.of_part(messages, Rc::clone(&self.wrap)));

        Box::pin(async move {
            let config = part.config.take().expect("a part is started once");
            let started = init(&ctx.any, UnstartedNode::new::<P>(config)).await;
            let Started { state, fields } =
                started.map_err(|error| error.context(format_args!("starting the part `{name}`")))?;
            let running = Running { state: ctx.keep_state(state.into_state::<P>()), ctx, prefix };

            if let Some(fields) = fields {
                running.ctx.any.whole().durable.add(fields, Some(lent_state(&running)));
            }
            if let Some(checks) = &running.ctx.any.whole().checks {
                checks.add_part(running.ctx.any.part_path(), P::MESSAGES, lent_state(&running));
            }
            assert!(part.running.set(running).is_ok(), "a part is started once");
            Ok(())
        })
    }

    fn parts(&self) -> Vec<Box<dyn Member>> {
        self.part.running().with_state(|state| parts::<P>((*state).borrow()))
    }

    fn is_dropped(&self) -> bool {
        Rc::strong_count(&self.part.0) == 1
    }

    fn take_over(&self, earlier: &dyn Member) {
        let earlier: &Self = (earlier as &dyn Any).downcast_ref().expect("a field has one type");
        let Running { state, ctx, prefix } = earlier.part.running();

        self.part.0.running.get_or_init(|| Running { state: Rc::clone(state), ctx: ctx.detached(), prefix });
    }

    fn timers(&self, _owner: &dyn Any) -> Vec<Every<AnyEvent>> {
        let timers = self.part.running().with_state(|state| timers::<P>((*state).borrow()));
        wrap_timers(timers, &self.wrap)
    }

    fn status(&self) -> Option<String> {
        // A task of the owner may have borrowed it.
        let state = &self.part.0.running.get()?.state;
        <P::State as NodeState<P>>::access(state, |state| status::<P>((*state).borrow()))?
    }

    fn shutdown(&self) -> BoxFuture<Result<()>> {
        let running = self.part.running();
        running.with_state(|state| shutdown(state, &running.ctx))
    }
}
