//! The envelope of a message: its sender, its receiver and its body.
//!
//! The runtime and the network write every message in one *normal form*, `{"src":"n1","dest":"c1","body":…}`, with the network's
//! `"id":7,` in front if it has one. Hot paths [split](Envelope::split) that form, and [parse](Envelope::parse) only other lines.
//!
//! All code that takes a message apart uses this module, except for the readers that have to explain a malformed line.

use std::borrow::Cow;

use maelstrom::driver_api::RawJson;
use serde::Deserialize;

/// A view of a message. The types say how much of it is decoded, and which parts may be missing.
#[derive(Debug, Default, PartialEq, Deserialize)]
pub(crate) struct Envelope<Name, Body> {
    pub(crate) src: Name,
    pub(crate) dest: Name,
    pub(crate) body: Body,
}

/// A JSON string, which is borrowed if it has no escapes.
#[derive(Deserialize)]
pub(crate) struct Text<'l>(#[serde(borrow)] pub(crate) Cow<'l, str>);

/// A line that a node has sent, with its [leading type](leading_type). Several parts of a cluster need the type of every message, so
/// it is read once.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TypedLine<'l> {
    pub(crate) text: &'l str,
    pub(crate) leading_type: Option<&'l str>,
}

impl<'l> TypedLine<'l> {
    #[inline]
    pub(crate) fn new(text: &'l str) -> Self {
        Self { text, leading_type: leading_type(text) }
    }
}

impl<'l, Name: Deserialize<'l>, Body: Deserialize<'l>> Envelope<Name, Body> {
    /// Parses a message in any form. Other fields, such as the `id`, are ignored.
    pub(crate) fn parse(line: &'l str) -> Option<Self> {
        serde_json::from_str(line).ok()
    }
}

impl<'l> Envelope<&'l str, &'l str> {
    /// Splits a line in normal form, with or without an id.
    ///
    /// The `body` is all text up to the last brace, unchecked. It is the message's body only if it is one JSON value.
    #[inline]
    pub(crate) fn split(line: &'l str) -> Option<Self> {
        match split_id(line) {
            Some((id, members)) if is_whole_number(id) => Self::split_members(members),
            _ => Self::split_without_id(line),
        }
    }

    /// Like [`split`](Self::split), but refuses a line with an id.
    #[inline]
    pub(crate) fn split_without_id(line: &'l str) -> Option<Self> {
        Self::split_members(line.strip_prefix('{')?)
    }

    /// Returns the `type`, if the body begins with it and it has no escapes.
    #[inline]
    pub(crate) fn leading_type(&self) -> Option<&'l str> {
        type_at_start(self.body)
    }

    #[inline]
    fn split_members(members: &'l str) -> Option<Self> {
        let (src, rest) = split_plain_string(members.strip_prefix(r#""src":""#)?)?;
        let (dest, rest) = split_plain_string(rest.strip_prefix(r#","dest":""#)?)?;
        let body = rest.strip_prefix(r#","body":"#)?.strip_suffix('}')?;

        Some(Self { src, dest, body })
    }
}

/// Parses a JSON object, such as a body. Unlike `serde_json::from_str`, it treats every key as an ordinary one.
pub(crate) fn parse_object(json: &str) -> Option<serde_json::Map<String, serde_json::Value>> {
    match RawJson::parse(json).and_then(RawJson::to_value) {
        Ok(serde_json::Value::Object(fields)) => Some(fields),
        _ => None,
    }
}

/// Returns the fields of a message's body.
pub(crate) fn body_object(line: &str) -> Option<serde_json::Map<String, serde_json::Value>> {
    parse_object(Envelope::<Text<'_>, RawJson<'_>>::parse(line)?.body.get())
}

/// Splits a line that begins with an id into the id's text and the fields after it.
#[inline]
pub(crate) fn split_id(line: &str) -> Option<(&str, &str)> {
    let rest = line.strip_prefix(r#"{"id":"#)?;
    let comma = rest.bytes().position(|byte| byte == b',')?;

    Some((&rest[..comma], &rest[comma + 1..]))
}

/// Returns the length that a line had before the network gave it an id, in bytes.
#[inline]
pub(crate) fn len_without_id(line: &str) -> usize {
    split_id(line).map_or(line.len(), |(_, members)| "{".len() + members.len())
}

/// Returns the [leading type](Envelope::leading_type) of a line that a node has just sent. The names are skipped unread, since
/// this is asked of every message.
#[inline]
fn leading_type(line: &str) -> Option<&str> {
    let rest = line.strip_prefix(r#"{"src":"#)?;
    type_at_start(&rest[memchr::memchr(b'{', rest.as_bytes())?..])
}

#[inline]
fn type_at_start(body: &str) -> Option<&str> {
    let (name, _) = split_plain_string(body.strip_prefix(r#"{"type":""#)?)?;
    Some(name)
}

/// Splits after a string without escapes, whose opening quotation mark is already removed.
#[inline]
fn split_plain_string(text: &str) -> Option<(&str, &str)> {
    let end = text.bytes().position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))?;
    let rest = text[end..].strip_prefix('"')?;

    Some((&text[..end], rest))
}

/// Whether a text is a whole number in JSON, which allows no leading zeros.
#[inline]
fn is_whole_number(text: &str) -> bool {
    matches!(text.as_bytes(), [b'0'] | [b'1'..=b'9', ..]) && text.bytes().all(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn splitting_agrees_with_parsing() {
        let line = r#"{"id":70,"src":"n1","dest":"c2","body":{"type":"a","x":[1]}}"#;
        let pieces = ["", " ", "0", "{", "}", "\"", ",", "\\", "\t", "ü", r"\u0031", r#","body":1"#];
        let mut compared = 0;

        for place in 0..line.len() {
            for (piece, replaced) in pieces.iter().flat_map(|piece| [(piece, 0), (piece, 1)]) {
                let changed = [&line[..place], piece, &line[place + replaced..]].concat();
                let Some(split) = Envelope::split(&changed) else { continue };
                let Ok(body) = split.body.parse::<Value>() else { continue };

                assert!(split.leading_type().is_none_or(|name| body["type"] == name), "{changed}");

                let expected = Envelope { src: split.src, dest: split.dest, body };
                assert_eq!(Envelope::parse(&changed), Some(expected), "{changed}");
                compared += 1;
            }
        }
        assert!(compared > 100, "only {compared} lines were split");
    }
}
