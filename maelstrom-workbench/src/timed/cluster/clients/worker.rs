//! A worker of the load, and its operations from their invocation to their completion.

use std::{borrow::Cow, time::Duration};

use super::{CallWithOptions, RequestHeader, call_with_options::AttemptEnd};
use crate::{
    Value,
    base::{
        history::Kind,
        journal::{Cause, Trigger},
        keyed::KEY_OF_LOAD,
    },
    harness::{
        network::Address,
        operation::{Completion, ReplyReader},
        recorder::Further,
        schedule::Schedule,
        workload::{Next, Op, RequestBody, Session, Workload, new_session},
    },
    timed::{
        cluster::{
            recording::Recording,
            transport::{Outgoing, Transport},
        },
        config::ClusterOptions,
    },
};

/// A client that performs operations, one at a time. It always talks to the same node.
pub(crate) struct Worker<'w> {
    workload: &'w dyn Workload,
    pub(super) process: u64,
    pub(crate) client: Option<Address>,
    pub(crate) next_msg_id: u64,
    /// The current operation, and the index of its invocation in the history.
    op: Option<Op>,
    pub(crate) invocation: usize,
    session: Option<Box<dyn Session>>,
    /// The options of the current operation, if it is a load's call that has any.
    call: Option<CallWithOptions>,
}

/// What a worker does next in its operation.
pub(crate) enum NextMove {
    Request(RequestBody),
    Complete(Completion),
}

impl<'w> Worker<'w> {
    pub(super) fn new(process: u64, workload: &'w dyn Workload) -> Self {
        Self {
            workload,
            process,
            client: None,
            next_msg_id: 1,
            op: None,
            invocation: 0,
            session: None,
            call: None,
        }
    }

    /// Begins an attempt, and with it an operation of the history, unless it continues one.
    pub(crate) fn invoke(
        &mut self,
        op: Op,
        call: Option<CallWithOptions>,
        config: &ClusterOptions,
        transport: &mut Transport,
        recording: &mut Recording,
    ) -> NextMove {
        self.connect(config, transport, recording);
        self.call = call;

        if self.call.as_mut().is_some_and(|call| call.begin_attempt(recording.now)) {
            return NextMove::Request(self.request(&op, self.invocation));
        }

        let next = match &mut self.session {
            Some(session) => session.begin(&op).into(),
            None => NextMove::Request(self.request(&op, recording.run.history.len())),
        };

        let further = self.further(&op, Kind::Invoke);
        self.invocation = recording.recorder().invoke(self.process, &op, further);
        self.op = Some(op);
        next
    }

    /// Records an operation that has no reply, and prepares its message. The worker keeps its client, so that its next
    /// request arrives after the message.
    pub(crate) fn invoke_one_way(
        &mut self,
        op: &Op,
        config: &ClusterOptions,
        transport: &mut Transport,
        recording: &mut Recording,
    ) -> Outgoing {
        let client = self.connect(config, transport, recording);
        let node = self.node(&recording.run.schedule);

        let invocation = recording.recorder().one_way(self.process, op);
        self.retire_process(config);

        let body = self.workload.request(op);
        transport.prepare_request(
            client,
            node,
            body.fields(),
            None,
            Some(Cause::Operation(invocation).into()),
        )
    }

    /// Returns the header of the current operation's next request, with a new `msg_id`.
    pub(crate) fn next_header(&mut self, schedule: &Schedule) -> RequestHeader {
        let msg_id = self.next_msg_id;
        self.next_msg_id += 1;

        RequestHeader {
            client: self.client.expect("an operation has begun"),
            node: self.node(schedule),
            msg_id,
        }
    }

    /// Returns the type of a request of the current operation.
    pub(crate) fn request_type(&self, request: &RequestBody) -> Cow<'_, str> {
        match (&self.op, &self.session) {
            // An operation without a session is one request, so there is no need to parse it.
            (Some(op), None) => Cow::Borrowed(&op.f),
            _ => request.message_type().into(),
        }
    }

    /// Continues the current operation, if there is one, with the body of a reply or with `None` after a
    /// timeout.
    pub(crate) fn resume(
        &mut self,
        reply: Option<Value>,
        config: &ClusterOptions,
        recording: &mut Recording,
    ) -> Option<NextMove> {
        let op = self.op.as_ref()?;
        let reader = ReplyReader { workload: self.workload, compat: config.compat };

        let completion = match (reply, &mut self.session) {
            (None, _) => reader.timed_out(op),
            (Some(reply), None) if config.layout.has_calls => Completion::of_call(reply),
            (Some(reply), None) => reader.complete(op, reply),
            (Some(reply), Some(session)) => match reader.read(op, reply, |body| session.reply(op, body)) {
                Ok(next) => return Some(next.into()),
                Err(completion) => {
                    recording.note_differences(reader.end_in(&mut **session, op, &completion));
                    completion
                }
            },
        };
        Some(NextMove::Complete(completion))
    }

    /// Ends the current operation.
    pub(crate) fn complete(
        &mut self,
        completion: Completion,
        config: &ClusterOptions,
        transport: &mut Transport,
        recording: &mut Recording,
    ) {
        let op = self.op.take().expect("an operation has begun");

        let kind = completion.kind();
        let further = self.further(&op, kind);
        recording.recorder().complete(self.process, &op, completion, further);

        if kind == Kind::Info {
            self.retire_process(config);
            if config.rules().replaces_client_after_info
                && !self.workload.has_reusable_clients()
                && let Some(client) = self.client.take()
            {
                transport.network.close(client);
            }
        }
    }

    /// Ends an attempt of the current operation. `elapsed` is the time of the main phase.
    pub(super) fn end_attempt(
        &mut self,
        completion: Completion,
        elapsed: Duration,
        config: &ClusterOptions,
        recording: &Recording,
    ) -> AttemptEnd {
        let Some(mut call) = self.call.take() else {
            return AttemptEnd { completion: Some(completion), pause: None };
        };
        let end = call.end_attempt(completion, elapsed, config, recording);

        self.call = end.pause.is_some().then_some(call);
        end
    }

    /// Whether the worker has a call with options that is still in progress or awaits a retry.
    pub(crate) fn has_call(&self) -> bool {
        self.call.is_some()
    }

    pub(super) fn take_call(&mut self) -> Option<CallWithOptions> {
        self.call.take()
    }

    pub(crate) fn timeout(&self, config: &ClusterOptions) -> Duration {
        let usual = config.timeout_of(self.workload);
        self.call.as_ref().map_or(usual, |call| call.timeout(usual))
    }

    pub(super) fn node(&self, schedule: &Schedule) -> usize {
        schedule.node_of(self.process).expect("workers have nodes")
    }

    /// Returns the current operation as the reason for a message.
    pub(super) fn trigger(&self) -> Trigger {
        Cause::Operation(self.invocation).into()
    }

    /// Returns the function of the current operation.
    pub(super) fn function(&self) -> Option<&str> {
        self.op.as_ref().map(|op| &*op.f)
    }

    /// Returns the `msg_id` of the worker's last request, if `client` is the worker's client.
    pub(super) fn last_msg_id(&self, client: Address) -> Option<u64> {
        (self.client == Some(client)).then(|| self.next_msg_id - 1)
    }

    /// Builds the request of an operation. If the call needs an idempotency key, that is derived from the unique index of its
    /// invocation.
    fn request(&self, op: &Op, invocation: usize) -> RequestBody {
        let request = self.workload.request(op);
        let has_key = self.call.as_ref().is_some_and(CallWithOptions::has_key);

        if has_key { request.keyed(&format!("{KEY_OF_LOAD}{invocation}")) } else { request }
    }

    fn further(&self, op: &Op, kind: Kind) -> Further {
        self.session.as_ref().map_or_default(|session| session.further(op, kind))
    }

    /// Returns the worker's client, and opens a new one if it has none.
    fn connect(
        &mut self,
        config: &ClusterOptions,
        transport: &mut Transport,
        recording: &mut Recording,
    ) -> Address {
        let client = self.client.unwrap_or_else(|| {
            let client = transport.network.open_client();
            *self = Self {
                client: Some(client),
                session: new_session(self.workload, config.compat),
                ..Self::new(self.process, self.workload)
            };
            client
        });

        recording.record_sender(self.process, transport.network.name(client));
        client
    }

    /// Takes a new process, since one whose operation may still take effect can't begin another.
    fn retire_process(&mut self, config: &ClusterOptions) {
        self.process += config.concurrency as u64;
    }
}

impl From<Next> for NextMove {
    fn from(next: Next) -> Self {
        match next {
            Next::Request(body) => Self::Request(body),
            Next::Done(value) => Self::Complete(Completion::Ok(value)),
            Next::Crash => Self::Complete(Completion::Info { error: None }),
        }
    }
}
