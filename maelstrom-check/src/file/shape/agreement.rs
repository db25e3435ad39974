//! Detects signs that a history comes from a different test, even though each of its operations has the
//! expected shape.
//!
//! A checker would blame the system for them. But a system that goes wrong does so in some operations, and these are in all.

use std::{
    collections::{BTreeMap, BTreeSet},
    slice,
};

use super::{
    form::{is_collection, pair, steps},
    mismatch::invocations,
    table::{Object, Shape},
};
use crate::{
    Value,
    checker::{Setup, format},
    history::{History, Kind, Operation},
};

const OF_ALL_WRITES: &str = "; reads of versions, or of all writes as in Jepsen's causal-reverse, comments and dirty-reads \
                             tests, are not checked";

/// An entry which suggests that the history comes from a different test, with what was found and what was expected.
pub(super) struct Disagreement {
    pub(super) index: usize,
    found: String,
    expected: String,
}

impl Disagreement {
    pub(super) fn describe(&self, workload: &str) -> String {
        format!("{}; the workload {workload} expects {}", self.found, self.expected)
    }

    fn of_result(completion: &Operation, expected: &str) -> Self {
        let (f, value) = (format::truncated(&completion.f, 60), format::value(&completion.value));
        Self {
            index: completion.index,
            found: format!("`{f}` completes with {value}"),
            expected: expected.to_owned(),
        }
    }
}

impl Shape {
    /// Returns the first sign that a history comes from a different test, although all its operations have this shape.
    pub(super) fn disagreement(self, history: &History, setup: &Setup) -> Option<Disagreement> {
        let of_results = || self.other_results(history, setup);

        match self.object {
            Object::Echo | Object::Logs => None,
            Object::ListStore => of_results(),
            Object::RegisterStore => {
                of_results().or_else(|| no_writes(history)).or_else(|| other_first_value(history))
            }
            _ if self.has_keys => of_results(),
            _ => named_objects(history).or_else(of_results),
        }
    }

    /// Detects a history in which every read returns a collection although only single values are written, or the reverse.
    fn other_results(self, history: &History, setup: &Setup) -> Option<Disagreement> {
        if self.object == Object::Counter {
            return self.no_sums(history);
        }
        if !matches!(self.object, Object::Register | Object::Set) && !self.has_transactions() {
            return None;
        }

        let is_register = self.object == Object::Register;
        let initial = setup.initial_value.as_ref().filter(|_| is_register);
        let written = || {
            let values = invocations(history).flat_map(|(_, invocation)| self.written(invocation));
            values.chain(initial).filter(|value| !value.is_null())
        };
        let example = written().next();
        let has_collections = example.is_some_and(is_collection);

        let mut first = None;
        for (position, _) in history.outline().client_operations().filter(|(_, it)| it.kind == Kind::Ok) {
            let completion = history.entry(position);

            let seen = self.seen(&completion);
            let mut seen = seen.into_iter().filter(|seen| !seen.is_null()).peekable();
            if seen.peek().is_none() {
                continue;
            }

            if seen.all(|seen| is_collection(seen) == has_collections) {
                return None;
            }
            first.get_or_insert(position);
        }

        let first = first?;
        if written().any(|value| is_collection(value) != has_collections) {
            return None;
        }

        let noun = if matches!(self.object, Object::Set | Object::ListStore) { "elements" } else { "values" };
        let found = if has_collections { "a single value" } else { "a collection" };
        let expected = match example.map(format::value) {
            Some(example) => {
                format!("{noun} like the written {example}, but every read has {found} in their place")
            }
            None if is_register => "a single value, or else the collection as `--initial-value`".to_owned(),
            None => return None,
        };

        let is_of_all_writes = is_register && !has_collections;
        let hint = if is_of_all_writes { OF_ALL_WRITES } else { "" };
        Some(Disagreement::of_result(&history.entry(first), &(expected + hint)))
    }

    /// Detects a history in which all reads of a counter return nil.
    fn no_sums(self, history: &History) -> Option<Disagreement> {
        let entries = history.outline().client_operations().map(|(_, entry)| entry);
        let mut reads = entries.filter(|entry| entry.kind == Kind::Ok && entry.f == "read").peekable();

        let first = *reads.peek()?;
        let are_nil = reads.all(|read| self.without_key(&read.value).is_some_and(Value::is_null));
        are_nil.then(|| Disagreement::of_result(first, "an integer in at least one read"))
    }

    /// Returns the values or elements that an operation writes.
    fn written(self, invocation: &Operation) -> Vec<&Value> {
        let Some(value) = self.without_key(&invocation.value) else { return Vec::new() };

        match self.function(&invocation.f).map(|function| function.name) {
            Some("txn") => steps(value).filter(|(name, ..)| *name != "r").map(|(.., value)| value).collect(),
            Some("cas") => pair(value).map(|(_, to)| to).into_iter().collect(),
            Some("read") => Vec::new(),
            _ => vec![value],
        }
    }

    /// Returns the values or elements that a successful operation has read.
    fn seen(self, completion: &Operation) -> Vec<&Value> {
        let Some(value) = self.without_key(&completion.value) else { return Vec::new() };
        let parts = |result| match self.object {
            Object::Set | Object::ListStore => Value::as_list(result).unwrap_or_default(),
            _ => slice::from_ref(result),
        };

        match self.function(&completion.f).map(|function| function.name) {
            Some("txn") => {
                steps(value).filter(|(name, ..)| *name == "r").flat_map(|(.., it)| parts(it)).collect()
            }
            Some("read") => parts(value).iter().collect(),
            _ => Vec::new(),
        }
    }
}

/// Detects a history whose operations name different objects in an extra field, such as `key`. Treating these as one object would
/// give a wrong verdict.
fn named_objects(history: &History) -> Option<Disagreement> {
    const NAMES: [&str; 10] =
        ["key", "k", "register", "lock", "object", "variable", "path", "set", "counter", "queue"];

    let mut names = invocations(history).filter_map(|(_, invocation)| {
        let (field, name) =
            invocation.further.iter().find(|(field, _)| NAMES.contains(&&*field.to_lowercase()))?;
        Some((invocation.index, field, name))
    });
    let (_, _, first) = names.next()?;
    let (index, field, name) = names.find(|(_, _, name)| *name != first)?;

    let [name, first] = [name, first].map(format::value);
    Some(Disagreement {
        index,
        found: format!("`{field}` is {name} here and {first} before, but that field is not read"),
        expected: "`[key value]` as the value of all entries, or each object in a file of its own".to_owned(),
    })
}

/// Detects a history in which transactions read values, although none writes any.
fn no_writes(history: &History) -> Option<Disagreement> {
    if invocations(history).any(|(_, invocation)| steps(&invocation.value).any(|(name, ..)| name == "w")) {
        return None;
    }

    let mut successes = history.client_operations().map(|(_, entry)| entry).filter(|it| it.kind == Kind::Ok);
    let read = successes.find(|entry| steps(&entry.value).any(|(.., seen)| !seen.is_null()))?;
    Some(Disagreement::of_result(read, "nil for each key, as the history has no writes; are they left out?"))
}

/// Detects a history of transactions whose registers seem to have an initial value other than nil: no read returns nil, but some
/// return the same value that nobody wrote, and only before the register was certainly written.
fn other_first_value(history: &History) -> Option<Disagreement> {
    let successes = || {
        let completed = history.invocations().filter_map(|(it, completion)| Some((it, completion?)));
        completed.filter(|(_, completion)| completion.kind == Kind::Ok)
    };
    let named = |wanted: &'static str, entry| steps(entry).filter(move |(name, ..)| *name == wanted);

    if successes().any(|(_, completion)| named("r", &completion.value).any(|(.., seen)| seen.is_null())) {
        return None;
    }

    let writes = history.invocations().flat_map(|(invocation, _)| named("w", &invocation.value));
    let written: BTreeSet<_> = writes.map(|(_, key, value)| (key, value)).collect();

    // For each key, the index from which on it has surely been written.
    let mut since: BTreeMap<&Value, usize> = BTreeMap::new();
    let mut first = None;

    for (invocation, completion) in successes() {
        for (name, key, value) in steps(&completion.value) {
            let since = since.entry(key).or_insert(usize::MAX);

            if name == "w" {
                *since = completion.index.min(*since);
            } else if !written.contains(&(key, value)) {
                let (_, initial) = *first.get_or_insert((completion, value));
                if value != initial || *since < invocation.index {
                    return None;
                }
            }
        }
    }

    let (completion, initial) = first?;
    let initial = format::value(initial);
    let expected = format!(
        "nil for a key that was not written; if registers start as {initial}, begin the history with a transaction that \
         writes it to all"
    );
    Some(Disagreement::of_result(completion, &expected))
}
