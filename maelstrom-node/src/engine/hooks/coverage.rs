//! The handlers that have not run yet, by which a search says what it has not covered.

use std::{borrow::Cow, cell::RefCell, rc::Rc};

use crate::{node::Node, part::Messages};

/// A handler of messages, events or a timer, as the user has named it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeclaredHandler {
    /// The field of its part: `outer/inner` for a part of a part, and empty for the node itself.
    pub part: String,
    /// `None` stands for all handlers of a node or a part that does not declare them, since it is written by hand.
    pub method: Option<Cow<'static, str>>,
}

/// The handlers of one type of node that have not run yet. Clones share the list, and each engine that has one
/// [crosses off](crate::engine::EngineOptions::unrun_handlers) what it runs.
#[derive(Clone, Debug)]
pub struct UnrunHandlers(Rc<RefCell<Vec<DeclaredHandler>>>);

impl UnrunHandlers {
    /// Returns all handlers of a node, its modules and its parts.
    pub fn of<N: Node>() -> Self {
        Self::declared_in(N::MESSAGES)
    }

    pub(crate) fn declared_in(messages: &Messages) -> Self {
        let mut handlers = Vec::new();
        add_declared(messages.declared(), "", &[], &mut handlers);

        Self(Rc::new(RefCell::new(handlers)))
    }

    /// Returns those that are left.
    pub fn to_vec(&self) -> Vec<DeclaredHandler> {
        self.0.borrow().clone()
    }

    pub(crate) fn count(&self) -> usize {
        self.0.borrow().len()
    }

    /// The list soon has only the few that are rare, so this search is short.
    #[inline(never)]
    pub(crate) fn cross_off(&self, part: &str, method: &str) {
        let mut handlers = self.0.borrow_mut();
        let is_it = |handler: &DeclaredHandler| {
            matches!(&handler.method, Some(name) if name == method) && handler.part == part
        };

        if let Some(index) = handlers.iter().position(is_it) {
            handlers.swap_remove(index);
        }
    }
}

/// `overridden` are the types that an owner handles instead. Their methods run only as ordinary calls, which nobody sees.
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

    for inner in messages.parts {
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
