//! The life cycle of a client's request, up to its reply or timeout, in a handshake, an operation or a
//! scenario.

use std::sync::Arc;

use super::{
    Cluster,
    clients::{CallWithOptions, NextMove, Pending, Receipt, RequestHeader, Requester},
    phases::Phase,
    transport::MAX_KEPT_BYTES,
};
use crate::{
    Value,
    harness::{
        derived::{DerivedCalls, DerivedLoad},
        detectors::unserved::Request,
        handshake::{HandshakeError, INIT_MSG_ID, Stage, init_request_of},
        network::{Address, InFlight},
        operation::Completion,
        workload::{Op, RequestBody, Sending},
    },
};

impl Cluster<'_> {
    /// Sends a request, and starts its timeout.
    pub(super) fn send_request(&mut self, requester: Requester, header: RequestHeader, body: &RequestBody) {
        let message =
            self.clients.request(self.now(), requester, header, body, &self.config, &mut self.transport);
        self.send(message);
    }

    pub(super) fn handle_reply(&mut self, message: &InFlight) {
        if self.take_reply_to_repetition(message.src.0, message.dest, &message.line) {
            return;
        }

        let network = &self.transport.network;
        let reply = self.client_message(message.src.0, message.dest, &message.line);

        match self.clients.receive(message, network, &mut self.recording) {
            Receipt::ForHost => {}
            Receipt::ErrorForCaller(body) => self.mistakes.check_error_code(reply, &body),
            Receipt::Reply(request, body) => {
                self.mistakes.check_error_code(reply, &body);
                self.count_reply(message);
                self.warn_of_late_handshake(request);
                self.complete_request(message.dest, request.requester, Some(body));
            }
            Receipt::Stray(body) => {
                self.mistakes.check_stray(reply, body.as_ref(), network, self.clients.state_of(reply.client));
            }
        }
    }

    /// Counts the size of a reply, and ends the main phase early if the history has become too large.
    fn count_reply(&mut self, message: &InFlight) {
        let is_within_limit = self.transport.volume.add_reply(message.line.len());
        if is_within_limit || !self.phases.is_main() {
            return;
        }

        let elapsed = self.main_elapsed();
        self.main_phase.end(elapsed);
        self.phases.begin_draining(&self.main_phase, &self.config, &mut self.recording);
        self.recording.remark(format!(
            "the load ended after {:.1} s, since the replies had reached the limit of {} MiB",
            elapsed.as_secs_f64(),
            MAX_KEPT_BYTES >> 20
        ));
    }

    /// Handles the retries that are due, and the requests that have timed out. Returns whether there were any.
    pub(super) fn handle_timeouts(&mut self) -> bool {
        let mut any = false;

        while let Some((worker, call)) = self.clients.take_due_retry(self.now()) {
            self.attempt(worker, call.op().clone(), Some(call));
            any = true;
        }
        while let Some(request) = self.clients.requests.remove_timed_out(self.now()) {
            self.handle_timeout(request);
            any = true;
        }
        any
    }

    fn handle_timeout(&mut self, request: Pending) {
        if matches!(request.requester, Requester::Handshake(_, Stage::Init))
            && self.faults.may_delay_init()
            && let Some(timeout_at) = self.phases.extended_init_timeout(self.now(), &self.config)
        {
            let sent = timeout_at.saturating_sub(Stage::Init.timeout());
            return self.clients.requests.insert(Pending { sent, timeout_at, ..request });
        }

        self.name_endless_start(request);
        self.explain_timeout(request);
        self.complete_request(request.client, request.requester, None);
    }

    /// Looks for a message that was meant as the reply to a request that has timed out.
    fn explain_timeout(&mut self, Pending { client, msg_id, requester, sent, .. }: Pending) {
        self.mistakes.replies.abandon(client, msg_id);

        let (node, f) = self.clients.node_and_function(requester, &self.run().schedule);
        let header = RequestHeader { client, node, msg_id };

        if let Some(mistake) =
            self.mistakes.replies.explain_timeout(header, sent, f, self.network(), !self.faults.is_empty())
        {
            self.mistake(mistake);
        }
    }

    /// Passes on the body of a reply, or `None` after a timeout.
    fn complete_request(&mut self, client: Address, requester: Requester, reply: Option<Value>) {
        match requester {
            Requester::Handshake(node, Stage::Init) => {
                self.transport.network.close(client);
                self.handle_init_reply(node, reply);
            }
            Requester::Handshake(node, stage) => self.handle_set_up_reply(node, stage, reply),
            Requester::Worker(worker) => {
                let client = &self.clients.workers[worker];
                self.unserved.ended(worker, reply.as_ref(), |body| client.request_type(body));
                self.continue_operation(worker, reply);
            }
        }
    }

    /// Sends a node its `init`, from a new client.
    pub(super) fn send_init(&mut self, node: usize) {
        let header =
            RequestHeader { client: self.transport.network.open_client(), node, msg_id: INIT_MSG_ID };
        let body = init_request_of(node, &self.config.nodes, self.roster());
        self.send_request(Requester::Handshake(node, Stage::Init), header, &body);
    }

    fn handle_init_reply(&mut self, node: usize, reply: Option<Value>) {
        let is_restart = !matches!(self.phases.current, Phase::Handshake);

        match Stage::Init.check(&self.config.nodes[node], reply) {
            // The other nodes can go on without it.
            Err(error) if is_restart && (error.is_timeout() || self.clients.is_live()) => {
                self.recording.node_failure(node, (&error).into(), error.to_string());
            }
            Err(error) => self.fail_handshake(node, &error),
            Ok(()) => {
                self.nodes.up.insert(node);
                if self.config.silent_within.is_some() {
                    // The node is not to blame for the time in which its messages can't leave yet.
                    let until = self.nodes.begin_startup_delay(node, self.now());
                    self.phases.disturb_until(until);
                }
                if is_restart {
                    self.note_if_all_are_up();
                }
                if self.clients.allows_slow_starts && self.is_recovering() {
                    // A slow restart must not use up the time in which the node has to catch up.
                    self.phases.current = Phase::Recovering { since: self.now() };
                }
            }
        }
    }

    fn handle_set_up_reply(&mut self, node: usize, stage: Stage, reply: Option<Value>) {
        match stage.check(&self.config.nodes[node], reply) {
            Ok(()) => self.phases.count_set_up_reply(),
            Err(error) => self.fail_handshake(node, &error),
        }
    }

    fn fail_handshake(&mut self, node: usize, error: &HandshakeError) {
        // Other nodes can time out in the same instant.
        if self.is_done() {
            return;
        }

        if error.is_timeout() {
            self.mistakes.timed_out_in_handshake = Some(node);
        }
        self.recording.node_failure(node, error.into(), error.to_string());
        self.abort();
    }

    pub(super) fn invoke(&mut self, worker: usize, mut op: Op) {
        self.clients.replies.resolve(worker, &mut op);

        match Sending::detach(&mut op) {
            None => self.attempt(worker, op, None),
            Some(Sending::OneWay) => self.send_one_way(worker, &op),
            Some(Sending::Call(call_options)) => {
                let call = CallWithOptions::new(op.clone(), call_options);
                self.attempt(worker, op, Some(call));
            }
        }
    }

    /// Sends a message that has no reply, so its worker stays free.
    fn send_one_way(&mut self, worker: usize, op: &Op) {
        let client = &mut self.clients.workers[worker];
        let message = client.invoke_one_way(op, &self.config, &mut self.transport, &mut self.recording);
        self.send(message);
    }

    /// Begins an operation of the history, or continues one that has a key.
    fn attempt(&mut self, worker: usize, op: Op, call: Option<CallWithOptions>) {
        self.main_phase.occupy(worker);

        let next = self.clients.workers[worker].invoke(
            op,
            call,
            &self.config,
            &mut self.transport,
            &mut self.recording,
        );
        self.perform(worker, next);
    }

    fn continue_operation(&mut self, worker: usize, reply: Option<Value>) {
        if let Some(next) = self.clients.workers[worker].resume(reply, &self.config, &mut self.recording) {
            self.perform(worker, next);
        }
    }

    fn perform(&mut self, worker: usize, next: NextMove) {
        match next {
            NextMove::Request(body) => {
                let client = &mut self.clients.workers[worker];
                let header = client.next_header(&self.recording.run.schedule);

                // After a fault, silence proves nothing.
                if self.faults.is_empty() {
                    self.mistakes.note_request(
                        self.recording.now,
                        header,
                        client.request_type(&body).into_owned(),
                    );
                }
                let (timeout, invocation) = (client.timeout(&self.config), client.invocation);
                self.send_request(Requester::Worker(worker), header, &body);
                self.unserved.requested(Request { body, worker, node: header.node, timeout, invocation });
            }
            NextMove::Complete(completion) => {
                let elapsed = self.main_elapsed();
                let ended =
                    self.clients.end_attempt(worker, completion, elapsed, &self.config, &self.recording);

                if let Some(completion) = ended {
                    self.complete_operation(worker, completion);
                }
            }
        }
    }

    fn complete_operation(&mut self, worker: usize, completion: Completion) {
        if let Completion::Ok(reply) = &completion {
            // A link that was just drawn has its value with it.
            if self.config.schedule.is_some() {
                self.clients.replies.add(worker, reply);
            } else if let Some(derived) = &mut self.main_phase.derived {
                derived.succeeded(worker, reply);
            }
        }

        let client = &mut self.clients.workers[worker];
        client.complete(completion, &self.config, &mut self.transport, &mut self.recording);

        if !client.has_call() {
            self.main_phase.release(worker);
        }

        let operation = self.recording.run.history.last().expect("it was recorded");
        self.main_phase.completed(operation);
        self.phases.completed(worker, operation, self.now());
    }

    /// Lets the workers make the calls of a derived load.
    pub(crate) fn derive_calls(&mut self, load: Arc<DerivedLoad>) {
        self.main_phase.derived = Some(Box::new(DerivedCalls::new(load)));
    }

    /// Gives each of the given number of scripts a client. Returns their names, if the run has a scenario or
    /// a setup.
    pub(crate) fn connect_scenarios(&mut self, count: usize) -> Option<Vec<Arc<str>>> {
        Some(self.clients.scenario.as_mut()?.connect(count, &self.config, &mut self.transport))
    }

    /// Sends a message of a scenario to a node. It is recorded as an operation, unless the scenario runs beside a workload.
    pub(crate) fn send_scenario_message(&mut self, client: usize, dest: &str, line: &str) {
        let scenario = self.clients.scenario.as_mut().expect("there is a scenario");
        let prepared =
            scenario.prepare(client, dest, line, &self.config, &mut self.transport, &mut self.recording);

        if let Some((header, kind)) = prepared.request {
            self.mistakes.note_request(self.now(), header, kind);
        }
        self.send(prepared.message);
    }

    /// Records a timeout for each call whose scenario no longer `waits` for the reply to its `msg_id`.
    pub(crate) fn time_out_calls(&mut self, waits: impl Fn(usize, u64) -> bool) {
        if let Some(scenario) = &mut self.clients.scenario {
            scenario.time_out_calls(waits, &mut self.recording);
        }
    }

    /// Removes the messages that have arrived for scenarios, each with its scenario.
    pub(crate) fn take_scenario_replies(&mut self) -> Vec<(usize, Arc<str>)> {
        let Some(scenario) = &mut self.clients.scenario else { return Vec::new() };
        scenario.take_replies()
    }
}
