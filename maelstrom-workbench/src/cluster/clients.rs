//! Clients: their requests and replies, and the operations of workers.

use std::{collections::BTreeMap, time::Duration};

use serde::Deserialize;

use super::{Cluster, error_of, messages::line_with_id, phases::Phase, state::Requester, type_of};
use crate::{
    Value,
    history::{Kind, MALFORMED_REPLY, NO_REPLY, Operation, Process},
    journal::{Cause, Trigger},
    network::{Address, InFlight},
    workload::{Next, Op, Session},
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
}

impl Worker {
    pub(super) fn new(process: u64) -> Self {
        Self { process, client: None, next_msg_id: 1, op: None, invocation: 0, session: None }
    }
}

/// The parts of a message that clients and services read.
#[derive(Default, Deserialize)]
pub(super) struct Received {
    #[serde(default)]
    pub(super) body: Value,
}

impl Cluster<'_> {
    /// Sends a request. `fields` are those of its body, without braces and `msg_id`.
    pub(super) fn send_request(
        &mut self,
        client: Address,
        node: usize,
        fields: &str,
        requester: Requester,
        msg_id: u64,
        timeout: Duration,
    ) {
        self.requests.insert(client, msg_id, requester, self.now + timeout);
        let cause = match requester {
            Requester::Worker(worker) => Some(Cause::Operation(self.workers[worker].invocation)),
            Requester::Init(_) | Requester::SetUp(_) => None,
        };
        let (src, dest) = (self.network.name(client), &self.nodes.quoted_names[node]);
        let fields = format_args!(r#""src":"{src}","dest":{dest},"body":{{{fields},"msg_id":{msg_id}}}}}"#);
        let line = line_with_id(&mut self.line_buffer, self.network.next_id, fields);
        self.send(client, Address(node), line, cause.map(Trigger::from));
    }

    pub(super) fn handle_reply(&mut self, message: &InFlight) {
        if self.handle_scenario_reply(message) {
            return;
        }
        let client = message.dest;
        let Some((msg_id, requester)) = self.requests.by_client.get(&client).copied() else { return };
        let Ok(Received { body }) = serde_json::from_str(&message.line) else { return };
        if body.get("in_reply_to") == Some(&msg_id.into()) {
            self.requests.by_client.remove(&client);
            self.complete_request(client, requester, Some(body));
        }
    }

    /// Handles the requests that have timed out. Returns whether there were any.
    pub(super) fn handle_timeouts(&mut self) -> bool {
        let mut any = false;
        while let Some((client, requester)) = self.requests.remove_timed_out(self.now) {
            any = true;
            self.complete_request(client, requester, None);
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
            Requester::SetUp(node) => self.handle_set_up_reply(node, reply),
            Requester::Worker(worker) => self.continue_operation(worker, reply),
        }
    }

    pub(super) fn invoke(&mut self, worker: usize, op: Op) {
        self.main_phase.workers.free.remove(&worker);
        if self.workers[worker].client.is_none() {
            let (client, session) = (Some(self.network.open_client()), self.workload.session());
            self.workers[worker] = Worker { client, session, ..Worker::new(self.workers[worker].process) };
        }
        let state = &mut self.workers[worker];
        state.invocation = self.run.history.len();
        let next = match &mut state.session {
            Some(session) => session.begin(&op),
            None => Next::Request(self.workload.request(&op)),
        };
        self.record_of_worker(worker, Kind::Invoke, &op, op.value.clone(), None);
        self.workers[worker].op = Some(op);
        self.perform(worker, next);
    }

    fn perform(&mut self, worker: usize, next: Next) {
        match next {
            Next::Request(body) => {
                let state = &mut self.workers[worker];
                let (client, msg_id) = (state.client.expect("an operation has begun"), state.next_msg_id);
                state.next_msg_id += 1;
                let node = self.run.schedule.node_of(state.process).expect("workers have nodes");
                let timeout = self.workload.timeout(&self.options.latency);
                self.send_request(client, node, body.fields(), Requester::Worker(worker), msg_id, timeout);
            }
            Next::Done(value) => self.complete(worker, Kind::Ok, Some(value), None),
            Next::Crash => self.complete(worker, Kind::Info, None, None),
        }
    }

    fn continue_operation(&mut self, worker: usize, reply: Option<Value>) {
        let Worker { op: Some(op), session, .. } = &mut self.workers[worker] else { return };
        let has_definite_errors = self.workload.has_definite_errors();
        let is_failure = has_definite_errors && self.workload.is_idempotent(&op.f);
        let indefinite = if is_failure { Kind::Fail } else { Kind::Info };
        let (kind, error) = match reply {
            None => (indefinite, NO_REPLY.into()),
            Some(body) if type_of(&body) == Some("error") => {
                let (code, error) = error_of(&body);
                // In some workloads Maelstrom treats definite errors as indefinite ones.
                let is_definite = code.is_definite() && (has_definite_errors || !self.options.compat);
                (if is_definite { Kind::Fail } else { indefinite }, error)
            }
            Some(body) => {
                let next = match session {
                    Some(session) => session.reply(op, &body),
                    None => self.workload.response(op, &body).map(Next::Done),
                };
                match next {
                    Ok(next) => return self.perform(worker, next),
                    Err(reason) => {
                        (Kind::Info, Value::List(vec![MALFORMED_REPLY.into(), reason.into(), body]))
                    }
                }
            }
        };
        self.complete(worker, kind, None, Some(error));
    }

    /// Completes a worker's operation. Without a value, it has that of its invocation.
    fn complete(&mut self, worker: usize, kind: Kind, value: Option<Value>, error: Option<Value>) {
        let Some(op) = self.workers[worker].op.take() else { return };
        self.record_of_worker(worker, kind, &op, value.unwrap_or_else(|| op.value.clone()), error);
        if kind == Kind::Info {
            self.workers[worker].process += self.workers.len() as u64;
            if !self.workload.has_reusable_clients()
                && let Some(client) = self.workers[worker].client.take()
            {
                self.network.close(client);
            }
        }
        self.main_phase.workers.free.insert(worker);
        let operation = self.run.history.operations().last().expect("it was recorded");
        self.main_phase.completed(operation);
        if let Phase::Final(phase) = &mut self.phase {
            phase.completed(worker, operation, self.now);
        }
    }

    fn record_of_worker(&mut self, worker: usize, kind: Kind, op: &Op, value: Value, error: Option<Value>) {
        let Worker { process, session, .. } = &self.workers[worker];
        let further = session.as_ref().map(|session| session.further(op, kind)).unwrap_or_default();
        self.record(Process::Client(*process), kind, op, value, error, further);
    }

    pub(super) fn record(
        &mut self,
        process: Process,
        kind: Kind,
        op: &Op,
        value: Value,
        error: Option<Value>,
        further: BTreeMap<String, Value>,
    ) {
        let time = self.history_time();
        let mut operation = Operation::new(self.run.history.len(), time, process, kind, &*op.f, value);
        (operation.is_final, operation.error, operation.further) = (op.is_final, error, further);
        if let Some(observer) = &self.options.observer {
            observer.operation(&operation);
        }
        self.run.history.push(operation).expect("a process performs one operation at a time");
    }
}
