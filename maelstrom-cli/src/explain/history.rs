//! Explains a history from a file: its verdict with the reasons, or one of its operations.

use maelstrom_check::{
    __private::{Moment, places},
    HistoryFile,
};
use maelstrom_workbench::{
    __private::html::OutcomeCounts,
    Difference, OperationErrors,
    history::{History, Kind, Process},
};

use super::{
    Target,
    operation::{entry_at, list_of_operations},
};
use crate::{
    Failure, Status,
    check::{CheckedHistory, OpenHistory},
    summary::{Lines, count},
};

pub(super) fn explain(history: OpenHistory, target: Option<Target>) -> Result<Status, Failure> {
    let operation = target.map(|target| describe_operation(&history.file, target)).transpose()?;
    let figures = figures(history.file.history());
    let workload = history.workload.clone();

    let CheckedHistory { result, assumptions } = history.check()?;
    let verdict = result.verdict();

    let mut lines = Lines::default();
    lines.verdict(&workload, (verdict, &verdict.to_string()), "");
    lines.row("because", result.explanation().unwrap_or_default());
    lines.row("assumed", &one_to_a_line(&assumptions));
    lines.row("warnings", &one_to_a_line(result.warnings()));

    let differences: Vec<_> = result.maelstrom_would().iter().map(Difference::from).collect();
    lines.row("Maelstrom would", &one_to_a_line(&differences));

    print!("{}", operation.unwrap_or(lines.0 + &figures));
    Ok(Status::Judged(verdict))
}

fn one_to_a_line(texts: &[impl ToString]) -> String {
    texts.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

/// Returns the counts of a history's outcomes and errors. Latencies are left out, since the clock of a file may have any unit.
fn figures(history: &History) -> String {
    let counts @ OutcomeCounts { ok, failed, indeterminate, open } = OutcomeCounts::of(history);
    let indeterminate = indeterminate + open;
    let all = count(counts.total(), "operation");

    let mut lines = Lines::default();
    lines.row("history", &format!("{all}: ok {ok}, failed {failed}, indeterminate {indeterminate}"));
    lines.row("errors", &one_to_a_line(&OperationErrors::of(history)));
    lines.0
}

fn describe_operation(file: &HistoryFile, target: Target) -> Result<String, String> {
    let (history, places) = (file.history(), places(file));
    let position = find(&places, target)?;
    let entry = |position: usize| entry_at(&history.entry(position), &places[position].to_string());

    let mut lines = Lines::default();
    let process = history.outline().operations()[position].process;
    lines.row("operation", &format!("{}, of {process}", places[position]));
    if process == Process::Nemesis {
        lines.row("done", &entry(position));
        return Ok(lines.0);
    }

    // An invocation comes before its completion.
    let other = history.other_half(position);
    let (invoked, completed) =
        (other.map_or(position, |it| it.min(position)), other.map(|it| it.max(position)));

    lines.row("invoked", &entry(invoked));
    lines.row("completed", &completed.map_or_else(|| "never: its outcome is unknown".to_owned(), entry));
    lines.row("concurrent", &concurrent(history, &places, invoked, completed));
    Ok(lines.0)
}

/// Returns the position of the entry that explanations name by this number.
fn find(places: &[Moment], target: Target) -> Result<usize, String> {
    let Target::Index(number) = target else {
        return Err("the clock of a file may have any unit: name the operation by its line".to_owned());
    };

    let found = [Moment::Line, Moment::Index, Moment::Entry]
        .into_iter()
        .find_map(|place| places.iter().position(|other| *other == place(number)));
    found.ok_or_else(|| match (places.first(), places.last()) {
        (Some(first), Some(last)) => {
            format!("no entry has the number {number}; they go from {first} to {last}")
        }
        _ => "the history is empty".to_owned(),
    })
}

/// Lists the operations that overlap one, by the order of the entries.
fn concurrent(history: &History, places: &[Moment], invoked: usize, completed: Option<usize>) -> String {
    let overlaps = |position: usize| {
        position != invoked
            && completed.is_none_or(|end| position < end)
            && history.other_half(position).is_none_or(|end| end > invoked)
    };

    let others = history.outline().client_operations();
    let others = others.filter(|(position, other)| other.kind == Kind::Invoke && overlaps(*position));
    let others: Vec<String> = others
        .map(|(position, other)| format!("{} ({} of {})", places[position], other.f, other.process))
        .collect();
    list_of_operations(&others)
}
