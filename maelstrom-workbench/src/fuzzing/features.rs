//! The fuzzer's coverage signal. A *feature* is a hash of a step's handler, and of the form of a reply or of
//! a write.
//!
//! Such data distinguishes the branches of a handler well enough, and needs no compiler flags in the user's
//! build.

use std::collections::{BTreeMap, BTreeSet};

use super::{driver::Effects, sequence::Step, writes::Write};
use crate::{
    Value,
    base::random::hash,
    harness::derived::{
        DerivedLoad,
        forms::{Vocabulary, mix},
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Feature {
    pub(super) hash: u64,
    /// Whether the feature probably stands for a separate branch of a handler. The other features are combinations and sizes, of
    /// which there are many more.
    pub(super) is_basic: bool,
}

/// Finds the features of the steps of one sequence.
#[derive(Clone, Default)]
pub(super) struct Observer {
    vocabulary: Vocabulary,
    /// The hashed names of the stored maps from which an entry has been removed. A later insertion into such a map is a feature,
    /// since it reveals any state that the removal left behind.
    with_removal: BTreeSet<u64>,
}

/// Keeps the hashes of different sorts of features apart.
#[derive(Clone, Copy)]
enum Sort {
    Reply,
    Error,
    Key,
    Record,
    Change,
    Count,
    Insertion,
    Writes,
}

struct Found<'v> {
    vocabulary: &'v Vocabulary,
    features: Vec<Feature>,
}

impl Observer {
    pub(super) fn features(&mut self, step: &Step, effects: &Effects, load: &DerivedLoad) -> Vec<Feature> {
        self.vocabulary.add_request(&effects.request, &load.declared_words);
        let mut found = Found { vocabulary: &self.vocabulary, features: Vec::new() };
        let cause = step.cause();

        for reply in &effects.replies {
            let place = mix([cause, hash(reply.call.kind.as_bytes())]);
            match &reply.result {
                Ok(value) => found.add_value(mix([place, Sort::Reply as u64]), value),
                Err(error) => found.add_error(place, error),
            }
        }

        // Whether none, one or several entries of each field were inserted, changed or removed.
        let mut counts = BTreeMap::<u64, u64>::new();
        for write in &effects.writes {
            let field = hash(write.field.as_bytes());
            let place = mix([cause, field]);
            found.add_write(place, write);

            if write.old.is_none() && self.with_removal.contains(&field) && !write.is_of_timer() {
                found.add([place, Sort::Insertion as u64], true);
            }
            let count = counts.entry(mix([place, write.old.is_some().into(), write.new.is_some().into()]));
            count.and_modify(|count| *count = 2).or_insert(1);
        }

        for (kind, count) in &counts {
            found.add([*kind, *count], true);
        }
        if !counts.is_empty() {
            let all = counts.iter().fold(cause, |all, (kind, count)| mix([all, *kind, *count]));
            // One wait may fire any combination of timers.
            found.add([all, Sort::Writes as u64], matches!(step, Step::Call(_)));
        }

        let removals = effects.writes.iter().filter(|write| write.new.is_none());
        self.with_removal.extend(removals.map(|write| hash(write.field.as_bytes())));

        found.features.sort_unstable();
        found.features.dedup();
        found.features
    }
}

impl Found<'_> {
    fn add<const N: usize>(&mut self, parts: [u64; N], is_basic: bool) {
        self.features.push(Feature { hash: mix(parts), is_basic });
    }

    /// Adds the form of a whole value, and as basic features the forms of its parts.
    fn add_value(&mut self, place: u64, value: &Value) {
        self.add([place, self.vocabulary.form(value), 0], false);
        self.add_parts(place, value);
    }

    fn add_parts(&mut self, place: u64, value: &Value) {
        match value {
            Value::List(items) => {
                self.add([place, items.len().min(2) as u64, 1], true);
                for item in items {
                    self.add_parts(mix([place]), item);
                }
            }
            Value::Object(fields) if !fields.is_empty() => {
                for (name, field) in fields {
                    self.add_parts(self.place_of(place, name), field);
                }
            }
            _ => self.add([place, self.vocabulary.form(value)], true),
        }
    }

    /// Adds a feature for an error reply, from its code, the words of its text and the form of its detail. The words distinguish
    /// errors with the same code.
    fn add_error(&mut self, place: u64, error: &Value) {
        let code = error.get("code").and_then(Value::as_i64).unwrap_or_default();
        let text = error.get("text").and_then(Value::as_str).unwrap_or_default();

        let words =
            text.split(|sign: char| !sign.is_alphanumeric()).filter_map(|it| self.vocabulary.word(it));
        let text = words.fold(0, |all, word| mix([all, word]));
        let detail = error.get("detail").map_or(0, |detail| self.vocabulary.form(detail));

        self.add([place, Sort::Error as u64, code.unsigned_abs(), text, detail], true);
    }

    fn add_write(&mut self, place: u64, write: &Write) {
        // A counter of ids only grows, and a deadline is only a time.
        let is_counter = write.key.is_none() && matches!(write.new, Some(Value::Integer(_)));
        if is_counter || write.is_of_timer() {
            return;
        }

        let is_removal = u64::from(write.new.is_none());
        if let Some(key @ (Value::List(_) | Value::Object(_))) = &write.key {
            self.add_parts(mix([place, Sort::Key as u64, is_removal]), key);
        }

        let place = mix([place, Sort::Record as u64, is_removal]);
        match (&write.old, &write.new) {
            (Some(old), Some(new)) => {
                self.add([place, self.vocabulary.form(new), 0], false);
                self.add_changes(mix([place, Sort::Change as u64]), old, new);
            }
            (None, Some(new)) => self.add_value(place, new),
            (Some(old), None) => self.add([place, self.vocabulary.form(old), 0], false),
            (None, None) => {}
        }
    }

    /// Adds a feature for each part of a value that has changed.
    fn add_changes(&mut self, place: u64, old: &Value, new: &Value) {
        match (old, new) {
            _ if old == new => {}
            (Value::Object(old), Value::Object(new)) if old.keys().eq(new.keys()) => {
                for ((name, old), new) in old.iter().zip(new.values()) {
                    self.add_changes(self.place_of(place, name), old, new);
                }
            }
            (Value::List(old), Value::List(new)) if old.len() == new.len() => {
                for (index, (old, new)) in old.iter().zip(new).enumerate() {
                    self.add_changes(mix([place, index.min(3) as u64]), old, new);
                }
            }
            _ => {
                let sizes = size(old).zip(size(new));
                let direction = sizes.map_or(2, |(old, new)| u64::from(new > old));
                self.add([place, self.vocabulary.form(old), self.vocabulary.form(new), direction], true);

                // A count may be on its way to a limit. Large ones are new only at each power of two.
                if let Some((_, count)) = sizes.filter(|(old, new)| old.checked_add(1) == Some(*new)) {
                    let count = if count < 8 { count } else { 5 + u64::from(count.ilog2()) };
                    self.add([place, Sort::Count as u64, count], false);
                }
            }
        }
    }

    /// Returns the hash of the path to the field `key` within the value at `outer`. Keys that are not in the vocabulary, such as
    /// those of a map's entries, all get the same hash.
    fn place_of(&self, outer: u64, key: &str) -> u64 {
        mix([outer, self.vocabulary.word(key).unwrap_or_default()])
    }
}

/// Returns the value of a non-negative integer, or the length of a list.
fn size(value: &Value) -> Option<u64> {
    match value {
        Value::List(items) => Some(items.len() as u64),
        _ => value.as_integer()?.as_i128()?.try_into().ok(),
    }
}
