//! Builds a history from the entries of a file: adds the fields that may be left out, and refuses those that
//! are misspelt.

use std::{collections::BTreeMap, mem};

use super::edn::{self, Form};
use crate::{
    Value,
    checker::format,
    history::{
        History, Kind, Operation, Process, ReadError,
        version::{self, Version},
    },
    limits::Budget,
};

/// The fields that a verdict depends on.
pub(super) const FIELDS: [&str; 7] = ["index", "time", "process", "type", "f", "value", "final?"];

const NESTED_DRAIN: &str = "; a drain with its dequeues recorded inside it, as in Jepsen's Disque test, is not checked: \
                            give their elements as the value of the drain";

type Fields = BTreeMap<String, Value>;

/// An entry as a file has it.
pub(super) enum Entry {
    /// An entry that has all the usual fields and no others, and so is already parsed.
    Complete(Operation),
    Fields(Value),
}

/// The entries that were read so far.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own about the file")]
pub(super) struct Entries {
    pub(super) history: History,
    /// The line on which each entry begins.
    pub(super) lines: Vec<usize>,
    /// Whether an entry of a client has no time.
    pub(super) lacks_times: bool,
    /// Whether an entry of a client has no index.
    pub(super) lacks_indices: bool,
    /// The position of the first entry of a client whose time is before that of the one above it.
    pub(super) out_of_order: Option<usize>,
    /// The greatest time of a client's entry.
    pub(super) latest: u64,
    /// Whether the file ends within a number of its last entry, which may be truncated. This can only happen in the text format,
    /// where no bracket closes an entry.
    pub(super) may_be_cut_off: bool,
    /// Whether no entry has a process, as in Elle's examples. Then all entries belong to process 0.
    lacks_processes: bool,
    pub(super) edn: edn::Values,
    budget: Budget,
}

impl Entries {
    pub(super) fn budget(&self) -> &Budget {
        &self.budget
    }

    pub(super) fn is_empty(&self) -> bool {
        self.history.is_empty()
    }

    /// Adds the entry that begins on this line.
    pub(super) fn add(&mut self, entry: Entry, line: usize) -> Result<(), ReadError> {
        self.try_add(entry).map_err(|text| ReadError::new(line, &text))?;
        self.lines.push(line);
        Ok(())
    }

    /// Adds the entry in EDN that begins on this line.
    pub(super) fn add_edn(&mut self, form: Form, line: usize) -> Result<(), ReadError> {
        let fields = self.edn.entry(form, line)?;
        self.add(Entry::Fields(fields), line)
    }

    fn try_add(&mut self, entry: Entry) -> Result<(), String> {
        let operation = match entry {
            Entry::Complete(_) if self.lacks_processes => return Err(self.process_only_here()),
            Entry::Complete(operation) => operation,
            Entry::Fields(Value::Object(fields)) => self.complete(fields)?,
            Entry::Fields(other) => {
                return Err(format!("expected an entry, `{{…}}`, but found {}", format::value(&other)));
            }
        };
        if i64::try_from(operation.time).is_err() {
            return Err(format!("`time` is {}, which is too large for nanoseconds", operation.time));
        }

        let Operation { index, time, process, kind, .. } = operation;
        if process != Process::Nemesis {
            if time < self.latest {
                self.out_of_order.get_or_insert(self.history.len());
            }
            self.latest = self.latest.max(time);
        }

        let pushed = self.history.push_within(operation, &mut self.budget);
        pushed.map_err(|text| text + &self.hint(index, process))?;

        if matches!(kind, Kind::Fail | Kind::Info) {
            self.repeat_arguments();
        }
        Ok(())
    }

    /// Makes an operation of the fields of an entry, and of defaults for those that it lacks.
    fn complete(&mut self, mut fields: Fields) -> Result<Operation, String> {
        if let Some(found) = fields.get(version::KEY).filter(|_| self.is_empty()) {
            Version::RUN.check(&found.to_string()).map_err(|error| error.to_string())?;
        }

        let is_nemesis = fields.get("process").and_then(Value::as_str) == Some("nemesis");
        if !is_nemesis {
            check_spelling(&fields)?;
        }
        if !["process", "type", "f"].iter().any(|name| fields.contains_key(*name)) {
            return Err("not an entry of a history: it has no `process`, `type` or `f`".to_owned());
        }
        self.complete_process(&mut fields)?;
        convert_whole_floats(&mut fields)?;

        let last = self.history.last();
        if is_unset(fields.get("index")) {
            self.lacks_indices |= !is_nemesis;
            let index = last.map_or(0, |last| last.index.saturating_add(1));
            fields.insert("index".to_owned(), index.into());
        }
        if is_unset(fields.get("time")) {
            self.lacks_times |= !is_nemesis;
            fields.insert("time".to_owned(), last.map_or(0, |last| last.time).into());
        }

        match fields.get("f") {
            Some(Value::String(_)) => {}
            // Composed nemeses have vectors for names.
            f if is_nemesis => {
                fields.insert("f".to_owned(), f.map_or_default(format::value).into());
            }
            None | Some(Value::Null) if fields.get("value").is_some_and(is_transaction) => {
                fields.insert("f".to_owned(), "txn".into());
            }
            _ => {}
        }

        let has_value = fields.contains_key("value");
        let mut operation = Operation::from_json(Value::Object(fields))?;
        if !has_value {
            self.check_for_misplaced_result(&operation)?;
        }
        if operation.further.is_empty() {
            // An emptied map keeps its node, which is several times the size of an entry.
            operation.further = Fields::new();
        }
        Ok(operation)
    }

    /// Fails if a read, or the like, without a `value` may have its result in a field that its invocation lacks. It would count
    /// as null.
    fn check_for_misplaced_result(&self, read: &Operation) -> Result<(), String> {
        if read.kind != Kind::Ok
            || !matches!(read.f.as_str(), "read" | "get" | "dequeue" | "drain" | "generate")
            || read.further.is_empty()
        {
            return Ok(());
        }

        let invocation =
            self.history.outline().operations().iter().rfind(|entry| entry.process == read.process);
        let is_new = |name: &&String| invocation.is_some_and(|it| !it.further.contains_key(*name));

        read.further.keys().find(is_new).map_or(Ok(()), |name| {
            Err(format!(
                "the {} has no `value`; if `{name}` is its result, rename it, or else add a `value` of null",
                read.f
            ))
        })
    }

    fn complete_process(&mut self, fields: &mut Fields) -> Result<(), String> {
        if fields.contains_key("process") {
            return if self.lacks_processes { Err(self.process_only_here()) } else { Ok(()) };
        }

        // Another field may be the process, under a name such as `client`.
        let has_others = fields.keys().any(|name| !FIELDS.contains(&name.as_str()) && name != "error");
        if has_others || !self.is_empty() && !self.lacks_processes {
            return Err("`process` is missing".to_owned());
        }

        self.lacks_processes = true;
        fields.insert("process".to_owned(), 0.into());
        Ok(())
    }

    fn process_only_here(&self) -> String {
        format!("`process` is missing on line {}, but not here", self.lines[0])
    }

    /// Returns the likely reason why an entry can't come next.
    fn hint(&self, index: usize, process: Process) -> String {
        let operations = self.history.outline().operations();
        if operations.first().is_some_and(|first| operations.len() > 1 && index == first.index) {
            return "; does the file have two histories?".to_owned();
        }
        if self.lacks_processes {
            return "; entries need a `process` if operations overlap".to_owned();
        }

        let last = operations.iter().rposition(|operation| operation.process == process);
        let is_in_order = operations.last().is_none_or(|last| last.index < index);
        match last {
            Some(last) if is_in_order && operations[last].kind == Kind::Invoke => {
                let of_drain = if operations[last].f == "drain" { NESTED_DRAIN } else { "" };
                format!(" (see line {}){of_drain}", self.lines[last])
            }
            _ => String::new(),
        }
    }

    /// Replaces the value of the last entry, which did not succeed, by the arguments of its invocation if that value is null or
    /// an error text. The text becomes the entry's error, unless it has one.
    fn repeat_arguments(&mut self) {
        let last = self.history.len() - 1;
        let Some(invoked) = self.history.other_half(last) else { return };
        let [invocation, .., completion] = &mut self.history.outline_mut()[invoked..] else { return };

        let has_no_arguments = matches!(completion.value, Value::Null | Value::String(_));
        if !has_no_arguments || completion.value == invocation.value {
            return;
        }

        let error = mem::replace(&mut completion.value, invocation.value.clone());
        if completion.error.is_none() && !error.is_null() {
            completion.error = Some(error);
        }
        self.budget.spend_on_copy(&completion.value);
    }
}

/// Converts an index, a time or a process such as `1000.0` to an integer. Spreadsheets write such floats, and so does pandas if a
/// column has a gap.
#[expect(clippy::cast_possible_truncation, reason = "the float is whole, and within the range")]
fn convert_whole_floats(fields: &mut Fields) -> Result<(), String> {
    /// From 2^53 on, several integers share one float.
    const MIN_INEXACT: f64 = 9_007_199_254_740_992.0;

    for name in ["index", "time", "process"] {
        let Some(field) = fields.get_mut(name) else { continue };

        match *field {
            Value::Float(float) if float.abs() >= MIN_INEXACT => {
                return Err(format!(
                    "`{name}` is {}, a float so large that it may have lost digits; write it as an integer",
                    format::value(field)
                ));
            }
            Value::Float(float) if float.fract() == 0.0 => *field = (float as i64).into(),
            _ => {}
        }
    }
    Ok(())
}

/// Whether an index or a time is left out. Jepsen writes -1 for those that it does not know.
fn is_unset(field: Option<&Value>) -> bool {
    field.is_none_or(|value| value.is_null() || value.as_i64() == Some(-1))
}

/// Whether a value has the form `[[:r 1 nil] [:append 1 2]]`.
fn is_transaction(value: &Value) -> bool {
    let is_step = |step: &Value| matches!(step.as_list(), Some([Value::String(_), _, _]));
    value.as_list().is_some_and(|steps| steps.iter().all(is_step))
}

/// Fails if a field is missing and another field's name looks like a misspelling of it. Other unknown fields are allowed.
fn check_spelling(fields: &Fields) -> Result<(), String> {
    for name in fields.keys().filter(|name| !FIELDS.contains(&name.as_str())) {
        let plain = name.trim().trim_start_matches(':').to_ascii_lowercase();

        let is_meant = |field: &&str| match *field {
            // Every short name is near to it.
            "f" => plain == "f",
            // A read without a value would count as one of null.
            "value" if ["val", "result"].contains(&&*plain) => true,
            field => plain == field || is_one_typo_apart(&plain, field),
        };
        if let Some(meant) = FIELDS.into_iter().filter(|field| !fields.contains_key(*field)).find(is_meant) {
            return Err(format!("there is no field `{name}`; did you mean `{meant}`?"));
        }
    }
    Ok(())
}

/// Whether one letter was added, left out or replaced, or two were swapped.
fn is_one_typo_apart(a: &str, b: &str) -> bool {
    let same = a.bytes().zip(b.bytes()).take_while(|(a, b)| a == b).count();

    match (&a.as_bytes()[same..], &b.as_bytes()[same..]) {
        ([_, rest @ ..], other) | (other, [_, rest @ ..]) if rest == other => true,
        ([_, a @ ..], [_, b @ ..]) if a == b => true,
        ([a1, a2, a @ ..], [b1, b2, b @ ..]) => a1 == b2 && a2 == b1 && a == b,
        _ => false,
    }
}
