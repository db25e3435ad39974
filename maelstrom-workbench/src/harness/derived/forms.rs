//! Hashes the rough form of a value: signs, lengths up to two, and the node's own words, such as the names of
//! fields and variants.
//!
//! Two replies of one form have probably come from the same branch of their handler. Names and ids make no difference.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Value, base::random::hash};

/// Distinguishes the words that the node itself produces from the texts that its clients have made up.
#[derive(Clone, Debug, Default)]
pub(crate) struct Vocabulary {
    of_clients: BTreeSet<u64>,
}

impl Vocabulary {
    /// Notes the texts and the keys of a request, except the `declared` names of fields and variants.
    pub(crate) fn add_request(&mut self, value: &Value, declared: &BTreeSet<String>) {
        let mut add = |text: &str| {
            if has_only_letters(text) && !declared.contains(text) {
                self.of_clients.insert(hash_without_case(text));
            }
        };

        match value {
            Value::String(text) => add(text),
            Value::List(items) => items.iter().for_each(|item| self.add_request(item, declared)),
            Value::Object(fields) => {
                for key in fields.keys() {
                    add(key);
                }
                for field in fields.values() {
                    self.add_request(field, declared);
                }
            }
            _ => {}
        }
    }

    /// Returns the hash of a text that is one of the node's own words.
    pub(crate) fn word(&self, text: &str) -> Option<u64> {
        let hash = has_only_letters(text).then(|| hash_without_case(text))?;
        (!self.of_clients.contains(&hash)).then_some(hash)
    }

    /// Hashes the form of a value: its structure, flags, the signs of its integers and the node's own words, but no other data.
    pub(crate) fn form(&self, value: &Value) -> u64 {
        match value {
            Value::Null => 1,
            Value::Bool(flag) => 2 + u64::from(*flag),
            Value::Integer(_) => 5_u64.wrapping_add_signed(value.as_i64().map_or(1, i64::signum)),
            Value::Float(_) => 7,
            Value::String(text) => self.word(text).unwrap_or(8),
            Value::List(items) => self.form_of_items(items.iter()),
            Value::Object(fields) => self.form_of_object(fields),
        }
    }

    /// Hashes the form of an object. Keys that are known words count as the fields of a struct, and the
    /// others as the keys of a map.
    fn form_of_object(&self, fields: &BTreeMap<String, Value>) -> u64 {
        let mut form = 9;
        let mut entries = Vec::new();

        for (key, value) in fields {
            match self.word(key) {
                Some(name) => form = mix([form, name, self.form(value)]),
                None => entries.push(value),
            }
        }
        mix([form, self.form_of_items(entries.into_iter())])
    }

    /// Hashes the form of a collection. Only the least and the greatest of the items' forms count, or a collection would have a
    /// different form for each subset.
    fn form_of_items<'v>(&self, items: impl ExactSizeIterator<Item = &'v Value>) -> u64 {
        let length = items.len().min(2) as u64;
        let forms = items.map(|item| self.form(item));
        let (least, greatest) =
            forms.fold((u64::MAX, 0), |(least, greatest), form| (least.min(form), greatest.max(form)));

        mix([length, least, greatest])
    }
}

/// Combines hashes and small numbers, in the same way on every machine.
pub(crate) fn mix<const N: usize>(parts: [u64; N]) -> u64 {
    parts.into_iter().fold(1, |all: u64, part| {
        (all.rotate_left(23) ^ part).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(29)
    })
}

/// Whether a text looks like a word: 2 to 32 letters, underscores or hyphens. This excludes the load's usual texts, which have
/// one letter, and most ids, which have a digit.
fn has_only_letters(text: &str) -> bool {
    (2..=32).contains(&text.len())
        && text.bytes().all(|sign| sign.is_ascii_alphabetic() || matches!(sign, b'_' | b'-'))
}

/// Hashes a text in lower case, since a node may store a client's text that way.
fn hash_without_case(text: &str) -> u64 {
    let lower: smallvec::SmallVec<u8, 32> = text.bytes().map(|letter| letter.to_ascii_lowercase()).collect();
    hash(&lower)
}
