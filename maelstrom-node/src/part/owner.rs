//! What a node does with its parts: it starts them after itself, passes messages to them, and shuts them down.

use std::{
    any::type_name,
    borrow::Borrow,
    future::{poll_fn, ready},
    pin::pin,
    rc::Rc,
};

use super::{Handlers, NodeState, Part, PartMessages, Running, unlisted::MadeParts};
use crate::{
    context::{Context, Every},
    error::Result,
    node::Node,
    task::BoxFuture,
    wire::RawMessage,
};

/// Makes a node, and then starts its parts, one after another.
pub(crate) fn init<N: Node>(ctx: &Context<N>, config: N::Config) -> BoxFuture<Result<N::State>> {
    let mut made = MadeParts::default();
    let (state, ctx) = (made.collect(|| N::init(ctx, config)), ctx.detached());

    Box::pin(async move {
        let mut state = pin!(state.result());
        let state = poll_fn(|cx| made.collect(|| state.as_mut().poll(cx))).await?;

        let parts = Borrow::<N>::borrow(&state).parts();
        for (part, messages) in parts.iter().zip(N::MESSAGES.parts) {
            part.0.start(&ctx, messages).await?;
        }

        made.warn_of_unstarted(type_name::<N>(), ctx.runtime());
        Ok(state)
    })
}

/// Passes a message to the part that handles it, or to the node itself.
#[inline]
pub(crate) fn receive<N: Node>(
    state: &mut N::State,
    ctx: &Context<N>,
    message: &mut RawMessage<'_>,
) -> Result<()> {
    if !N::MESSAGES.parts.is_empty()
        && let Some(part) = N::MESSAGES.part_for(message.kind())
    {
        return N::receive_part(state, ctx, part, message);
    }
    N::receive(state, ctx, message)
}

/// Returns the recurring timers of a node and its parts.
pub(crate) fn timers<N: Node>(node: &N) -> Vec<Every<N::Event>> {
    let mut timers = node.timers();
    for part in &node.parts() {
        timers.append(&mut part.0.timers(node));
    }
    timers
}

/// Returns the status of a node, or else that of its first part that has one.
pub(crate) fn status<N: Node>(node: &N) -> Option<String> {
    N::status_text(node).or_else(|| node.parts().iter().find_map(|part| part.0.status()))
}

/// Shuts a node down, and then its parts, the last first. Returns the first error.
pub(crate) fn shutdown<N: Node>(state: &mut N::State, ctx: &Context<N>) -> BoxFuture<Result<()>> {
    let own = N::shutdown(state, ctx);
    let parts = Borrow::<N>::borrow(state).parts();
    Box::pin(async move {
        let mut result = own.result().await;
        for part in parts.iter().rev() {
            result = result.and(part.0.shutdown().await);
        }
        result
    })
}

/// A part with the type of its owner's events. Made by generated code.
#[expect(missing_debug_implementations, reason = "only generated code uses it")]
pub struct BoundPart<N: Node>(Box<dyn PartOf<N>>);

trait PartOf<N: Node> {
    fn start(&self, _owner: &Context<N>, _messages: &'static PartMessages) -> BoxFuture<Result<()>> {
        Box::pin(ready(Ok(())))
    }

    fn timers(&self, owner: &N) -> Vec<Every<N::Event>>;

    fn status(&self) -> Option<String> {
        None
    }

    fn shutdown(&self) -> BoxFuture<Result<()>> {
        Box::pin(ready(Ok(())))
    }
}

/// Another block of handlers. Of what a part has, it has only timers.
struct OtherBlock<N: Handlers<B>, B>(fn(<N as Handlers<B>>::Event) -> <N as Node>::Event);

impl<N: Handlers<B>, B: 'static> PartOf<N> for OtherBlock<N, B> {
    fn timers(&self, owner: &N) -> Vec<Every<<N as Node>::Event>> {
        Handlers::timers(owner).into_iter().map(|timer| timer.map(self.0)).collect()
    }
}

impl<N: Node> BoundPart<N> {
    /// Returns another block of handlers. `event` makes one of the node's events.
    pub fn handlers<B: 'static>(event: fn(<N as Handlers<B>>::Event) -> <N as Node>::Event) -> Self
    where
        N: Handlers<B>,
    {
        Self(Box::new(OtherBlock::<N, B>(event)))
    }
}

struct Binding<P: Node, E> {
    part: Part<P>,
    event: fn(P::Event) -> E,
}

impl<P: Node> Part<P> {
    /// Returns the part for its owner. `event` makes one of the owner's events.
    #[doc(hidden)]
    pub fn bind<N: Node>(part: &Self, event: fn(P::Event) -> N::Event) -> BoundPart<N> {
        BoundPart(Box::new(Binding { part: Self(Rc::clone(&part.0)), event }))
    }
}

impl<N: Node, P: Node> PartOf<N> for Binding<P, N::Event> {
    fn start(&self, owner: &Context<N>, messages: &'static PartMessages) -> BoxFuture<Result<()>> {
        let &PartMessages { name, prefix, .. } = messages;
        let (part, ctx) = (Rc::clone(&self.part.0), owner.of_part::<P>(name, prefix, self.event));
        Box::pin(async move {
            let config = part.config.take().expect("a part is started once");
            let state = init(&ctx, config).await;
            let state = state.map_err(|error| error.context(format_args!("starting the part `{name}`")))?;
            let running = Running { state: ctx.keep_state(state), ctx, prefix };
            assert!(part.running.set(running).is_ok(), "a part is started once");
            Ok(())
        })
    }

    fn timers(&self, _owner: &N) -> Vec<Every<N::Event>> {
        let timers = self.part.running().with_state(|state| timers::<P>((*state).borrow()));
        timers.into_iter().map(|timer| timer.map(self.event)).collect()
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
