//! A JSON reader that keeps line numbers for error messages, and rejects duplicate keys.

use std::{collections::BTreeMap, fmt};

use maelstrom::driver_api::RawJson;
use maelstrom_check::__private::without_position;
use serde::{
    Deserializer as _,
    de::{DeserializeOwned, Error as _, MapAccess, SeqAccess, Visitor},
};
use serde_json::Deserializer;

use super::{InputError, excerpt, line_after, listed, meant, pasted_character};
use crate::Value;

/// The maximum number of fields of an object. The largest valid inputs have one field for each node or each operation.
const MAX_MEMBERS: usize = 1_000_000;

/// A JSON text of valid syntax, or a part of one.
#[derive(Clone, Copy, Debug)]
pub struct Json<'t> {
    document: &'t str,
    /// A slice of the document.
    text: &'t str,
}

/// The fields of an object.
#[derive(Debug)]
pub struct Members<'t> {
    object: Json<'t>,
    by_name: BTreeMap<String, Json<'t>>,
}

impl<'t> Json<'t> {
    /// Checks the syntax of a document.
    ///
    /// # Errors
    /// If it is not JSON.
    pub fn parse(document: &'t str) -> Result<Self, InputError> {
        match serde_json::from_str::<RawJson<'_>>(document) {
            Ok(raw) => Ok(Self { document, text: raw.get() }),
            Err(error) => Err(syntax_error(document, &error)),
        }
    }

    /// Returns an error in the line in which this part begins.
    pub fn error(self, cause: impl fmt::Display) -> InputError {
        let offset = self.text.as_ptr().addr() - self.document.as_ptr().addr();
        InputError { line: line_after(&self.document[..offset]), cause: cause.to_string() }
    }

    /// Returns an error which says that the field `name` has this value instead of what is `expected`.
    pub fn unexpected(self, name: &str, expected: &str) -> InputError {
        self.error(format_args!("`{name}` is {}; expected {expected}", excerpt(self.text)))
    }

    /// Whether it is `null`.
    pub fn is_null(self) -> bool {
        self.text == "null"
    }

    /// Decodes the field `name`. `expected` describes its type: "a list of names".
    ///
    /// # Errors
    /// If it has another type.
    pub fn decode<T: DeserializeOwned>(self, name: &str, expected: &str) -> Result<T, InputError> {
        serde_json::from_str(self.text).map_err(|_| self.unexpected(name, expected))
    }

    /// Returns it as a value.
    ///
    /// # Errors
    /// If it is nested too deeply, or has a key twice.
    pub fn value(self) -> Result<Value, InputError> {
        // This limits the depth of the check.
        let value = self.text.parse().map_err(|error| self.error(quote_cause(&error)))?;
        self.check_keys()?;
        Ok(value)
    }

    /// Returns the fields of an object.
    ///
    /// # Errors
    /// If it is no object, or has a key twice.
    pub fn members(self) -> Result<Members<'t>, InputError> {
        if !self.text.starts_with('{') {
            return Err(self.error(format_args!("expected a JSON object, not {}", excerpt(self.text))));
        }

        let entries = Deserializer::from_str(self.text).deserialize_map(Entries);
        let mut by_name = BTreeMap::new();
        for (name, raw) in entries.map_err(|error| self.error(quote_cause(&error)))? {
            let member = Self { text: raw.get(), ..self };
            if by_name.contains_key(&name) {
                return Err(member.error(format_args!("`{}` is given twice", excerpt(&name))));
            }
            by_name.insert(name, member);
        }
        Ok(Members { object: self, by_name })
    }

    /// Returns the elements of the list `name`.
    ///
    /// # Errors
    /// If it is no list, or has more than `max` elements.
    pub fn elements(self, name: &str, max: usize) -> Result<impl Iterator<Item = Self>, InputError> {
        if !self.text.starts_with('[') {
            return Err(self.unexpected(name, "a list"));
        }

        let elements = Deserializer::from_str(self.text).deserialize_seq(Elements { max });
        let too_many = |_| self.error(format_args!("there are more {name} than the limit of {max}"));
        Ok(elements.map_err(too_many)?.into_iter().map(move |raw| Self { text: raw.get(), ..self }))
    }

    fn check_keys(self) -> Result<(), InputError> {
        if self.text.starts_with('{') {
            self.members()?.by_name.into_values().try_for_each(Self::check_keys)
        } else if self.text.starts_with('[') && self.text.contains('{') {
            self.elements("elements", usize::MAX)?.try_for_each(Self::check_keys)
        } else {
            Ok(())
        }
    }
}

impl<'t> Members<'t> {
    /// Returns a field, unless it is missing or `null`.
    pub fn get(&self, name: &str) -> Option<Json<'t>> {
        self.by_name.get(name).copied().filter(|member| !member.is_null())
    }

    /// Returns a field that has to be there.
    ///
    /// # Errors
    /// If it is missing.
    pub fn required(&self, name: &str) -> Result<Json<'t>, InputError> {
        self.by_name.get(name).copied().ok_or_else(|| {
            let names: Vec<&String> = self.by_name.keys().collect();
            let found = if names.is_empty() { "none".to_owned() } else { listed(&names) };
            self.object.error(format_args!("missing field `{name}`; it has {found}"))
        })
    }

    /// Returns the fields that are not known. Readers ignore them, since a later release may have added them.
    ///
    /// # Errors
    /// If one of them is a misspelling of a known field that is missing.
    pub fn unknown(&self, known: &[&str]) -> Result<Vec<(&str, Json<'t>)>, InputError> {
        let mut unknown = Vec::new();

        for (name, member) in self.by_name.iter().filter(|(name, _)| !known.contains(&name.as_str())) {
            let missing = known.iter().copied().filter(|known| !self.by_name.contains_key(*known));
            if let Some(meant) = meant(name, missing) {
                return Err(
                    member.error(format_args!("unknown field `{}`; did you mean `{meant}`?", excerpt(name)))
                );
            }
            unknown.push((name.as_str(), *member));
        }
        Ok(unknown)
    }
}

struct Entries;

impl<'t> Visitor<'t> for Entries {
    type Value = Vec<(String, RawJson<'t>)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'t>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = map.next_entry()? {
            if entries.len() == MAX_MEMBERS {
                return Err(A::Error::custom(format_args!("more members than the limit of {MAX_MEMBERS}")));
            }
            entries.push(entry);
        }
        Ok(entries)
    }
}

struct Elements {
    max: usize,
}

impl<'t> Visitor<'t> for Elements {
    type Value = Vec<RawJson<'t>>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'t>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        let mut elements = Vec::new();
        while let Some(element) = list.next_element()? {
            if elements.len() == self.max {
                return Err(A::Error::custom("too many elements"));
            }
            elements.push(element);
        }
        Ok(elements)
    }
}

/// Describes an error by what stands at its position, if that is one of the usual mistakes.
fn syntax_error(document: &str, error: &serde_json::Error) -> InputError {
    let line = error.line().max(1);
    if document.trim().is_empty() {
        return InputError { line: 1, cause: "it is empty; expected JSON".to_owned() };
    }
    if error.is_eof() {
        let cause = "the JSON ends too early: it is cut off, or lacks a closing bracket or quote".to_owned();
        return InputError { line: line_after(document.trim_end()), cause };
    }

    // The column counts bytes, from 1.
    let line_start: usize = document.split_inclusive('\n').take(line - 1).map(str::len).sum();
    let offset = (line_start + error.column()).saturating_sub(1);
    let (before, rest) = (0..=offset).rev().find_map(|at| document.split_at_checked(at)).unwrap_or_default();

    let found = rest.chars().next().unwrap_or_default();
    let cause = match found {
        ']' | '}' if before.trim_end().ends_with(',') => {
            let cause = format!("remove the comma before `{found}`");
            return InputError { line: line_after(before.trim_end()), cause };
        }
        '/' | '#' => "JSON has no comments".to_owned(),
        '\'' => "JSON has double quotes, not single ones".to_owned(),
        _ => match pasted_character(found) {
            Some(name) => format!("{name} is not JSON"),
            None => quote_cause(error),
        },
    };

    let place = excerpt(rest.lines().next().unwrap_or_default());
    InputError { line, cause: if place.is_empty() { cause } else { format!("{cause}, at `{place}`") } }
}

fn quote_cause(error: &serde_json::Error) -> String {
    excerpt(without_position(&error.to_string()))
}
