//! The view that a property has of an operation that has succeeded.

use std::{any::type_name, fmt};

use serde::de::DeserializeOwned;

use super::names::{Lookups, Named};
use crate::{
    Value,
    base::history::{Kind, Operation, Process},
    harness::record::Run,
};

/// An operation of whose success a client has learnt: see [`ClusterView::acknowledged`](crate::ClusterView::acknowledged).
///
/// Its values are those of the history. Of a call in a node's own types they are the fields of the request and of the
/// reply. A workload has its own: a `write` of `lin-kv` is `[key, value]`.
#[derive(Clone, Copy)]
pub struct Acknowledged<'c> {
    run: &'c Run,
    /// The position of its completion.
    position: usize,
    lookups: &'c Lookups,
}

impl<'c> Acknowledged<'c> {
    /// Returns the successful operations of a run that have the function `f`.
    pub(super) fn all(
        run: &'c Run,
        f: &'c str,
        lookups: &'c Lookups,
    ) -> impl DoubleEndedIterator<Item = Self> + Clone {
        let entries = run.history.outline().operations().iter().enumerate();
        let successes = entries.filter(move |(_, entry)| entry.kind == Kind::Ok && entry.f == f);

        successes.map(move |(position, _)| Self { run, position, lookups })
    }

    /// The name of the node that was asked.
    #[expect(clippy::missing_panics_doc, reason = "only clients succeed, and each has a node")]
    pub fn node(self) -> &'c str {
        let Process::Client(process) = self.invocation().process else { unreachable!("it has succeeded") };
        self.run.schedule.node_name_of(process).expect("a client has a node")
    }

    /// Returns the value of its invocation.
    ///
    /// # Panics
    /// If that is no `T`.
    #[track_caller]
    pub fn request<T: DeserializeOwned>(self) -> T {
        read(&self.invocation().value)
    }

    /// Returns the value of its completion.
    ///
    /// # Panics
    /// If that is no `T`.
    #[track_caller]
    pub fn reply<T: DeserializeOwned>(self) -> T {
        read(&self.run.history.entry(self.position).value)
    }

    /// Returns a field of its [request](Self::request).
    ///
    /// # Panics
    /// If that is no `T`. A field that is missing is `None` as an `Option`.
    #[track_caller]
    pub fn request_field<T: DeserializeOwned>(self, name: &str) -> T {
        self.read_field(Named::RequestField, &self.invocation().value, name)
    }

    /// Returns a field of its [reply](Self::reply).
    ///
    /// # Panics
    /// If that is no `T`. A field that is missing is `None` as an `Option`.
    #[track_caller]
    pub fn reply_field<T: DeserializeOwned>(self, name: &str) -> T {
        self.read_field(Named::ReplyField, &self.run.history.entry(self.position).value, name)
    }

    #[track_caller]
    fn read_field<T: DeserializeOwned>(self, named: Named, value: &Value, name: &str) -> T {
        let field = value.get(name);
        self.lookups.note(named, name, field.is_some());
        if let Some(field) = field {
            return read(field);
        }

        let Ok(none) = serde_json::from_str("null") else { panic!("{value} has no field `{name}`") };
        none
    }

    fn invocation(self) -> &'c Operation {
        let history = &self.run.history;
        &history.outline().operations()[history.other_half(self.position).expect("it was invoked")]
    }
}

impl fmt::Debug for Acknowledged<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Acknowledged")
            .field("node", &self.node())
            .field("request", &self.invocation().value)
            .field("reply", &self.run.history.entry(self.position).value)
            .finish()
    }
}

#[track_caller]
fn read<T: DeserializeOwned>(value: &Value) -> T {
    match serde_json::from_str(&value.to_string()) {
        Ok(read) => read,
        Err(error) => panic!("{value} is no `{}`: {error}", type_name::<T>()),
    }
}
