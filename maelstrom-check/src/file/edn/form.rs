//! A value of EDN. Two forms are equal if Clojure's `=` says so, and then they are also printed alike.

use std::{collections::BTreeMap, fmt};

use crate::{Value, history::ReadError};

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::file) enum Form {
    /// `nil`, a boolean, an integer or a finite float.
    Scalar(Value),
    Keyword(String),
    String(String),
    /// A symbol, a character, a ratio, an exact decimal or the like, in the one spelling that `literal` gives it.
    Literal(String),
    /// A list or a vector.
    List(Vec<Form>),
    /// A set, with its elements sorted.
    Set(Vec<Form>),
    Map(BTreeMap<Form, Form>),
    Tagged(Box<(String, Form)>),
    Odd(Box<Odd>),
}

/// A form whose extent is clear, but whose value can't be parsed. It is an error only if a verdict depends on it.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::file) struct Odd {
    pub(super) text: String,
    pub(super) reason: String,
    pub(super) line: usize,
}

impl Form {
    /// Returns the text of a keyword, a string or a symbol, which are all the same where they name something.
    pub(in crate::file) fn name(&self) -> Option<&str> {
        match self {
            Self::Keyword(name) | Self::String(name) | Self::Literal(name) => Some(name),
            _ => None,
        }
    }

    /// Fails if the form contains an `Odd` one, whose value could not be parsed.
    pub(in crate::file) fn check(&self) -> Result<(), ReadError> {
        match self {
            Self::Scalar(_) | Self::Keyword(_) | Self::String(_) | Self::Literal(_) => Ok(()),
            Self::List(forms) | Self::Set(forms) => forms.iter().try_for_each(Self::check),
            Self::Map(fields) => fields.keys().chain(fields.values()).try_for_each(Self::check),
            Self::Tagged(tagged) => tagged.1.check(),
            Self::Odd(odd) => Err(ReadError::new(odd.line, &odd.reason)),
        }
    }

    /// Converts the form to the closest JSON value. Different forms can yield the same value, so this is only for names and for
    /// values that are displayed but not compared.
    pub(super) fn into_plain(self) -> Value {
        match self {
            Self::Scalar(value) => value,
            Self::Keyword(text) | Self::String(text) | Self::Literal(text) => Value::String(text),
            Self::List(forms) => forms.into_iter().map(Self::into_plain).collect(),
            Self::Set(forms) => {
                let mut values: Vec<Value> = forms.into_iter().map(Self::into_plain).collect();
                values.sort();
                Value::List(values)
            }
            Self::Map(fields) => {
                Value::object(fields.into_iter().map(|(key, form)| (key.into_name(), form.into_plain())))
            }
            Self::Tagged(tagged) => tagged.1.into_plain(),
            Self::Odd(odd) => Value::String(odd.text),
        }
    }

    /// Returns its [`name`](Self::name), or else its EDN.
    pub(super) fn into_name(self) -> String {
        match self {
            Self::Keyword(name) | Self::String(name) | Self::Literal(name) => name,
            other => other.to_string(),
        }
    }

    /// Qualifies this key of a namespaced map, `#:namespace{…}`, with the namespace.
    pub(super) fn within(self, namespace: &str) -> Self {
        let qualified = |name: String| match name.split_once('/') {
            Some(("_", bare)) => bare.to_owned(),
            Some(_) => name,
            None => format!("{namespace}/{name}"),
        };

        match self {
            Self::Keyword(name) => Self::Keyword(qualified(name)),
            Self::Literal(name) if super::literal::is_symbol(&name) => Self::Literal(qualified(name)),
            other => other,
        }
    }
}

/// Formats the form as EDN. Different forms have different texts.
impl fmt::Display for Form {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Scalar(Value::Null) => f.write_str("nil"),
            // This pattern also matches negative zero.
            Self::Scalar(Value::Float(0.0)) => f.write_str("0.0"),
            Self::Scalar(value) => write!(f, "{value}"),
            Self::Keyword(name) => write!(f, ":{name}"),
            Self::String(text) => write!(f, "\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"")),
            Self::Literal(text) => f.write_str(text),
            Self::List(forms) => write_all(f, "[", forms.iter(), "]"),
            Self::Set(forms) => write_all(f, "#{", forms.iter(), "}"),
            Self::Map(fields) => write_all(f, "{", fields.iter().flat_map(<[_; 2]>::from), "}"),
            Self::Tagged(tagged) => write!(f, "#{} {}", tagged.0, tagged.1),
            Self::Odd(odd) => f.write_str(&odd.text),
        }
    }
}

fn write_all<'f>(
    f: &mut fmt::Formatter<'_>,
    opener: &str,
    forms: impl Iterator<Item = &'f Form>,
    closer: &str,
) -> fmt::Result {
    f.write_str(opener)?;
    for (place, form) in forms.enumerate() {
        let blank = if place == 0 { "" } else { " " };
        write!(f, "{blank}{form}")?;
    }
    f.write_str(closer)
}
