//! Lines of a node's standard output that are not valid messages, and how to correct them.

use std::collections::BTreeMap;

use crate::harness::record::{Diagnostic, DiagnosticKind};

/// The number of invalid lines of a node that are reported one by one.
const MAX_REPORTED_LINES: u64 = 10;

const ENCODE_ONCE: &str = "encode the whole message as JSON, once";
const USE_A_LIBRARY: &str = "encode messages with a JSON library, instead of printing a map";
const USE_THE_NODE_ID: &str = "use the `node_id` of `init` as `src`, also in `init_ok`";

/// The reason why a line of a node's standard output can't be delivered.
#[derive(Debug, PartialEq)]
pub(crate) enum InvalidLine {
    /// Not a JSON object: most likely a log line.
    NotAMessage,
    /// Begins like an object, but is not valid JSON.
    InvalidJson(String),
    /// Begins like an object, but is not UTF-8.
    NotUtf8,
    /// An object that does not end in this line.
    Unfinished,
    /// Some fields of the message are invalid, as these texts describe.
    Malformed(Vec<String>),
    /// Longer than this many bytes.
    TooLong(usize),
    /// A message from a sender that does not exist.
    UnknownSource(String),
    /// A message to a receiver that does not exist, with the name that was probably meant.
    UnknownDestination { dest: String, meant: Option<String> },
}

/// The number of invalid lines of each node that wrote any.
#[derive(Default)]
pub(crate) struct InvalidLines(BTreeMap<String, u64>);

impl InvalidLines {
    /// Counts a line of the node with this name. The first ones are problems.
    pub(crate) fn add(&mut self, name: &str, reason: &InvalidLine, line: &str) -> Option<Diagnostic> {
        let count = self.0.entry(name.to_owned()).or_default();
        *count += 1;

        (*count <= MAX_REPORTED_LINES).then(|| {
            Diagnostic::new(DiagnosticKind::InvalidLine, format!("{name} {}", reason.describe(line)))
        })
    }

    /// Says how many lines of each node were not reported one by one.
    pub(crate) fn further(&self) -> impl Iterator<Item = String> {
        let many = self.0.iter().filter(|(_, count)| **count > MAX_REPORTED_LINES);
        many.map(|(node, count)| format!("{node} wrote {} further invalid lines", count - MAX_REPORTED_LINES))
    }
}

impl InvalidLine {
    /// Describes what the node did and how to correct it, with (the beginning of) the line: "wrote `got 0` to stdout, …".
    pub(crate) fn describe(&self, line: &str) -> String {
        match self {
            Self::NotAMessage if line.trim().is_empty() => {
                "wrote a blank line to stdout, which carries messages only: print to stderr instead, and end each \
                 message with exactly one newline"
                    .to_owned()
            }
            Self::NotAMessage => match disguised_message(line) {
                Some(fix) => format!("wrote a line to stdout that is no JSON object; {fix}: {line}"),
                None => format!("wrote `{line}` to stdout, which carries messages only: print to stderr instead"),
            },
            Self::InvalidJson(error) => format!("wrote invalid JSON to stdout, {error}; {}: {line}", json_fix(line)),
            Self::NotUtf8 => format!("wrote bytes to stdout that are not UTF-8; set that as its encoding: {line}"),
            Self::Unfinished => {
                format!("wrote a line that ends within a message; write each message as one line, without indentation: {line}")
            }
            Self::Malformed(wrong) => format!("sent a malformed message, {}: {line}", wrong.join("; ")),
            Self::TooLong(limit) => {
                format!("wrote a line longer than {} MiB, which is skipped: {line}", limit >> 20)
            }
            Self::UnknownSource(src) if src.is_empty() => {
                format!("sent a message with an empty `src`; {USE_THE_NODE_ID}: {line}")
            }
            Self::UnknownSource(src) => {
                format!("sent a message from {src}, which does not exist; {USE_THE_NODE_ID}: {line}")
            }
            Self::UnknownDestination { dest, meant } => {
                let receiver = if dest.is_empty() { "an empty `dest`".to_owned() } else { format!("{dest}, which does not exist") };
                let fix = match meant {
                    Some(meant) => format!("did you mean {meant}?"),
                    None => "send to the `src` of a request, one of the `node_ids` of `init`, or a service:".to_owned(),
                };
                format!("sent a message to {receiver}; {fix} {line}")
            }
        }
    }
}

/// Returns the fix for a line that seems to be meant as a message, though it does not begin like one.
fn disguised_message(line: &str) -> Option<&'static str> {
    let line = line.trim_start();
    let begins_with = |prefixes: &[&str]| prefixes.iter().any(|prefix| line.starts_with(prefix));

    if begins_with(&["\u{feff}"]) {
        Some("write UTF-8 without a byte-order mark")
    } else if begins_with(&["\"{"]) {
        Some(ENCODE_ONCE)
    } else if begins_with(&["b'{", "b\"{", "[123 34 ", "[123, 34, "]) {
        Some("write the encoded bytes themselves, instead of printing them as a value")
    } else if begins_with(&["[{"]) {
        Some("write each message as a line of its own, without a list around it")
    } else if begins_with(&["map[", "&{", "[object Object]", "%{", "Object {"]) {
        Some(USE_A_LIBRARY)
    } else {
        None
    }
}

/// Returns the fix for a line that begins like an object, but is not JSON.
fn json_fix(line: &str) -> &'static str {
    let has_value = |word: &str| {
        [":", ": ", "[", ",", ", "].iter().any(|before| line.contains(&format!("{before}{word}")))
    };

    if line.matches(r#""src""#).count() > 1 {
        "threads must not write at the same time, so write each line at once, under a lock"
    } else if ["NaN", "Infinity", "-Infinity"].into_iter().any(has_value) {
        "JSON has no NaN and no infinity"
    } else {
        USE_A_LIBRARY
    }
}
