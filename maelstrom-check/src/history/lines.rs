//! Reads and writes histories as JSON lines, with Jepsen's names for the fields.
//!
//! `{"index": 0, "time": 462399, "process": 0, "type": "invoke", "f": "broadcast", "value": 0}`; where they apply also
//! `"final?": true`, `"error"`, and any other field. The process can be `"nemesis"`.

use std::{
    collections::BTreeMap,
    fmt,
    io::{self, BufRead, Read, Write},
};

use serde::{Serialize, Serializer, ser::SerializeMap};

use super::{History, Kind, Operation, Process, simple_lines, version::Version};
use crate::{
    Value,
    checker::format,
    decoding::decoded,
    limits::{self, Budget, MAX_ENTRY_BYTES},
    text::without_line_number,
};

impl History {
    /// Reads a history with one entry on each line. Skips blank lines.
    ///
    /// # Errors
    /// If the input can't be read, a line is malformed, or an operation can't come next (see [`push`](Self::push)). Also if a
    /// line has more than 64 MB, or the history does not fit into memory.
    pub fn read(input: impl BufRead) -> Result<Self, ReadError> {
        match Self::read_lines(input)? {
            (history, None) => Ok(history),
            (_, Some(cut_off)) => Err(cut_off),
        }
    }

    /// Like [`read`](Self::read), for a history that may still be written, or whose writer may have been killed: ignores a
    /// last line that was cut off. Also returns whether there was one.
    ///
    /// # Errors
    /// See [`read`](Self::read).
    pub fn read_whole_lines(input: impl BufRead) -> Result<(Self, bool), ReadError> {
        let (history, cut_off) = Self::read_lines(input)?;
        Ok((history, cut_off.is_some()))
    }

    /// Reads a history from JSON lines. If the last line was cut off, returns its error along with the
    /// history.
    fn read_lines(input: impl BufRead) -> Result<(Self, Option<ReadError>), ReadError> {
        let mut input = decoded(input);
        let mut history = Self::new();
        let mut budget = Budget::default();
        let mut bytes = Vec::new();
        for line in 1.. {
            let at_line = |text: String| ReadError::new(line, &text);
            bytes.clear();
            let count = input.by_ref().take(MAX_ENTRY_BYTES as u64).read_until(b'\n', &mut bytes);
            if count.map_err(|error| at_line(format!("could not be read: {error}")))? == 0 {
                break;
            }
            if bytes.len() == MAX_ENTRY_BYTES {
                return Err(at_line(limits::entry_too_long()));
            }
            budget.check_json(&bytes).map_err(at_line)?;

            if line == 1 {
                let text = String::from_utf8_lossy(&bytes);
                Version::RUN.check_json(&text).map_err(|error| at_line(error.to_string()))?;
            }
            let operation = match str::from_utf8(&bytes).ok().and_then(simple_lines::parse) {
                Some(operation) => operation,
                None => match json(&bytes) {
                    Ok(Some(value)) => Operation::from_json(value).map_err(at_line)?,
                    Ok(None) => continue,
                    // A file with carriage returns for line breaks is malformed, not cut off.
                    Err(error) if !bytes.ends_with(b"\n") && !bytes.contains(&b'\r') => {
                        return Ok((history, Some(at_line(error))));
                    }
                    Err(error) => return Err(at_line(error)),
                },
            };
            history.push_within(operation, &mut budget).map_err(at_line)?;
        }
        Ok((history, None))
    }

    /// Writes the history with one entry on each line.
    ///
    /// # Errors
    /// If writing to `output` fails.
    pub fn write(&self, mut output: impl Write) -> io::Result<()> {
        for operation in self.entries() {
            serde_json::to_writer(&mut output, &*operation)?;
            output.write_all(b"\n")?;
        }
        output.flush()
    }
}

impl Operation {
    /// Parses an entry.
    ///
    /// # Errors
    /// If it is not an object, or a field is missing or malformed. The error says which one.
    pub fn from_json(value: Value) -> Result<Self, String> {
        let Value::Object(mut fields) = value else {
            return Err(format!("expected an operation, an object, but found {}", format::value(&value)));
        };
        let index = number(required(&mut fields, "index")?, "index")?;
        let index = usize::try_from(index).map_err(|_| format!("`index` is {index}, which is too large"))?;
        let time = number(required(&mut fields, "time")?, "time")?;
        let process = Process::from_json(&required(&mut fields, "process")?)?;
        let kind = required(&mut fields, "type")?;
        let kind = kind.as_str().and_then(Kind::from_name).ok_or_else(|| {
            format!("`type` is {}; expected \"invoke\", \"ok\", \"fail\" or \"info\"", format::value(&kind))
        })?;
        let f = required(&mut fields, "f")?;
        let f = f.as_str().ok_or_else(|| {
            format!("`f` is {}; expected the name of a function, a string", format::value(&f))
        })?;
        let mut operation =
            Self::new(index, time, process, kind, f, fields.remove("value").unwrap_or_default());
        operation.is_final = match fields.remove("final?") {
            None | Some(Value::Null) => false,
            Some(Value::Bool(is_final)) => is_final,
            Some(other) => {
                return Err(format!("`final?` is {}; expected true or false", format::value(&other)));
            }
        };
        operation.error = fields.remove("error").filter(|error| !error.is_null());
        operation.further = fields;
        Ok(operation)
    }
}

impl Process {
    pub(super) fn from_json(value: &Value) -> Result<Self, String> {
        match (value.as_str(), value.as_i64()) {
            (Some("nemesis"), _) => Ok(Self::Nemesis),
            (_, Some(number @ 0..)) => Ok(Self::Client(number.unsigned_abs())),
            _ => Err(format!(
                "`process` is {}, but must be a non-negative integer or \"nemesis\"",
                format::value(value)
            )),
        }
    }
}

/// Parses the JSON of a line, unless it is blank.
fn json(line: &[u8]) -> Result<Option<Value>, String> {
    let text = str::from_utf8(line).map_err(|_| "not UTF-8")?;
    if text.trim().is_empty() {
        return Ok(None);
    }
    text.trim_end()
        .parse::<Value>()
        .map(Some)
        .map_err(|error| format!("not JSON: {}", without_line_number(&error)))
}

fn required(fields: &mut BTreeMap<String, Value>, name: &str) -> Result<Value, String> {
    fields.remove(name).ok_or_else(|| format!("`{name}` is missing"))
}

fn number(value: Value, name: &str) -> Result<u64, String> {
    value
        .as_integer()
        .and_then(|integer| u64::try_from(integer.as_i128()?).ok())
        .ok_or_else(|| format!("`{name}` is {}, but must be a non-negative integer", format::value(&value)))
}

/// Serializes the entry as one line of a history.
impl Serialize for Operation {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("index", &self.index)?;
        map.serialize_entry("time", &self.time)?;
        match self.process {
            Process::Client(number) => map.serialize_entry("process", &number)?,
            Process::Nemesis => map.serialize_entry("process", "nemesis")?,
        }
        map.serialize_entry("type", self.kind.name())?;
        map.serialize_entry("f", self.f.as_str())?;
        map.serialize_entry("value", &self.value)?;
        if self.is_final {
            map.serialize_entry("final?", &true)?;
        }
        for (name, value) in &self.further {
            map.serialize_entry(name, value)?;
        }
        if let Some(error) = &self.error {
            map.serialize_entry("error", error)?;
        }
        map.end()
    }
}

/// The error for a history that can't be read.
#[derive(Debug)]
pub struct ReadError {
    line: usize,
    text: String,
}

impl ReadError {
    pub(crate) fn new(line: usize, text: &str) -> Self {
        // The text may quote a name or a number of any length.
        const MAX_CHARS: usize = 300;
        Self { line, text: format::truncated(text, MAX_CHARS) }
    }

    /// Prefixes the error with the number of the entry in the file, counted from 1.
    #[cfg(feature = "edn")]
    pub(crate) fn in_entry(self, number: usize) -> Self {
        Self { text: format!("in entry {number} of the file: {}", self.text), ..self }
    }

    /// The number of the line with the error, from 1.
    pub fn line(&self) -> usize {
        self.line
    }
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.text)
    }
}

impl std::error::Error for ReadError {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_history_is_written_as_it_was_read() {
        let text = concat!(
            r#"{"index":0,"time":5,"process":0,"type":"invoke","f":"add","value":1180591620717411303424}"#,
            "\n",
            r#"{"index":1,"time":6,"process":"nemesis","type":"info","f":"start-partition","value":"majority"}"#,
            "\n",
            r#"{"index":2,"time":7,"process":0,"type":"info","f":"add","value":[1,1.0,-0.0,1e300,"ü\n",null,true,{"a":-1}],"error":["abort","no"]}"#,
            "\n",
            r#"{"index":3,"time":8,"process":5,"type":"invoke","f":"poll","value":null,"final?":true,"seek-to-beginning?":true}"#,
            "\n",
        );
        let mut written = Vec::new();
        History::read(text.as_bytes()).unwrap().write(&mut written).unwrap();
        assert_eq!(String::from_utf8(written).unwrap(), text.replace("1e300", "1e+300"));
    }

    #[test]
    fn a_bad_line_is_named_with_what_is_wrong() {
        let good = r#"{"index":0,"time":0,"process":0,"type":"invoke","f":"read"}"#;
        let cases = [
            (r#"{"index":1,"time":0"#, "not JSON: EOF while parsing an object at column 19"),
            ("[1]", "expected an operation, an object, but found [1]"),
            (r#"{"index":1}"#, "`time` is missing"),
            (r#"{"index":-1}"#, "`index` is -1, but must be a non-negative integer"),
            (r#"{"index":1.0}"#, "`index` is 1.0, but must be a non-negative integer"),
            (
                r#"{"index":1,"time":0,"process":"n1"}"#,
                "`process` is \"n1\", but must be a non-negative integer or \"nemesis\"",
            ),
            (
                r#"{"index":1,"time":0,"process":0,"type":"okay"}"#,
                "`type` is \"okay\"; expected \"invoke\", \"ok\", \"fail\" or \"info\"",
            ),
            (
                r#"{"index":1,"time":0,"process":0,"type":"ok","f":1}"#,
                "`f` is 1; expected the name of a function, a string",
            ),
            (
                r#"{"index":1,"time":0,"process":0,"type":"ok","f":"read","final?":1}"#,
                "`final?` is 1; expected true or false",
            ),
            (
                r#"{"index":1,"time":0,"process":1,"type":"ok","f":"read"}"#,
                "operation 1 completes `read` of process 1, which has invoked nothing",
            ),
            (
                r#"{"index":1,"time":0,"process":0,"type":"ok","f":"read","value":1e999}"#,
                "not JSON: 1e999 is out of range",
            ),
        ];
        for (bad, said) in cases {
            let error = History::read(format!("{good}\n\n{bad}\n").as_bytes()).unwrap_err();
            assert_eq!(error.to_string(), format!("line 3: {said}"));
        }
        let error = History::read(b"\n\xff".as_slice()).unwrap_err();
        assert_eq!(error.to_string(), "line 2: not UTF-8");
    }

    #[test]
    fn a_last_line_that_was_cut_off_is_left_out_wherever_it_was_cut() {
        let line = |index: usize| {
            format!(r#"{{"index":{index},"time":0,"process":{index},"type":"invoke","f":"add","value":"ü"}}"#)
        };
        let (whole, last) = (format!("{}\n", line(0)), line(1));
        for length in 1..last.len() {
            let text = [whole.as_bytes(), &last.as_bytes()[..length]].concat();
            let (history, is_cut_off) = History::read_whole_lines(text.as_slice()).unwrap();
            assert_eq!((history.len(), is_cut_off), (1, true), "{length}");
            assert_eq!(History::read(text.as_slice()).unwrap_err().line(), 2);
        }
        // A line that only lacks its end is whole.
        let (history, is_cut_off) = History::read_whole_lines((whole.clone() + &last).as_bytes()).unwrap();
        assert_eq!((history.len(), is_cut_off), (2, false));
        let in_the_middle = format!("{}\n{whole}", &last[..20]);
        assert_eq!(History::read_whole_lines(in_the_middle.as_bytes()).unwrap_err().line(), 1);
    }
}
