//! Support code for the expansion of `gossip(field)`. It is exported from `__private`.

#![allow(missing_docs, reason = "only generated code uses it")]

use std::{cell::RefCell, rc::Rc};

use maelstrom::{Context, Node, Part};

use crate::gossip::{
    Gossip, Merge,
    state::{
        OnChange,
        replicated::{Decoded, typed},
    },
};
pub use crate::gossip::{field::options::Options, gossiper::Gossiper};

/// A field that `gossip(…)` can name.
#[diagnostic::on_unimplemented(
    message = "a field of type `{Self}` can't gossip",
    label = "not a `Gossip`",
    note = "give it the type `maelstrom::Gossip<{Self}>`, within a `RefCell` if `async` handlers take `&self`"
)]
pub trait Field {
    type State: Merge;

    fn get_mut(&mut self) -> &mut Gossip<Self::State>;

    fn part(&self) -> Rc<Part<Gossiper>>;
}

/// A field that `gossip(…)` can name in a node whose handlers take `&self`.
#[diagnostic::on_unimplemented(
    message = "a field of type `{Self}` can't gossip in a node whose `async` handlers take `&self`",
    label = "these share the node, so a change needs a `RefCell`",
    note = "let them take `node: &Handle<Self>`, or give the field the type `RefCell<Gossip<…>>`"
)]
pub trait SharedField {
    fn lend(&self) -> Rc<Part<Gossiper>>;
}

type MakeEvent<T, N> = fn(Vec<<T as Merge>::Delta>) -> <N as Node>::Event;

const BORROWED: &str =
    "a field cannot gossip while its node borrows it: end the borrow before the next `.await`";

impl<T: Merge> Field for Gossip<T> {
    type State = T;

    fn get_mut(&mut self) -> &mut Self {
        self
    }

    fn part(&self) -> Rc<Part<Gossiper>> {
        Rc::clone(Self::part(self))
    }
}

impl<T: Merge> Field for RefCell<Gossip<T>> {
    type State = T;

    fn get_mut(&mut self) -> &mut Gossip<T> {
        Self::get_mut(self)
    }

    fn part(&self) -> Rc<Part<Gossiper>> {
        Rc::clone(self.try_borrow().expect(BORROWED).part())
    }
}

impl<T: 'static> SharedField for RefCell<Gossip<T>> {
    fn lend(&self) -> Rc<Part<Gossiper>> {
        Rc::clone(self.try_borrow_mut().expect(BORROWED).lend())
    }
}

/// Creates the gossiping part of a `Gossip` field. `on_change` builds the node's event from new deltas.
pub fn prepare<N: Node, F: Field>(
    field: &mut F,
    ctx: &Context<N>,
    options: Options,
    on_change: Option<MakeEvent<F::State, N>>,
) {
    let callback = |event: fn(_) -> N::Event| -> OnChange {
        ctx.callback(move |deltas: Vec<Decoded>| event(deltas.into_iter().map(typed::<F::State>).collect()))
    };
    field.get_mut().prepare(options, on_change.map(callback));
}

/// A reference to the field that `gossip(…)` names. If its type does not implement [`Field`], rustc falls back to the methods of
/// [`NoField`], so that only [`prepare`] reports the mistake.
#[expect(missing_debug_implementations, reason = "it is never kept")]
pub struct Named<R>(pub R);

impl<F: Field> Named<&F> {
    pub fn part(self) -> Rc<Part<Gossiper>> {
        self.0.part()
    }
}

impl<F: Field> Named<&mut F> {
    /// Returns the field's gossiping part, after releasing the field's reference to the state so that the part can change it.
    pub fn lend(self) -> Rc<Part<Gossiper>> {
        Rc::clone(self.0.get_mut().lend())
    }
}

pub trait NoField: Sized {
    fn part(self) -> Rc<Part<Gossiper>> {
        unreachable!("`prepare` does not compile")
    }

    fn lend(self) -> Rc<Part<Gossiper>> {
        self.part()
    }
}

impl<R> NoField for Named<R> {}
