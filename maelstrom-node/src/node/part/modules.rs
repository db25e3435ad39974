//! Support code that adds the handlers of a node's modules to its generated client and event enum. It is
//! exported from `__private`.

#![allow(missing_docs, reason = "only generated code uses it")]

use std::fmt;

use crate::node::client::{PeerHandle, Recipients};

/// A client of a module, or the [`Innermost`] handle that such clients wrap.
pub trait HasHandle {
    /// The [`PeerHandle`].
    type Handle: fmt::Debug;

    fn handle(&self) -> &Self::Handle;
}

/// The handle within the clients of modules. Those clients dereference to it, so it must have no methods that
/// could be mistaken for handlers.
pub struct Innermost<'c, N, To>(PeerHandle<'c, N, To>);

impl<'c, N, To: Recipients> HasHandle for Innermost<'c, N, To> {
    type Handle = PeerHandle<'c, N, To>;

    fn handle(&self) -> &Self::Handle {
        &self.0
    }
}

impl<'c, N, To> From<PeerHandle<'c, N, To>> for Innermost<'c, N, To> {
    fn from(handle: PeerHandle<'c, N, To>) -> Self {
        Self(handle)
    }
}

impl<N, To: Recipients> fmt::Debug for Innermost<'_, N, To> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The type of a parameter of an event in the block `B`. The node's enum can't repeat that type, whose path is valid only in the module.
pub trait EventParameter<B, const INDEX: usize> {
    type Type;
}

/// Names any type as an associated type, so that a bound can assign it to a type parameter.
pub trait Itself {
    type Type;

    fn itself(&self) -> &Self::Type;
}

impl<T> Itself for T {
    type Type = T;

    fn itself(&self) -> &T {
        self
    }
}

/// The default for a block of handlers. A node that has merged the block's events into its own enum overrides it with an inherent constant.
pub trait NotMerged {
    const EVENTS_ARE_MERGED: bool = false;
}

impl<B> NotMerged for B {}

/// The type `A` if the condition holds, and `B` otherwise.
pub type Choice<const CONDITION: bool, A, B> = <(A, B) as Choose<CONDITION>>::Type;

pub trait Choose<const CONDITION: bool> {
    type Type;
}

impl<A, B> Choose<true> for (A, B) {
    type Type = A;
}

impl<A, B> Choose<false> for (A, B) {
    type Type = B;
}
