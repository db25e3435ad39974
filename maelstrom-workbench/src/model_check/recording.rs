//! An order of events as a run, with its history and its messages, for checkers and reports.

use std::time::Duration;

use super::{
    beginning::{Beginning, OpenRequest, without_id},
    messages::MessageId,
    state_space::{Choice, Operations, StateSpace, Violation},
};
use crate::{
    NodeState, Run, Schedule, Value,
    cluster::{Problem, RECOVERY_TIME, completion},
    history::{History, Kind, Operation, Process, declared_fields},
    journal::{Cause, Event, EventKind},
    nemesis::{Fault, FaultKind},
};

/// The time that a step takes.
const STEP: Duration = Duration::from_millis(1);

/// The numbers of the last events and states that are kept of a run that a person makes, since each step has a report.
const MAX_EVENTS: usize = 300;
const MAX_STATES: usize = 20;

/// An order of events that grows step by step.
#[derive(Default)]
pub(super) struct Recording {
    run: Run,
    next_id: u64,
    /// Messages that were sent, with their ids in the journal.
    in_flight: Vec<(MessageId, u64)>,
    /// Requests of clients without a reply, with their processes.
    open: Vec<(MessageId, u64)>,
    /// Whether it goes on after a timed run, whose number of clients is fixed.
    is_timed: bool,
    /// Whether the workload's final operations have begun.
    is_final: bool,
}

/// Makes these choices, and returns them as lines, and as a run that was not checked yet. `violation` is what is wrong at its end.
pub(super) fn record(
    space: &mut StateSpace,
    nodes: &[String],
    choices: &[Choice],
    violation: &Violation,
) -> (Vec<String>, Run) {
    space.sent = Some(Vec::new());
    let (mut world, mut next) = (space.begin_run(), Vec::new());
    let mut recording = Recording::new(space, nodes);
    let (mut lines, mut possible) = (Vec::new(), Vec::new());
    for choice in choices {
        space.choices(&world, &mut possible);
        lines.push(choice.line(&possible, &space.messages));
        space.after(&world, *choice, &mut next);
        std::mem::swap(&mut world, &mut next);
        let state = choice.node(space).and_then(|node| space.debug_state(&world, node));
        recording.step(space, *choice, state, None);
    }
    space.end_run();
    space.sent = None;
    recording.add_violation(space, violation);
    (lines, recording.run())
}

/// Returns operations as a run that was not checked yet, without the messages between nodes.
pub(super) fn record_operations(space: &StateSpace, nodes: &[String], operations: &Operations) -> Run {
    let mut recording = Recording::empty(nodes);
    recording.add_operations(space, operations);
    recording.run()
}

impl Recording {
    fn empty(nodes: &[String]) -> Self {
        let schedule = Schedule { nodes: nodes.to_vec(), concurrency: nodes.len(), ..Schedule::default() };
        Self { run: Run::unjudged(History::default(), schedule, Duration::ZERO), ..Self::default() }
    }

    /// Begins with what was sent at the start.
    pub(super) fn new(space: &mut StateSpace, nodes: &[String]) -> Self {
        let mut recording = Self::empty(nodes);
        recording.send_all(space, None);
        recording
    }

    /// Begins with a timed run.
    pub(super) fn after(space: &mut StateSpace, beginning: &Beginning) -> Self {
        let (run, next_id) = (beginning.run.clone(), beginning.run.journal.len() as u64);
        let mut recording = Self { run, next_id, is_timed: true, ..Self::default() };
        for OpenRequest { process, line, .. } in beginning.open_requests() {
            recording.open.extend(space.messages.number(&line).map(|request| (request, process)));
        }
        for (id, line) in beginning.in_flight.iter().filter_map(|line| without_id(line)) {
            recording.in_flight.extend(space.messages.number(&line).map(|message| (message, id)));
        }
        for line in &beginning.unsent {
            if let Some(message) = space.messages.number(line) {
                recording.send(space, message, None);
            }
        }
        recording
    }

    /// Returns the run so far, which was not checked yet.
    pub(super) fn run(&self) -> Run {
        let mut run = self.run.clone();
        run.history = run.history.with_nodes_of_clients(run.schedule.nodes_of_workers());
        run.duration += STEP;
        run
    }

    /// Records a step that was made: what was sent in it, the state of its node after it, and what is wrong then.
    pub(super) fn step(
        &mut self,
        space: &mut StateSpace,
        choice: Choice,
        state: Option<String>,
        violation: Option<&Violation>,
    ) {
        self.run.duration += STEP;
        let cause = match choice {
            Choice::Deliver(message) | Choice::Duplicate(message) | Choice::Request(message) => {
                if space.is_request_of_client(message)
                    && !self.in_flight.iter().any(|(sent, _)| *sent == message)
                {
                    self.invoke(space, message);
                }
                let stays = matches!(choice, Choice::Duplicate(_));
                Some(Cause::Message(self.end_message(space, message, EventKind::Receive, stays)))
            }
            Choice::Lose(message) => {
                self.end_message(space, message, EventKind::Lost, false);
                None
            }
            Choice::Timer(_) => Some(Cause::Timer),
            Choice::Kill(node) => {
                self.record_fault(&Fault::Kill { nodes: vec![node] });
                self.record_fault(&Fault::End(FaultKind::Kill));
                None
            }
        };
        self.send_all(space, cause);
        if let Some(violation) = violation {
            self.add_violation(space, violation);
        }
        let Some((node, text)) = choice.node(space).zip(state) else { return };
        let cause = cause.unwrap_or(Cause::Timer);
        self.run.states.push(NodeState { time: self.run.duration, node, cause, text });
    }

    /// Drops what happened long ago, except for operations.
    pub(super) fn forget(&mut self) {
        keep_last(&mut self.run.journal, MAX_EVENTS);
        keep_last(&mut self.run.states, MAX_STATES);
    }

    /// Records what is wrong, or the operations by which a check of the history says it. Only the first problem matters.
    pub(super) fn add_violation(&mut self, space: &StateSpace, violation: &Violation) {
        self.add_operations(space, &violation.later);
        let text = violation.text.as_deref().filter(|_| self.run.problems.is_empty());
        self.run.problems.extend(text.map(|text| Problem { time: self.run.duration, text: text.to_owned() }));
    }

    fn add_operations(&mut self, space: &StateSpace, Operations { events, first_final }: &Operations) {
        for (index, &message) in events.iter().enumerate() {
            self.run.duration += if index == *first_final { RECOVERY_TIME } else { STEP };
            self.is_final = index >= *first_final;
            if space.is_request_of_client(message) {
                self.invoke(space, message);
            } else {
                self.send(space, message, None);
            }
            self.end_message(space, message, EventKind::Receive, false);
        }
    }

    /// Records the messages that were sent in a step.
    fn send_all(&mut self, space: &mut StateSpace, cause: Option<Cause>) {
        let sent = space.sent.as_mut().map(std::mem::take).unwrap_or_default();
        for message in sent {
            if !space.is_request_of_client(message) {
                self.send(space, message, cause);
                if space.takes_no_time(message) {
                    self.end_message(space, message, EventKind::Receive, false);
                }
            } else if !space.takes_no_time(message) {
                self.invoke(space, message);
            }
        }
    }

    /// Begins the operation of a client's request.
    fn invoke(&mut self, space: &StateSpace, request: MessageId) {
        let node = space.messages.get(request).dest;
        let Run { schedule, history, .. } = &mut self.run;
        let is_free = |process: &u64| {
            let last = history.operations().iter().rfind(|entry| entry.process == Process::Client(*process));
            last.is_none_or(|last| matches!(last.kind, Kind::Ok | Kind::Fail))
        };
        let mut processes = (0..).filter(|process| schedule.node_of(*process) == Some(node));
        let process = processes.find(is_free).expect("there are enough");
        if !self.is_timed {
            let clients = usize::try_from(process + 1).unwrap_or(usize::MAX);
            schedule.concurrency = schedule.concurrency.max(clients.next_multiple_of(schedule.nodes.len()));
        }
        let invocation = history.len();
        let arguments = declared_fields(space.messages.body(request));
        self.record(space, request, process, (Kind::Invoke, arguments, None));
        self.open.push((request, process));
        self.send(space, request, Some(Cause::Operation(invocation)));
    }

    /// Records an event of an operation, with its value and its error.
    fn record(
        &mut self,
        space: &StateSpace,
        request: MessageId,
        process: u64,
        (kind, value, error): (Kind, Value, Option<Value>),
    ) {
        let body = space.messages.body(request);
        let f = body.get("type").and_then(Value::as_str).unwrap_or_default().to_owned();
        let process = Process::Client(process);
        let operation = Operation::new(self.run.history.len(), self.time(), process, kind, f, value);
        let invocation = self.run.history.operations().iter().rfind(|it| it.process == process);
        let is_final = invocation.filter(|_| kind != Kind::Invoke).map_or(self.is_final, |it| it.is_final);
        let pushed = self.run.history.push(Operation { is_final, error, ..operation });
        pushed.expect("a process performs one operation at a time");
    }

    fn time(&self) -> u64 {
        crate::nanos::nanos(self.run.duration.saturating_sub(self.run.history_start))
    }

    fn record_fault(&mut self, fault: &Fault) {
        for value in [fault.invocation(), fault.completion(&self.run.schedule.nodes)] {
            let index = self.run.history.len();
            let entry = Operation::new(index, self.time(), Process::Nemesis, Kind::Info, fault.name(), value);
            self.run.history.push(entry).expect("the nemesis can do everything");
        }
    }

    fn send(&mut self, space: &StateSpace, message: MessageId, cause: Option<Cause>) {
        let id = self.next_id;
        self.next_id += 1;
        self.in_flight.push((message, id));
        self.push_event(space, message, EventKind::Send, id, cause);
    }

    /// Records the end of a message in flight, and that of an operation if it is a reply to a client. Returns its id.
    fn end_message(&mut self, space: &StateSpace, message: MessageId, kind: EventKind, stays: bool) -> u64 {
        let position = self.in_flight.iter().position(|(sent, _)| *sent == message).expect("it was sent");
        let (_, id) = self.in_flight[position];
        if !stays {
            self.in_flight.remove(position);
        }
        self.push_event(space, message, kind, id, None);
        let reply = space.messages.get(message);
        let is_answered = |(request, _): &(MessageId, u64)| {
            let request = space.messages.get(*request);
            request.src == reply.dest && request.msg_id == reply.in_reply_to
        };
        if let Some(position) = self.open.iter().position(is_answered) {
            let (request, process) = self.open.remove(position);
            let arguments = declared_fields(space.messages.body(request));
            self.record(space, request, process, completion(&arguments, space.messages.body(message)));
        }
        id
    }

    fn push_event(
        &mut self,
        space: &StateSpace,
        message: MessageId,
        kind: EventKind,
        id: u64,
        cause: Option<Cause>,
    ) {
        let line = space.messages.get(message).line.replacen('{', &format!("{{\"id\":{id},"), 1).into();
        self.run.journal.push(Event { time: self.run.duration, kind, id, cause, handled: None, line });
    }
}

/// Drops the first items if there are more than twice `max`, so that each is moved once.
fn keep_last<T>(items: &mut Vec<T>, max: usize) {
    if items.len() >= 2 * max {
        items.drain(..items.len() - max);
    }
}
