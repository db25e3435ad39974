//! Handler coverage: tracks the handlers that have not run yet, so that a search can report them.

use std::{borrow::Cow, cell::RefCell, rc::Rc};

use crate::{
    node::{
        definition::Node,
        part::{Messages, PartKind},
    },
    shared_state::observed::{DeclaredHandler, UnrunHandlers},
};

impl UnrunHandlers {
    /// Returns all handlers of a node, its modules and its parts, but not those of its gossiped fields.
    pub fn of<N: Node>() -> Self {
        Self::declared_in(N::MESSAGES)
    }

    pub(crate) fn declared_in(messages: &Messages) -> Self {
        let mut handlers = Vec::new();
        add_declared(messages.declared(), "", &[], &mut handlers);

        Self(Rc::new(RefCell::new(handlers)))
    }

    /// Returns the handlers that have not run yet.
    pub fn to_vec(&self) -> Vec<DeclaredHandler> {
        self.0.borrow().clone()
    }

    pub(crate) fn count(&self) -> usize {
        self.0.borrow().len()
    }
}

/// Adds the handlers of a node or part, and of the parts within it, to `handlers`.
///
/// `overridden` lists the message types that an owner handles instead. Their methods are left out, since they run only as
/// ordinary calls, which coverage can't observe.
fn add_declared(messages: &Messages, part: &str, overridden: &[&str], handlers: &mut Vec<DeclaredHandler>) {
    let handler = |method: Option<&'static str>| DeclaredHandler {
        part: part.to_owned(),
        method: method.map(Cow::from),
    };
    let replaced: Vec<&str> = overridden.iter().filter_map(|kind| Some(messages.own(kind)?.method)).collect();

    match messages.handlers {
        Some(methods) => {
            let reachable = methods.iter().filter(|method| !replaced.contains(method));
            handlers.extend(reachable.map(|method| handler(Some(method))));
        }
        None => handlers.push(handler(None)),
    }

    // The handlers of a gossiped field are the runtime's, and no test has to reach them.
    for inner in messages.parts.iter().filter(|inner| inner.kind != PartKind::Gossip) {
        // The handlers in a module or of a protocol are methods of the node itself.
        let path = match part {
            _ if !inner.kind.is_node() => part.to_owned(),
            "" => inner.name.to_owned(),
            _ => format!("{part}/{}", inner.name),
        };

        let taken =
            messages.handled.iter().map(|handled| handled.message.kind).chain(overridden.iter().copied());
        let overridden: Vec<&str> = taken.filter_map(|kind| kind.strip_prefix(inner.prefix)).collect();
        add_declared(inner.messages, &path, &overridden, handlers);
    }
}
