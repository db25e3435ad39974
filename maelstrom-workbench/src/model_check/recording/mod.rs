//! Records a path through the state space as a [`Run`], for checkers and reports.
//!
//! A trace has no times and no processes. This gives each step a millisecond and each operation a process,
//! and leaves the entries to the [`Recorder`].

mod faults;
mod recovery;
mod verdict;

use std::{borrow::Cow, collections::BTreeMap, rc::Rc, time::Duration};

use maelstrom::driver_api::StatusWatch;
use maelstrom_check::__private::{CompactCollect, CompactSort};

pub(super) use self::{
    recovery::RecoveryStep,
    verdict::{missing_evidence, missing_in_replay},
};
use super::{
    bounds::ClientPlacement,
    ids::{Address, ClientIndex, MessageId},
    messages::{Message, Messages, Role},
    participant::Shown,
    prefix::{JournaledMessage, OpenOperation, Unfinished},
    sessions::{SessionStep, Sessions},
    setup::{Oracle, Setup},
    state::{Action, State, Transition},
    violation::Violation,
};
use crate::{
    base::{
        history::{History, Kind, NO_REPLY, Process},
        journal::{Cause, EventKind, Trigger, summary},
    },
    harness::{
        attempts::KeyedOperations,
        nemesis::{Fault, FaultKind},
        operation::{Completion, ReplyReader, op_of_call},
        record::{NodeState, Run, SetupEnd, StatusChange},
        recorder::{Further, Recorder, line_with_id, one_way_mark},
        schedule::Schedule,
        workload::Op,
    },
    model_check::trace::Fate,
};

const STEP_TIME: Duration = Duration::from_millis(1);
const STALE_ANSWERS: &str = "a service gave the final operations its most stale answers, as it may";

/// A trace that is being recorded as a run, step by step.
#[derive(Clone, Default)]
pub(crate) struct TraceRecording {
    run: Run,
    next_journal_id: u64,
    in_flight: Vec<JournaledMessage>,
    open: Vec<OpenOperation>,
    keyed: KeyedOperations,
    /// The requests with an idempotency key that have no reply yet. They are not in `open`.
    attempts: Vec<MessageId>,
    /// The client of each process. Two clients never share a process, since that would order their operations.
    owners: BTreeMap<u64, Address>,
    /// The state of each client's session. Empty unless clients have sessions.
    sessions: Vec<SessionSoFar>,
    statuses: BTreeMap<usize, StatusWatch>,
    line_buffer: String,
}

/// A client with a session. It keeps its process until an operation is indeterminate.
#[derive(Clone)]
struct SessionSoFar {
    client: ClientIndex,
    process: u64,
    /// The index of the client's last invocation in the history.
    invocation: usize,
    /// The client's requests and replies.
    events: Vec<MessageId>,
}

/// The parts of a state space that are needed to interpret a message id.
#[derive(Clone, Copy)]
struct Context<'s> {
    setup: &'s Rc<Setup>,
    messages: &'s Messages,
}

impl TraceRecording {
    /// Records what happened before the first step: the start of all participants and the calls `of_setup`, or a timed prefix.
    ///
    /// `nodes` shows all nodes in the initial state, also those that will make no step.
    pub(super) fn new(
        setup: &Rc<Setup>,
        messages: &Messages,
        of_setup: &[MessageId],
        initial: &State,
        nodes: Vec<Shown>,
        unfinished: &Unfinished,
    ) -> Self {
        let context = Context { setup, messages };
        let Some(prefix) = &setup.prefix else {
            let mut recording = Self::from_events(setup, messages, of_setup);
            recording.run.setup_end = SetupEnd { time: recording.now(), entries: recording.history().len() };
            recording.add_states(nodes);
            recording.send_all(context, &initial.in_flight, None);
            return recording;
        };

        let mut recording = Self {
            run: prefix.run.clone(),
            next_journal_id: prefix.run.journal.len() as u64,
            in_flight: unfinished.in_flight.clone(),
            ..Self::default()
        };
        for &operation in &unfinished.operations {
            recording.resume(messages, operation);
        }

        recording.add_states(nodes);
        for &message in &unfinished.unsent {
            recording.send(context, message, None);
        }
        recording
    }

    /// Records the requests and replies of clients, without the messages between nodes.
    pub(super) fn from_events(setup: &Rc<Setup>, messages: &Messages, events: &[MessageId]) -> Self {
        let mut recording = Self::empty(setup);
        recording.add_events(setup, messages, events);
        recording
    }

    pub(crate) fn add_transition(&mut self, setup: &Rc<Setup>, messages: &Messages, transition: &Transition) {
        self.run.duration += STEP_TIME;

        let context = Context { setup, messages };
        let cause = self.add_action(context, transition.choice.action);
        self.add_traffic(context, &transition.sent, &transition.dropped, cause);

        for (node, shown) in &transition.others {
            self.add_state_if_changed(node.index(), shown);
        }
        if let Some(Address::Node(node)) = transition.choice.action.actor(messages) {
            self.add_state(node.index(), cause.unwrap_or(Cause::Timer), transition.shown.clone());
        }

        if let Some(violation) = &transition.violation {
            self.add_violation(violation);
        }
    }

    /// Records a violation as a problem of the run, unless the checker will find it in the history.
    pub(super) fn add_violation(&mut self, violation: &Violation) {
        match violation {
            Violation::History { has_stale_answers } => {
                self.run.remark(has_stale_answers.then(|| STALE_ANSWERS.to_owned()));
            }
            Violation::Defect(defect) if self.run.problems.is_empty() => {
                self.recorder().problem_of(defect.failed_node(), defect.kind(), defect.to_string());
            }
            // A second defect is likely a consequence of the first.
            Violation::Defect(_) => {}
        }
    }

    /// Drops old states of nodes, but keeps at least this number. The journal stays whole, since figures are counted from it.
    pub(crate) fn trim_states(&mut self, states: usize) {
        keep_last_states(&mut self.run.states, states);
        keep_last(&mut self.run.statuses, StatusChange::MAX_KEPT);
    }

    pub(super) fn into_checked_run(self, setup: &Setup) -> Run {
        let mut run = self.into_run();
        let has_final_operations = run.history.operations().iter().any(|entry| entry.is_final);

        // A problem may have cut the final operations short.
        let has_ended = has_final_operations && run.problems.is_empty();
        verdict::check(setup, &mut run, matches!(setup.oracle, Oracle::EveryHistory) && !has_ended);
        run
    }

    pub(super) fn into_interrupted_run(self, setup: &Setup) -> Run {
        let mut run = self.into_run();
        verdict::check(setup, &mut run, true);
        run
    }

    pub(super) fn history(&self) -> &History {
        &self.run.history
    }

    /// Returns the time of the last step.
    pub(super) fn now(&self) -> Duration {
        self.run.duration
    }

    pub(super) fn statuses(&self) -> &[StatusChange] {
        &self.run.statuses
    }

    pub(super) fn into_run(mut self) -> Run {
        std::mem::take(&mut self.keyed).close(self.recorder());

        let mut run = self.run;
        run.statuses.compact_sort_by_key(|change| change.time);
        run.history = run.history.with_nodes_of_clients(run.schedule.nodes_of_workers());
        run.duration += STEP_TIME;
        run.log_statuses();
        run
    }

    fn empty(setup: &Setup) -> Self {
        let nodes = setup.nodes().to_vec();
        let schedule = Schedule { concurrency: nodes.len(), nodes, ..Schedule::default() };
        Self { run: Run::new(schedule), ..Self::default() }
    }

    /// Takes over an operation that a timed prefix has left open.
    fn resume(&mut self, messages: &Messages, operation: OpenOperation) {
        let OpenOperation { process, request } = operation;
        let Some(call) = messages.get(request).keyed() else { return self.open.push(operation) };

        let entries = self.run.history.outline().operations();
        let invocation = entries.iter().rposition(|entry| entry.process == Process::Client(process));
        self.keyed.begin(call.clone(), process, invocation.expect("it was invoked"));

        // The request may be a retry, whose refusal decides nothing.
        self.keyed.join(&call);
        self.attempts.push(request);
    }

    fn add_states(&mut self, nodes: Vec<Shown>) {
        for (node, shown) in nodes.into_iter().enumerate() {
            self.add_state(node, Cause::Timer, shown);
        }
    }

    fn add_state(&mut self, node: usize, cause: Cause, shown: Shown) {
        let time = self.run.duration;
        let has_restarted = self.has_just_restarted(node);
        let handlers = shown.fired.handlers().to_vec();
        let status = self.statuses.entry(node).or_default().change(|| shown.status).map(str::to_owned);

        self.run.states.extend(shown.state.map(|text| NodeState {
            time,
            node,
            cause,
            text,
            handlers,
            status: status.clone(),
            has_restarted,
        }));

        // A kill and its restart are one step. The new status comes right after it, or it would pass for the one that the kill has hit.
        let time = time + Duration::from_nanos(has_restarted.into());
        if let Some(status) = status {
            let node = self.run.schedule.nodes[node].as_str().into();
            self.run.statuses.push(StatusChange { time, node, status });
        }
    }

    /// Records the status of a node at which only time has passed, and its state if that has changed.
    fn add_state_if_changed(&mut self, node: usize, shown: &Shown) {
        let last = self.run.states.iter().rfind(|state| state.node == node);
        let state = shown.state.clone().filter(|text| last.is_none_or(|last| last.text != *text));

        self.add_state(node, Cause::Timer, Shown { state, status: shown.status.clone(), ..Shown::default() });
    }

    fn add_traffic(
        &mut self,
        context: Context<'_>,
        sent: &[MessageId],
        dropped: &[MessageId],
        cause: Option<Cause>,
    ) {
        self.send_all(context, sent, cause);

        for &message in dropped {
            let sent = self.in_flight.remove(self.position_of(message));
            self.journal(context, EventKind::ReceiverDown, sent, None);
        }
    }

    /// Records an action. Returns the cause to record for the messages that are sent in its step.
    fn add_action(&mut self, context: Context<'_>, action: Action) -> Option<Cause> {
        match action {
            Action::Request(request) | Action::Deliver(request)
                if context.messages.get(request).role == Role::Placeholder =>
            {
                self.continue_session(context, request);
                None
            }
            Action::Deliver(message) | Action::Request(message) => {
                self.invoke_if_unsent(context, message);
                Some(self.arrive(context, message, Fate::Delivered))
            }
            Action::Duplicate(message) => Some(self.arrive(context, message, Fate::Duplicated)),
            Action::Lose(message) => {
                self.invoke_if_unsent(context, message);
                self.arrive(context, message, Fate::Lost);
                None
            }
            Action::Timer(_) | Action::NextTimer(_) => Some(Cause::Timer),
            Action::Kill(node) => {
                self.statuses.remove(&node.index());
                self.recorder().fault_began(Fault::Kill { nodes: vec![node.index()] });
                self.recorder().faults_ended(FaultKind::Kill, None);
                None
            }
            Action::Change(change, node) => {
                self.recorder().node_changed(change, Some(node.index()));
                None
            }
            Action::TimeOut(request) => {
                if self.open.iter().all(|open| open.request != request) && !self.attempts.contains(&request) {
                    self.invoke(context, request);
                }
                self.complete(context, context.messages.known_timeout(request).expect("it has timed out"));
                None
            }
            Action::DeliverAndKill(message) => {
                let cause = self.add_action(context, Action::Deliver(message));
                if let Address::Node(node) = context.messages.get(message).dest {
                    self.add_action(context, Action::Kill(node));
                }
                cause
            }
            Action::TimerAndKill(node) => self.add_action(context, Action::Kill(node)).or(Some(Cause::Timer)),
        }
    }

    /// Records the invocation of a client's request, unless it was already sent. The operation of a local client begins only when
    /// something happens to its request.
    fn invoke_if_unsent(&mut self, context: Context<'_>, message: MessageId) {
        let is_sent = self.in_flight.iter().any(|sent| sent.message == message);
        if context.messages.get(message).src.is_client() && !is_sent {
            self.invoke(context, message);
        }
    }

    pub(super) fn add_events(&mut self, setup: &Rc<Setup>, messages: &Messages, events: &[MessageId]) {
        let context = Context { setup, messages };
        let is_final =
            |event: &MessageId| context.messages.get(*event).op.as_ref().is_some_and(|op| op.is_final);
        let has_recovered = self.run.history.operations().iter().any(|entry| entry.is_final);
        let first_final = events.iter().position(is_final).filter(|_| !has_recovered);

        for (position, &event) in events.iter().enumerate() {
            self.run.duration += if Some(position) == first_final {
                context.setup.test.config.time_to_recover()
            } else {
                STEP_TIME
            };

            if context.messages.get(event).src.is_client() {
                self.add_action(context, Action::Deliver(event));
            } else if context.messages.get(event).role == Role::Timeout {
                self.complete(context, event);
            } else {
                self.send(context, event, None);
                self.arrive(context, event, Fate::Delivered);
            }
        }
    }

    fn send_all(&mut self, context: Context<'_>, sent: &[MessageId], cause: Option<Cause>) {
        for &id in sent {
            let message = context.messages.get(id);

            match (context.setup.bounds.clients, message.src, message.dest) {
                (ClientPlacement::Remote, Address::Client(_), _) => self.invoke(context, id),
                (ClientPlacement::Local, Address::Client(_), _) => {}
                (ClientPlacement::Local, _, Address::Client(_)) => {
                    self.send(context, id, cause);
                    self.arrive(context, id, Fate::Delivered);
                }
                _ => self.send(context, id, cause),
            }
        }
    }

    fn send(&mut self, context: Context<'_>, message: MessageId, cause: Option<Cause>) {
        let sent = JournaledMessage { message, journal_id: self.next_journal_id };
        self.next_journal_id += 1;

        self.in_flight.push(sent);
        self.journal(context, EventKind::Send, sent, cause);
    }

    /// Records the fate of a message in flight. Returns the message as the cause of others.
    fn arrive(&mut self, context: Context<'_>, message: MessageId, fate: Fate) -> Cause {
        let position = self.position_of(message);
        let sent = match fate {
            Fate::Duplicated => self.in_flight[position],
            _ => self.in_flight.remove(position),
        };

        if fate == Fate::Lost {
            self.journal(context, EventKind::Lost, sent, None);
        } else {
            self.journal(context, EventKind::Receive, sent, None);
            self.complete(context, message);
        }
        Cause::Message(sent.journal_id)
    }

    fn position_of(&self, message: MessageId) -> usize {
        self.in_flight.iter().position(|sent| sent.message == message).expect("it was sent")
    }

    /// Records the invocation of a request's operation, and sends the request.
    fn invoke(&mut self, context: Context<'_>, request: MessageId) {
        let message = context.messages.get(request);
        let Address::Node(node) = message.dest else { return self.send(context, request, None) };
        if context.setup.has_sessions() && message.op.is_some() {
            let invocation = self.continue_session(context, request);
            return self.send(context, request, Some(Cause::Operation(invocation)));
        }

        let keyed = message.keyed();
        if let Some(call) = &keyed {
            self.attempts.push(request);
            if let Some(invocation) = self.keyed.join(call) {
                return self.send(context, request, Some(Cause::Operation(invocation)));
            }
        }

        let process = self.begin_process(context, message.src, node.index());
        if message.op.is_none() {
            let [_, sender, _] = summary(&message.line);
            self.recorder().sender(process, &sender);
        }

        let further = if message.msg_id.is_some() { Further::new() } else { one_way_mark() };
        let invocation = self.recorder().invoke(process, &op_of(message), further);
        match keyed {
            Some(call) => self.keyed.begin(call, process, invocation),
            None => self.open.push(OpenOperation { process, request }),
        }
        self.send(context, request, Some(Cause::Operation(invocation)));
    }

    /// Records what a request or a reply means to its client's session. Returns the index of the invocation.
    fn continue_session(&mut self, context: Context<'_>, event: MessageId) -> usize {
        let position = self.session_of(context, context.messages.get(event));
        let session = &mut self.sessions[position];
        session.events.push(event);

        let process = session.process;
        let sessions = Sessions::new(Rc::clone(context.setup));
        let SessionStep { op, invoked, completed } = sessions.last_step(&session.events, context.messages);

        if let Some(further) = invoked {
            self.sessions[position].invocation = self.recorder().invoke(process, &op, further);
        }
        let invocation = self.sessions[position].invocation;

        match completed {
            Some((completion, further)) => {
                let is_indeterminate = completion.kind() == Kind::Info;
                self.recorder().complete(process, &op, completion, further);

                if is_indeterminate {
                    self.replace_process(context, position);
                }
            }
            None if context.messages.get(event).src.is_client() => {
                self.open.push(OpenOperation { process, request: event });
            }
            None => {}
        }
        invocation
    }

    /// Returns the position of the session to which a message belongs, and begins it with its first request.
    fn session_of(&mut self, context: Context<'_>, message: &Message) -> usize {
        let is_its =
            |session: &SessionSoFar| [message.src, message.dest].contains(&Address::Client(session.client));
        if let Some(position) = self.sessions.iter().position(is_its) {
            return position;
        }

        let (Address::Client(client), Address::Node(node)) = (message.src, message.dest) else {
            unreachable!("a session begins with a request");
        };
        let process = self.begin_process(context, message.src, node.index());
        self.sessions.push(SessionSoFar { client, process, invocation: 0, events: Vec::new() });
        self.sessions.len() - 1
    }

    fn replace_process(&mut self, context: Context<'_>, position: usize) {
        if context.setup.workload().has_reusable_clients() {
            let node = self.run.schedule.node_of(self.sessions[position].process).expect("it has a node");
            let client = Address::Client(self.sessions[position].client);
            self.sessions[position].process = self.begin_process(context, client, node);
        } else {
            self.sessions.remove(position);
        }
    }

    /// Returns a process for a client at a node, and raises the run's concurrency to include that process.
    fn begin_process(&mut self, context: Context<'_>, client: Address, node: usize) -> u64 {
        let process = self.free_process(client, node);
        self.owners.insert(process, client);

        // The processes of a prefix keep the names that the timed run gave them. They keep their nodes only while the number of clients stays.
        if context.setup.prefix.is_none() {
            self.recorder().name_client(process, context.messages.name(client));

            let schedule = &mut self.run.schedule;
            let needed = usize::try_from(process + 1).expect("there are few processes");
            schedule.concurrency = schedule.concurrency.max(needed.next_multiple_of(schedule.nodes.len()));
        }
        process
    }

    /// Records the completion of the operation that waits for this message, if one does.
    fn complete(&mut self, context: Context<'_>, id: MessageId) {
        let reply = context.messages.get(id);
        let is_answered = |open: &OpenOperation| reply.is_reply_to(context.messages.get(open.request));
        let Some(position) = self.open.iter().position(is_answered) else {
            return self.end_attempt(context, reply);
        };
        let OpenOperation { process, request } = self.open.remove(position);
        let request = context.messages.get(request);

        if context.setup.has_sessions() && request.op.is_some() {
            self.continue_session(context, id);
            return;
        }

        let reader =
            ReplyReader { workload: context.setup.workload(), compat: context.setup.test.config.compat };
        let completion = match &request.op {
            Some(op) if reply.role == Role::Timeout => reader.timed_out(op),
            Some(op) => reader.complete(op, reply.body()),
            None => completion_of_call(reply),
        };
        self.recorder().complete(process, &op_of(request), completion, Further::new());
    }

    /// Ends the attempt of a request with an idempotency key that `reply` answers, if there is one.
    fn end_attempt(&mut self, context: Context<'_>, reply: &Message) {
        let is_answered = |request: &MessageId| reply.is_reply_to(context.messages.get(*request));
        let Some(position) = self.attempts.iter().position(is_answered) else { return };
        let call =
            context.messages.get(self.attempts.remove(position)).keyed().expect("an attempt has a key");

        self.keyed.end_attempt(&call, completion_of_call(reply), recorder_of(&mut self.run));
    }

    /// Returns the first process of a node that no other client has, and whose last operation has a definite outcome.
    fn free_process(&self, client: Address, node: usize) -> u64 {
        let Run { schedule, history, .. } = &self.run;
        let is_free = |process: &u64| {
            let last = history.operations().iter().rfind(|entry| entry.process == Process::Client(*process));
            last.is_none_or(|last| matches!(last.kind, Kind::Ok | Kind::Fail))
                && self.owners.get(process).is_none_or(|owner| *owner == client)
        };

        // A prefix with fewer clients than nodes has no process for some nodes.
        let has_client = node < schedule.concurrency;
        let mut processes = (0..).filter(|process| !has_client || schedule.node_of(*process) == Some(node));
        processes.find(is_free).expect("a history has finitely many processes")
    }

    fn journal(
        &mut self,
        context: Context<'_>,
        kind: EventKind,
        sent: JournaledMessage,
        cause: Option<Cause>,
    ) {
        let message = context.messages.get(sent.message);
        let has_client = message.src.is_client() || message.dest.is_client();
        let traffic = if has_client { &mut self.run.clients } else { &mut self.run.servers };
        traffic.sent += u64::from(kind == EventKind::Send);
        traffic.received += u64::from(kind == EventKind::Receive);

        let fields = message.line.trim_start_matches('{');
        let line = line_with_id(&mut self.line_buffer, sent.journal_id, &[fields]);
        self.recorder().message(kind, sent.journal_id, cause.map(Trigger::from), &line);
    }

    fn recorder(&mut self) -> Recorder<'_> {
        recorder_of(&mut self.run)
    }
}

fn recorder_of(run: &mut Run) -> Recorder<'_> {
    Recorder { now: run.duration, run, keeps_journal: true, observer: None }
}

fn completion_of_call(reply: &Message) -> Completion {
    match reply.role {
        Role::Timeout => Completion::Info { error: Some(NO_REPLY.into()) },
        _ => Completion::of_call(reply.body()),
    }
}

fn op_of(request: &Message) -> Cow<'_, Op> {
    match &request.op {
        Some(op) => Cow::Borrowed(op),
        None => Cow::Owned(op_of_call(request.body())),
    }
}

/// Like [`keep_last`], but also keeps each node's last state among the dropped ones, since an idle node still has that state.
fn keep_last_states(states: &mut Vec<NodeState>, kept: usize) {
    if states.len() < 2 * kept {
        return;
    }

    let recent = states.split_off(states.len() - kept);
    let last_of_nodes: BTreeMap<usize, NodeState> =
        states.drain(..).map(|state| (state.node, state)).compact_collect();

    states.extend(last_of_nodes.into_values());
    states.compact_sort_by_key(|state| state.time);
    states.extend(recent);
}

/// Drops the first items once there are twice as many as are kept, so that each is moved once.
fn keep_last<T>(items: &mut Vec<T>, kept: usize) {
    if items.len() >= 2 * kept {
        items.drain(..items.len() - kept);
    }
}
