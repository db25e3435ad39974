//! Compares a node with copies that are restarted from its storage.
//!
//! Each incarnation of the node, from one start to the next, is replayed after its run, so the run itself is
//! as without the check. A copy has to give the same reply to the next request, and the copy after the last
//! request has to have the same durable fields a year later.
//!
//! Nothing is compared where a right node may differ: while a request or a call is open, or while timers are overdue.

use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    NodeId, RawMessage,
    driver_api::{
        AnyEngine, RawJson,
        once::KEYED,
        restart::{Address, RestartPoint, is_same_data, shown},
    },
    engine::Output,
    storage::Json,
};
use serde_json::{Value, json};

use super::{
    node::{NodeInput, NodePast, NodeStart, SimulatedNode},
    record::{Diagnostic, DiagnosticKind},
};
use crate::base::journal::is_client;

/// The number of jumps in which a year passes. There are several, so that timers can set further timers.
const JUMPS: u32 = 8;
const JUMP: Duration = Duration::from_secs(46 * 86_400);
/// The maximum number of handlers or steps in one jump. A node with more may never catch up. The limit is below the number at
/// which the runtime slows timers down.
const MAX_WORK_PER_JUMP: usize = 400;

const REMEDY: &str = "Keep what this depends on in a durable field or in `DurableTimers`, or rebuild it in `#[loaded]`. \
                      For a stored time, use `ctx.unix_time()`.";

/// Creates an engine that adds each run of a handler to the counter.
pub(crate) type CreateEngine<'t> = Box<dyn Fn(NodeStart, Rc<Cell<usize>>) -> AnyEngine + 't>;

pub(crate) struct RestartedCopies<'t> {
    create: CreateEngine<'t>,
    pub(crate) incarnations: Vec<NodePast>,
    has_compared_replies: Cell<bool>,
    has_compared_data: Cell<bool>,
}

pub(crate) struct Mismatch {
    pub(crate) kind: DiagnosticKind,
    /// The description of the mismatch, as the rest of a sentence that begins with "a copy of the node".
    pub(crate) text: String,
}

/// The replayed node, or a copy.
struct Instance {
    engine: AnyEngine,
    handlers: Rc<Cell<usize>>,
}

/// A client, and the `msg_id` of its request.
type RequestId = (NodeId, u64);

impl<'t> RestartedCopies<'t> {
    pub(crate) fn new(create: CreateEngine<'t>) -> Self {
        Self {
            create,
            incarnations: Vec::new(),
            has_compared_replies: Cell::new(false),
            has_compared_data: Cell::new(false),
        }
    }

    /// Compares each incarnation of the node with a restarted copy, and fails at the first mismatch. Returns a warning for each
    /// kind of comparison that could never be made.
    pub(crate) fn check(&self) -> Result<Vec<Diagnostic>, Mismatch> {
        self.incarnations.iter().try_for_each(|incarnation| self.check_incarnation(incarnation))?;

        let comparisons = [("reply", &self.has_compared_replies), ("data", &self.has_compared_data)];
        let missing = comparisons.into_iter().filter(|(_, is_made)| !is_made.get());
        let warning = |(what, _)| {
            Diagnostic::of_hollow_property(format!(
                "`check_restarts` has compared no {what}: it needs a node that starts and replies without waiting, and whose \
                 timers come to rest"
            ))
        };
        Ok(missing.map(warning).collect())
    }

    fn check_incarnation(&self, incarnation: &NodePast) -> Result<(), Mismatch> {
        let Some(last) = incarnation.inputs.iter().rposition(|(_, input)| of_client(input).is_some()) else {
            return Ok(());
        };
        let mut node = self.instance(incarnation);
        let mut open = BTreeSet::new();

        for (index, (now, input)) in incarnation.inputs.iter().enumerate() {
            let request = of_client(input)
                .and_then(|(line, message)| Some((line, (message.src, message.body.msg_id?))));
            let point = if request.is_some() && open.is_empty() { node.engine.restart_point() } else { None };

            node.handlers.set(0);
            node.engine.give(*now, input).expect("an engine takes any input");
            let replies = node.take_replies();

            open.extend(request.iter().map(|(_, id)| id.clone()));
            open.retain(|id| !replies.contains_key(id));

            if let (Some((line, id)), Some(point)) = (request, point)
                && let Some(reply) = replies.get(&id).filter(|_| node.has_handled())
                && let Some(copy) = self.copy(incarnation, &node, point)?
            {
                self.compare_replies(copy, line, &id, reply)?;
            }

            if index >= last
                && open.is_empty()
                && let Some(point) = node.engine.restart_point()
            {
                return self
                    .copy(incarnation, &node, point)?
                    .map_or(Ok(()), |copy| self.compare_data(node, copy));
            }
        }
        Ok(())
    }

    fn instance(&self, incarnation: &NodePast) -> Instance {
        let handlers = Rc::default();
        Instance { engine: (self.create)(incarnation.start.clone(), Rc::clone(&handlers)), handlers }
    }

    /// Starts a copy of the node as if it had restarted at `point`. Returns `None` if the copy has work left after its start.
    fn copy(
        &self,
        incarnation: &NodePast,
        node: &Instance,
        point: RestartPoint,
    ) -> Result<Option<Instance>, Mismatch> {
        let Some((_, NodeInput::Message(init))) =
            incarnation.inputs.iter().find(|(_, input)| input.is_init())
        else {
            unreachable!("a node that runs has had its `init`")
        };

        let mut copy = self.instance(incarnation);
        copy.engine.start_as_copy(&node.engine, point, init);
        copy.take_replies();
        copy.handlers.set(0);

        if let Some(Err(error)) = copy.engine.outcome() {
            return Err(Mismatch::new("init", format!("does not start: {}", error.text())));
        }
        let is_ready =
            copy.engine.node().is_some() && copy.engine.awaited_replies().is_empty() && !copy.has_due_work();
        Ok(is_ready.then_some(copy))
    }

    fn compare_replies(
        &self,
        mut copy: Instance,
        line: &str,
        id: &RequestId,
        reply: &Json,
    ) -> Result<(), Mismatch> {
        copy.engine.receive_str(Duration::ZERO, line);
        let Some(other) = copy.take_replies().remove(id).filter(|_| copy.has_handled()) else {
            return Ok(());
        };

        self.has_compared_replies.set(true);
        if is_same_data(Some(reply), Some(&other)) {
            return Ok(());
        }

        let request = payload(line);
        let kind = request["type"].as_str().unwrap_or_default();
        Err(Mismatch::new(
            kind,
            format!("answers `{kind}` differently{}", details(Some(reply), Some(&other))),
        ))
    }

    fn compare_data(&self, mut node: Instance, mut copy: Instance) -> Result<(), Mismatch> {
        // A start may change data on purpose, as by counting itself.
        let changed_by_start = differences(&node, &copy);
        if node.has_due_work() || !node.pass_year() || !copy.pass_year() {
            return Ok(());
        }

        self.has_compared_data.set(true);
        let mut differences = differences(&node, &copy).into_iter();
        let Some((address, details)) =
            differences.find(|(address, _)| !changed_by_start.contains_key(address))
        else {
            return Ok(());
        };

        let field = address.field();
        Err(Mismatch::new(&field, format!("has other data in `{field}` a year later{details}")))
    }
}

impl Mismatch {
    fn new(subject: &str, text: String) -> Self {
        Self { kind: DiagnosticKind::RestartedCopy(subject.to_owned()), text }
    }
}

impl Instance {
    /// Takes the engine's output, and returns the replies in it by their requests. Drops all other output.
    fn take_replies(&mut self) -> BTreeMap<RequestId, Json> {
        let mut output = Output::default();
        self.engine.take_output(&mut output);

        let reply = |(dest, line): (&NodeId, &str)| {
            let request = RawMessage::from_line(line).ok()?.body.in_reply_to?;
            Some(((dest.clone(), request), Json::of(&payload(line)).ok()?))
        };
        output.messages().filter_map(reply).collect()
    }

    /// Whether a handler has run. A retry is answered without a handler, by rules that depend on restarts.
    fn has_handled(&self) -> bool {
        self.handlers.get() > 0
    }

    fn has_due_work(&self) -> bool {
        self.engine.deadline().is_some_and(|deadline| deadline <= self.engine.time_of_last_step())
    }

    /// Returns whether the timers have come to rest after each jump.
    fn pass_year(&mut self) -> bool {
        self.engine.restart_recurring_timers();
        (0..JUMPS).all(|_| self.jump())
    }

    fn jump(&mut self) -> bool {
        let now = self.engine.time_of_last_step() + JUMP;
        self.handlers.set(0);

        for _ in 0..MAX_WORK_PER_JUMP {
            self.engine.advance(now);

            if self.handlers.get() > MAX_WORK_PER_JUMP {
                break;
            }
            if !self.has_due_work() {
                return true;
            }
        }
        false
    }
}

fn of_client(input: &NodeInput) -> Option<(&str, RawMessage<'_>)> {
    let NodeInput::Message(line) = input else { return None };
    let message = RawMessage::from_line(line).ok()?;

    (is_client(&message.src) && !input.is_init()).then_some((line, message))
}

/// Returns the body of a message without its ids and its idempotency key. Of an error, only the code counts.
fn payload(line: &str) -> Value {
    let mut body = RawJson::parse(line).and_then(RawJson::to_value).unwrap_or_default()["body"].take();
    if let Some(fields) = body.as_object_mut() {
        fields.retain(|name, _| name != "msg_id" && name != "in_reply_to");
    }

    match body["type"].as_str() {
        Some(KEYED) => body["request"].take(),
        Some("error") => json!({"type": "error", "code": body["code"]}),
        _ => body,
    }
}

/// Returns the records that differ, with their [`details`].
fn differences(node: &Instance, copy: &Instance) -> BTreeMap<Address, String> {
    let (own, other) = (node.engine.field_records(), copy.engine.field_records());
    let pairs = own.keys().chain(other.keys()).map(|address| (address, own.get(address), other.get(address)));

    let different =
        pairs.filter(|(_, own, other)| own.is_some() != other.is_some() || !is_same_data(*own, *other));
    different.map(|(address, own, other)| (address.clone(), details(own, other))).collect()
}

fn details(of_node: Option<&Json>, of_copy: Option<&Json>) -> String {
    format!("\n  without a restart: {}\n  after a restart: {}\n  {REMEDY}", shown(of_node), shown(of_copy))
}
