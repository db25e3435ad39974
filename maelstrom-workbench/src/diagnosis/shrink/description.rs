//! A smaller run in words.

use std::fmt::{self, Write};

use crate::{
    base::history::{History, Kind, Operation, OperationError},
    harness::{
        checker::format,
        record::{Reason, RunRecord, lines_of},
    },
    report::findings::{Reduction, Size},
};

/// How many operations are listed; the history has all.
const MAX_LISTED_OPERATIONS: usize = 20;
/// How many faults of single messages are listed.
const MAX_LISTED_MESSAGES: usize = 12;

impl Size {
    pub(crate) fn of(run: &RunRecord) -> Self {
        let schedule = &run.schedule;
        Self {
            nodes: schedule.nodes.len(),
            clients: schedule.concurrency,
            operations: run.history.outline().invocations().count(),
            faults: super::smaller_schedules::faults(schedule).len(),
        }
    }
}

/// Describes a smaller run: a heading, and a line for each fault, operation and reason why it is not valid.
pub fn describe(reduction: Reduction, run: &RunRecord, reasons: &[Reason]) -> String {
    let history = &run.history;
    let mut text = reduction.to_string();
    let mut line = |line: fmt::Arguments<'_>| write!(text, "\n  {line}").expect("strings take all");
    for fault in run.fault_windows() {
        line(format_args!("{fault}"));
    }
    for event in &run.faults.changes {
        line(format_args!("{event}"));
    }
    let messages = &run.faults.messages;
    for event in messages.iter().take(MAX_LISTED_MESSAGES) {
        line(format_args!("{event}"));
    }
    let further = messages.len().saturating_sub(MAX_LISTED_MESSAGES);
    if further > 0 {
        line(format_args!("… and faults of {}", format::count(further, "message")));
    }
    for (invocation, _) in history.outline().invocations().take(MAX_LISTED_OPERATIONS) {
        line(format_args!("{}", operation(history, invocation, history.completion(invocation).as_deref())));
    }
    let further = history.outline().invocations().count().saturating_sub(MAX_LISTED_OPERATIONS);
    if further > 0 {
        line(format_args!("… and {}", format::count(further, "operation")));
    }
    // All faults are listed above.
    let is_fault = |reason: &&Reason| {
        matches!(
            reason,
            Reason::Fault(_) | Reason::EarlierFault(_) | Reason::Changes(_) | Reason::SingleMessages(_)
        )
    };
    for reason in lines_of(reasons.iter().filter(|reason| !is_fault(reason))) {
        line(format_args!("so {}", reason.join("\n    ")));
    }
    text
}

/// `1.20 s  process 2 (at n1): write [0,3] → ok after 20 ms`.
fn operation(history: &History, invocation: &Operation, completion: Option<&Operation>) -> String {
    let value = |operation: &Operation| {
        if operation.value.is_null() {
            String::new()
        } else {
            format!(" {}", format::value(&operation.value))
        }
    };
    let result = match completion {
        None => "not completed".to_owned(),
        Some(completion) if completion.is_one_way() => "sent, one-way".to_owned(),
        Some(completion) => {
            let took = format::time(completion.time.saturating_sub(invocation.time));
            match completion.kind {
                Kind::Ok if completion.value != invocation.value => {
                    format!("ok{} after {took}", value(completion))
                }
                Kind::Ok => format!("ok after {took}"),
                kind => format!("{kind} after {took}: {}", OperationError::of(completion)),
            }
        }
    };
    let process = history.describe_process(invocation.process);
    let (time, f) = (format::seconds(invocation.time), &invocation.f);
    format!("{time}  {process}: {f}{} → {result}", value(invocation))
}
