//! Chooses the file name for a durable field.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

/// The name of a durable field, with the part that it belongs to.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Field {
    /// `outer/inner` for a part of a part, and empty for the node itself.
    pub(super) part: String,
    pub(super) name: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Shape {
    Value,
    Map,
}

const MAP_PREFIX: &str = "$map/";

impl Field {
    /// Returns the map field that has an entry at this key of the storage.
    pub(super) fn of_entry(part: &str, place: &str) -> Option<Self> {
        let quoted = place.strip_prefix(MAP_PREFIX)?;
        let name = serde_json::Deserializer::from_str(quoted).into_iter().next()?.ok()?;

        Some(Self { part: part.to_owned(), name }).filter(|field| place.starts_with(&field.prefix()))
    }

    /// Returns what precedes the key of each entry in the storage.
    pub(super) fn prefix(&self) -> String {
        format!("{MAP_PREFIX}{}/", serde_json::Value::from(&*self.name))
    }

    /// Returns the names of the parts and the field with dots between them, as in `ledger.accounts`.
    ///
    /// Different fields have different stems, and none has a slash or begins with a dot.
    pub(super) fn stem(&self) -> String {
        let parts = self.part.split('/').filter(|_| !self.part.is_empty());
        parts.chain([&*self.name]).map(escaped).collect::<Vec<_>>().join(".")
    }

    pub(super) fn file_name(&self, shape: Shape) -> String {
        match shape {
            Shape::Value => format!("{}.json", self.stem()),
            Shape::Map => format!("{}.jsonl", self.stem()),
        }
    }
}

/// Escapes as a URL does. An empty name becomes a lone `%`.
fn escaped(name: &str) -> String {
    let mut text = String::from(if name.is_empty() { "%" } else { "" });

    for letter in name.chars() {
        if letter.is_alphanumeric() || matches!(letter, '_' | '-') {
            text.push(letter);
            continue;
        }
        for byte in letter.to_string().bytes() {
            write!(text, "%{byte:02X}").expect("a string accepts everything");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn each_field_has_a_visible_file_of_its_own_within_the_directory() {
        let pieces = ["", "a", ".", "..", "/", "%", "%2F", "\\", "\0", "é"];
        let names: BTreeSet<String> =
            pieces.iter().flat_map(|first| pieces.map(|second| format!("{first}{second}"))).collect();

        let mut files = BTreeSet::new();
        for (part, name) in names.iter().flat_map(|part| names.iter().map(move |name| (part, name))) {
            let file = Field { part: part.clone(), name: name.clone() }.file_name(Shape::Map);

            assert!(!file.starts_with('.') && !file.contains(['/', '\\', '\0']), "{file}");
            assert!(files.insert(file), "{part:?}, {name:?}");
        }
    }
}
