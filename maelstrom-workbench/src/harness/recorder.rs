//! Recording a run: the entries of its history, and the events of its journal.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use super::{
    observer::RunObserver,
    operation::Completion,
    record::{Problem, Run},
};
use crate::{
    Value,
    base::{
        history::{Kind, Operation, Process, nanos::nanos},
        journal::{Event, EventKind, Trigger},
    },
    harness::{nemesis::Fault, workload::Op},
};

/// Additional fields of a history's entry: see [`Session::further`](crate::workload::Session::further).
pub(crate) type Further = BTreeMap<String, Value>;

/// Writes what happens at one instant into a run, and tells the run's observer.
pub(crate) struct Recorder<'r> {
    pub(crate) run: &'r mut Run,
    /// The time by the journal's clock.
    pub(crate) now: Duration,
    pub(crate) keeps_journal: bool,
    pub(crate) observer: Option<&'r dyn RunObserver>,
}

/// A message of a journal, split into its id and the line that its sender wrote.
#[derive(Debug)]
pub(crate) struct NumberedLine {
    pub(crate) id: u64,
    pub(crate) line: String,
}

impl Recorder<'_> {
    /// Records the invocation of an operation. Returns its index in the history.
    pub(crate) fn invoke(&mut self, process: u64, op: &Op, further: Further) -> usize {
        let entry = self.entry(Process::Client(process), Kind::Invoke, &op.f, op.value.clone());
        let index = entry.index;

        self.push(Operation { is_final: op.is_final, further, ..entry });
        index
    }

    /// Records the completion of an operation. Unless it succeeded, it keeps the value of its invocation.
    pub(crate) fn complete(&mut self, process: u64, op: &Op, completion: Completion, further: Further) {
        let kind = completion.kind();
        let (value, error) = match completion {
            Completion::Ok(value) => (value, None),
            Completion::Fail { error } => (op.value.clone(), Some(error)),
            Completion::Info { error } => (op.value.clone(), error),
        };

        let entry = self.entry(Process::Client(process), kind, &op.f, value);
        self.push(Operation { is_final: op.is_final, error, further, ..entry });
    }

    /// Records both entries of a step of the nemesis. `affected` names the nodes, if the fault does not.
    pub(crate) fn fault(&mut self, fault: &Fault, affected: Option<Value>) {
        let outcome = affected.unwrap_or_else(|| fault.completion(&self.run.schedule.nodes));

        for value in [fault.invocation(), outcome] {
            self.push(self.entry(Process::Nemesis, Kind::Info, fault.name(), value));
        }
    }

    /// Records that a message was sent, delivered or lost. `line` [has its id](line_with_id).
    pub(crate) fn message(&mut self, kind: EventKind, id: u64, trigger: Option<Trigger>, line: &Arc<str>) {
        let cause = trigger.map(|trigger| trigger.cause);
        let handled = trigger.and_then(|trigger| trigger.handled);
        let event = Event { time: self.now, kind, id, cause, handled, line: Arc::clone(line) };

        if let Some(observer) = self.observer {
            observer.message(&event);
        }
        if self.keeps_journal {
            self.run.journal.push(event);
        }
    }

    /// Records something that makes the run invalid whatever its history says.
    pub(crate) fn problem(&mut self, text: String) {
        self.run.problems.push(Problem { time: self.now, text });
    }

    fn entry(&self, process: Process, kind: Kind, f: &str, value: Value) -> Operation {
        let time = nanos(self.now.saturating_sub(self.run.history_start));
        Operation::new(self.run.history.len(), time, process, kind, f, value)
    }

    fn push(&mut self, entry: Operation) {
        if let Some(observer) = self.observer {
            observer.operation(&entry);
        }
        self.run.history.push(entry).expect("a process performs one operation at a time");
    }
}

impl NumberedLine {
    /// The inverse of [`line_with_id`].
    pub(crate) fn parse(line: &str) -> Option<Self> {
        let (id, fields) = line.strip_prefix("{\"id\":")?.split_once(',')?;
        Some(Self { id: id.parse().ok()?, line: format!("{{{fields}") })
    }
}

/// Returns a message with this id, from the pieces of its text without the opening brace. `buffer` is reused.
#[inline]
pub(crate) fn line_with_id(buffer: &mut String, id: u64, pieces: &[&str]) -> Arc<str> {
    buffer.clear();
    buffer.push_str("{\"id\":");
    buffer.push_str(itoa::Buffer::new().format(id));
    buffer.push(',');

    buffer.extend(pieces.iter().copied());
    buffer.as_str().into()
}
