//! Recording a run: the entries of its history, and the events of its journal.

use core::fmt::NumBuffer;
use std::{collections::BTreeMap, sync::Arc, time::Duration};

use maelstrom_check::__private::ONE_WAY;

use super::{
    observer::RunObserver,
    operation::Completion,
    record::{Diagnostic, DiagnosticKind, Run},
};
use crate::{
    Value,
    base::{
        envelope::split_id,
        history::{Kind, Operation, Process, nanos::nanos},
        journal::{Event, EventKind, Trigger, carried_types},
    },
    harness::{
        nemesis::{
            CrashWindow, Fault, FaultKind, FaultLog, MessageEvent, MessageFault, NodeChange, NodeEvent,
            TimeJump, links_to_json,
        },
        workload::Op,
    },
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

    /// Records the address from which a process sends.
    pub(crate) fn sender(&mut self, process: u64, address: &str) {
        maelstrom_check::__private::set_sender(&mut self.run.history, Process::Client(process), address);
    }

    /// Lets explanations call a process by the address of its client.
    pub(crate) fn name_client(&mut self, process: u64, address: &str) {
        maelstrom_check::__private::name_client(&mut self.run.history, process, address);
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

    /// Records a message that has no reply, as an operation that may take effect. Returns the index of its invocation.
    pub(crate) fn one_way(&mut self, process: u64, op: &Op) -> usize {
        let invocation = self.invoke(process, op, one_way_mark());

        self.complete(process, op, Completion::Info { error: None }, one_way_mark());
        invocation
    }

    /// Records the beginning of a fault, as it took effect.
    pub(crate) fn fault_began(&mut self, fault: Fault) {
        let nodes = &self.run.schedule.nodes;

        // Partitions have Jepsen's form.
        let isolated = |blocked| Value::List(vec!["isolated".into(), links_to_json(blocked, nodes)]);
        let (asked, done) = match &fault {
            Fault::StartPartition { kind, blocked } => (kind.name().into(), isolated(blocked)),
            Fault::StartOneWay { blocked } => (Value::Null, isolated(blocked)),
            _ => (Value::Null, fault.details(nodes)),
        };

        self.lasting_fault(fault, asked, done);
    }

    /// Records the end of the faults of a kind, with the nodes that it has restarted or resumed, if it is such a kind.
    pub(crate) fn faults_ended(&mut self, kind: FaultKind, nodes: Option<&[usize]>) {
        let done = match (kind, nodes) {
            (_, Some(nodes)) => nodes.iter().map(|node| self.run.schedule.nodes[*node].as_str()).collect(),
            (FaultKind::Partition | FaultKind::OneWay, None) => "network-healed".into(),
            (_, None) => Value::Null,
        };

        self.lasting_fault(Fault::End(kind), Value::Null, done);
    }

    pub(crate) fn node_crashed(&mut self, node: usize) {
        let start = self.history_time();
        self.run.faults.crashes.push(CrashWindow { node, start, end: None });
    }

    /// Records the restart of a node, if it was down after a crash.
    pub(crate) fn crash_ended(&mut self, node: usize) {
        let now = self.history_time();

        if let Some(last) = self.run.faults.crashes.iter_mut().rfind(|crash| crash.node == node) {
            last.end.get_or_insert(now);
        }
    }

    /// Records a change of a node, or without one a change that was impossible.
    pub(crate) fn node_changed(&mut self, change: NodeChange, node: Option<usize>) {
        let name = node.map(|node| self.run.schedule.nodes[node].clone());
        let done = name.as_deref().map_or(Value::Null, Value::from);
        self.nemesis_entries(change.name(), Value::Null, done, Further::new());

        let time = self.history_time();
        self.run.faults.changes.extend(name.map(|node| NodeEvent { time, node, change }));
    }

    pub(crate) fn time_jumped(&mut self, length: Duration) {
        self.nemesis_entries(
            FaultKind::TimeJump.name(),
            Value::Null,
            TimeJump::details(length),
            Further::new(),
        );
        self.run.faults.jumps.push(TimeJump { time: self.history_time(), length });
    }

    /// Records that a fault has hit the message with this id.
    pub(crate) fn message_hit(&mut self, fault: MessageFault, id: u64, line: &str) {
        let carries = carried_types(&fault.kind, line);
        let further =
            carries.iter().map(|types| (MessageEvent::CARRIES.to_owned(), types.as_str().into())).collect();
        self.nemesis_entries(fault.fate.name(), Value::Null, fault.details(Some(id)), further);

        // The id has taken the place of the count.
        let fault = MessageFault { skip: 0, ..fault };
        self.run.faults.messages.push(MessageEvent { time: self.history_time(), id, fault, carries });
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
    pub(crate) fn problem(&mut self, kind: DiagnosticKind, text: String) {
        self.problem_of(None, kind, text);
    }

    /// Records a problem, with the node whose failure it is.
    pub(crate) fn problem_of(&mut self, failed_node: Option<String>, kind: DiagnosticKind, text: String) {
        self.run.problems.push(Diagnostic { time: self.now, failed_node, ..Diagnostic::new(kind, text) });
    }

    fn lasting_fault(&mut self, step: Fault, asked: Value, done: Value) {
        // Nothing else in a history tells which nodes count for a majority.
        let spares = &self.run.faults.spares;
        let mut further = Further::new();
        if matches!(step, Fault::StartPartition { .. } | Fault::StartOneWay { .. }) && !spares.is_empty() {
            further.insert(FaultLog::SPARES.to_owned(), spares.iter().map(String::as_str).collect());
        }

        self.nemesis_entries(step.name(), asked, done, further);
        self.run.faults.lasting.push((self.history_time(), step));
    }

    /// Appends the two history entries of a step of the nemesis: what was asked for, and what was done.
    fn nemesis_entries(&mut self, name: &str, asked: Value, done: Value, further: Further) {
        self.push(self.entry(Process::Nemesis, Kind::Info, name, asked));
        self.push(Operation { further, ..self.entry(Process::Nemesis, Kind::Info, name, done) });
    }

    fn history_time(&self) -> u64 {
        nanos(self.now.saturating_sub(self.run.history_start))
    }

    fn entry(&self, process: Process, kind: Kind, f: &str, value: Value) -> Operation {
        Operation::new(self.run.history.len(), self.history_time(), process, kind, f, value)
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
        let (id, fields) = split_id(line)?;
        Some(Self { id: id.parse().ok()?, line: format!("{{{fields}") })
    }
}

/// Returns the further fields of an entry that records a one-way message.
pub(crate) fn one_way_mark() -> Further {
    Further::from([(ONE_WAY.to_owned(), true.into())])
}

/// Returns a message with this id, from the pieces of its text without the opening brace. `buffer` is reused.
#[inline]
pub(crate) fn line_with_id(buffer: &mut String, id: u64, pieces: &[&str]) -> Arc<str> {
    buffer.clear();
    buffer.push_str("{\"id\":");
    buffer.push_str(id.format_into(&mut NumBuffer::new()));
    buffer.push(',');

    buffer.extend(pieces.iter().copied());
    buffer.as_str().into()
}
