//! The notation of values and durations in a golden file.
//!
//! A value is JSON, but with spaces, and without quotation marks around the names of fields. A random value is `<ORIGIN>`. In memory that
//! is a [link](crate::harness::derived::links), and other texts are escaped as in a schedule.

use std::{fmt::Write, time::Duration};

use crate::Value;

/// Returns the in-memory placeholder for a random value that first appeared at `origin`.
pub(super) fn placeholder(origin: &str) -> String {
    format!("@{origin}|null")
}

pub(super) fn write_value(value: &Value) -> String {
    let joined = |parts: Vec<String>| parts.join(", ");

    match value {
        Value::String(text) => write_text(text),
        Value::List(items) => format!("[{}]", joined(items.iter().map(write_value).collect())),
        Value::Object(fields) => {
            let field = |(key, value): (&String, &Value)| {
                let key = if is_name(key) { key.clone() } else { write_text(key) };
                format!("{key}: {}", write_value(value))
            };
            format!("{{{}}}", joined(fields.iter().map(field).collect()))
        }
        _ => value.to_string(),
    }
}

fn write_text(text: &str) -> String {
    match text.strip_prefix('@') {
        Some(escaped) if escaped.starts_with('@') => Value::from(escaped).to_string(),
        Some(link) => format!("<{}>", link.split('|').next().unwrap_or_default()),
        None => Value::from(text).to_string(),
    }
}

pub(super) fn is_name(key: &str) -> bool {
    key.starts_with(|sign: char| sign.is_ascii_alphabetic()) && key.chars().all(is_in_word)
}

fn is_in_word(sign: char) -> bool {
    sign.is_ascii_alphanumeric() || sign == '_'
}

/// Reads the fields of a call up to an arrow or the end. Also returns what follows that arrow.
pub(super) fn read_fields(mut rest: &str) -> Result<(Value, Option<&str>), String> {
    let mut json = String::new();

    while let Some(first) = rest.chars().next().filter(|sign| *sign != '→') {
        let length = match first {
            '"' => {
                let mut texts = serde_json::Deserializer::from_str(rest).into_iter::<String>();
                let text = texts.next().and_then(Result::ok).ok_or("a text is malformed, or has no end")?;
                let escape = if text.starts_with('@') { "@" } else { "" };

                _ = write!(json, "{}", Value::from(format!("{escape}{text}")));
                texts.byte_offset()
            }
            '<' => {
                let (origin, _) = rest[1..].split_once('>').ok_or("a `<` has no `>`")?;
                _ = write!(json, "{}", Value::from(placeholder(origin)));
                origin.len() + 2
            }
            _ if is_in_word(first) => {
                let (word, after) = rest.split_at(rest.find(|sign| !is_in_word(sign)).unwrap_or(rest.len()));
                let mark = if after.trim_start().starts_with(':') { "\"" } else { "" };

                json.extend([mark, word, mark]);
                word.len()
            }
            _ => {
                json.push(first);
                first.len_utf8()
            }
        };
        rest = &rest[length..];
    }

    let json = if json.trim().is_empty() { "{}" } else { &json };
    match json.parse() {
        Ok(fields @ Value::Object(_)) => Ok((fields, rest.strip_prefix('→').map(str::trim))),
        _ => Err("the fields of the call are malformed; expected a form such as `{item: \"tea\", count: 3}`"
            .to_owned()),
    }
}

/// Formats a duration to the millisecond, such as `7d 30m`.
pub(super) fn write_duration(duration: Duration) -> String {
    const UNITS: [(&str, u128); 5] =
        [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

    let mut rest = duration.as_millis();
    let mut parts = Vec::new();
    for (unit, millis) in UNITS {
        if rest >= millis {
            parts.push(format!("{}{unit}", rest / millis));
            rest %= millis;
        }
    }
    if parts.is_empty() { "0s".to_owned() } else { parts.join(" ") }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::harness::derived::links::escaped;

    proptest! {
        #[test]
        fn fields_are_read_as_they_were_written(key in "[a-b@<>→:\"\\\\ 1]{0,4}", text in "[a@<>→|:\"\\\\\n]{0,6}", number: i64) {
            let inner = Value::object([(key, Value::List(vec![text.into(), number.into(), Value::Float(1e300)]))]);
            let fields = Value::object([("plain", escaped(inner)), ("true", placeholder("2/token").into())]);

            let line = format!("{} → ok", write_value(&fields));
            prop_assert_eq!(read_fields(&line), Ok((fields, Some("ok"))));
        }
    }
}
