//! `history.edn` and `history.txt`: an entry of the history on each line.

use std::io::{self, Write};

use super::{
    form::{Entry, Form},
    shape::{Shape, by_keyword},
};
use crate::{
    Value,
    base::history::{History, Operation, Process},
};

pub(super) const ERROR: Shape = Shape::Named(&Shape::Data);
pub(super) const MICRO_OPERATION: Shape = Shape::Named(&Shape::Data);

const TRANSACTION: Shape = Shape::Vector(&MICRO_OPERATION);
/// Maelstrom makes keywords only of the outermost names of a message's body.
pub(super) const BODY: Shape = by_keyword(&Shape::Data);
/// `:majority`, `[:isolated {"n0" #{"n1"}}]` or `:network-healed`.
const PARTITION: Shape = Shape::Named(&Shape::ByString(&Shape::Set(&Shape::Data)));

/// Writes both files in one pass, with no more than a line in memory.
pub(in super::super) fn write_history(
    workload: &str,
    history: &History,
    edn: &mut impl Write,
    txt: &mut impl Write,
) -> io::Result<()> {
    let notation = Notation::of(workload);
    let (mut value, mut line) = (String::new(), String::new());

    for operation in history.entries() {
        let operation = &*operation;

        // The values are most of both files, so each is printed once.
        value.clear();
        notation.value(operation).append(&mut value);

        line.clear();
        Form::Map(entries(operation, Form::Literal(&value))).append(&mut line);
        line.push('\n');
        edn.write_all(line.as_bytes())?;

        line.clear();
        append_columns(&mut line, operation, &value);
        txt.write_all(line.as_bytes())?;
    }
    Ok(())
}

/// The way in which the values of a workload's operations are written in EDN, which decides where they have keywords.
#[derive(Clone, Copy, Debug)]
pub(super) enum Notation {
    Plain,
    /// A completion has the body of the reply.
    Bodies,
    /// Transactions, sends and polls are vectors of micro-operations.
    MicroOperations,
}

impl Notation {
    pub(super) fn of(workload: &str) -> Self {
        match workload {
            "echo" => Self::Bodies,
            "kafka" | "txn-list-append" | "txn-rw-register" => Self::MicroOperations,
            _ => Self::Plain,
        }
    }

    /// Returns an operation as the entries of a map.
    pub(super) fn entries(self, operation: &Operation) -> Vec<Entry<'_>> {
        entries(operation, self.value(operation))
    }

    fn value(self, operation: &Operation) -> Form<'_> {
        let shape = match (operation.process, self, operation.f.as_str()) {
            (
                Process::Nemesis,
                _,
                "start-partition" | "stop-partition" | "start-one-way" | "stop-one-way",
            ) => &PARTITION,
            (Process::Client(_), Self::Bodies, _) => &BODY,
            (Process::Client(_), Self::MicroOperations, "txn" | "send" | "poll") => &TRANSACTION,
            _ => &Shape::Data,
        };
        shape.form(&operation.value, None)
    }
}

fn entries<'v>(operation: &'v Operation, value: Form<'v>) -> Vec<Entry<'v>> {
    let always = [
        ("index", Form::Integer(operation.index as u64)),
        ("time", Form::Integer(operation.time)),
        ("type", Form::Keyword(operation.kind.name())),
        ("process", process(operation.process)),
        ("f", Form::Keyword(&operation.f)),
        ("value", value),
    ];
    let is_final = operation.is_final.then_some(("final?", Form::Literal("true")));
    let further = operation.further.iter().map(|(name, value)| (name.as_str(), Form::Data(value)));
    let error = operation.error.as_ref().map(|error| ("error", ERROR.form(error, None)));

    let all = always.into_iter().chain(is_final).chain(further).chain(error);
    all.map(|(name, form)| (Form::Keyword(name), form)).collect()
}

fn process(process: Process) -> Form<'static> {
    match process {
        Process::Client(number) => Form::Integer(number),
        Process::Nemesis => Form::Keyword("nemesis"),
    }
}

/// Appends a line of `history.txt`: process, type, function, value and any error, with tabs between them.
fn append_columns(line: &mut String, operation: &Operation, value: &str) {
    for column in
        [process(operation.process), Form::Keyword(operation.kind.name()), Form::Keyword(&operation.f)]
    {
        column.append(line);
        line.push('\t');
    }
    line.push_str(value);

    if let Some(error) = &operation.error {
        line.push('\t');
        without_quotes(ERROR.form(error, None)).append(line);
    }
    line.push('\n');
}

/// Removes the quotes from the strings in a form, as Jepsen prints the text of an error. A string that would add a line or a
/// column keeps its quotes.
fn without_quotes(form: Form<'_>) -> Form<'_> {
    match form {
        Form::Collection(kind, forms) => {
            Form::Collection(kind, forms.into_iter().map(without_quotes).collect())
        }
        Form::Data(Value::String(text)) if !text.contains(char::is_control) => Form::Literal(text),
        other => other,
    }
}
