//! The clients of a live cluster. They are reused, and only their first operations are recorded, so that nothing grows.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_check::__private::client_names;

use super::call::{Call, CallOutcome, Reply, recordable};
use crate::{
    base::{
        history::{Kind, NO_REPLY},
        journal::{Cause, Trigger},
    },
    harness::{
        network::{Address, InFlight},
        operation::Completion,
        recorder::Further,
        workload::Op,
    },
    timed::cluster::{
        recording::Recording,
        transport::{Outgoing, Transport},
    },
};

/// The limits of the history: its operations, and the size of their requests and replies in bytes.
const MAX_OPERATIONS: u64 = 10_000;
const MAX_BYTES: usize = 4 << 20;

/// Clients with one request each. A `T` tells the host who waits for that.
pub(crate) struct Callers<T> {
    /// The clients of each node that have no request.
    idle: BTreeMap<usize, Vec<Caller>>,
    /// By `msg_id`, which is also the order of their time-outs.
    pending: BTreeMap<u64, Pending<T>>,
    /// The requests that have ended, for the host to take.
    pub(crate) ended: Vec<(T, CallOutcome)>,
    pub(crate) next_msg_id: u64,
    /// The number of requests that were sent, and of those in the history.
    pub(crate) sent: u64,
    recorded: u64,
    recorded_bytes: usize,
}

struct Caller {
    address: Address,
    /// Its process in the history, unless it needs a new one.
    process: Option<u64>,
}

struct Pending<T> {
    node: usize,
    caller: Caller,
    /// The operation, if the request is in the history.
    op: Option<Op>,
    timeout_at: Duration,
    waiter: T,
}

impl<T> Callers<T> {
    pub(crate) fn new(next_msg_id: u64) -> Self {
        Self {
            idle: BTreeMap::new(),
            pending: BTreeMap::new(),
            ended: Vec::new(),
            next_msg_id,
            sent: 0,
            recorded: 0,
            recorded_bytes: 0,
        }
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.pending.values().next().map(|pending| pending.timeout_at)
    }

    /// Prepares the message of a call, unless its node is down.
    pub(crate) fn prepare(
        &mut self,
        call: &Call,
        waiter: T,
        timeout: Duration,
        transport: &mut Transport,
        recording: &mut Recording,
    ) -> Option<Outgoing> {
        let node = call.node;
        if !transport.is_connected(node) {
            self.ended.push((waiter, CallOutcome::NodeDown));
            return None;
        }

        let idle = self.idle.entry(node).or_default().pop();
        let mut caller = idle.unwrap_or_else(|| Caller { address: transport.open_client(), process: None });
        let name = transport.network().name(caller.address);
        let op = self.count(recording, call).then(|| call.op());
        let trigger = op.as_ref().map(|op| caller.invoke(recording, name, call, op));

        let msg_id = (!call.is_one_way).then_some(self.next_msg_id);
        let message = transport.prepare_request(caller.address, node, &call.members, msg_id, trigger);

        if call.is_one_way {
            self.idle.entry(node).or_default().push(caller);
            self.ended.push((waiter, CallOutcome::Sent));
        } else {
            let timeout_at = recording.now() + timeout;
            self.pending.insert(self.next_msg_id, Pending { node, caller, op, timeout_at, waiter });
            self.next_msg_id += 1;
        }
        Some(message)
    }

    /// Ends the requests that have got their replies, or have timed out.
    pub(crate) fn advance(&mut self, recording: &mut Recording, replies: Vec<InFlight>) {
        for message in replies {
            if let Ok(reply) = serde_json::from_str::<Reply<'_>>(&message.line)
                && let Some(msg_id) = reply.in_reply_to()
                && self.pending.get(&msg_id).is_some_and(|pending| pending.caller.address == message.dest)
            {
                self.end(recording, msg_id, reply.outcome());
            }
        }

        while let Some((&msg_id, first)) = self.pending.first_key_value()
            && first.timeout_at <= recording.now()
        {
            self.end(recording, msg_id, CallOutcome::TimedOut);
        }
    }

    /// Ends the requests to a node whose process has ended.
    pub(crate) fn abandon(&mut self, recording: &mut Recording, node: usize) {
        while let Some((&msg_id, _)) = self.pending.iter().find(|(_, pending)| pending.node == node) {
            self.end(recording, msg_id, CallOutcome::NodeEnded);
        }
    }

    /// Counts a request. Returns whether the history has room for it.
    fn count(&mut self, recording: &mut Recording, call: &Call) -> bool {
        let has_room = self.recorded < MAX_OPERATIONS && self.recorded_bytes < MAX_BYTES;

        if has_room {
            self.recorded += 1;
            self.recorded_bytes += call.members.len();
        } else if self.sent == self.recorded {
            recording.remark(format!(
                "the recording is cut: the history has only the first {} requests",
                self.recorded
            ));
        }
        self.sent += 1;
        has_room
    }

    fn end(&mut self, recording: &mut Recording, msg_id: u64, outcome: CallOutcome) {
        let Some(Pending { node, mut caller, op, waiter, .. }) = self.pending.remove(&msg_id) else { return };

        if let (Some(op), Some(process)) = (op, caller.process) {
            let completion = self.completion(&outcome);
            // The operation may still take effect, so its process can't begin another.
            caller.process.take_if(|_| completion.kind() == Kind::Info);
            recording.recorder().complete(process, &op, completion, Further::new());
        }

        self.idle.entry(node).or_default().push(caller);
        self.ended.push((waiter, outcome));
    }

    fn completion(&mut self, outcome: &CallOutcome) -> Completion {
        let unknown = |why: &str| Completion::Info { error: Some(why.into()) };
        let CallOutcome::Reply { body, .. } = outcome else { return unknown(NO_REPLY) };

        // Requests that were pending when the history became full may take as much again.
        self.recorded_bytes += body.len();
        let body = (self.recorded_bytes <= 2 * MAX_BYTES).then(|| recordable(body)).flatten();
        body.map_or_else(|| unknown("unrecorded-reply"), Completion::of_call)
    }
}

impl Caller {
    /// Records the beginning of an operation.
    fn invoke(&mut self, recording: &mut Recording, name: &str, call: &Call, op: &Op) -> Trigger {
        // The number of a process tells its node.
        let run = recording.run();
        let unused = client_names(&run.history).len() * run.schedule.concurrency + call.node;
        let process = self.process.take().unwrap_or(unused as u64);
        recording.recorder().name_client(process, name);

        let invocation = if call.is_one_way {
            recording.recorder().one_way(process, op)
        } else {
            self.process = Some(process);
            recording.recorder().invoke(process, op, Further::new())
        };
        Cause::Operation(invocation).into()
    }
}
