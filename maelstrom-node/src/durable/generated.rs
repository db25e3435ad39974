//! What the code for `durable(field)` and `#[loaded]` uses. It is exported from `__private`.

#![allow(missing_docs, clippy::missing_errors_doc, reason = "only generated code uses it")]

use std::{any::Any, cell::RefCell};

use super::field::{Field, Storable};
use super::{Durable, DurableMap};
use crate::{
    context::{AnyContext, Context},
    error::{Error, Result},
    node::Node,
    storage::Key,
};

/// A field in `durable(…)`.
#[derive(Debug)]
pub struct Listed {
    pub field: &'static str,
    /// Its name in the storage.
    pub name: &'static str,
    pub size: usize,
    /// Passes the field of a node's state to a function.
    pub lend: fn(&mut dyn Any, Work<'_>) -> Result<()>,
}

pub type Work<'w> = &'w mut dyn FnMut(&mut dyn Field) -> Result<()>;

/// Calls the `#[loaded]` method of a node's state.
pub type LoadedHook = fn(&mut dyn Any, LoadedContext) -> Result<()>;

#[expect(missing_debug_implementations, reason = "it is never kept")]
pub struct LoadedContext(pub(crate) AnyContext);

/// A field that `durable(…)` can name.
#[diagnostic::on_unimplemented(
    message = "a field of type `{Self}` can't be durable",
    label = "neither a `Durable` nor a `DurableMap`",
    note = "give it the type `maelstrom::Durable<{Self}>`, or `maelstrom::DurableMap<K, V>` if it is a map"
)]
pub trait DurableField {
    fn lend(&mut self, work: Work<'_>) -> Result<()>;
}

/// A field that `durable(…)` can name in a node whose handlers take `&self`.
#[diagnostic::on_unimplemented(
    message = "a field of type `{Self}` can't be durable in a node whose `async` handlers take `&self`",
    label = "these share the node, so a change needs a `RefCell`",
    note = "let them take `node: &Handle<Self>`, or give the field the type `RefCell<Durable<…>>`"
)]
pub trait SharedDurableField {
    fn lend(&self, work: Work<'_>) -> Result<()>;
}

impl<T: Storable> DurableField for Durable<T> {
    fn lend(&mut self, work: Work<'_>) -> Result<()> {
        work(self)
    }
}

impl<K: Key, V: Storable> DurableField for DurableMap<K, V> {
    fn lend(&mut self, work: Work<'_>) -> Result<()> {
        work(self)
    }
}

impl<F: DurableField> DurableField for RefCell<F> {
    fn lend(&mut self, work: Work<'_>) -> Result<()> {
        self.get_mut().lend(work)
    }
}

impl<F: DurableField> SharedDurableField for RefCell<F> {
    fn lend(&self, work: Work<'_>) -> Result<()> {
        match self.try_borrow_mut() {
            Ok(mut field) => field.lend(work),
            Err(_) => Err(Error::crash("it is borrowed: end the borrow before the next `.await`")),
        }
    }
}

impl Listed {
    /// Passes the field to `work`, and returns its result.
    pub(super) fn with<R>(
        &self,
        state: &mut dyn Any,
        mut work: impl FnMut(&mut dyn Field) -> Result<R>,
    ) -> Result<R> {
        let mut result = None;

        (self.lend)(state, &mut |field| work(field).map(|returned| result = Some(returned)))?;
        Ok(result.expect("the field was lent"))
    }
}

impl LoadedContext {
    pub fn of<N: Node>(self) -> Context<N> {
        Context::typed(self.0)
    }
}

/// Restores the type of a node's state.
#[expect(clippy::missing_panics_doc, reason = "only generated code calls it")]
pub fn state<N: Node>(state: &mut dyn Any) -> &mut N::State {
    state.downcast_mut().expect("a node's `MESSAGES` list its own fields")
}

pub const fn size_of_field<N, F>(_: fn(&mut N) -> &F) -> usize {
    size_of::<F>()
}

/// Stands for the value of a field, in code that never runs.
pub fn listed_as_durable_or_volatile<F>() -> F {
    unreachable!("it is only compiled")
}
