//! Support code for the expansion of `durable(field)` and `#[loaded]`. It is exported from `__private`.

#![allow(missing_docs, clippy::missing_errors_doc, reason = "only generated code uses it")]

use std::{
    any::Any,
    cell::{RefCell, RefMut},
};

use super::field::{Field, Storable};
use super::{Durable, DurableMap, DurableTimers};
use crate::{
    base::error::{Error, Result},
    node::{
        any_node::AnyEvent,
        context::{AnyContext, Context},
        definition::Node,
    },
    storage::Key,
};

/// A field in `durable(…)`.
#[derive(Debug)]
pub struct Listed {
    pub field: &'static str,
    /// The field's name in the storage.
    pub name: &'static str,
    pub size: usize,
    /// Passes the field of a node's state to a function.
    pub lend: fn(&mut dyn Any, Work<'_>) -> Result<()>,
    /// Makes the event of a timer from its key, if the field has timers.
    pub on_due: Option<fn(Box<dyn Any>) -> DueEvent>,
    /// Builds or updates the indexes in `index(…)`.
    pub update_indexes: Option<fn(&mut dyn Any)>,
}

pub(crate) type Work<'w> = &'w mut dyn FnMut(&mut dyn Field) -> Result<()>;

/// Calls the `#[loaded]` method of a node's state.
pub(crate) type LoadedHook = fn(&mut dyn Any, LoadedContext) -> Result<()>;

#[expect(missing_debug_implementations, reason = "it is never kept")]
pub struct LoadedContext(pub(crate) AnyContext);

#[derive(Debug)]
pub struct DueEvent(pub(super) AnyEvent);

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

/// A field that `on_due` can connect to an event that takes a `K`.
#[diagnostic::on_unimplemented(
    message = "the event in `on_due` takes a `{K}`, but this field is a `{Self}`",
    label = "not a `DurableTimers<{K}>`",
    note = "give the field the type `maelstrom::DurableTimers<K>`, and let the event take that `K`"
)]
pub trait TimersField<K> {
    fn lend(&mut self, work: Work<'_>) -> Result<()>;
}

/// Like `TimersField`, for a node whose handlers take `&self`.
#[diagnostic::on_unimplemented(
    message = "this field is a `{Self}`, but its event takes a `{K}`, and `async` handlers take `&self`",
    label = "not a `RefCell<DurableTimers<{K}>>`",
    note = "give the field that type, or let the handlers take `node: &Handle<Self>`"
)]
pub trait SharedTimersField<K> {
    fn lend(&self, work: Work<'_>) -> Result<()>;
}

/// A field that can have `index(…)`.
#[diagnostic::on_unimplemented(
    message = "a field of type `{Self}` can't have an index",
    label = "not a `DurableMap`"
)]
pub trait IndexedField<K, V> {
    fn read(&self, work: fn(&DurableMap<K, V>));
}

impl<K, V> IndexedField<K, V> for DurableMap<K, V> {
    fn read(&self, work: fn(&Self)) {
        work(self);
    }
}

impl<K, V> IndexedField<K, V> for RefCell<DurableMap<K, V>> {
    fn read(&self, work: fn(&DurableMap<K, V>)) {
        work(&self.borrow());
    }
}

/// A trait that no type implements. It is the bound of an impl that exists only to produce this error
/// message.
#[diagnostic::on_unimplemented(
    message = "durable timers need an event",
    label = "write `field(on_due = method)`",
    note = "the method takes the key: `#[event] fn method(&mut self, key: {Self})`"
)]
pub trait HasEvent {}

impl<K: Key + HasEvent> DurableField for DurableTimers<K> {
    fn lend(&mut self, work: Work<'_>) -> Result<()> {
        work(self)
    }
}

impl<K: Key> TimersField<K> for DurableTimers<K> {
    fn lend(&mut self, work: Work<'_>) -> Result<()> {
        work(self)
    }
}

impl<K: Key> TimersField<K> for RefCell<DurableTimers<K>> {
    fn lend(&mut self, work: Work<'_>) -> Result<()> {
        work(self.get_mut())
    }
}

impl<K: Key> SharedTimersField<K> for RefCell<DurableTimers<K>> {
    fn lend(&self, work: Work<'_>) -> Result<()> {
        work(&mut *borrow_field(self)?)
    }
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
        borrow_field(self)?.lend(work)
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

/// A placeholder for the value of a field, in generated code that is only type-checked and never runs.
pub fn listed_as_durable_or_volatile<F>() -> F {
    unreachable!("it is only compiled")
}

/// Restores the type of a timer's key, and hides that of its event.
#[expect(clippy::missing_panics_doc, reason = "only generated code calls it")]
pub fn due_event<N: Node, K: 'static>(key: Box<dyn Any>, event: fn(K) -> N::Event) -> DueEvent {
    DueEvent(Box::new(event(*key.downcast().expect("the event takes the field's keys"))))
}

/// Passes a field of timers to `work`, where the timers' event is declared in a module. The last argument, the function that
/// makes this event, only lets rustc infer the key type.
pub fn lend_timers<K, E>(field: &mut impl TimersField<K>, work: Work<'_>, _: fn(K) -> E) -> Result<()> {
    field.lend(work)
}

pub fn lend_shared_timers<K, E>(
    field: &impl SharedTimersField<K>,
    work: Work<'_>,
    _: fn(K) -> E,
) -> Result<()> {
    field.lend(work)
}

fn borrow_field<F>(field: &RefCell<F>) -> Result<RefMut<'_, F>> {
    field
        .try_borrow_mut()
        .map_err(|_| Error::crash("it is borrowed: end the borrow before the next `.await`"))
}
