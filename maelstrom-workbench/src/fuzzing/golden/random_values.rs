//! Detects the random values in a call sequence, and replaces them by placeholders that name their origin.
//!
//! The sequence is replayed with several seeds. A number, a text or a key is random if the other replays lack
//! it at its place. That needs no help from the node, and also covers what follows from a draw, such as a
//! salted hash.

use std::collections::{BTreeMap, BTreeSet};

use super::notation::placeholder;
use crate::{
    Value,
    base::random::hash,
    harness::derived::{forms::mix, links::escaped},
};

/// The minimum length at which a random text is recognised when it recurs. Another draw could equal a shorter text by chance.
/// `MIN_NUMBER` is the same limit for numbers.
const MIN_TEXT_BYTES: usize = 4;
const MIN_NUMBER: u64 = 1_000;

/// Counts how many replays have each value at each place. A place is a hash of the step and the path at which a value occurs.
#[derive(Default)]
pub(super) struct ValueCounts {
    counts: BTreeMap<(u64, Value), usize>,
    /// The places at which any replay has a number of at least [`MIN_NUMBER`].
    places_of_large_numbers: BTreeSet<u64>,
    replays: usize,
}

/// The names of the random values in one replay.
pub(super) struct Names<'c> {
    value_counts: &'c ValueCounts,
    /// Maps each random value to the name in its placeholder, which says where the value first appeared. Values are indexed as text,
    /// so a number and the same number as a JSON key share a name.
    origins: BTreeMap<String, String>,
}

impl ValueCounts {
    /// Adds the values of a replay, each with its place.
    pub(super) fn add<'v>(&mut self, values: impl Iterator<Item = (u64, &'v Value)>) {
        let mut seen = BTreeSet::new();
        values.for_each(|(place, value)| collect(place, value, &mut seen));

        self.replays += 1;
        for leaf in seen {
            if matches!(leaf.1, Value::Integer(_))
                && leaf.1.as_i64().is_none_or(|it| it.unsigned_abs() >= MIN_NUMBER)
            {
                self.places_of_large_numbers.insert(leaf.0);
            }
            *self.counts.entry(leaf).or_default() += 1;
        }
    }

    /// Whether a value is random: more than one replay lacks it at this place. One exception is allowed, since a replay may have
    /// taken a rare branch.
    fn is_random(&self, place: u64, leaf: &Value) -> bool {
        self.counts.get(&(place, leaf.clone())).is_none_or(|count| count + 1 < self.replays)
    }
}

impl<'c> Names<'c> {
    pub(super) fn new(value_counts: &'c ValueCounts) -> Self {
        Self { value_counts, origins: BTreeMap::new() }
    }

    /// Returns `value` with its random parts replaced by placeholders. A new random value is named after `origin`, followed by
    /// its path if `has_paths` is set.
    pub(super) fn replace(&mut self, place: u64, value: &Value, origin: &str, has_paths: bool) -> Value {
        let inner = |step: &str| if has_paths { format!("{origin}/{step}") } else { origin.to_owned() };

        match value {
            Value::List(items) => {
                let items = items.iter().enumerate();
                items
                    .map(|(index, it)| self.replace(place, it, &inner(&index.to_string()), has_paths))
                    .collect()
            }
            Value::Object(fields) => Value::object(fields.iter().map(|(key, field)| {
                let name = self.replace(place_of_keys(place), &key.as_str().into(), &inner("key"), has_paths);
                let name = name.as_str().unwrap_or_default().to_owned();

                let origin = inner(if name == *key { key } else { "value" });
                (name, self.replace(place_of_field(place, key), field, &origin, has_paths))
            })),
            _ if self.value_counts.is_random(place, value) => {
                placeholder(&self.name(place, value, origin)).into()
            }
            _ => escaped(value.clone()),
        }
    }

    /// Like [`replace`](Self::replace), but does not assign any new name. So the result can decide the order in which values get
    /// their names.
    pub(super) fn preview(&self, place: u64, value: &Value) -> Value {
        Self { value_counts: self.value_counts, origins: self.origins.clone() }
            .replace(place, value, "", false)
    }

    fn name(&mut self, place: u64, value: &Value, origin: &str) -> String {
        let text = match value {
            Value::String(text) if text.len() >= MIN_TEXT_BYTES => text.clone(),
            // The place decides, or else a small draw from a wide range would be shown in another way than a large one.
            Value::Integer(_) if self.value_counts.places_of_large_numbers.contains(&place) => {
                value.to_string()
            }
            _ => return "random".to_owned(),
        };
        if let Some(name) = self.origins.get(&text) {
            return name.clone();
        }

        let mut name = origin.to_owned();
        for number in 2.. {
            if !self.origins.values().any(|taken| *taken == name) {
                break;
            }
            name = format!("{origin} {number}");
        }
        self.origins.insert(text, name.clone());
        name
    }
}

fn collect(place: u64, value: &Value, seen: &mut BTreeSet<(u64, Value)>) {
    match value {
        Value::List(items) => items.iter().for_each(|item| collect(place, item, seen)),
        Value::Object(fields) => {
            for (key, field) in fields {
                seen.insert((place_of_keys(place), key.as_str().into()));
                collect(place_of_field(place, key), field, seen);
            }
        }
        _ => _ = seen.insert((place, value.clone())),
    }
}

fn place_of_keys(place: u64) -> u64 {
    mix([place, 1])
}

/// Returns the place hash of the value under `key`. A key that does not look like a field name may be random, so it is left out
/// of the hash.
fn place_of_field(place: u64, key: &str) -> u64 {
    mix([place, if is_field_name(key) { hash(key.as_bytes()) } else { 2 }])
}

pub(super) fn is_field_name(key: &str) -> bool {
    !key.is_empty() && key.bytes().all(|sign| sign.is_ascii_alphabetic() || sign == b'_')
}
