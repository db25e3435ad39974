//! Histories in EDN, as Jepsen and Maelstrom write them to `history.edn`.
//!
//! `{:process 0, :type :invoke, :f :broadcast, :value 0, :index 0, :time 462399}`, in any order. Keywords become strings,
//! sets lists, and the keys of maps text; a record is the map behind its tag.

use std::{
    borrow::Cow,
    io::{self, BufRead, Read},
};

use clojure_reader::edn::Edn;

use super::{History, Operation, ReadError};
use crate::Value;

/// How deep a form may be nested: as deep as JSON may.
const MAX_DEPTH: u8 = 128;

impl History {
    /// Reads a history with one entry on each line, all in JSON or all in EDN. Needs the feature `edn`.
    ///
    /// # Errors
    /// See [`read`](Self::read).
    pub fn read_json_or_edn(mut input: impl BufRead) -> Result<Self, ReadError> {
        // The first line that is not blank decides.
        let mut start = Vec::new();
        for line in 1.. {
            let count = input.read_until(b'\n', &mut start).map_err(|error| unreadable(line, &error))?;
            if count == 0 || !start[start.len() - count..].trim_ascii().is_empty() {
                break;
            }
        }

        let input = start.chain(input);
        if is_edn(&start) { read_edn(input) } else { Self::read(input) }
    }
}

fn read_edn(input: impl BufRead) -> Result<History, ReadError> {
    let mut history = History::new();
    for (line, text) in (1..).zip(input.lines()) {
        let text = text.map_err(|error| unreadable(line, &error))?;
        if text.trim().is_empty() {
            continue;
        }

        let at_line = |text: String| ReadError { line, text };
        let entry = parse(&text).map_err(|error| at_line(format!("not EDN: {error}")))?;
        let operation = Operation::from_json(entry).map_err(at_line)?;
        history.push(operation).map_err(|error| at_line(error.to_string()))?;
    }
    Ok(history)
}

fn unreadable(line: usize, error: &io::Error) -> ReadError {
    ReadError { line, text: format!("could not be read: {error}") }
}

/// Whether a line is EDN: a map with keywords or a tagged form is not JSON.
fn is_edn(line: &[u8]) -> bool {
    match line.trim_ascii_start().strip_prefix(b"{") {
        Some(inside) => inside.trim_ascii_start().starts_with(b":"),
        None => line.trim_ascii_start().starts_with(b"#"),
    }
}

/// Parses a line with one form.
fn parse(text: &str) -> Result<Value, String> {
    if is_too_deep(text) {
        return Err(format!("nested more than {MAX_DEPTH} deep"));
    }
    let (edn, rest) = clojure_reader::edn::read(text).map_err(|error| {
        let column = error.column.map(|column| format!(" at column {column}")).unwrap_or_default();
        format!("{:?}{column}", error.code)
    })?;
    if !rest.trim().is_empty() {
        return Err(format!("more than one form: what follows is {}", rest.trim()));
    }
    value(&edn, MAX_DEPTH).ok_or_else(|| format!("nested more than {MAX_DEPTH} deep"))
}

/// Whether collections are nested deeper than `MAX_DEPTH`, by their delimiters. Checked before parsing, since the parser
/// takes quadratic time for them. It does so for many `#_` as well, so each of them counts as a level, too.
fn is_too_deep(text: &str) -> bool {
    let (mut depth, mut in_string) = (0_i64, false);
    let mut bytes = text.bytes().peekable();
    while let Some(byte) = bytes.next() {
        match byte {
            // In a string an escape, else a character.
            b'\\' => _ = bytes.next(),
            b'"' => in_string = !in_string,
            b'[' | b'(' | b'{' if !in_string => depth += 1,
            b']' | b')' | b'}' if !in_string => depth -= 1,
            b'#' if !in_string && bytes.peek() == Some(&b'_') => depth += 1,
            _ => {}
        }
        if depth > i64::from(MAX_DEPTH) {
            return true;
        }
    }
    false
}

/// Converts a form, or returns `None` if it is nested deeper than that.
fn value(edn: &Edn<'_>, depth: u8) -> Option<Value> {
    let depth = depth.checked_sub(1)?;
    let list = |values: &mut dyn Iterator<Item = &Edn<'_>>| {
        values.map(|item| value(item, depth)).collect::<Option<_>>().map(Value::List)
    };
    Some(match edn {
        Edn::Nil => Value::Null,
        Edn::Bool(truth) => Value::Bool(*truth),
        Edn::Int(number) => Value::from(*number),
        Edn::BigInt(number) => number.to_string().parse().map_or(Value::Null, Value::Integer),
        // JSON has no infinite numbers.
        Edn::Double(number) if number.is_finite() => Value::Float(number.into_inner()),
        Edn::Vector(values) | Edn::List(values) => list(&mut values.iter())?,
        Edn::Set(values) => list(&mut values.iter())?,
        Edn::Map(fields) => {
            let field = |(name, field)| Some((text(name).into_owned(), value(field, depth)?));
            Value::Object(fields.iter().map(field).collect::<Option<_>>()?)
        }
        Edn::Tagged(_, inner) => value(inner, depth)?,
        other => Value::from(text(other).into_owned()),
    })
}

/// Returns the text of a map key, or of a value that JSON lacks.
fn text<'e>(edn: &'e Edn<'_>) -> Cow<'e, str> {
    match edn {
        Edn::Key(text) | Edn::Symbol(text) | Edn::Str(text) => Cow::Borrowed(text),
        other => Cow::Owned(other.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn every_form_becomes_a_value() {
        let cases = [
            ("nil", "null"),
            ("true", "true"),
            ("-3", "-3"),
            ("340282366920938463463374607431768211457N", "340282366920938463463374607431768211457"),
            ("5N", "5"),
            ("1.5", "1.5"),
            ("1.0", "1.0"),
            ("[1e999 -1e999]", r#"["inf","-inf"]"#),
            (r#""a \"b\" \n""#, r#""a \"b\" \n""#),
            (":net-timeout", r#""net-timeout""#),
            ("[[:append 9 1] [:r 8 nil]]", r#"[["append",9,1],["r",8,null]]"#),
            ("(1 2)", "[1,2]"),
            (r#"#{"n2" "n1"}"#, r#"["n1","n2"]"#),
            (r#"{"1" [[0 5]], 2 :x}"#, r#"{"1":[[0,5]],"2":"x"}"#),
            ("#jepsen.history.Op{:index 0}", r#"{"index":0}"#),
            ("java.lang.Thread", r#""java.lang.Thread""#),
            ("1/2", r#""1/2""#),
        ];
        for (edn, json) in cases {
            assert_eq!(parse(edn).unwrap().to_string(), json, "{edn}");
        }
    }

    #[test]
    fn invalid_edn_is_reported_with_its_column() {
        assert_eq!(parse("{:index 0, :f [}").unwrap_err(), "UnmatchedDelimiter('}') at column 16");
        assert_eq!(parse("{:index 0").unwrap_err(), "UnexpectedEOF at column 10");
        assert_eq!(parse("{:index 0} {}").unwrap_err(), "more than one form: what follows is {}");
        let tagged = "#a ".repeat(200) + "1";
        assert_eq!(parse(&tagged).unwrap_err(), "nested more than 128 deep");
    }

    #[test]
    fn deep_nesting_and_many_discards_are_refused() {
        let maps = |depth: usize| "{:a ".repeat(depth) + "1" + &"}".repeat(depth);
        assert!(parse(&maps(127)).is_ok());
        // Delimiters that are text do not nest.
        let text = format!(r#"["\"{0}" \[ \[]"#, "[".repeat(200));
        assert!(parse(&text).is_ok(), "{:?}", parse(&text));
        assert_eq!(parse(&maps(200_000)).unwrap_err(), "nested more than 128 deep");
        assert_eq!(parse(&("#_ ".repeat(200_000) + "1")).unwrap_err(), "nested more than 128 deep");
    }

    /// Writes a value as Jepsen does: names are keywords.
    fn to_edn(value: &Value, is_name: bool) -> String {
        let all = |values: Vec<String>| values.join(" ");
        match value {
            Value::Null => "nil".to_owned(),
            Value::String(name) if is_name => format!(":{name}"),
            Value::List(values) => format!("[{}]", all(values.iter().map(|v| to_edn(v, is_name)).collect())),
            Value::Object(fields) => {
                let field = |(key, value)| format!("{key:?} {}", to_edn(value, is_name));
                format!("{{{}}}", all(fields.iter().map(field).collect()))
            }
            value => value.to_string(),
        }
    }

    #[test]
    fn a_history_in_edn_equals_the_same_in_json() {
        for file in ["set-full", "unique-ids", "echo", "counters", "stats-availability", "lin-kv", "kafka"] {
            let path = format!("{}/tests/golden/{file}.jsonl", env!("CARGO_MANIFEST_DIR"));
            for case in fs::read_to_string(path).unwrap().lines() {
                let case: Value = case.parse().unwrap();
                let operations = case.get("history").unwrap().as_list().unwrap();
                let json: Vec<String> = operations.iter().map(ToString::to_string).collect();
                let edn = operations.iter().map(|operation| {
                    let Value::Object(fields) = operation else { panic!("{operation}") };
                    let field = |(name, value): (&String, &Value)| {
                        format!(":{name} {}", to_edn(value, ["type", "f", "process"].contains(&&**name)))
                    };
                    format!("{{{}}}", fields.iter().map(field).collect::<Vec<_>>().join(", "))
                });
                let edn: Vec<String> = edn.collect();
                let [json, edn] =
                    [json, edn].map(|lines| History::read_json_or_edn(lines.join("\n").as_bytes()).unwrap());
                assert_eq!(json, edn, "{}", case.get("name").unwrap());
            }
        }
    }

    #[test]
    fn errors_name_the_line() {
        let line = "{:index 0, :time 0, :process 0, :type :invoke, :f :read}";
        for (second, error) in [
            ("{:index", "line 3: not EDN: UnexpectedEOF at column 8"),
            ("{:index 1}", "line 3: `time` is missing"),
            (line, "line 3: operation 0 comes after operation 0, but indices have to increase"),
        ] {
            let text = format!("\n{line}\n{second}\n");
            assert_eq!(History::read_json_or_edn(text.as_bytes()).unwrap_err().to_string(), error);
        }
    }
}
