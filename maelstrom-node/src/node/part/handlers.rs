//! Handlers of a node that are in other blocks than that of `#[maelstrom::node]`.

use std::fmt;

use super::{Messages, NodeState};
use crate::{
    base::{error::Result, wire::RawMessage},
    node::{
        client::{PeerHandle, Recipients},
        context::{Context, Every},
        definition::Node,
        description::parameters::{Input, Parameter},
        event_name::EventName,
    },
};

/// The handlers of a node in the block `B`. Like [`Node`], without what a node has only once.
#[allow(missing_docs, clippy::missing_errors_doc, reason = "only generated code calls it")]
pub trait Handlers<B>: Node {
    /// The state that this block's handlers get. It is [`Node::State`], unless only one of this block and the node's main block
    /// has `async` handlers with `&self`.
    type State: NodeState<Self>;
    /// [`Node::Event`], unless the node keeps this block's events in a separate enum.
    type Event: 'static;
    type Client<'c, To: Recipients>: From<PeerHandle<'c, Self, To>>;
    const MESSAGES: &'static Messages;

    fn __read_parameter<'m, D: Input<'m>>(_: Parameter<'_, 'm>, _: D) -> Result<(), D::Error> {
        Ok(())
    }

    fn timers(&self) -> Vec<Every<<Self as Handlers<B>>::Event>> {
        Vec::new()
    }

    fn receive(
        state: &mut <Self as Handlers<B>>::State,
        ctx: &Context<Self>,
        message: &RawMessage<'_>,
    ) -> Result<()>;

    /// Handles an event. A block without events keeps the defaults of this function and the next two.
    fn event(
        _: &mut <Self as Handlers<B>>::State,
        _: &Context<Self>,
        _: <Self as Handlers<B>>::Event,
    ) -> Result<()> {
        unreachable!("the block has no events")
    }

    fn __event_name(_: &<Self as Handlers<B>>::Event) -> EventName {
        unreachable!("the block has no events")
    }

    fn fmt_event(_: &<Self as Handlers<B>>::Event, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        unreachable!("the block has no events")
    }
}

/// The state of a node, which is the same for all its blocks of handlers.
#[diagnostic::on_unimplemented(
    message = "some of the node's `impl` blocks have `async` handlers that take `&self`, and others do not",
    label = "not like the other block",
    note = "let the `async` handlers take `node: &Handle<Self>` in place of `&self`, and call `node.with(|node| …)`",
    note = "or add `async` to the block without: `#[maelstrom::node(async, …)]` or `#[maelstrom::handlers(async)]`. \
            All handlers then take `&self`",
    note = "an `async` `#[init]` counts as such a handler, unless one in its block takes `&mut self` or a `Handle`"
)]
pub trait SameState<S> {
    /// Returns the state.
    fn same(&mut self) -> &mut S;
}

#[diagnostic::do_not_recommend]
impl<S> SameState<S> for S {
    fn same(&mut self) -> &mut S {
        self
    }
}

/// The state of a node that is not shared, as the state `S` of another block.
pub trait OwnedState<S> {
    /// Returns the state.
    fn same(&mut self) -> &mut S;
}

impl<N> OwnedState<N> for N {
    fn same(&mut self) -> &mut N {
        self
    }
}

/// The invalid case of a block that needs a shared node (`Rc<N>`), while the node is not shared. The impl exists so that the
/// block reports the error instead, because only its macro knows which handler has to change.
impl<N> OwnedState<std::rc::Rc<N>> for N {
    fn same(&mut self) -> &mut std::rc::Rc<N> {
        unreachable!("a constant of the block fails to compile")
    }
}
