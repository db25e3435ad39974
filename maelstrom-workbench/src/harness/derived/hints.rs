//! What a test says about its derived load: the values of some fields, and the handlers to skip.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
};

use maelstrom::__private::parameters::ClientMessage;

use super::{handler::kind_of, inference::Reader, input::Input, shape::Shape};
use crate::Value;

#[derive(Clone, Debug, Default)]
pub(crate) struct Hints {
    /// By `field` or `handler.field`. No list is empty.
    pub(crate) values: BTreeMap<String, Vec<Value>>,
    pub(crate) skipped: BTreeSet<String>,
}

/// Hints, with the names that were looked up in them. A hint that matches nothing is a mistake.
pub(super) struct HintsInUse<'h> {
    hints: &'h Hints,
    /// The names of the test's nodes.
    pub(super) nodes: Vec<Value>,
    handlers: BTreeSet<String>,
    fields: RefCell<BTreeSet<String>>,
    unreadable: RefCell<Option<String>>,
}

impl<'h> HintsInUse<'h> {
    pub(super) fn new(hints: &'h Hints, nodes: &[String]) -> Self {
        Self {
            hints,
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

/// A handler goes by the type of its message, and by the name of its method.
fn names_of(message: &ClientMessage) -> [String; 2] {
    [kind_of(message), format!("{}{}", message.prefix, message.handled.method)]
}

fn nearest(name: &str, known: &BTreeSet<String>) -> String {
    let nearest =
        known.iter().min_by_key(|known| (!known.ends_with(name), strsim::osa_distance(name, known)));
    nearest.map(|known| format!("; the nearest name is `{known}`")).unwrap_or_default()
}
