//! The type-erased implementation of [`TestNode`](super::TestNode), which is compiled once for all node
//! types.
//!
//! A panic names the line of the test. So each function on the way to one has `#[track_caller]`, and no closure is on that way.

use std::{mem, panic::resume_unwind, task::Poll, time::Duration};

use serde::Serialize;
use serde_json::{Value, json};

use super::{
    Participant, RequestId,
    own_calls::{OwnCall, OwnCalls},
};
use crate::{
    base::{
        error::Result,
        wire::{Body, Message, NodeId, RawJson, RawMessage},
    },
    engine::{Engine, EngineOptions, Failure, LogLine, Output, any_engine::AnyEngine, options::TestOptions},
    node::{
        any_node::{AnyEvent, UnstartedNode},
        context::Context,
    },
    shared_state::observed::rules::CheckedRules,
    storage::{Batch, Snapshot},
};

/// The sender of `TestNode::request`.
const CLIENT: &str = "c1";

/// The number of steps without a change of the engine's deadline after which the test reports a livelock.
const MAX_STEPS_AT_ONE_TIME: u32 = 10_000;

pub(super) struct TestDriver {
    pub(super) engine: AnyEngine,
    /// The seed of the node's random generator, which is incremented at each restart.
    seed: u64,
    next_msg_id: u64,
    output: Output,
    writes: Batch,
    /// The durable data, which the node finds after a restart.
    disk: Snapshot,
    sent: Vec<Message<Value>>,
    replies: Vec<Message<Value>>,
    own_calls: OwnCalls,
    logs: Vec<LogLine>,
    /// The failures that were collected after `allow_failures`. `None` without that option, in which case a failure makes the
    /// test panic.
    pub(super) failures: Option<Vec<Failure>>,
    caller: Option<Caller>,
}

/// The client of `TestNode::run`, while it runs.
struct Caller {
    id: NodeId,
    /// The messages to this client, as text, since a [`Value`] would round large integers.
    inbox: Vec<String>,
}

impl TestDriver {
    #[track_caller]
    pub(super) fn new(node: UnstartedNode, seed: u64) -> Self {
        if let Some(embedded) = node.messages.embedded_anywhere() {
            let remedy = "a `TestNode` can't do that, so use a `Simulation` with a `scenario`";
            panic!("{}", embedded.without_interception(remedy));
        }

        Self {
            engine: engine(node, options(seed)),
            seed,
            next_msg_id: 1,
            output: Output::default(),
            writes: Batch::default(),
            disk: Snapshot::default(),
            sent: Vec::new(),
            replies: Vec::new(),
            own_calls: OwnCalls::default(),
            logs: Vec::new(),
            failures: None,
            caller: None,
        }
    }

    #[track_caller]
    pub(super) fn restart(&mut self, node: UnstartedNode) {
        self.collect_output();
        let runtime = self.engine.runtime();
        let identity = runtime.id().cloned().map(|id| (id, runtime.identity().node_ids.clone()));
        // With the same seed, the node would draw the same ids again.
        self.seed = self.seed.wrapping_add(1);
        let options = options(self.seed).unix_epoch(runtime.unix_time()).stored(self.disk.clone());
        self.engine = engine(node, options);
        self.own_calls = OwnCalls::default();
        if let Some((id, node_ids)) = identity {
            self.init(&id, node_ids);
        }
    }

    #[track_caller]
    pub(super) fn init(&mut self, id: &NodeId, node_ids: Vec<NodeId>) {
        if let Err(error) = self.request(json!({"type": "init", "node_id": id, "node_ids": node_ids})) {
            panic!("`init` failed: {error:?}");
        }
    }

    /// Returns the engine and the context of a new client of the node.
    pub(super) fn start_caller(&mut self, node: &NodeId) -> (Engine<Participant>, Context<Participant>) {
        // A new name for each client, so that none gets a late reply to another.
        let id = NodeId::from(format!("c{}", self.next_msg_id));
        self.next_msg_id += 1;

        let (mut engine, ctx) = Participant::start(&id, std::slice::from_ref(node), EngineOptions::new(0));
        engine.advance(self.now());
        self.caller = Some(Caller { id, inbox: Vec::new() });
        (engine, ctx)
    }

    /// Passes messages between the node and the client that runs in `engine`, and advances the time, until `poll` is ready.
    #[track_caller]
    pub(super) fn run_caller(&mut self, mut engine: Engine<Participant>, poll: &mut dyn FnMut() -> Poll<()>) {
        let mut output = Output::default();
        self.own_calls.begin_client();

        loop {
            let is_done = poll().is_ready();
            engine.take_output(&mut output);
            if is_done {
                // What the client's last messages cause is left for `sent`.
                self.caller = None;
            }
            for (_, line) in output.messages() {
                self.receive_line(line.as_bytes());
            }
            if is_done {
                return;
            }
            self.serve_own_calls(|driver, call| {
                !call.is_earlier && driver.caller.as_ref().is_some_and(|caller| caller.inbox.is_empty())
            });

            let replies = self.caller.as_mut().map_or_default(|caller| mem::take(&mut caller.inbox));
            if replies.is_empty() {
                let deadlines = self.next_step(engine.deadline()).into_iter().chain(engine.deadline());
                let next = deadlines.min().expect("a client waits for a reply or for a time");
                self.advance(next.saturating_sub(self.now()));
                engine.advance(self.now());
            }
            for line in replies {
                engine.receive(self.now(), line.as_bytes());
            }
        }
    }

    #[track_caller]
    pub(super) fn request(&mut self, payload: impl Serialize) -> Result<Value> {
        self.own_calls.begin_client();
        let request = self.start_request(CLIENT.into(), payload);

        self.serve_own_calls(|driver, call| !call.is_earlier && driver.position_of_reply(request).is_none());
        if let Some(reply) = self.reply(request) {
            return reply;
        }

        if let Some(Err(error)) = self.engine.outcome() {
            panic!("the node has stopped, so `restart` it: {error}");
        }
        panic!(
            "no reply yet: use `start_request` and `reply` for a handler that waits, and `send` for a `#[message]`{}",
            self.describe_pending_calls()
        );
    }

    #[track_caller]
    pub(super) fn start_request(&mut self, from: NodeId, payload: impl Serialize) -> RequestId {
        let id = self.next_msg_id;
        self.next_msg_id += 1;
        self.deliver(from, Some(id), payload);
        RequestId(id)
    }

    #[track_caller]
    pub(super) fn reply(&mut self, request: RequestId) -> Option<Result<Value>> {
        let at = self.position_of_reply(request)?;
        let payload = self.replies.remove(at).body.payload;
        Some(if payload["type"] == "error" {
            Err(serde_json::from_value(payload).expect("an error reply can be deserialized"))
        } else {
            Ok(payload)
        })
    }

    #[track_caller]
    pub(super) fn answer(&mut self, request: &Message<Value>, payload: impl Serialize) {
        let Some(msg_id) = request.body.msg_id else {
            panic!("`{}` to {} is a one-way message, not a request", request.body.payload, request.dest)
        };
        let body = Body { msg_id: None, in_reply_to: Some(msg_id), payload };
        self.deliver_message(&Message { src: request.dest.clone(), dest: request.src.clone(), body });
    }

    #[track_caller]
    pub(super) fn receive_line(&mut self, line: &[u8]) {
        self.engine.receive(self.now(), line);
        self.collect_output();
    }

    #[track_caller]
    pub(super) fn inject(&mut self, event: AnyEvent) {
        self.engine.inject(self.now(), event);
        self.collect_output();
    }

    #[track_caller]
    pub(super) fn advance(&mut self, time: Duration) {
        let end = self.now() + time;
        self.run_until(Some(end));
        self.engine.advance(end);
        self.collect_output();
    }

    #[track_caller]
    pub(super) fn shutdown(&mut self) -> Result<()> {
        self.engine.shutdown(self.now());
        self.collect_output();
        self.run_until(None);
        self.engine.outcome().cloned().unwrap_or(Ok(()))
    }

    #[track_caller]
    pub(super) fn take_sent(&mut self) -> Vec<Message<Value>> {
        self.collect_output();
        self.own_calls.undelivered.clear();
        mem::take(&mut self.sent)
    }

    #[track_caller]
    pub(super) fn take_writes(&mut self) -> Batch {
        self.collect_output();
        mem::take(&mut self.writes)
    }

    #[track_caller]
    pub(super) fn take_logs(&mut self) -> Vec<String> {
        self.collect_output();
        mem::take(&mut self.logs).into_iter().map(|line| line.text).collect()
    }

    #[track_caller]
    pub(super) fn deliver(&mut self, src: NodeId, msg_id: Option<u64>, payload: impl Serialize) {
        let dest = self.engine.id().cloned().unwrap_or_else(|| NodeId::from("n1"));
        self.deliver_message(&Message { src, dest, body: Body { msg_id, in_reply_to: None, payload } });
    }

    /// Returns a further sentence that names the nodes whose replies are awaited, or nothing.
    fn describe_pending_calls(&self) -> String {
        let receivers = self.engine.runtime().calls.receivers();
        if receivers.is_empty() {
            return String::new();
        }

        let names: Vec<&str> = receivers.iter().map(NodeId::as_str).collect();
        format!(". The node waits for {}: take the call from `sent`, and `answer` it", names.join(", "))
    }

    fn position_of_reply(&self, request: RequestId) -> Option<usize> {
        self.replies.iter().position(|reply| reply.body.in_reply_to == Some(request.0))
    }

    /// Delivers the node's requests to itself, for as long as some are due.
    #[track_caller]
    fn serve_own_calls(&mut self, is_due: impl Fn(&Self, &OwnCall) -> bool) {
        assert!(
            self.try_serve_own_calls(is_due),
            "livelock at {:?}: the node keeps calling itself",
            self.now()
        );
    }

    /// Like [`serve_own_calls`](Self::serve_own_calls), and returns whether they have come to an end.
    #[track_caller]
    fn try_serve_own_calls(&mut self, is_due: impl Fn(&Self, &OwnCall) -> bool) -> bool {
        for _ in 0..MAX_STEPS_AT_ONE_TIME {
            let mut own_calls = mem::take(&mut self.own_calls);
            let due = own_calls.take(|call| is_due(self, call));
            self.own_calls = own_calls;

            if due.is_empty() {
                return true;
            }
            for call in due {
                self.receive_line(call.line.as_bytes());
            }
        }
        false
    }

    /// Delivers the node's requests to itself that would time out by `next_step`. They arrive one nanosecond before that time.
    #[track_caller]
    fn serve_own_calls_before(&mut self, next_step: Duration) {
        let due = self.own_calls.take(|call| call.deadline.is_some_and(|deadline| deadline <= next_step));
        let last_moment = next_step.saturating_sub(Duration::from_nanos(1)).max(self.now());

        for call in due {
            self.engine.receive(last_moment, call.line.as_bytes());
            self.collect_output();
        }
    }

    fn now(&self) -> Duration {
        self.engine.runtime().now()
    }

    /// Returns the time of the node's next step, if it gets no input before `next_input`.
    fn next_step(&self, next_input: Option<Duration>) -> Option<Duration> {
        let deadline = self.engine.deadline()?;
        let idle_until = self.engine.work_deadline().into_iter().chain(next_input).min()?;

        Some(AnyEngine::skip_upkeep(deadline, idle_until))
    }

    /// Advances the engine from deadline to deadline, up to a time or until it has stopped.
    #[track_caller]
    fn run_until(&mut self, end: Option<Duration>) {
        let mut steps = 0;
        loop {
            if let Some(end) = end.filter(|_| !self.own_calls.are_endless) {
                self.own_calls.are_endless = !self
                    .try_serve_own_calls(|_, call| call.deadline.is_some_and(|deadline| deadline <= end));
            }
            let Some(deadline) = self.next_step(end).filter(|next| end.is_none_or(|end| *next <= end)) else {
                return;
            };

            steps = if deadline > self.now() { 0 } else { steps + 1 };
            assert!(
                steps < MAX_STEPS_AT_ONE_TIME,
                "livelock at {:?}: the node keeps setting timers without delay, or has a task that never waits",
                self.now()
            );

            if self.own_calls.are_endless && end.is_some() {
                self.serve_own_calls_before(deadline);
            }
            self.engine.advance(deadline.max(self.now()));
            self.collect_output();
        }
    }

    #[track_caller]
    fn deliver_message(&mut self, message: &Message<impl Serialize>) {
        let line = serde_json::to_string(message).expect("the payload serializes as a JSON object");
        self.receive_line(line.as_bytes());
    }

    /// Collects the engine's output, and delivers the replies to the node's calls to itself. Such a call gets its reply even if
    /// no client of the test is waiting any more.
    #[track_caller]
    fn collect_output(&mut self) {
        self.sort_output();

        while !self.own_calls.replies.is_empty() {
            for reply in mem::take(&mut self.own_calls.replies) {
                self.engine.receive(self.now(), reply.as_bytes());
                self.sort_output();
            }
        }
    }

    #[track_caller]
    fn sort_output(&mut self) {
        self.engine.take_output(&mut self.output);

        for (dest, line) in self.output.messages() {
            if let Some(caller) = self.caller.as_mut().filter(|caller| caller.id == *dest) {
                caller.inbox.push(line.to_owned());
                continue;
            }

            let message = read_message(line).expect("the engine writes messages");
            if message.dest == message.src {
                match (message.body.msg_id, message.body.in_reply_to) {
                    (_, Some(call)) if self.own_calls.unanswered.remove(&call) => {
                        self.own_calls.replies.push(line.to_owned());
                        continue;
                    }
                    (Some(msg_id), None) => self.own_calls.undelivered.push(OwnCall {
                        msg_id,
                        line: line.to_owned(),
                        deadline: self.engine.runtime().calls.deadline_of_own(msg_id),
                        is_earlier: false,
                    }),
                    _ => {}
                }
            }

            let is_reply = message.body.in_reply_to.is_some_and(|id| id < self.next_msg_id);
            if is_reply { self.replies.push(message) } else { self.sent.push(message) }
        }

        self.disk.apply(&self.output.writes);
        let store = &self.engine.runtime().store;
        if store.has_discarded() {
            store.restore(self.disk.clone());
        }

        self.writes.append(&mut self.output.writes);
        self.logs.append(&mut self.output.logs);
        for failure in self.output.failures.drain(..) {
            match (&mut self.failures, failure) {
                (Some(failures), failure) => failures.push(failure),
                (None, Failure { panic: Some(panic), .. }) => resume_unwind(panic),
                (None, failure) => panic!("the node {failure}"),
            }
        }
    }
}

fn options(seed: u64) -> EngineOptions {
    EngineOptions::new(seed).checked_rules(Some(CheckedRules::default()))
}

fn engine(node: UnstartedNode, options: EngineOptions) -> AnyEngine {
    let engine = AnyEngine::new(node, options);
    engine.runtime().hints.go_to_stderr.set(true);
    engine
}

/// Parses a line that the node has sent. Unlike `serde_json::from_str`, it treats every key as an ordinary one.
fn read_message(line: &str) -> Result<Message<Value>> {
    let RawMessage { src, dest, body: Body { msg_id, in_reply_to, payload } } = RawMessage::from_line(line)?;
    let kind = payload.text("type").map(|json| ("type", RawJson::from_valid(json)));
    let fields = kind.into_iter().chain(payload.raw_fields());
    let payload = fields.map(|(name, json)| Ok((name, json.to_value()?))).collect::<Result<Value>>()?;

    Ok(Message { src, dest, body: Body { msg_id, in_reply_to, payload } })
}
