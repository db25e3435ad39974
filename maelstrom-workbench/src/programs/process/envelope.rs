//! Parses, validates and normalises the lines that nodes write.

use std::{borrow::Cow, collections::BTreeMap};

use maelstrom::driver_api::RawJson;
use maelstrom_check::__private::without_line_number;
use serde::{Deserialize, de::IgnoredAny};

use super::{lines::begins_like_message, node::MAX_LINE};
use crate::{
    base::envelope::Envelope,
    harness::detectors::mistakes::{InvalidLine, shown_name},
};

/// A message from a node.
#[derive(Debug, PartialEq)]
pub(super) struct NodeMessage<'l> {
    /// The sender, according to the node.
    pub(super) src: Cow<'l, str>,
    /// The receiver.
    pub(super) dest: Cow<'l, str>,
    /// The message as `{"src":…,"dest":…,"body":{…}}`, with an unchanged body.
    pub(super) line: Cow<'l, str>,
    /// Whether another object follows in the same line.
    pub(super) is_followed: bool,
}

/// Returns what is wrong with a line of which only this beginning was read.
pub(super) fn overlong(beginning: &[u8]) -> InvalidLine {
    if begins_like_message(beginning) { InvalidLine::TooLong(MAX_LINE) } else { InvalidLine::NotAMessage }
}

/// Parses a line.
pub(super) fn read(line: &[u8]) -> Result<NodeMessage<'_>, InvalidLine> {
    if !begins_like_message(line) {
        return Err(InvalidLine::NotAMessage);
    }
    let line = std::str::from_utf8(line).map_err(|_| InvalidLine::NotUtf8)?;
    match read_usual(line) {
        Some(envelope) => Ok(envelope),
        None => read_any(line),
    }
}

/// Parses a line that is already in normal form, as most lines are. Such a line only needs to be validated.
fn read_usual(line: &str) -> Option<NodeMessage<'_>> {
    let Envelope { src, dest, body } = Envelope::split_without_id(line)?;
    if !body.starts_with('{') {
        return None;
    }
    serde_json::from_str::<IgnoredAny>(body).ok()?;
    Some(NodeMessage { src: src.into(), dest: dest.into(), line: line.into(), is_followed: false })
}

fn read_any(line: &str) -> Result<NodeMessage<'_>, InvalidLine> {
    let invalid = |error: serde_json::Error| {
        if error.is_eof() {
            return InvalidLine::Unfinished;
        }
        InvalidLine::InvalidJson(without_line_number(&error))
    };
    // Text after the first value is ignored, as in Maelstrom.
    let value = <RawJson<'_>>::deserialize(&mut serde_json::Deserializer::from_str(line)).map_err(invalid)?;
    let is_followed = line.trim_start()[value.get().len()..].contains('{');
    // Of duplicate fields the last one counts.
    let mut fields: BTreeMap<String, RawJson<'_>> = serde_json::from_str(value.get()).map_err(invalid)?;

    let mut wrong = Vec::new();
    let mut string = |name: &str| -> String {
        let value = fields.remove(name);
        let text = value.and_then(|value| serde_json::from_str::<String>(value.get()).ok());
        text.unwrap_or_else(|| {
            wrong.push(match value {
                Some(value) if name == "src" => {
                    format!(
                        "`src` is {}: use the `node_id` of `init`, once that is handled",
                        shown_name(value.get())
                    )
                }
                Some(value) => format!("`{name}` is {}, which is not a string", shown_name(value.get())),
                None => format!("`{name}` is missing"),
            });
            String::new()
        })
    };
    let (src, dest) = (string("src"), string("dest"));
    let body = match fields.remove("body").map(RawJson::get) {
        None | Some("null") => "{}",
        Some(body) => {
            if body.starts_with("\"{") {
                wrong.push("its `body` is a string of JSON: encode the whole message, once".to_owned());
            } else if !body.starts_with('{') {
                wrong.push("its `body` is not an object".to_owned());
            }
            body
        }
    };
    if let Some(id) = fields.remove("id").filter(|id| !is_integer(id.get())) {
        wrong.push(format!("`id` is {}, which is not an integer: leave it out", shown_name(id.get())));
    }
    wrong.extend(unknown_field(&fields));
    if !wrong.is_empty() {
        return Err(InvalidLine::Malformed(wrong));
    }
    let [quoted_src, quoted_dest] = [&src, &dest].map(|name| serde_json::Value::from(name.as_str()));
    let line = format!(r#"{{"src":{quoted_src},"dest":{quoted_dest},"body":{body}}}"#);
    Ok(NodeMessage { src: src.into(), dest: dest.into(), line: line.into(), is_followed })
}

/// Describes a field that a message does not have, with its fix. One is enough: a line of a log may have many.
fn unknown_field(fields: &BTreeMap<String, RawJson<'_>>) -> Option<String> {
    let fix_of = |name: &str| match &*name.to_lowercase() {
        "src" | "source" | "from" | "sender" => Some("name it `src`"),
        "dest" | "dst" | "destination" | "to" | "target" => Some("name it `dest`"),
        "body" | "payload" => Some("name it `body`"),
        "type" | "msg_id" | "in_reply_to" => Some("put it into the `body`"),
        _ => None,
    };

    let known = fields.keys().find_map(|name| Some((name, fix_of(name)?)));
    let (name, fix) =
        known.or_else(|| Some((fields.keys().next()?, "put it into the `body`, or log to stderr")))?;
    Some(format!("`{}` is none of `src`, `dest`, `body` and `id`: {fix}", shown_name(name)))
}

/// Whether a valid JSON number is an integer.
fn is_integer(text: &str) -> bool {
    text.bytes().all(|byte| byte == b'-' || byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    fn line_of(line: &str) -> Result<String, InvalidLine> {
        read(line.as_bytes()).map(|envelope| envelope.line.into_owned())
    }

    #[test]
    fn a_normal_line_is_unchanged() {
        let line = r#"{"src":"n1","dest":"c2","body":{"type":"echo_ok","echo":{"a":[1]}}}"#;
        let envelope = read(line.as_bytes()).unwrap();
        assert_eq!((&*envelope.src, &*envelope.dest, &*envelope.line), ("n1", "c2", line));
        assert!(matches!(envelope.line, Cow::Borrowed(_)));
    }

    #[test]
    fn other_forms_are_normalised() {
        let expected = r#"{"src":"n1","dest":"c2","body":{"a": 1}}"#;
        for line in [
            r#" { "body" : {"a": 1}, "dest" : "c2", "src" : "n1" } "#,
            r#"{"id":12345678901234567890123,"src":"n1","dest":"c2","body":{"a": 1}}"#,
            r#"{"id":-1,"s\u0072c":"n\u0031","dest":"c2","body":{"a": 1}}"#,
            "{\"src\":\"n1\",\"dest\":\"c2\",\"body\":{\"a\": 1}}\r",
            r#"{"src":"n1","dest":"c2","body":{"a": 1}} and more"#,
            r#"{"src":"n9","dest":"c2","body":{"a": 1},"src":"n1"}"#,
        ] {
            assert_eq!(line_of(line).as_deref(), Ok(expected), "{line}");
        }
        let quoted = r#"{"dest":"c\"2","src":"n1","body":{}}"#;
        assert_eq!(line_of(quoted).unwrap(), r#"{"src":"n1","dest":"c\"2","body":{}}"#);
    }

    #[test]
    fn a_missing_body_is_an_empty_one() {
        let expected = r#"{"src":"n1","dest":"c2","body":{}}"#;
        assert_eq!(line_of(r#"{"src":"n1","dest":"c2"}"#).unwrap(), expected);
        assert_eq!(line_of(r#"{"src":"n1","dest":"c2","body":null}"#).unwrap(), expected);
    }

    #[test]
    fn an_invalid_line_is_described() {
        let describe = |line: &str| format!("{}\n", read(line.as_bytes()).unwrap_err().describe(line));
        let lines = [
            "got 0",
            "42",
            " ",
            "{'src': 'n1'}",
            r#"{"src":"n1","dest":"c2","body":{"a":}}"#,
            r#"{"dest":"c2","body":{}}"#,
            r#"{"src":1,"dest":"c2","body":[]}"#,
            r#"{"src":"n1","dest":"c2","id":1.0}"#,
            r#"{"src":"n1","dest":"c2","body":{},"type":"echo"}"#,
        ];
        expect![[r#"
            wrote `got 0` to stdout, which carries messages only: print to stderr instead
            wrote `42` to stdout, which carries messages only: print to stderr instead
            wrote a blank line to stdout, which carries messages only: print to stderr instead, and end each message with exactly one newline
            wrote invalid JSON to stdout, key must be a string at column 2; encode messages with a JSON library, instead of printing a map: {'src': 'n1'}
            wrote invalid JSON to stdout, expected value at column 37; encode messages with a JSON library, instead of printing a map: {"src":"n1","dest":"c2","body":{"a":}}
            sent a malformed message, `src` is missing: {"dest":"c2","body":{}}
            sent a malformed message, `src` is 1: use the `node_id` of `init`, once that is handled; its `body` is not an object: {"src":1,"dest":"c2","body":[]}
            sent a malformed message, `id` is 1.0, which is not an integer: leave it out: {"src":"n1","dest":"c2","id":1.0}
            sent a malformed message, `type` is none of `src`, `dest`, `body` and `id`: put it into the `body`: {"src":"n1","dest":"c2","body":{},"type":"echo"}
        "#]]
        .assert_eq(&lines.map(describe).concat());
        let not_utf8 = read(b"{\"src\":\"\xff\"}");
        assert_eq!(not_utf8, Err(InvalidLine::NotUtf8));
    }
}
