//! The expected content of a page, computed from its data.

use std::collections::BTreeSet;

use maelstrom_workbench::{__private::html::Operation, run_report::ReportData};

/// A time range, in µs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Span {
    pub(crate) start: f64,
    pub(crate) end: f64,
}

impl Span {
    pub(crate) fn length(self) -> f64 {
        self.end - self.start
    }

    /// Whether both ends are equal within a tolerance in µs.
    pub(crate) fn is_near(self, other: Span, tolerance: f64) -> bool {
        (self.start - other.start).abs() <= tolerance && (self.end - other.end).abs() <= tolerance
    }

    pub(crate) fn meets(self, from: i64, to: i64) -> bool {
        us(from) < self.end && us(to) >= self.start
    }
}

/// Converts a time of the data.
#[expect(clippy::cast_precision_loss, reason = "times are far below 2^52 µs")]
pub(crate) fn us(time: i64) -> f64 {
    time as f64
}

/// Counts the messages that were in flight in a time range.
pub(crate) fn messages(data: &ReportData, span: Span) -> usize {
    (0..data.messages.len()).filter(|k| span.meets(data.messages.sent[*k], arrival(data, *k))).count()
}

/// Counts the operations that were in progress in a time range.
pub(crate) fn operations(data: &ReportData, span: Span) -> usize {
    let end = |operation: &Operation| operation.completed.unwrap_or(data.end);
    data.operations.iter().filter(|operation| span.meets(operation.invoked, end(operation))).count()
}

/// Returns when a message was received or dropped, or the end of the run if it was still in flight.
pub(crate) fn arrival(data: &ReportData, k: usize) -> i64 {
    let (sent, took) = (data.messages.sent[k], data.messages.took[k]);
    if took < 0 { data.end } else { sent + took }
}

/// Returns the message with this number.
pub(crate) fn place(data: &ReportData, id: i64) -> Option<usize> {
    data.messages.id.binary_search(&u64::try_from(id).ok()?).ok()
}

/// Returns the messages that led to a message, and those that it led to.
pub(crate) fn chain(data: &ReportData, root: usize) -> BTreeSet<usize> {
    let messages = &data.messages;
    let parent = |k: usize| {
        let origins = [messages.handled[k], messages.cause[k], messages.answers[k]];
        place(data, origins.into_iter().find(|id| *id >= 0)?)
    };
    let ancestors = |k: usize| std::iter::successors(Some(k), |k| parent(*k));
    ancestors(root).chain((0..messages.len()).filter(|k| ancestors(*k).any(|at| at == root))).collect()
}

/// Returns the messages of an operation: those that it caused, and those with the value that it added, whether they arrived
/// or not.
pub(crate) fn of_operation(data: &ReportData, index: usize) -> BTreeSet<usize> {
    let own = i64::try_from(index).unwrap();
    let mut all: BTreeSet<usize> =
        (0..data.messages.len()).filter(|k| data.messages.operation[*k] == own).collect();
    let Some(propagation) = &data.propagation else { return all };
    let Some(at) = propagation.values.iter().position(|value| value.operation == index) else { return all };
    let value = &propagation.values[at];
    let stopped = propagation.trace.iter().filter(|trace| trace.value == at).flat_map(|trace| &trace.stopped);
    let reached = value.reached.iter().map(|(.., id)| *id);
    let ids = reached.chain(value.carried.iter().copied()).chain(stopped.map(|(id, _)| *id));
    all.extend(ids.filter_map(|id| place(data, id)));
    all
}

pub(crate) fn operation(data: &ReportData, index: usize) -> &Operation {
    data.operations.iter().find(|operation| operation.index == index).unwrap()
}

/// Returns a sentence as the page shows it.
pub(crate) fn shown(sentence: &str) -> String {
    sentence.replace('`', "")
}

/// Returns the name of the client that made an operation, as explanations have it.
pub(crate) fn client(operation: &Operation) -> String {
    format!("process {}", operation.process)
}
