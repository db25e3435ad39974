//! Links: arguments of a request that refer to a value in the reply to an earlier call.
//!
//! A node gives out other ids when shrinking has removed calls. So a schedule numbers its calls in the field `@call`, and has
//! `"@44/job/id|7"` in place of such an id: `job.id` of the reply to call 44, or else 7. Any other text that
//! begins with `@` gets a second one. Requests and histories have plain values.

use std::{cell::RefCell, collections::BTreeMap, fmt::Display, str::Split};

use super::shape::key_of;
use crate::{
    Value,
    base::history::Kind,
    harness::{
        record::Run,
        schedule::{Scheduled, Step},
        workload::Op,
    },
};

/// The JSON field that holds the number of a call. No field of a real request has such a name.
const NUMBER: &str = "@call";

/// The replies of a run that links can name.
#[derive(Debug, Default)]
pub(crate) struct Replies {
    /// The number of each worker's current call.
    open: BTreeMap<usize, i64>,
    by_call: BTreeMap<i64, Value>,
    /// For each path that links have followed into a reply, whether any reply has had the structure that the path assumes.
    fitting_paths: RefCell<BTreeMap<String, bool>>,
}

struct Link<'t> {
    call: i64,
    steps: Split<'t, char>,
    fallback: &'t str,
}

impl<'t> Link<'t> {
    fn read(text: &'t str) -> Option<Self> {
        let (path, fallback) = text.strip_prefix('@')?.split_once('|')?;
        let mut steps = path.split('/');
        let call = steps.next()?.parse().ok()?;

        Some(Self { call, steps, fallback })
    }
}

impl Replies {
    /// Describes the links that lead to a field which replies no longer have.
    pub(crate) fn mismatches(&self) -> Vec<String> {
        let paths = self.fitting_paths.borrow();
        let stale = paths.iter().filter(|(_, fits)| !**fits);

        stale.map(|(path, _)| format!("it takes `{path}` from a reply that has no such value")).collect()
    }

    /// Prepares a worker's operation for sending, if it is a numbered call: removes its number and resolves its links.
    pub(crate) fn resolve(&mut self, worker: usize, op: &mut Op) {
        self.open.remove(&worker);

        let Value::Object(fields) = &mut op.value else { return };
        let Some(call) = fields.get(NUMBER).and_then(Value::as_i64) else { return };
        fields.remove(NUMBER);
        if fields.is_empty() {
            op.value = Value::Null;
        }

        self.open.insert(worker, call);
        self.follow_links(&mut op.value);
    }

    pub(crate) fn add(&mut self, worker: usize, reply: &Value) {
        if let Some(call) = self.open.remove(&worker) {
            self.by_call.insert(call, reply.clone());
        }
    }

    pub(crate) fn insert(&mut self, call: u64, reply: &Value) {
        self.by_call.insert(call.cast_signed(), reply.clone());
    }

    /// Returns the replies to the numbered calls of a finished run.
    pub(crate) fn of(run: &Run) -> Self {
        let reply_to = |(step, invoked): (&Step, usize)| {
            let Scheduled::Op { op, .. } = &step.action else { return None };
            let call = op.value.get(NUMBER)?.as_i64()?;
            let completion = run.history.completion(&run.history.outline().operations()[invoked])?;

            (completion.kind == Kind::Ok).then(|| (call, completion.value.clone()))
        };

        Self { by_call: run.scheduled_operations().filter_map(reply_to).collect(), ..Self::default() }
    }

    /// Points each link that has lost its reply at the first earlier reply that has the same value under the same name.
    pub(crate) fn relink(&self, op: &mut Op) {
        if let Some(call) = op.value.get(NUMBER).and_then(Value::as_i64) {
            replace_texts(&mut op.value, &|text| self.new_link(text, call));
        }
    }

    fn new_link(&self, text: &str, own_call: i64) -> Option<Value> {
        let Link { call, mut steps, fallback } = Link::read(text)?;
        if self.by_call.contains_key(&call) {
            return None;
        }

        let name = steps.next_back()?;
        let value = fallback.parse().ok()?;
        let (call, path) = self
            .by_call
            .range(..own_call)
            .find_map(|(call, reply)| Some((*call, path_to(reply, name, &value)?)))?;

        Some(link(call.try_into().ok()?, &path, &value).into())
    }

    pub(crate) fn follow_links(&self, value: &mut Value) {
        replace_texts(value, &|text| self.target(text));
    }

    /// Resolves a text that is a link or is escaped, and returns the value that it stands for. Returns `None` for a plain text.
    pub(crate) fn target(&self, text: &str) -> Option<Value> {
        if text.starts_with("@@") {
            return Some(text[1..].into());
        }

        let Link { call, mut steps, fallback } = Link::read(text)?;
        let reply = self.by_call.get(&call);

        if let Some(reply) = reply {
            *self.fitting_paths.borrow_mut().entry(path_of(text).to_owned()).or_default() |=
                fits(reply, steps.clone());
        }

        let replied = reply.and_then(|reply| steps.try_fold(reply, child));
        replied.filter(|value| !value.is_null()).cloned().or_else(|| fallback.parse().ok())
    }
}

/// Escapes the strings in a value that begin with `@`, so that a numbered call does not treat them as links.
pub(crate) fn escaped(mut value: Value) -> Value {
    replace_texts(&mut value, &|text| text.starts_with('@').then(|| format!("@{text}").into()));
    value
}

/// Replaces each link in a value by the result of `replacement`, which gets the link's text, the number of its call, and its
/// path.
pub(crate) fn replace_links(value: &mut Value, replacement: &dyn Fn(&str, u64, &str) -> Value) {
    replace_texts(value, &|text| {
        Some(replacement(text, Link::read(text)?.call.try_into().ok()?, path_of(text)))
    });
}

/// Replaces each string in a value, including the keys of objects, for which `replacement` returns a new
/// value.
fn replace_texts(value: &mut Value, replacement: &dyn Fn(&str) -> Option<Value>) {
    match value {
        Value::String(text) => {
            if let Some(other) = replacement(text) {
                *value = other;
            }
        }
        Value::List(elements) => {
            for element in elements {
                replace_texts(element, replacement);
            }
        }
        Value::Object(fields) => {
            if fields.keys().any(|key| replacement(key).is_some()) {
                let entries = std::mem::take(fields).into_iter();
                fields.extend(entries.map(|(key, value)| (replacement(&key).map_or(key, key_of), value)));
            }
            for field in fields.values_mut() {
                replace_texts(field, replacement);
            }
        }
        _ => {}
    }
}

/// Whether a reply has the form that a path assumes. A `None` or an empty collection on the way only means that the node's state differs.
fn fits<'p>(reply: &Value, mut steps: impl Iterator<Item = &'p str>) -> bool {
    let Some(step) = steps.next() else { return !matches!(reply, Value::Object(_) | Value::List(_)) };

    match (child(reply, step), reply) {
        (Some(inner), _) => fits(inner, steps),
        (None, Value::Object(fields)) => fields.values().all(Value::is_null),
        (None, Value::List(_)) => step.parse::<usize>().is_ok(),
        (None, other) => other.is_null(),
    }
}

/// Returns a path in a reply that ends with the step `name`, and leads to `value`.
fn path_to(reply: &Value, name: &str, value: &Value) -> Option<String> {
    if child(reply, name) == Some(value) {
        return Some(format!("/{name}"));
    }

    let through = |step: &dyn Display, inner| Some(format!("/{step}{}", path_to(inner, name, value)?));
    match reply {
        Value::Object(fields) => {
            fields.iter().filter(|(field, _)| is_step(field)).find_map(|(field, inner)| through(field, inner))
        }
        Value::List(elements) => {
            elements.iter().enumerate().find_map(|(index, inner)| through(&index, inner))
        }
        _ => None,
    }
}

fn child<'v>(value: &'v Value, step: &str) -> Option<&'v Value> {
    value.get(step).or_else(|| value.as_list()?.get(step.parse::<usize>().ok()?))
}

/// Gives an operation the number by which links name its reply.
pub(crate) fn numbered(op: Op, call: u64) -> Op {
    let mut fields = if let Value::Object(fields) = op.value { fields } else { BTreeMap::new() };
    fields.insert(NUMBER.to_owned(), call.into());

    Op { value: Value::Object(fields), ..op }
}

/// Whether a link can lead through a field.
pub(super) fn is_step(field: &str) -> bool {
    !field.contains(['/', '|'])
}

/// Returns the link to a value. Each step of the path begins with a slash.
pub(crate) fn link(call: u64, path: &str, value: &Value) -> String {
    format!("@{call}{path}|{value}")
}

/// Returns the path within a reply that a link names.
pub(super) fn path_of(link: &str) -> &str {
    let target = link.split('|').next().unwrap_or_default();
    target.split_once('/').map_or("", |(_, path)| path)
}
