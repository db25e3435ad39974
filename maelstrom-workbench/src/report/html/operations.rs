//! The operations of a report.

use serde::{Deserialize, Serialize};

use super::{micros, text, window};
use crate::{
    base::history::{self, Kind, OperationError, Process},
    harness::record::Run,
};

/// The maximum number of operations that are shown one by one.
pub const MAX_OPERATIONS: usize = 20_000;
/// The maximum number of operations that are shown as evidence of the failure, however far they are from it.
const MAX_FAR: usize = 100;
/// The maximum length of a value, in bytes.
const MAX_VALUE: usize = 400;
/// The maximum length of a value of an operation that shows the failure, in bytes.
const MAX_EVIDENCE_VALUE: usize = 8_000;

/// An operation of a client. Times are in µs by the history's clock.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Operation {
    /// The index of its invocation in the history.
    pub index: usize,
    /// The Jepsen process that invoked the operation.
    pub process: u64,
    /// The node that its client talks to, by number.
    pub node: usize,
    /// The operation's function, such as `read`.
    pub f: String,
    /// When it was invoked.
    pub invoked: i64,
    /// When it was completed, if it was.
    pub completed: Option<i64>,
    /// `ok`, `fail`, or `info` for an unknown outcome.
    pub outcome: String,
    /// What was asked, as JSON, cut if it is long.
    pub value: String,
    /// What came back, if it is something else.
    pub result: Option<String>,
    /// Why it did not succeed.
    pub error: Option<String>,
}

/// Returns all operations, or if there are too many, the evidence and those around the last one of it.
pub(super) fn around(run: &Run, evidence: &[usize]) -> Vec<Operation> {
    let all: Vec<_> = run.history.outline().invocations().collect();
    let at =
        evidence.last().map_or(0, |focus| all.partition_point(|(invocation, _)| invocation.index < *focus));
    let shown = |index| if evidence.contains(&index) { MAX_EVIDENCE_VALUE } else { MAX_VALUE };
    let operation = |(invocation, _): &(&history::Operation, _)| {
        operation(run, invocation, run.history.completion(invocation).as_deref(), shown(invocation.index))
    };

    // An operation that shows the failure may be long before the last one.
    let is_whole = all.len() <= MAX_OPERATIONS;
    let far = if is_whole { &[] } else { &evidence[..evidence.len().min(MAX_FAR)] };
    let near = window(at, all.len(), MAX_OPERATIONS - far.len());

    let kept = all.iter().enumerate().filter(|(at, (it, _))| near.contains(at) || far.contains(&it.index));
    kept.filter_map(|(_, entries)| operation(entries)).collect()
}

fn operation(
    run: &Run,
    invocation: &history::Operation,
    completion: Option<&history::Operation>,
    shown: usize,
) -> Option<Operation> {
    let Process::Client(process) = invocation.process else { return None };
    let result = completion.filter(|completion| completion.value != invocation.value);
    let error = completion.filter(|completion| completion.error.is_some()).map(OperationError::of);
    Some(Operation {
        index: invocation.index,
        process,
        node: run.schedule.node_of(process).unwrap_or(0),
        f: text::cut(&invocation.f, MAX_VALUE),
        invoked: micros(invocation.time),
        completed: completion.map(|completion| micros(completion.time)),
        outcome: outcome(completion).to_owned(),
        value: text::cut_json(&invocation.value, shown),
        result: result.map(|completion| text::cut_json(&completion.value, shown)),
        error: error.map(|error| text::cut(&error.to_string(), shown)),
    })
}

/// Returns `ok`, `fail` or `info`. The outcome of an operation without a completion is unknown, too.
pub(super) fn outcome(completion: Option<&history::Operation>) -> &'static str {
    completion.map_or(Kind::Info, |completion| completion.kind).name()
}
