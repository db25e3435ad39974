//! Parses the rows of a file, in the forms in which tools and people save it.
//!
//! The rows of a map may be on one line each, spread over lines, or in one array. Keys and values stay text, so no number is rounded.

use std::borrow::Cow;

use maelstrom::driver_api::RawJson;
use serde::Deserialize;

use super::names::Shape;
use crate::text::{self, Malformed};

pub(super) struct Row<'t> {
    pub(super) line: usize,
    /// `None` for a plain value.
    pub(super) key: Option<RawJson<'t>>,
    pub(super) value: RawJson<'t>,
}

#[derive(Debug, PartialEq)]
pub(super) struct BadLine {
    pub(super) line: usize,
    pub(super) cause: String,
}

/// One row of a map. Unknown JSON keys are refused, since each would be a column that the import drops.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `key` and `value`")]
struct Entry<'t> {
    #[serde(borrow)]
    key: RawJson<'t>,
    #[serde(borrow)]
    value: RawJson<'t>,
}

/// Converts positions in a text to line numbers. The positions must not decrease.
struct Lines<'t> {
    text: &'t str,
    position: usize,
    line: usize,
}

pub(super) fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, BadLine> {
    text::decode(bytes).map_err(|Malformed { line }| BadLine { line, cause: Malformed::CAUSE.to_owned() })
}

pub(super) fn parse(text: &str, shape: Shape) -> Result<Vec<Row<'_>>, BadLine> {
    let mut lines = Lines { text, position: 0, line: 1 };

    match shape {
        _ if text.trim().is_empty() => Ok(Vec::new()),
        Shape::Value => parse_value(&mut lines),
        Shape::Map if text.trim_start().starts_with('[') => {
            let entries: Vec<Entry<'_>> = serde_json::from_str(text).map_err(|error| bad_line(&error))?;
            Ok(entries.into_iter().map(|entry| lines.row(entry)).collect())
        }
        Shape::Map => parse_entries(&mut lines),
    }
}

fn parse_value<'t>(lines: &mut Lines<'t>) -> Result<Vec<Row<'t>>, BadLine> {
    let mut values = serde_json::Deserializer::from_str(lines.text).into_iter::<RawJson<'_>>();
    let value = values.next().expect("the text is not blank").map_err(|error| bad_line(&error))?;

    if let Some(second) = values.next().transpose().map_err(|error| bad_line(&error))? {
        let cause = "a `.json` file has only one value, and the rows of a map belong in a `.jsonl` file";
        return Err(BadLine { line: lines.of(second.get()), cause: cause.to_owned() });
    }
    Ok(vec![Row { line: lines.of(value.get()), key: None, value }])
}

fn parse_entries<'t>(lines: &mut Lines<'t>) -> Result<Vec<Row<'t>>, BadLine> {
    let mut rows = Vec::new();
    let mut rest = lines.text;

    loop {
        rest = rest.trim_start();

        // The row's first line is named, since a missing bracket shows only in a later row.
        let line = lines.of(rest);
        let mut entries = serde_json::Deserializer::from_str(rest).into_iter::<Entry<'_>>();
        let Some(entry) = entries.next() else { return Ok(rows) };
        let Entry { key, value } = entry.map_err(|error| BadLine { line, ..bad_line(&error) })?;

        rows.push(Row { line, key: Some(key), value });
        rest = &rest[entries.byte_offset()..];
    }
}

/// Removes the white space between the tokens.
pub(super) fn compact(json: RawJson<'_>) -> Cow<'_, str> {
    let (mut is_in_string, mut is_escaped) = (false, false);
    let mut is_kept = |byte: u8| {
        is_in_string ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        is_in_string || !byte.is_ascii_whitespace()
    };

    let text = json.get();
    let Some(first_blank) = text.bytes().position(|byte| !is_kept(byte)) else { return Cow::Borrowed(text) };

    let (start, rest) = text.as_bytes().split_at(first_blank);
    let bytes: Vec<u8> =
        start.iter().copied().chain(rest.iter().copied().filter(|byte| is_kept(*byte))).collect();
    Cow::Owned(String::from_utf8(bytes).expect("only ASCII characters were removed"))
}

/// Removes the position that `serde_json` appends to an error. It counts within one key or value, and would contradict the file's line.
pub(super) fn without_position(cause: &str) -> &str {
    let is_position = |text: &str| text.split(" column ").all(|number| number.parse::<u64>().is_ok());
    cause
        .rsplit_once(" at line ")
        .filter(|(_, position)| is_position(position))
        .map_or(cause, |(cause, _)| cause)
}

impl<'t> Lines<'t> {
    /// Returns the line in which a slice of the text begins.
    fn of(&mut self, slice: &str) -> usize {
        let position = slice.as_ptr().addr() - self.text.as_ptr().addr();

        self.line += self.text[self.position..position].matches('\n').count();
        self.position = position;
        self.line
    }

    fn row(&mut self, Entry { key, value }: Entry<'t>) -> Row<'t> {
        Row { line: self.of(key.get()), key: Some(key), value }
    }
}

fn bad_line(error: &serde_json::Error) -> BadLine {
    let kind = if error.is_data() { "" } else { "invalid JSON: " };
    BadLine { line: error.line(), cause: format!("{kind}{}", without_position(&error.to_string())) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROWS: [&str; 2] = [r#"{"key":"t\" é\\","value":[1,{"a":" "}]}"#, r#"{"key":[2],"value":null}"#];

    /// Returns each row's line number, and the row as `export` would write it.
    fn read(bytes: impl Into<Vec<u8>>) -> Result<Vec<(usize, String)>, BadLine> {
        let bytes = bytes.into();
        let text = decode(&bytes)?;
        let written = |row: Row<'_>| {
            (row.line, format!(r#"{{"key":{},"value":{}}}"#, compact(row.key.unwrap()), compact(row.value)))
        };

        Ok(parse(&text, Shape::Map)?.into_iter().map(written).collect())
    }

    #[test]
    fn each_layout_and_encoding_gives_the_same_rows() {
        let [first, second] = ROWS;
        let spread = "{\n \"value\": [ 1,\r\n\t{ \"a\" : \" \" } ],\n \"key\": \"t\\\" é\\\\\"\n}";

        for (text, lines) in [
            (format!("{first}\n{second}"), [1, 2]),
            (format!("\r\n{first}\r\n\r\n{second}\r\n\r\n"), [2, 4]),
            (format!("{spread}\n{second}\n"), [1, 6]),
            (format!("[\n{first},\n{second}\n]\n"), [2, 3]),
        ] {
            let marked = format!("\u{feff}{text}");
            let utf16 =
                |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
            let expected: Vec<_> = lines.into_iter().zip(ROWS.map(str::to_owned)).collect();

            for bytes in
                [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes), marked.clone().into(), text.into()]
            {
                assert_eq!(read(bytes).unwrap(), expected);
            }
        }
    }

    #[test]
    fn a_bad_row_is_named_by_its_first_line() {
        for (row, cause) in [
            (&br#"{"key":1,"value":2"#[..], "invalid JSON: expected `,` or `}`"),
            (br#"{"key":1}"#, "missing field `value`"),
            (br#"{"key":1,"key":2,"value":3}"#, "duplicate field `key`"),
            (br#"{"key":1,"value":2,"name":3}"#, "unknown field `name`, expected `key` or `value`"),
            ("\u{feff}{}".as_bytes(), "invalid JSON: expected value"),
            (b"7", "invalid type: integer `7`, expected an object with `key` and `value`"),
            (b"{\"key\":\"\xe9\",\"value\":2}", "the text is not in Unicode: save the file as UTF-8"),
        ] {
            let bytes = [ROWS[0].as_bytes(), row, ROWS[1].as_bytes()].join(&b'\n');
            assert_eq!(read(bytes), Err(BadLine { line: 2, cause: cause.to_owned() }));
        }
    }
}
