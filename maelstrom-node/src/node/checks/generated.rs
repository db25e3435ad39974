//! Support code for the expansion of `#[invariant]`. It is exported from `__private`.

#![allow(missing_docs, clippy::missing_panics_doc, reason = "only generated code uses it")]

use std::{any::Any, borrow::Borrow};

use crate::node::definition::Node;

/// A method with `#[invariant]`.
#[derive(Debug)]
pub struct Invariant {
    pub name: &'static str,
    pub condition: Condition,
}

/// The functions of an invariant. Each takes the node's state as its first argument.
#[derive(Clone, Copy, Debug)]
pub enum Condition {
    OfState(fn(&dyn Any) -> bool),
    /// An invariant with a `before` parameter. `copy` copies the state before a handler runs, and `holds` takes both states.
    OfChange {
        copy: fn(&dyn Any) -> Box<dyn Any>,
        holds: fn(&dyn Any, &dyn Any) -> bool,
    },
}

/// A node whose invariants can take `before`.
#[diagnostic::on_unimplemented(
    message = "an invariant with `before` needs a copy of `{Self}`",
    label = "does not implement `Clone`",
    note = "add `#[derive(Clone)]` to the node",
    note = "if a field has no `Clone`, as a `Part` or a `Gossip`, move the compared fields and the invariant to a part"
)]
pub trait Before {
    #[must_use]
    fn copy(&self) -> Self;
}

#[diagnostic::do_not_recommend]
impl<N: Clone> Before for N {
    fn copy(&self) -> Self {
        self.clone()
    }
}

/// Returns the node in a state, which may be an `Rc` of it.
pub fn node<N: Node>(state: &dyn Any) -> &N {
    state.downcast_ref::<N::State>().expect("a node's `MESSAGES` list its own invariants").borrow()
}

/// Returns a state with a copy of the node.
pub fn copy<N: Node<State: From<N>> + Before>(state: &dyn Any) -> Box<dyn Any> {
    Box::new(N::State::from(N::copy(node(state))))
}
