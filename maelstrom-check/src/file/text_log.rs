//! Reads Jepsen's `history.txt`, and its logs, in which the same lines stand among others.
//!
//! `INFO  jepsen.util - 3 :info :cas [1 4] :timed-out`: after the logger's name come the process, the type, the function, the
//! value and any error, with tabs or blanks between them.
//!
//! Source: `op->str` and `prn-op` in Jepsen's `util.clj`.

use std::{borrow::Cow, collections::BTreeMap};

use super::{
    colours::{self, ESCAPE},
    edn::{self, Form},
    entries::Entries,
    input::{Input, is_in_line},
};
use crate::{checker::format, history::ReadError, limits::Budget, text::without_colours};

/// The namespaces that log operations, in earlier and later releases of Jepsen.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

/// What Jepsen logs once for each test.
const START_OF_TEST: &str = "Running test";

/// What Jepsen logs on the line before the exception that has ended a test: in `core.clj`, and in `cli.clj`.
const CRASHES: [&str; 2] = ["Test crashed!", "Jepsen broke. Here's why:"];

const EXPECTED: &str = "expected a process, a type, a function and a value, such as `0 :ok :read 3`";

pub(super) fn read(input: &mut Input<'_>, entries: &mut Entries) -> Result<(), ReadError> {
    let first_line = input.line();
    let mut is_log = None;
    let mut has_begun = false;
    // An error is printed as it is, so the lines after it may be its stack trace.
    let mut is_after_error = false;
    // EDN or JSON that begins with a colour code looks like a log.
    let mut first_coloured_map = None;

    while let Some(line) = next_line(input)? {
        let text = String::from_utf8_lossy(&line.bytes);
        let is_log = *is_log.get_or_insert_with(|| !is_entry(&without_colours(&text)));

        if text.contains(ESCAPE) {
            check_colours(&text, &line, is_log, entries.budget())?;

            if without_colours(&text).trim_start_matches(['[', '(', ' ']).starts_with('{') {
                first_coloured_map.get_or_insert(line.number);
            }
        }

        let entry = message(&text, is_log);
        let Some(entry) = entry.filter(|entry| is_entry(entry)) else {
            let is_second_test = is_log && !entries.is_empty() && text.contains(START_OF_TEST);
            if is_second_test {
                return Err(line.error("a second test begins; check the log of each by itself"));
            }

            if entries.is_empty() && CRASHES.iter().any(|words| text.contains(words)) {
                return Err(line.error(&crash_in_setup(input)?));
            }
            has_begun |= text.contains(START_OF_TEST);

            let is_broken = entry.is_some_and(has_type) || !is_log && !is_after_error;
            if is_broken {
                return Err(line.error(EXPECTED));
            }
            continue;
        };

        let fields = fields(entry, &line, entries.budget())?;
        // Values that differ only in malformed bytes would be equal.
        let is_replaced = |form: &Form| form.to_string().contains(char::REPLACEMENT_CHARACTER);
        if matches!(text, Cow::Owned(_)) && compared(&fields, entry).any(is_replaced) {
            return Err(line.error("not UTF-8"));
        }

        is_after_error = fields.contains_key(&key("error"));
        entries.add_edn(Form::Map(fields), line.number)?;
        entries.may_be_cut_off = !line.has_end && entry.ends_with(|last: char| last.is_ascii_digit());
        input.end_entry();
    }

    if entries.is_empty() && has_begun {
        return Err(ReadError::new(
            first_line,
            "the log has no operations: the run ended in its set-up, or did not log them",
        ));
    }
    if entries.is_empty() {
        let text = "not a history: expected EDN or JSON with a map for each entry, or a log of Jepsen with operations";
        return Err(first_coloured_map.map_or_else(|| ReadError::new(first_line, text), colours::error));
    }
    Ok(())
}

/// Fails if a line has an entry that its colour codes would hide, break or change.
fn check_colours(text: &str, line: &Line, is_log: bool, budget: &Budget) -> Result<(), ReadError> {
    let plain = without_colours(text);
    let Some(meant) = message(&plain, is_log).filter(|entry| is_entry(entry)) else { return Ok(()) };

    let is_readable = match message(text, is_log) {
        Some(entry) if is_entry(entry) => fields(entry, line, budget)
            .is_ok_and(|fields| !compared(&fields, meant).any(colours::are_in_token)),
        // A log skips such a line, and no verdict depends on it.
        entry => is_log && is_nemesis(meant) && !entry.is_some_and(has_type),
    };
    if is_readable {
        return Ok(());
    }

    // The entry may have a mistake of its own.
    fields(meant, line, budget)?;
    Err(colours::error(line.number))
}

/// Returns the fields of an entry on which a verdict may depend.
fn compared<'f>(fields: &'f BTreeMap<Form, Form>, entry: &str) -> impl Iterator<Item = &'f Form> {
    let is_compared = |name: &Form| *name != key("error") && !(is_nemesis(entry) && *name == key("value"));
    fields.iter().filter(move |(name, _)| is_compared(name)).map(|(_, form)| form)
}

/// Describes the crash whose exception is on the next line.
fn crash_in_setup(input: &mut Input<'_>) -> Result<String, ReadError> {
    let text = "the run crashed in its set-up, before any operation";
    let Some(line) = next_line(input)? else { return Ok(text.to_owned()) };

    let exception = String::from_utf8_lossy(&line.bytes);
    let cause = exception.trim_start_matches("clojure.lang.ExceptionInfo: ");
    // The node's output would follow.
    let cause = cause.split_once(". Before crashing").map_or(cause, |(cause, _)| cause);

    Ok(format!("{text}: {}", format::truncated(cause, 300).replace(char::is_control, " ")))
}

struct Line {
    number: usize,
    bytes: Vec<u8>,
    has_end: bool,
}

impl Line {
    fn error(&self, text: &str) -> ReadError {
        ReadError::new(self.number, text)
    }
}

/// Returns the next line that is neither blank nor a comment.
fn next_line(input: &mut Input<'_>) -> Result<Option<Line>, ReadError> {
    loop {
        input.skip_while(|byte| byte.is_ascii_whitespace())?;
        match input.peek()? {
            None => return Ok(None),
            Some(b';' | b'#') => input.skip_while(is_in_line)?,
            Some(_) => break,
        }
    }

    let number = input.line();
    let mut bytes = Vec::new();
    input.take_while(is_in_line, |piece| bytes.extend_from_slice(piece))?;

    // A byte that is not UTF-8 is replaced by three.
    if bytes.len() > 1 << 20 && str::from_utf8(&bytes).is_err() {
        return Err(ReadError::new(number, "not UTF-8"));
    }
    Ok(Some(Line { number, bytes, has_end: input.peek()?.is_some() }))
}

/// Returns the part of a line that may be an entry.
fn message(line: &str, is_log: bool) -> Option<&str> {
    if is_log { after_logger(line) } else { Some(line) }
}

/// Returns the message of a line, if it is from a logger of operations.
fn after_logger(line: &str) -> Option<&str> {
    let (_, message) = LOGGERS.iter().find_map(|logger| line.split_once(logger))?;
    let is_separator = |character: char| character.is_whitespace() || character == '-';

    // `jepsen.util: 0 …`, `jepsen.util - 0 …` or `jepsen.util 0 …`, but not the `jepsen.util$fn` of a stack trace.
    let message = message.strip_prefix(':').unwrap_or(message);
    message.starts_with(is_separator).then(|| message.trim_start_matches(is_separator))
}

/// Whether a text begins with a process and a keyword.
fn is_entry(text: &str) -> bool {
    let mut words = text.split_whitespace();
    let is_process = |word: &str| word.starts_with(':') || word.bytes().all(|byte| byte.is_ascii_digit());

    words.next().is_some_and(is_process) && words.next().is_some_and(|word| word.starts_with(':'))
}

fn is_nemesis(entry: &str) -> bool {
    entry.starts_with(":nemesis")
}

/// Whether a text that is not a valid entry was meant as one.
fn has_type(text: &str) -> bool {
    let is_type = |word: &str| ["invoke", "ok", "fail", "info"].contains(&word.trim_start_matches(':'));
    text.split_whitespace().nth(1).is_some_and(is_type)
}

fn fields(entry: &str, line: &Line, budget: &Budget) -> Result<BTreeMap<Form, Form>, ReadError> {
    let mut input = Input::of_line(entry.as_bytes(), line.number);
    let mut fields = BTreeMap::new();

    for name in ["process", "type", "f", "value"] {
        if edn::skip_blanks(&mut input, budget)?.is_none() {
            return Err(line.error(&format!("the {name} is missing: {EXPECTED}")));
        }

        let value = match edn::form(&mut input, budget) {
            // No verdict depends on what a nemesis returns, which can be any object of the JVM.
            Err(_) if is_nemesis(entry) && name == "value" => return Ok(fields),
            value => value?,
        };
        fields.insert(key(name), value);
    }

    let error = input.look_ahead(0)?.trim_ascii();
    if error.is_empty() {
        return Ok(fields);
    }
    if fields[&key("type")].name() == Some("invoke") {
        return Err(line.error("text follows the value; several values are written as one vector, `[1 2]`"));
    }
    fields.insert(key("error"), parse_error(error, budget));
    Ok(fields)
}

fn key(name: &str) -> Form {
    Form::Keyword(name.to_owned())
}

/// Parses the error at the end of an entry: one EDN form, such as a keyword or a vector, or else plain text.
fn parse_error(text: &[u8], budget: &Budget) -> Form {
    let mut input = Input::of_line(text, 0);

    match edn::form(&mut input, budget) {
        Ok(error) if error.check().is_ok() && matches!(input.peek(), Ok(None)) => error,
        _ => Form::String(String::from_utf8_lossy(text).into_owned()),
    }
}
