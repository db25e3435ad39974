//! JSON values.

mod integer;
mod json;
mod order;
mod raw_text;

use std::{collections::BTreeMap, fmt};

use serde::Serialize;

pub use integer::Integer;
#[cfg(feature = "edn")]
pub(crate) use json::MAX_DEPTH;
pub(crate) use json::SimpleValue;
pub(crate) use raw_text::RawText;

/// A JSON value with exact numbers.
///
/// `serde_json::Value` turns integers beyond 64 bits into floats, so that two different ids of 128 bits could look
/// equal, and reads `-0` as a float; its `arbitrary_precision` would change every other crate of a build. Here:
///
/// - integers have any size ([`Integer`]);
/// - `1` and `1.0` are different values, as for Maelstrom; `0.0` and `-0.0` are equal, and `-0` is the integer 0;
/// - the order of an object's keys is not kept.
///
/// Values are totally ordered, so that any can be a key or be sorted. The order extends Clojure's `compare`, which Maelstrom
/// uses: null before everything, booleans, numbers by size (an integer before the float of the same size),
/// strings by their UTF-16 units, lists by length and then element by element, objects last.
///
/// ```
/// use maelstrom_check::Value;
///
/// let id: Value = "340282366920938463463374607431768211457".parse()?;
/// assert_eq!(id.to_string(), "340282366920938463463374607431768211457");
/// assert_ne!("1".parse::<Value>()?, "1.0".parse::<Value>()?);
/// # Ok::<(), serde_json::Error>(())
/// ```
#[derive(Clone, Default, Serialize)]
#[serde(untagged)]
pub enum Value {
    /// `null`
    #[default]
    Null,
    /// `true` or `false`
    Bool(bool),
    /// A number without a fraction or an exponent.
    Integer(Integer),
    /// Any other number. Infinities are written as `null`, since JSON has none.
    Float(f64),
    /// A string.
    String(String),
    /// An array.
    List(Vec<Value>),
    /// An object.
    Object(BTreeMap<String, Value>),
}

impl Value {
    /// Creates an object.
    pub fn object<K: Into<String>>(fields: impl IntoIterator<Item = (K, Value)>) -> Self {
        let mut object = BTreeMap::new();
        // Inserted one by one: `collect` compiles a sort for every type of `fields`, a tenth of the whole crate.
        object.extend(fields.into_iter().map(|(key, value)| (key.into(), value)));
        Self::Object(object)
    }

    /// Whether it is `null`.
    #[inline]
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// Returns the integer, if it is one. `1.0` is not.
    #[inline]
    pub fn as_integer(&self) -> Option<&Integer> {
        if let Self::Integer(integer) = self { Some(integer) } else { None }
    }

    /// Returns the integer, if it is one and fits.
    #[inline]
    pub fn as_i64(&self) -> Option<i64> {
        self.as_integer().and_then(Integer::as_i64)
    }

    /// Returns a whole amount, however a database has typed it: `5`, `5.0`, or the decimal `5M` of EDN.
    #[cfg(feature = "edn")]
    pub(crate) fn as_amount(&self) -> Option<i64> {
        /// 2^53, the magnitude from which on a float may be a rounded integer.
        const INEXACT: f64 = 9_007_199_254_740_992.0;

        match self {
            Self::Float(float) if float.abs() < INEXACT => float.to_string().parse().ok(),
            Self::String(decimal) => decimal.strip_suffix('M')?.parse().ok(),
            _ => self.as_i64(),
        }
    }

    /// Returns the string, if it is one.
    #[inline]
    pub fn as_str(&self) -> Option<&str> {
        if let Self::String(string) = self { Some(string) } else { None }
    }

    /// Returns the elements, if it is a list.
    #[inline]
    pub fn as_list(&self) -> Option<&[Value]> {
        if let Self::List(list) = self { Some(list) } else { None }
    }

    /// Returns a field, if it is an object and has it.
    #[inline]
    pub fn get(&self, key: &str) -> Option<&Value> {
        if let Self::Object(fields) = self { fields.get(key) } else { None }
    }
}

/// Formats the value as JSON, in one line.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&serde_json::to_string(self).map_err(|_| fmt::Error)?)
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl<T: Into<Value>> From<Vec<T>> for Value {
    fn from(values: Vec<T>) -> Self {
        values.into_iter().collect()
    }
}

impl<T: Into<Value>> FromIterator<T> for Value {
    fn from_iter<I: IntoIterator<Item = T>>(values: I) -> Self {
        Self::List(values.into_iter().map(Into::into).collect())
    }
}

/// `None` is `null`.
impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Into::into)
    }
}

/// An integer beyond 64 bits becomes a float, as `serde_json` has lost its digits. With its feature `arbitrary_precision`, that limit is 128 bits.
impl From<serde_json::Value> for Value {
    fn from(value: serde_json::Value) -> Self {
        match value {
            serde_json::Value::Null => Self::Null,
            serde_json::Value::Bool(value) => Self::Bool(value),
            serde_json::Value::Number(number) => match (number.as_i128(), number.as_f64()) {
                (Some(integer), _) => Self::from(integer),
                (None, Some(float)) => Self::Float(float),
                (None, None) => Self::Null,
            },
            serde_json::Value::String(string) => Self::String(string),
            serde_json::Value::Array(list) => list.into_iter().collect(),
            serde_json::Value::Object(fields) => {
                Self::object(fields.into_iter().map(|(key, value)| (key, value.into())))
            }
        }
    }
}

macro_rules! from {
    ($($type:ty => $variant:ident,)+) => {$(
        impl From<$type> for Value {
            #[inline]
            fn from(value: $type) -> Self {
                Self::$variant(value.into())
            }
        }
    )+};
}

from! {
    bool => Bool,
    f64 => Float,
    &str => String,
    String => String,
    i32 => Integer,
    i64 => Integer,
    u32 => Integer,
    u64 => Integer,
    usize => Integer,
    i128 => Integer,
    u128 => Integer,
    Integer => Integer,
}
