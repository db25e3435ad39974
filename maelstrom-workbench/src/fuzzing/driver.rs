//! Runs one node step by step for the fuzzer, without a network, a history or sync delays.

use std::{
    cell::RefCell,
    collections::{BTreeMap, VecDeque},
    fmt::Write as _,
    rc::Rc,
    sync::Arc,
    time::Duration,
};

use maelstrom::{
    driver_api::notice::{Notice, TimerChange},
    engine::Output,
    storage::Snapshot,
};

use super::{
    assumptions::Past,
    sequence::{STEP_TIME, Step},
    writes::{self, Write},
};
use crate::{
    Value,
    base::history::declared_fields,
    harness::{
        derived::{DerivedLoad, Replies, calls::Call},
        detectors::durable_timers::TimerFindings,
        node::{NodeInput, NodeStart, SIMULATED_EPOCH, SimulatedNode},
        properties::{Condition, Member, Property},
        record::DiagnosticKind,
    },
};

const CLIENT: &str = "c1";
/// The `msg_id` of the `init` request. No call has this number.
const ID_OF_INIT: u64 = u64::MAX >> 12;
/// The maximum number of due timers and messages to itself that a node handles in one step. A timer may set itself again without
/// a pause, and a node may keep sending to itself. The rest continue in the next step.
const MAX_TURNS_PER_STEP: usize = 100;
/// The maximum simulated time that a node may take to answer `init`. Its start may wait for a timer, for example.
const MAX_START_TIME: Duration = Duration::from_secs(10);
/// The number of writes in a step that count as one unit of cost. A timer that catches up may write a hundred entries in one
/// step.
const WRITES_PER_COST: usize = 10;
/// The maximum cost of one step's writes, so that a step with any number of writes still fits into a call sequence of a golden
/// file.
const MAX_COST_OF_WRITES: usize = 20;
/// The number of request bytes that cost as much as one step with writes.
const BYTES_PER_COST: usize = 200;

/// The node that is fuzzed, with the assumptions, faults and concurrency that its test allows.
pub(crate) struct Subject<'t> {
    pub(crate) load: Arc<DerivedLoad>,
    pub(crate) name: &'t str,
    /// Starts the node as a simulated run with the given seed would.
    pub(crate) start: &'t dyn Fn(NodeStart, u64) -> Box<dyn SimulatedNode>,
    pub(crate) assumptions: Vec<Property>,
    pub(crate) has_restarts: bool,
    pub(crate) has_jumps: bool,
    /// The maximum number of calls that are open at once.
    pub(crate) clients: usize,
    /// The events of durable timers that have succeeded so far.
    pub(crate) timers: RefCell<TimerFindings>,
}

/// The state that survives a restart of the node.
#[derive(Clone, Default)]
pub(super) struct Machine {
    disk: Snapshot,
    /// The time since the first start, with all waits.
    pub(super) elapsed: Duration,
    starts: u32,
    has_jumped: bool,
    past: Past,
}

pub(super) struct Driver<'s> {
    subject: &'s Subject<'s>,
    seed: u64,
    pub(super) machine: Machine,
    incarnation: Option<Incarnation>,
    /// The replies so far, from which links (arguments that refer to an earlier reply) take their values. Without its reply, a
    /// link keeps the value with which it was generated.
    pub(super) replies: Replies,
    output: Output,
}

struct Incarnation {
    node: Box<dyn SimulatedNode>,
    /// The time since the start, without waits.
    now: Duration,
    /// The machine's time at the start, and the clock of the node's durable timers then.
    started_at: Duration,
    running_at_start: Duration,
    is_up: bool,
    open: BTreeMap<u64, Rc<Call>>,
    /// The messages that the node has sent to itself.
    inbox: VecDeque<Arc<str>>,
}

/// The effects of a step.
#[derive(Default)]
pub(super) struct Effects {
    /// The fields of the step's request, as they were sent.
    pub(super) request: Value,
    /// The replies that the node has sent in this step, which may answer earlier calls.
    pub(super) replies: Vec<Reply>,
    pub(super) writes: Vec<Write>,
    pub(super) stop: Option<Stop>,
    /// Whether the call itself has written, and not a timer after it.
    pub(super) has_call_written: bool,
    request_bytes: usize,
}

pub(super) struct Reply {
    pub(super) call: Rc<Call>,
    /// The fields of the reply or of the error.
    pub(super) result: Result<Value, Value>,
}

/// Why a call sequence can't continue.
pub(crate) enum Stop {
    Failure {
        kind: DiagnosticKind,
        text: String,
    },
    /// The node has sent a message to this service.
    Message(String),
    /// The assumption of this name does not hold, so the step is not judged.
    Assumption(Arc<str>),
}

impl Effects {
    pub(super) fn has_error(&self) -> bool {
        self.replies.iter().any(|reply| reply.result.is_err())
    }

    pub(super) fn cost(&self) -> usize {
        let of_writes = self.writes.len().div_ceil(WRITES_PER_COST).min(MAX_COST_OF_WRITES);
        of_writes + self.request_bytes / BYTES_PER_COST
    }
}

impl<'s> Driver<'s> {
    /// Creates a driver whose node is not running. The first step has to be `Step::Start`.
    pub(super) fn stopped(subject: &'s Subject<'s>, seed: u64, machine: Machine) -> Self {
        Self {
            subject,
            seed,
            machine,
            incarnation: None,
            replies: Replies::default(),
            output: Output::default(),
        }
    }

    pub(super) fn has_free_client(&self) -> bool {
        self.incarnation.as_ref().is_none_or(|incarnation| incarnation.open.len() < self.subject.clients)
    }

    pub(super) fn unix_time(&self) -> Duration {
        SIMULATED_EPOCH + self.machine.elapsed
    }

    pub(super) fn time_to_next_timer(&self) -> Option<Duration> {
        let incarnation = self.incarnation.as_ref()?;
        Some(incarnation.node.work_deadline()?.saturating_sub(incarnation.now))
    }

    pub(super) fn perform(&mut self, step: &Step) -> Effects {
        let mut effects = Effects::default();

        match step {
            Step::Start => self.start(&mut effects),
            Step::Call(call) => self.call(call, &mut effects),
            Step::Wait(length) => {
                self.machine.elapsed += *length;
                self.machine.has_jumped = true;
                self.turn(&NodeInput::Jump(*length), &mut effects);
            }
        }
        self.let_pass(STEP_TIME, &mut effects);

        effects.writes.retain(|write| write.old != write.new);
        effects
    }

    fn start(&mut self, effects: &mut Effects) {
        // The old incarnation is dropped first, as with a kill.
        self.incarnation = None;
        self.check_assumptions(effects);

        let Machine { disk, elapsed, starts, has_jumped, .. } = self.machine.clone();
        let running_at_start = writes::running_time(&disk);
        let start = NodeStart {
            restarts: starts,
            started_at: elapsed,
            epoch: self.unix_time(),
            has_time_jumped: has_jumped,
            stored: disk,
            ..NodeStart::first(0)
        };

        self.machine.starts += 1;
        self.incarnation = Some(Incarnation {
            node: (self.subject.start)(start, self.seed),
            now: Duration::ZERO,
            started_at: elapsed,
            running_at_start,
            is_up: false,
            open: BTreeMap::new(),
            inbox: VecDeque::new(),
        });

        self.check_assumptions(effects);

        let name = Value::from(self.subject.name);
        let init = format!(
            r#"{{"src":"c0","dest":{name},"body":{{"type":"init","msg_id":{ID_OF_INIT},"node_id":{name},"node_ids":[{name}]}}}}"#
        );
        self.turn(&NodeInput::Message(init.into()), effects);

        while !self.incarnation().is_up && self.incarnation().now < MAX_START_TIME && effects.stop.is_none() {
            self.let_pass(STEP_TIME, effects);
        }
    }

    fn call(&mut self, call: &Rc<Call>, effects: &mut Effects) {
        let mut request = call.fields.clone();
        self.replies.follow_links(&mut request);

        let (name, kind) = (Value::from(self.subject.name), Value::from(call.kind.as_str()));
        let mut line = format!(r#"{{"src":"{CLIENT}","dest":{name},"body":{{"type":{kind}"#);
        if !self.subject.load.is_one_way(&call.kind) {
            _ = write!(line, r#","msg_id":{}"#, call.number);
            self.incarnation().open.insert(call.number, Rc::clone(call));
        }
        match request.to_string().strip_prefix('{') {
            Some(fields) if fields != "}" => line.extend([",", fields, "}"]),
            _ => line.push_str("}}"),
        }

        (effects.request, effects.request_bytes) = (request, line.len());
        self.turn(&NodeInput::Message(line.into()), effects);
        effects.has_call_written = !effects.writes.is_empty();
    }

    /// Advances the clock by `time`, and then runs the timers that are due and the node's messages to itself.
    fn let_pass(&mut self, time: Duration, effects: &mut Effects) {
        self.incarnation().now += time;
        self.machine.elapsed += time;

        for _ in 0..MAX_TURNS_PER_STEP {
            let incarnation = self.incarnation();
            let is_due = incarnation.node.deadline().is_some_and(|deadline| deadline <= incarnation.now);
            let input =
                incarnation.inbox.pop_front().map(NodeInput::Message).or(is_due.then_some(NodeInput::Time));

            let Some(input) = input else { return };
            self.turn(&input, effects);
        }
    }

    fn incarnation(&mut self) -> &mut Incarnation {
        self.incarnation.as_mut().expect("a series begins with a start")
    }

    /// Gives the node one input, and judges what follows in the order of a run: the assumptions, the step, and then its replies.
    fn turn(&mut self, input: &NodeInput, effects: &mut Effects) {
        self.give(input, effects);
        self.check_assumptions(effects);

        if let Some(failure) = self.output.failures.first() {
            let text = format!("{} {failure}", self.subject.name);
            effects
                .stop
                .get_or_insert(Stop::Failure { kind: DiagnosticKind::of_failure(failure, &text), text });
        }

        let earlier_replies = effects.replies.len();
        self.take_messages(effects);

        if !self.subject.assumptions.is_empty() {
            self.note_successes(&effects.replies[earlier_replies..]);
            self.check_assumptions(effects);
        }
    }

    /// Evaluates the test's assumptions, and stops the sequence if one does not hold. As in a simulated run, they are not
    /// evaluated before the node's first start has ended.
    fn check_assumptions(&mut self, effects: &mut Effects) {
        let Self { subject, machine, incarnation, .. } = self;

        let has_begun = match incarnation {
            Some(incarnation) => incarnation.is_up || machine.starts > 1,
            None => machine.starts > 0,
        };
        if !has_begun || effects.stop.is_some() {
            return;
        }

        let condition = Condition::of(incarnation.as_ref().map(|incarnation| &*incarnation.node));
        let node = Member { name: subject.name, version: 0, condition, storage: &machine.disk };
        effects.stop =
            machine.past.observe(&subject.assumptions, node, machine.elapsed).map(Stop::Assumption);
    }

    fn note_successes(&mut self, replies: &[Reply]) {
        for Reply { call, result } in replies {
            let Ok(reply) = result else { continue };

            let mut request = call.fields.clone();
            self.replies.follow_links(&mut request);
            self.machine.past.add_success(self.subject.name, &call.kind, [&request, reply]);
        }
    }

    /// Lets the node make a step, and stores its writes.
    fn give(&mut self, input: &NodeInput, effects: &mut Effects) {
        let Self { subject, machine, incarnation, output, .. } = self;
        let incarnation = incarnation.as_mut().expect("a series begins with a start");
        incarnation.node.give(incarnation.now, input).expect("an engine takes any input");
        incarnation.node.take_output(output);

        for notice in Notice::in_output(output).drain(..) {
            if let Notice::Timer(event, change @ TimerChange::Succeeded) = notice {
                subject.timers.borrow_mut().note_step(&event, &change);
            }
        }

        let clocks = writes::Clocks {
            running: incarnation.running_at_start + machine.elapsed.saturating_sub(incarnation.started_at),
            unix: SIMULATED_EPOCH + machine.elapsed,
        };
        writes::add(&output.writes, &machine.disk, clocks, &mut effects.writes);
        machine.disk.apply(&output.writes);
    }

    fn take_messages(&mut self, effects: &mut Effects) {
        let Self { subject, incarnation, output, .. } = self;
        let incarnation = incarnation.as_mut().expect("a series begins with a start");

        for (receiver, line) in output.messages() {
            match &**receiver {
                "c0" | CLIENT => incarnation.take_reply(line, subject.name, effects),
                own if own == subject.name => incarnation.inbox.push_back(line.into()),
                other => _ = effects.stop.get_or_insert(Stop::Message(other.to_owned())),
            }
        }
    }
}

impl Incarnation {
    fn take_reply(&mut self, line: &str, name: &str, effects: &mut Effects) {
        let Ok(Value::Object(mut message)) = line.parse() else { return };
        let body = message.remove("body").unwrap_or_default();
        let Some(id) = body.get("in_reply_to").and_then(|id| u64::try_from(id.as_i64()?).ok()) else {
            return;
        };
        let is_error = body.get("type").and_then(Value::as_str) == Some("error");

        if let Some(call) = self.open.remove(&id) {
            let fields = declared_fields(body);
            effects.replies.push(Reply { call, result: if is_error { Err(fields) } else { Ok(fields) } });
        } else if id == ID_OF_INIT && is_error {
            let kind = DiagnosticKind::Handshake { reply_type: "init_ok".into(), is_timeout: false };
            let text = format!("{name} could not start: {}", declared_fields(body));
            effects.stop.get_or_insert(Stop::Failure { kind, text });
        } else if id == ID_OF_INIT {
            self.is_up = true;
        }
    }
}
