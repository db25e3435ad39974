//! Parses and writes values as JSON.

use std::{collections::BTreeMap, fmt, str::FromStr};

use serde::{
    Deserialize, Deserializer,
    de::{Error as _, MapAccess, SeqAccess, Visitor},
};
use serde_json::{Error, value::RawValue};

use super::Value;

/// How deeply lists and objects can be nested, as in `serde_json`. This bounds the stack.
const MAX_DEPTH: usize = 128;

impl FromStr for Value {
    type Err = Error;

    /// Parses JSON text. The errors are those of `serde_json`.
    fn from_str(text: &str) -> Result<Self, Error> {
        match serde_json::from_str(text) {
            Ok(SimpleValue(value)) => Ok(value),
            Err(_) => read(serde_json::from_str(text)?, MAX_DEPTH),
        }
    }
}

/// Only for `serde_json`, as other formats have no raw text.
impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Box::<RawValue>::deserialize(deserializer)?.get().parse().map_err(D::Error::custom)
    }
}

/// A value without numbers other than 64-bit integers, as nearly all are. It is parsed in one pass, several times as fast.
/// `serde_json` does not give the digits of other numbers, so that they are errors, and the text has to be parsed by
/// [`read`].
#[derive(Default)]
pub(crate) struct SimpleValue(pub(crate) Value);

impl<'de> Deserialize<'de> for SimpleValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(SimpleVisitor)
    }
}

struct SimpleVisitor;

impl<'de> Visitor<'de> for SimpleVisitor {
    type Value = SimpleValue;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON without numbers other than 64-bit integers")
    }

    fn visit_unit<E>(self) -> Result<SimpleValue, E> {
        Ok(SimpleValue(Value::Null))
    }

    fn visit_bool<E>(self, value: bool) -> Result<SimpleValue, E> {
        Ok(SimpleValue(value.into()))
    }

    fn visit_i64<E>(self, value: i64) -> Result<SimpleValue, E> {
        Ok(SimpleValue(value.into()))
    }

    fn visit_u64<E>(self, value: u64) -> Result<SimpleValue, E> {
        Ok(SimpleValue(value.into()))
    }

    fn visit_str<E>(self, value: &str) -> Result<SimpleValue, E> {
        Ok(SimpleValue(value.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<SimpleValue, A::Error> {
        let mut list = Vec::new();
        while let Some(SimpleValue(element)) = elements.next_element()? {
            list.push(element);
        }
        // Long reads take most of the memory of a history.
        list.shrink_to_fit();
        Ok(SimpleValue(Value::List(list)))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<SimpleValue, A::Error> {
        let mut fields = BTreeMap::new();
        while let Some((key, SimpleValue(field))) = map.next_entry()? {
            fields.insert(key, field);
        }
        Ok(SimpleValue(Value::Object(fields)))
    }
}

/// Parses any JSON text, layer by layer down to the text of each number, which alone has all digits. Each text is scanned
/// once for every layer above it.
fn read(raw: &RawValue, depth: usize) -> Result<Value, Error> {
    let text = raw.get();
    let below = || depth.checked_sub(1).ok_or_else(|| Error::custom("nested deeper than 128 levels"));
    Ok(match text.as_bytes()[0] {
        b'n' => Value::Null,
        b't' => Value::Bool(true),
        b'f' => Value::Bool(false),
        b'"' => Value::String(serde_json::from_str(text).map_err(without_position)?),
        b'[' => {
            let below = below()?;
            let elements: Vec<&RawValue> = serde_json::from_str(text)?;
            let mut list: Vec<_> = elements.iter().map(|it| read(it, below)).collect::<Result<_, _>>()?;
            // Long reads take most of the memory of a history.
            list.shrink_to_fit();
            Value::List(list)
        }
        b'{' => {
            let below = below()?;
            let fields: BTreeMap<String, &RawValue> = serde_json::from_str(text).map_err(without_position)?;
            let fields = fields.into_iter().map(|(name, field)| Ok((name, read(field, below)?)));
            Value::Object(fields.collect::<Result<_, Error>>()?)
        }
        _ => number(text)?,
    })
}

fn number(text: &str) -> Result<Value, Error> {
    if !text.contains(['.', 'e', 'E']) {
        return text.parse().map(Value::Integer).map_err(Error::custom);
    }
    let float: f64 = text.parse().map_err(Error::custom)?;
    if float.is_finite() {
        Ok(Value::Float(float))
    } else {
        Err(Error::custom(format!("{text} is out of range")))
    }
}

/// Removes the position from an error, as it is one within an inner text.
fn without_position(error: Error) -> Error {
    let text = error.to_string();
    Error::custom(text.split(" at line ").next().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simple_values_are_parsed_as_by_the_general_parser() {
        let deep = |depth| "[".repeat(depth) + &"]".repeat(depth);
        for (text, is_simple) in [
            ("null", true),
            (" true ", true),
            ("-9223372036854775808", true),
            ("18446744073709551615", true),
            ("18446744073709551616", false),
            ("-0", false),
            ("[1, 1.0]", false),
            ("[0.1e1]", false),
            (r#"{"a": {"b": [[], {}, "\u00fc\n\ud83d\ude00"]}, "c": -1, "a": null}"#, true),
            (&deep(127), true),
            (&deep(128), false),
        ] {
            let simple = serde_json::from_str::<SimpleValue>(text).map(|SimpleValue(value)| value);
            let general = read(serde_json::from_str(text).unwrap(), MAX_DEPTH).unwrap();
            assert_eq!(simple.is_ok(), is_simple, "{text}");
            if let Ok(simple) = simple {
                assert_eq!(simple, general, "{text}");
            }
            assert_eq!(text.parse::<Value>().unwrap(), general, "{text}");
        }
    }
}
