//! Clients: their requests and replies, and the operations of workers.

use std::{sync::Arc, time::Duration};

use super::{
    Cluster,
    patient_calls::PatientCall,
    phases::Phase,
    state::{MAX_KEPT_BYTES, Request, Requester, TimedOut},
};
use crate::{
    Value,
    base::{
        history::Kind,
        journal::{Cause, Trigger},
    },
    harness::{
        handshake::Stage,
        network::{Address, InFlight},
        operation::{Completion, ReplyReader},
        recorder::{Further, line_with_id},
        reply::body_of,
        workload::{Next, Op, RequestBody, Sending, Session},
    },
};

/// A client that performs operations, one at a time. It always talks to the same node.
#[derive(Debug)]
pub(super) struct Worker {
    pub(super) process: u64,
    client: Option<Address>,
    next_msg_id: u64,
    /// The current operation, and the index of its invocation in the history.
    op: Option<Op>,
    invocation: usize,
    session: Option<Box<dyn Session>>,
    /// The options of the current operation, if it is a load's call that has any.
    pub(super) call: Option<PatientCall>,
}

impl Worker {
    pub(super) fn new(process: u64) -> Self {
        Self { process, client: None, next_msg_id: 1, op: None, invocation: 0, session: None, call: None }
    }

    /// Returns the type of a request of the current operation.
    fn kind_of(&self, request: &RequestBody) -> String {
        match (&self.op, &self.session) {
            // An operation without a session is one request, so there is no need to parse it.
            (Some(op), None) => op.f.to_string(),
            _ => request.to_map().get("type").and_then(|kind| kind.as_str()).unwrap_or_default().to_owned(),
        }
    }

    /// Returns the function of the current operation.
    pub(super) fn function(&self) -> Option<&str> {
        self.op.as_ref().map(|op| &*op.f)
    }

    /// Returns the `msg_id` of its last request, if this is its client.
    pub(super) fn last_msg_id_of(&self, client: Address) -> Option<u64> {
        (self.client == Some(client)).then(|| self.next_msg_id - 1)
    }

    fn further(&self, op: &Op, kind: Kind) -> Further {
        self.session.as_ref().map(|session| session.further(op, kind)).unwrap_or_default()
    }
}

impl Cluster<'_> {
    /// Sends a request, and starts its time-out.
    pub(super) fn send_request(
        &mut self,
        client: Address,
        node: usize,
        body: &RequestBody,
        requester: Requester,
        msg_id: u64,
    ) {
        self.requests.insert(client, msg_id, requester, self.now + self.timeout_of(requester));

        let cause = match requester {
            Requester::Worker(worker) => Some(Cause::Operation(self.workers[worker].invocation)),
            Requester::Init(_) | Requester::SetUp(..) => None,
        };

        let src = self.network.name(client);
        let dest = &self.nodes.quoted_names[node];
        let mut digits = itoa::Buffer::new();
        let (fields, id) = (body.fields(), digits.format(msg_id));
        let pieces =
            [r#""src":""#, src, r#"","dest":"#, dest, r#","body":{"#, fields, r#","msg_id":"#, id, "}}"];
        let line = line_with_id(&mut self.line_buffer, self.network.next_id, &pieces);
        self.send(client, Address(node), line, cause.map(Trigger::from));
    }

    pub(super) fn timeout_of(&self, requester: Requester) -> Duration {
        match requester {
            Requester::Init(_) => Stage::Init.timeout(),
            Requester::SetUp(_, stage) => stage.timeout(),
            Requester::Worker(worker) => {
                let usual = self.config.timeout_of(self.workload);
                self.workers[worker].call.as_ref().map_or(usual, |call| call.timeout(usual))
            }
        }
    }

    pub(super) fn node_of_worker(&self, worker: usize) -> usize {
        self.run.schedule.node_of(self.workers[worker].process).expect("workers have nodes")
    }

    pub(super) fn handle_reply(&mut self, message: &InFlight) {
        if self.handle_scenario_reply(message) {
            return;
        }

        let (node, client) = (message.src.0, message.dest);
        let pending = self.requests.by_client.get(&client).copied();
        if let (Some(outbox), None) = (&mut self.outbox, pending) {
            return outbox.replies.push(message.clone());
        }

        match (body_of(&message.line), pending) {
            (Some(body), Some((msg_id, requester))) if body.get("in_reply_to") == Some(&msg_id.into()) => {
                self.check_error_code(node, &body, &message.line);
                self.count_reply(message.line.len());
                self.requests.by_client.remove(&client);
                self.complete_request(client, requester, Some(body));
            }
            (body, _) => self.handle_stray(node, client, body.as_ref(), &message.line),
        }
    }

    /// Ends the main phase early if the history has become too large.
    fn count_reply(&mut self, bytes: usize) {
        let elapsed = self.main_elapsed();
        if self.volume.add_reply(bytes) || !matches!(self.phase, Phase::Main) {
            return;
        }

        self.main_phase.end(elapsed);
        self.begin_draining();
        self.warn(format!(
            "the load ended after {:.1} s, since the replies had reached the limit of {} MiB",
            elapsed.as_secs_f64(),
            MAX_KEPT_BYTES >> 20
        ));
    }

    /// Handles the retries that are due, and the requests that have timed out. Returns whether there were any.
    pub(super) fn handle_timeouts(&mut self) -> bool {
        let mut any = self.make_due_retries();
        while let Some(timed_out @ TimedOut { client, requester, .. }) =
            self.requests.remove_timed_out(self.now)
        {
            any = true;
            if !self.extend_init(client, requester) {
                self.explain_timeout(timed_out);
                self.complete_request(client, requester, None);
            }
        }
        any
    }

    /// Passes on the body of a reply, or `None` after a time-out.
    fn complete_request(&mut self, client: Address, requester: Requester, reply: Option<Value>) {
        match requester {
            Requester::Init(node) => {
                self.network.close(client);
                self.handle_init_reply(node, reply);
            }
            Requester::SetUp(node, stage) => self.handle_set_up_reply(node, stage, reply),
            Requester::Worker(worker) => self.continue_operation(worker, reply),
        }
    }

    pub(super) fn invoke(&mut self, worker: usize, mut op: Op) {
        match Sending::detach(&mut op) {
            None => self.attempt(worker, op, None),
            Some(Sending::OneWay) => self.send_one_way(worker, &op),
            Some(Sending::Call(patience)) => {
                let call = PatientCall::new(op.clone(), patience);
                self.attempt(worker, op, Some(call));
            }
        }
    }

    /// Returns the client of a worker, which gets a new one if it has none.
    fn connect(&mut self, worker: usize) -> Address {
        let state = &mut self.workers[worker];

        let client = state.client.unwrap_or_else(|| {
            let client = self.network.open_client();
            *state = Worker {
                client: Some(client),
                session: self.workload.session(),
                ..Worker::new(state.process)
            };
            client
        });

        self.record_sender(self.workers[worker].process, client);
        client
    }

    /// Tells the history the client of a process, if a model may ask for it.
    pub(super) fn record_sender(&mut self, process: u64, client: Address) {
        if self.config.layout.has_calls {
            let address = Arc::clone(self.network.name(client));
            self.recorder().sender(process, &address);
        }
    }

    /// The worker stays free, and keeps its client, so that its next request arrives after the message.
    fn send_one_way(&mut self, worker: usize, op: &Op) {
        let (client, node) = (self.connect(worker), self.node_of_worker(worker));

        let process = self.workers[worker].process;
        let invocation = self.recorder().one_way(process, op);
        self.workers[worker].process += self.workers.len() as u64;

        let (src, dest) = (self.network.name(client), &self.nodes.quoted_names[node]);
        let body = self.workload.request(op);
        let line = format!(r#"{{"src":"{src}","dest":{dest},"body":{{{}}}}}"#, body.fields());
        self.send_line(client, Address(node), &line, Some(Trigger::from(Cause::Operation(invocation))));
    }

    /// Begins an operation of the history.
    pub(super) fn attempt(&mut self, worker: usize, op: Op, call: Option<PatientCall>) {
        self.main_phase.workers.free.remove(&worker);
        self.connect(worker);

        let state = &mut self.workers[worker];
        state.call = call;

        let next = match &mut state.session {
            Some(session) => session.begin(&op),
            None => Next::Request(self.workload.request(&op)),
        };

        let process = state.process;
        let further = state.further(&op, Kind::Invoke);
        self.workers[worker].invocation = self.recorder().invoke(process, &op, further);
        self.workers[worker].op = Some(op);

        self.perform(worker, next);
    }

    fn perform(&mut self, worker: usize, next: Next) {
        match next {
            Next::Request(body) => {
                let state = &mut self.workers[worker];
                let msg_id = state.next_msg_id;
                state.next_msg_id += 1;

                let client = state.client.expect("an operation has begun");
                let node = self.run.schedule.node_of(state.process).expect("workers have nodes");
                if self.fault_kinds.is_empty() {
                    let request = Request { node, kind: state.kind_of(&body), sent: self.now };
                    self.silence.requested(client, msg_id, request);
                }

                self.send_request(client, node, &body, Requester::Worker(worker), msg_id);
            }
            Next::Done(value) => self.complete(worker, Completion::Ok(value)),
            Next::Crash => self.complete(worker, Completion::Info { error: None }),
        }
    }

    fn continue_operation(&mut self, worker: usize, reply: Option<Value>) {
        let Worker { op: Some(op), session, .. } = &mut self.workers[worker] else { return };
        let reader = ReplyReader { workload: self.workload, compat: self.config.compat };

        let completion = match (reply, session) {
            (None, _) => reader.timed_out(op),
            (Some(reply), None) if self.config.layout.has_calls => Completion::of_call(reply),
            (Some(reply), None) => reader.complete(op, reply),
            (Some(reply), Some(session)) => match reader.read(op, reply, |body| session.reply(op, body)) {
                Ok(next) => return self.perform(worker, next),
                Err(completion) => {
                    self.maelstrom_would.extend(reader.end_in(&mut **session, op, &completion));
                    completion
                }
            },
        };
        self.complete(worker, completion);
    }

    fn complete(&mut self, worker: usize, completion: Completion) {
        let state = &mut self.workers[worker];
        let Some(op) = state.op.take() else { return };

        let kind = completion.kind();
        let process = state.process;
        let further = state.further(&op, kind);
        self.recorder().complete(process, &op, completion, further);

        // The operation may still take effect, so its process can't begin another.
        if kind == Kind::Info {
            self.workers[worker].process += self.workers.len() as u64;
            if self.config.has_maelstroms_habits()
                && !self.workload.has_reusable_clients()
                && let Some(client) = self.workers[worker].client.take()
            {
                self.network.close(client);
            }
        }
        if !self.plan_retry(worker) {
            self.main_phase.workers.free.insert(worker);
        }

        let operation = self.run.history.last().expect("it was recorded");
        self.main_phase.completed(operation);
        if let Phase::Final(phase) = &mut self.phase {
            phase.completed(worker, operation, self.now);
        }
    }
}
