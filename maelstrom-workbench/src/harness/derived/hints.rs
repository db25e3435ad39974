//! The hints that a test gives to its derived load: the values of some fields, the handlers to skip, and what
//! the node is allowed to do.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
};

use maelstrom::driver_api::{
    Messages,
    parameters::{ClientMessage, HandlerNames},
};

use super::{handler::kind_of, inference::Reader, input::Input, literals::Literals, shape::Shape};
use crate::Value;

#[derive(Clone, Debug, Default)]
pub(crate) struct Hints {
    /// The values that the test lists, by `field` or `handler.field`. No list is empty.
    pub(crate) values: BTreeMap<String, Vec<Value>>,
    pub(crate) skipped: BTreeSet<String>,
    /// The allowances that the test has given, each with the name of its handler or field.
    pub(crate) allowed: BTreeSet<(Allowance, String)>,
}

/// What a test would report, although a correct node may do it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Allowance {
    Untested,
    Crash,
    Unanswered,
    ChangeOnError,
}

impl Allowance {
    /// Returns the name of the `Simulation` method that gives this allowance.
    pub(crate) fn method(self) -> &'static str {
        match self {
            Self::Untested => "allow_untested",
            Self::Crash => "allow_crash",
            Self::Unanswered => "allow_unanswered",
            Self::ChangeOnError => "allow_change_on_error",
        }
    }
}

impl Hints {
    /// Returns what is allowed, under each name of its handler. Fails if no version of the node has a name.
    pub(super) fn allowances(&self, versions: &[&Messages]) -> Result<BTreeSet<(Allowance, String)>, String> {
        let handlers: Vec<Vec<String>> =
            versions.iter().flat_map(|node| node.handler_names()).map(HandlerNames::into_all).collect();
        let fields: Vec<Vec<String>> =
            versions.iter().flat_map(|node| node.durable_fields()).map(|field| vec![field]).collect();
        let mut allowed = BTreeSet::new();

        for (allowance, name) in &self.allowed {
            let (known, noun) = if *allowance == Allowance::ChangeOnError {
                (&fields, "durable field")
            } else {
                (&handlers, "handler")
            };
            let mut names: Vec<&String> =
                known.iter().filter(|names| names.contains(name)).flatten().collect();

            let may_be_event = versions.iter().any(|node| node.may_have_undeclared_event(name));
            if may_be_event && *allowance != Allowance::ChangeOnError {
                names.push(name);
            }

            if names.is_empty() {
                let nearest = nearest(name, &known.iter().flatten().cloned().collect());
                return Err(format!(
                    "`{}({name:?})`: the node has no such {noun}{nearest}",
                    allowance.method()
                ));
            }
            allowed.extend(names.into_iter().map(|name| (*allowance, name.clone())));
        }
        Ok(allowed)
    }
}

/// Hints, with the names that were looked up in them. A hint that matches nothing is a mistake.
pub(super) struct HintsInUse<'h> {
    hints: &'h Hints,
    /// The names of the test's nodes.
    pub(super) nodes: Vec<Value>,
    pub(super) literals: &'h Literals,
    handlers: BTreeSet<String>,
    fields: RefCell<BTreeSet<String>>,
    unreadable: RefCell<Option<String>>,
}

impl<'h> HintsInUse<'h> {
    pub(super) fn new(hints: &'h Hints, nodes: &[String], literals: &'h Literals) -> Self {
        Self {
            hints,
            literals,
            nodes: nodes.iter().map(|node| node.as_str().into()).collect(),
            handlers: BTreeSet::new(),
            fields: RefCell::default(),
            unreadable: RefCell::default(),
        }
    }

    pub(super) fn skips(&mut self, message: &ClientMessage) -> bool {
        let names = names_of(message);
        let is_skipped = names.iter().any(|name| self.hints.skipped.contains(name));

        self.handlers.extend(names);
        is_skipped
    }

    /// Returns the values that are given for a field of a message.
    pub(super) fn values(&self, message: &ClientMessage, field: &str, read: Reader<'_>) -> Option<Shape> {
        let [kind, method] = names_of(message);
        let names = [format!("{kind}.{field}"), format!("{method}.{field}"), field.to_owned()];
        self.fields.borrow_mut().extend(names.clone());

        let (name, values) = names.iter().find_map(|name| self.hints.values.get_key_value(name))?;
        for value in values {
            if let Err(refusal) = read(Input::Value(value)) {
                let text =
                    format!("`values({name:?}, …)`: `{kind}` can't read {value} as `{field}`: {refusal}");
                self.unreadable.borrow_mut().get_or_insert(text);
            }
        }
        Some(Shape::Given(values.clone()))
    }

    /// Returns the first mistake in the hints, once all handlers were looked up.
    pub(super) fn mistake(self) -> Option<String> {
        let fields = self.fields.into_inner();

        if let Some(name) = self.hints.skipped.difference(&self.handlers).next() {
            return Some(format!(
                "`skip({name:?})`: clients can call no such handler{}",
                nearest(name, &self.handlers)
            ));
        }
        if let Some(name) = self.hints.values.keys().find(|name| !fields.contains(*name)) {
            return Some(format!(
                "`values({name:?}, …)`: the load has no such field{}",
                nearest(name, &fields)
            ));
        }
        self.unreadable.into_inner()
    }
}

/// Returns the two names by which a hint can refer to a handler: the type of its message, and the name of its method.
fn names_of(message: &ClientMessage) -> [String; 2] {
    [kind_of(message), format!("{}{}", message.prefix, message.handled.method)]
}

fn nearest(name: &str, known: &BTreeSet<String>) -> String {
    let nearest =
        known.iter().min_by_key(|known| (!known.ends_with(name), strsim::osa_distance(name, known)));
    nearest.map_or_default(|known| format!("; the nearest name is `{known}`"))
}
