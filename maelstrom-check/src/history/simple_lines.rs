//! A fast parser for simple lines of a history.

use serde::Deserialize;

use super::{Kind, Operation, Process};
use crate::value::SimpleValue;

/// Parses a line that has only the usual fields, as nearly all do, in one pass. Returns `None` for any other line, which
/// [`Operation::from_json`] has to parse.
pub(crate) fn parse(text: &str) -> Option<Operation> {
    if !text.trim_start().starts_with('{') {
        // Serde would also accept a list of the fields.
        return None;
    }
    let line: SimpleLine<'_> = serde_json::from_str(text).ok()?;
    let kind = Kind::from_name(line.kind)?;
    let process = Process::from_json(&line.process.0).ok()?;
    let mut operation = Operation::new(line.index, line.time, process, kind, line.f, line.value.0);
    operation.is_final = line.is_final;
    operation.error = line.error.map(|SimpleValue(error)| error).filter(|error| !error.is_null());
    Some(operation)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SimpleLine<'l> {
    index: usize,
    time: u64,
    process: SimpleValue,
    #[serde(rename = "type")]
    kind: &'l str,
    f: &'l str,
    #[serde(default)]
    value: SimpleValue,
    #[serde(default, rename = "final?")]
    is_final: bool,
    error: Option<SimpleValue>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simple_lines_are_parsed_as_by_the_general_parser() {
        let line = r#"{"index":0,"time":5,"process":0,"type":"ok","f":"read","value":[1],"error":["abort",""],"final?":true}"#;
        for (from, to, is_simple) in [
            ("", "", true),
            (r#""process":0"#, r#""process":"nemesis""#, true),
            (r#""process":0"#, r#""process":9223372036854775807"#, true),
            (r#""value":[1],"#, "", true),
            (r#"["abort",""]"#, "null", true),
            (r#""process":0"#, r#""process":-0"#, false),
            ("[1]", "[1.0]", false),
            ("[1]", "1180591620717411303424", false),
            ("read", r"re\u0061d", false),
            ("true", "null", false),
            (r#""time":5"#, r#""time":5,"mood":"fine""#, false),
            (r#""time":5"#, r#""time":6,"time":5"#, false),
        ] {
            let text = line.replacen(from, to, 1);
            let general = Operation::from_json(text.parse().unwrap()).unwrap();
            let simple = parse(&text);
            assert_eq!(simple.is_some(), is_simple, "{text}");
            assert!(simple.is_none_or(|simple| simple == general), "{text}");
        }
        for (from, to) in [("ok", "okay"), (r#""process":0"#, r#""process":9223372036854775808"#)] {
            assert_eq!(parse(&line.replacen(from, to, 1)), None);
        }
        let list = r#"[0,5,0,"ok","read",[1],false,null]"#;
        assert!(serde_json::from_str::<SimpleLine<'_>>(list).is_ok() && parse(list).is_none());
    }
}
