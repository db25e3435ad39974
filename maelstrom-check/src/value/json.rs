//! Parses and writes values as JSON.

use std::{collections::BTreeMap, fmt, iter, str::FromStr};

use serde::{
    Deserialize, Deserializer,
    de::{Error as _, MapAccess, SeqAccess, Visitor},
};
use serde_json::Error;

use super::{RawText, Value};
use crate::text;

/// How deeply lists and objects can be nested, as in `serde_json`. This bounds the stack.
pub(crate) const MAX_DEPTH: usize = 128;

/// The number of integers at the start of a list after which [`SimpleValue`] expects only integers.
const LEADING_INTEGERS: usize = 16;

/// With the feature `arbitrary_precision`, which any crate of a build can enable, `serde_json` passes a
/// number that is not a 64-bit integer to a visitor as a map with this key.
const NUMBER_KEY: &str = "$serde_json::private::Number";

impl FromStr for Value {
    type Err = Error;

    /// Parses JSON text. The errors are those of `serde_json`.
    fn from_str(text: &str) -> Result<Self, Error> {
        match serde_json::from_str(text) {
            Ok(SimpleValue(value)) => Ok(value),
            Err(_) => read(serde_json::from_str(text)?, MAX_DEPTH, Repeated::LastCounts),
        }
    }
}

impl Value {
    /// Parses JSON text in which no object has a key twice.
    #[cfg(feature = "edn")]
    pub(crate) fn parse_unambiguous(text: &str) -> Result<Self, Error> {
        match serde_json::from_str(text) {
            Ok(SimpleValue(value)) => Ok(value),
            Err(_) => read(serde_json::from_str(text)?, MAX_DEPTH, Repeated::Refused),
        }
    }
}

/// How a repeated key in an object is handled.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Repeated {
    LastCounts,
    Refused,
}

/// Deserializes a value from its raw JSON text. This works only with `serde_json`, as other formats provide no raw text.
impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        RawText::<String>::deserialize(deserializer)?.0.parse().map_err(D::Error::custom)
    }
}

/// A value without repeated keys, and without numbers other than 64-bit integers, as nearly all are. It is parsed in one
/// pass, several times as fast.
/// `serde_json` does not give the digits of other numbers, so that they are errors, and the text has to be parsed by
/// [`read`]. A list that begins with [`LEADING_INTEGERS`] integers and has anything but an `i64` after them is also an error.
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
            // Most lists are pairs, which then need neither to grow nor to shrink.
            if list.is_empty() {
                list.reserve_exact(2);
            }
            list.push(element);

            if list.len() == LEADING_INTEGERS && list.iter().all(|element| element.as_i64().is_some()) {
                return with_remaining_integers(list, elements);
            }
        }
        // Long reads take most of the memory of a history.
        list.shrink_to_fit();
        Ok(SimpleValue(Value::List(list)))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<SimpleValue, A::Error> {
        let mut fields = BTreeMap::new();
        while let Some((key, SimpleValue(field))) = map.next_entry::<String, _>()? {
            // Only the text shows whether this is a number, or an object that really has the key.
            if key == NUMBER_KEY {
                return Err(A::Error::custom("this may be a number"));
            }
            if fields.insert(key, field).is_some() {
                return Err(A::Error::custom("a key is repeated"));
            }
        }
        Ok(SimpleValue(Value::Object(fields)))
    }
}

/// Completes a list whose remaining elements are integers, such as a read of a set. Deserializing them as `i64` skips the
/// recursive visitor, and the list of values is then allocated once.
fn with_remaining_integers<'de, A: SeqAccess<'de>>(
    mut list: Vec<Value>,
    mut elements: A,
) -> Result<SimpleValue, A::Error> {
    let mut integers = Vec::<i64>::new();
    while let Some(integer) = elements.next_element()? {
        integers.push(integer);
    }

    list.reserve_exact(integers.len());
    list.extend(integers.into_iter().map(Value::from));
    Ok(SimpleValue(Value::List(list)))
}

/// Lists the fields of an object, including those with the same key.
struct MembersVisitor;

impl<'de> Visitor<'de> for MembersVisitor {
    type Value = Vec<(String, RawText<&'de str>)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}

/// Parses any JSON text, layer by layer down to the text of each number, which alone has all digits. Each text is scanned
/// once for every layer above it.
fn read(RawText(text): RawText<&str>, depth: usize, repeated: Repeated) -> Result<Value, Error> {
    let below = || depth.checked_sub(1).ok_or_else(|| Error::custom("nested deeper than 128 levels"));
    Ok(match text.as_bytes()[0] {
        b'n' => Value::Null,
        b't' => Value::Bool(true),
        b'f' => Value::Bool(false),
        b'"' => Value::String(serde_json::from_str(text).map_err(without_position)?),
        b'[' => {
            let below = below()?;
            let elements: Vec<RawText<&str>> = serde_json::from_str(text)?;
            let mut list: Vec<_> =
                elements.into_iter().map(|it| read(it, below, repeated)).collect::<Result<_, _>>()?;
            // Long reads take most of the memory of a history.
            list.shrink_to_fit();
            Value::List(list)
        }
        b'{' => {
            let below = below()?;
            let members = serde_json::Deserializer::from_str(text).deserialize_map(MembersVisitor);

            let mut fields = BTreeMap::new();
            for (name, field) in members.map_err(without_position)? {
                if repeated == Repeated::Refused && fields.contains_key(&name) {
                    return Err(Error::custom(format!("the key `{name}` occurs twice")));
                }
                fields.insert(name, read(field, below, repeated)?);
            }
            Value::Object(fields)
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
    Error::custom(text::without_position(&error.to_string()))
}

#[cfg(test)]
mod tests {
    use test_support::random::Stream;

    use super::*;

    const INTEGERS: [&str; 7] =
        ["0", "7", " 7 ", "-1", "4294967296", "9223372036854775807", "-9223372036854775808"];
    const OTHER_VALUES: [&str; 13] = [
        "9223372036854775808",
        "-9223372036854775809",
        "340282366920938463463374607431768211457",
        "-0",
        "1.0",
        "1e3",
        "1e999",
        "null",
        "true",
        r#""7""#,
        r#""\ud800""#,
        "[7]",
        r#"{"a":7}"#,
    ];
    const MALFORMED: [&str; 8] = ["", "07", "+7", "-", "7.", "7 7", "7]", "[7"];

    #[test]
    fn long_lists_are_parsed_as_by_the_general_parser() {
        let mut random = Stream::new(0, "lists");
        let (mut simple, mut general, mut refused) = (0, 0, 0);

        for _ in 0..5_000 {
            let length = LEADING_INTEGERS - 2 + random.index(24);
            let mut elements: Vec<_> = (0..length).map(|_| INTEGERS[random.index(INTEGERS.len())]).collect();
            for _ in 0..random.index(3) {
                let choices: &[&str] = if random.coin() { &OTHER_VALUES } else { &MALFORMED };
                elements[random.index(length)] = choices[random.index(choices.len())];
            }
            let text = format!(r#"{{"messages":[{}],"type":"read_ok"}}"#, elements.join(","));

            // The texts also distinguish `1` from `1.0`, and one error from another.
            let expected =
                serde_json::from_str(&text).and_then(|raw| read(raw, MAX_DEPTH, Repeated::LastCounts));
            assert_eq!(format!("{:?}", text.parse::<Value>()), format!("{expected:?}"), "{text}");

            let is_simple = serde_json::from_str::<SimpleValue>(&text).is_ok();
            assert!(is_simple || !elements.iter().all(|element| INTEGERS.contains(element)), "{text}");
            match (is_simple, expected) {
                (true, _) => simple += 1,
                (false, Ok(_)) => general += 1,
                (false, Err(_)) => refused += 1,
            }
        }
        assert!(simple.min(general).min(refused) > 500, "{simple}, {general} and {refused}");
    }

    /// `.ci/soak json` runs this test with `arbitrary_precision`.
    #[test]
    fn numbers_differ_from_objects_with_the_key_of_serde_json() {
        let parse = |text: &str| text.parse::<Value>().unwrap();

        assert_eq!(parse("[1.5]"), Value::List(vec![Value::Float(1.5)]));
        assert_eq!(parse("18446744073709551616"), Value::from(1_u128 << 64));
        assert_eq!(parse("-0"), Value::from(0));
        assert_eq!(
            parse(&format!(r#"{{"{NUMBER_KEY}":"1.5"}}"#)),
            Value::object([(NUMBER_KEY, "1.5".into())])
        );
    }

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
            (r#"{"a": {"b": [[], {}, "\u00fc\n\ud83d\ude00"]}, "c": -1}"#, true),
            (r#"{"a": 1, "a": null}"#, false),
            (r#"{"$serde_json::private::Number": "1.5"}"#, false),
            (&deep(127), true),
            (&deep(128), false),
        ] {
            let simple = serde_json::from_str::<SimpleValue>(text).map(|SimpleValue(value)| value);
            let general = read(serde_json::from_str(text).unwrap(), MAX_DEPTH, Repeated::LastCounts).unwrap();
            assert_eq!(simple.is_ok(), is_simple, "{text}");
            if let Ok(simple) = simple {
                assert_eq!(simple, general, "{text}");
            }
            assert_eq!(text.parse::<Value>().unwrap(), general, "{text}");
        }
    }
}
