//! Reflection for derived workloads: the messages that clients can send to a node, and the types of their
//! parameters.
//!
//! A type shows itself by reading from a deserializer of the workbench. The generated function that lets it do so is generic over
//! that deserializer, so it is compiled only where a test names it.

#![allow(missing_docs, clippy::missing_errors_doc, reason = "only generated code and the workbench use it")]

use std::marker::PhantomData;

use serde::{Deserialize, Deserializer, de};

use super::declared::{Handled, Signature};
use crate::{
    base::{error::Error, wire::RawPayload},
    node::part::{Messages, PartKind},
};

/// The workbench's deserializer.
pub trait Input<'m>: Deserializer<'m> {
    /// Returns a copy that any type can borrow from, even one with a `&'static str`.
    fn into_static(self) -> impl Deserializer<'static, Error = Self::Error>;
}

/// A parameter of a handler.
#[derive(Clone, Copy, Debug)]
pub struct Parameter<'p, 'm> {
    /// The indices of the parts that lead to the handler.
    pub parts: &'p [usize],
    /// The type of the message, without the prefixes of those parts.
    pub kind: &'p str,
    /// The index of the parameter. The fields of the reply are numbered after the parameters, and are read as the typed client
    /// reads them.
    pub index: usize,
    /// A message whose field `value` is the input for a `deserialize_with` function, which may not accept the workbench's
    /// deserializer. If `None`, the parameter's type is deserialized without that function.
    pub encoded: Option<&'p RawPayload<'m>>,
}

/// The names by which a test can refer to one handler.
#[derive(Debug)]
pub struct HandlerNames {
    /// The handler's name, as `part.method`.
    method: String,
    /// The handler's name including its modules, as in the name of an event.
    path: String,
    /// The types of its messages.
    kinds: Vec<String>,
}

impl HandlerNames {
    /// Returns all of these names.
    pub fn into_all(self) -> Vec<String> {
        [self.method, self.path].into_iter().chain(self.kinds).collect()
    }
}

/// A type of message that clients may send.
#[derive(Clone, Debug)]
pub struct ClientMessage {
    /// The indices of the parts that lead to its handler.
    pub parts: Vec<usize>,
    /// The prefixes of those parts.
    pub prefix: String,
    /// What the handler's annotation declares.
    pub handled: &'static Handled,
    /// What the handler's signature says about its effects.
    pub signature: Signature,
}

impl Parameter<'_, '_> {
    /// Returns the same parameter, as the first of its parts sees it.
    #[must_use]
    pub fn in_part(self) -> Self {
        Self { parts: &self.parts[1..], ..self }
    }
}

impl Messages {
    /// Returns the messages of the node and its parts, except those that only peers send.
    pub fn of_clients(&self) -> Vec<ClientMessage> {
        let mut kinds = self.kinds_after("");
        kinds.sort_unstable();
        kinds.dedup();

        kinds.iter().filter_map(|kind| self.client_message(kind)).collect()
    }

    /// Returns whether the node itself or one of its parts has a field that gossips.
    pub fn has_gossip_anywhere(&self) -> bool {
        self.parts.iter().any(|part| part.kind == PartKind::Gossip || part.messages.has_gossip_anywhere())
    }

    /// Returns whether its annotations declare any data that survives a restart.
    pub fn declares_stored_data(&self) -> bool {
        self.has_durable_anywhere()
            || self.parts.iter().any(|part| part.is_durable_gossip || part.messages.declares_stored_data())
    }

    /// Returns whether a handler can change nothing in the node but its durable fields.
    pub fn has_only_durable_fields(&self) -> bool {
        !self.has_volatile_anywhere() && !self.has_unlisted_field_anywhere() && !self.has_gossip_anywhere()
    }

    /// Returns whether it handles a message that only peers send.
    pub fn has_messages_of_peers(&self) -> bool {
        self.kinds_after("").iter().any(|kind| self.client_message(kind).is_none())
    }

    /// Returns the source files of the node and its parts.
    pub fn files(&self) -> Vec<&'static str> {
        let parts = self.parts.iter().filter(|part| part.kind != PartKind::Gossip);
        parts.flat_map(|part| part.messages.files()).chain([self.file]).collect()
    }

    /// Returns the names of each handler of the node and its parts.
    pub fn handler_names(&self) -> Vec<HandlerNames> {
        let mut names = Vec::new();
        self.add_handler_names(["", "", ""], &mut names);
        names
    }

    /// Returns whether a name leads into a part that is written by hand. Such a part declares no events, so it may have any.
    pub fn may_have_undeclared_event(&self, name: &str) -> bool {
        let (field, rest) = name.split_once('.').unwrap_or((name, ""));
        let part = self.parts.iter().find(|part| part.kind.is_node() && part.name == field);

        part.is_some_and(|part| {
            part.messages.handlers.is_none() || part.messages.may_have_undeclared_event(rest)
        })
    }

    /// Returns `part.method` for each handler that no client can call.
    pub fn internal_handlers(&self) -> Vec<String> {
        let mut names = self.handler_names();
        names.retain(|names| names.kinds.iter().all(|kind| self.client_message(kind).is_none()));
        names.into_iter().map(|names| names.method).collect()
    }

    /// Returns the durable fields of the node and its parts, as in `ledger.accounts`.
    pub fn durable_fields(&self) -> Vec<String> {
        let mut fields: Vec<String> = self.durable.iter().map(|listed| listed.field.to_owned()).collect();

        for part in self.parts {
            let prefix =
                if part.kind == PartKind::Extended { String::new() } else { format!("{}.", part.name) };
            fields.extend(part.messages.durable_fields().iter().map(|field| format!("{prefix}{field}")));
        }
        fields
    }

    fn add_handler_names(&self, [fields, path, prefix]: [&str; 3], names: &mut Vec<HandlerNames>) {
        for method in self.handlers.unwrap_or_default() {
            let own = self.handled.iter().filter(|handled| handled.method == *method);
            let kinds = own.map(|handled| format!("{prefix}{}", handled.message.kind));

            names.push(HandlerNames {
                method: format!("{fields}{method}"),
                path: format!("{path}{method}"),
                kinds: kinds.collect(),
            });
        }

        for part in self.parts.iter().filter(|part| part.kind != PartKind::Gossip) {
            let fields =
                if part.kind.is_node() { format!("{fields}{}.", part.name) } else { fields.to_owned() };
            let path = format!("{path}{}.", part.name);

            part.messages.add_handler_names([&fields, &path, &format!("{prefix}{}", part.prefix)], names);
        }
    }

    fn client_message(&self, kind: &str) -> Option<ClientMessage> {
        let mut parts = Vec::new();
        let mut prefix = String::new();
        let mut messages = self;

        while let Some(index) = messages.part_for(&kind[prefix.len()..]) {
            let part = &messages.parts[index];
            if part.kind == PartKind::Gossip {
                return None;
            }

            parts.push(index);
            prefix.push_str(part.prefix);
            messages = part.messages;
        }

        let handled = messages.own(&kind[prefix.len()..])?;
        let is_of_peers = handled.is_reliable || self.refuses_clients(kind);
        (!is_of_peers).then(|| ClientMessage { parts, prefix, handled, signature: self.signature(kind) })
    }
}

/// Deserializes a parameter of type `T`. If `T` can't be deserialized, rustc falls back to [`Unreadable`], so that the mistake
/// causes only one compile error, in the node's own decoding.
#[expect(missing_debug_implementations, reason = "it has no values")]
pub struct Plain<T: ?Sized>(PhantomData<T>);

impl<'m, T: Deserialize<'m>> Plain<T> {
    pub fn read_parameter<D: Deserializer<'m>>(input: D) -> Result<(), D::Error> {
        T::deserialize(input).map(drop)
    }
}

pub trait Unreadable {
    fn read_parameter<'m, D: Deserializer<'m>>(_: D) -> Result<(), D::Error> {
        Ok(())
    }
}

impl<T: ?Sized> Unreadable for Plain<T> {}

/// Converts the result of a `deserialize_with` function.
pub fn decoded<T, E: de::Error>(result: Result<T, Error>) -> Result<(), E> {
    result.map(drop).map_err(|_| E::custom("its `deserialize_with` function refuses that"))
}
