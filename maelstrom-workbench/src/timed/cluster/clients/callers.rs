//! The clients of a live cluster. They are reused, and only their first operations are recorded, so that nothing grows.

use std::{collections::BTreeMap, mem, ops::RangeInclusive, sync::mpsc::SyncSender, time::Duration};

use maelstrom::driver_api::http::Answer;
use maelstrom_check::__private::client_names;

use super::{
    Receipt, RequestHeader,
    call::{Call, CallOutcome, Reply, recordable},
};
use crate::{
    base::{
        history::{Kind, NO_REPLY},
        journal::Cause,
        keyed::KeyedCall,
    },
    harness::{
        attempts::KeyedOperations,
        network::{Address, InFlight},
        operation::Completion,
        recorder::Further,
        reply::body_of,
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

/// Where the backend sends the outcome of a call.
pub(crate) type Waiter = SyncSender<CallOutcome>;

/// The clients of a live cluster. Each has at most one pending request.
pub(crate) struct Callers {
    /// The clients of each node that have no request.
    idle: BTreeMap<usize, Vec<Caller>>,
    /// The pending requests by `msg_id`, which is also the order of their timeouts.
    pending: BTreeMap<u64, Pending>,
    /// The operations with an idempotency key that are recorded in the history.
    keyed: KeyedOperations,
    /// The requests that have ended, for the backend to take.
    ended: Vec<(Waiter, CallOutcome)>,
    ids: BTreeMap<Address, RequestIds>,
    /// The first `msg_id` of this run. Lower ids belong to earlier runs with the same data.
    first_msg_id: u64,
    pub(crate) next_msg_id: u64,
    timeout: Duration,
    /// The number of requests that were sent, and the number that were recorded in the history. Retries of recorded requests do
    /// not count.
    pub(crate) sent: u64,
    recorded: u64,
    recorded_bytes: usize,
}

struct Caller {
    address: Address,
    /// The caller's process in the history, unless it needs a new one.
    process: Option<u64>,
}

/// The ids of one client's requests.
#[derive(Default)]
struct RequestIds {
    last: u64,
    /// The range of ids from the first request that got no reply to the last such request. A set of ids would grow without bound.
    abandoned: Option<RangeInclusive<u64>>,
}

struct Pending {
    node: usize,
    caller: Caller,
    /// The operation, if the request has begun one in the history.
    op: Option<Op>,
    /// The identity of the call, if it has an idempotency key and its operation is in the history.
    keyed: Option<KeyedCall>,
    sent_at: Duration,
    waiter: Waiter,
}

impl Callers {
    pub(crate) fn new(first_msg_id: u64, timeout: Duration) -> Self {
        Self {
            idle: BTreeMap::new(),
            pending: BTreeMap::new(),
            keyed: KeyedOperations::default(),
            ended: Vec::new(),
            ids: BTreeMap::new(),
            first_msg_id,
            next_msg_id: first_msg_id,
            timeout,
            sent: 0,
            recorded: 0,
            recorded_bytes: 0,
        }
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.pending.values().next().map(|pending| pending.sent_at + self.timeout)
    }

    pub(super) fn last_msg_id(&self, client: Address) -> Option<u64> {
        self.ids.get(&client).map(|ids| ids.last)
    }

    pub(super) fn is_waiting(&self, client: Address) -> bool {
        self.last_msg_id(client).is_some_and(|msg_id| self.pending.contains_key(&msg_id))
    }

    pub(super) fn take_keyed(&mut self) -> KeyedOperations {
        mem::take(&mut self.keyed)
    }

    pub(crate) fn take_ended(&mut self) -> Vec<(Waiter, CallOutcome)> {
        mem::take(&mut self.ended)
    }

    /// Prepares the message of a call, unless its node is down.
    pub(crate) fn prepare(
        &mut self,
        call: &Call,
        waiter: Waiter,
        transport: &mut Transport,
        recording: &mut Recording,
    ) -> Option<Outgoing> {
        let node = call.node;
        if !transport.is_connected(node) {
            self.ended.push((waiter, CallOutcome::NodeDown));
            return None;
        }

        let idle = self.idle.entry(node).or_default().pop();
        let mut caller =
            idle.unwrap_or_else(|| Caller { address: transport.network.open_client(), process: None });
        let name = transport.network.name(caller.address);

        let keyed = call.keyed();
        let earlier = keyed.as_ref().and_then(|keyed| self.keyed.join(keyed));
        let op = (earlier.is_none() && self.count(recording, call)).then(|| call.op());
        let own = op.as_ref().map(|op| caller.invoke(recording, name, call, op));
        if let (Some(keyed), Some(process), Some(invocation)) = (&keyed, caller.process, own) {
            self.keyed.begin(keyed.clone(), process, invocation);
        }

        let trigger = earlier.or(own).map(|invocation| Cause::Operation(invocation).into());
        let keyed = keyed.filter(|_| trigger.is_some());

        let msg_id = (!call.is_one_way).then_some(self.next_msg_id);
        let message = transport.prepare_request(caller.address, node, &call.members, msg_id, trigger);

        if call.is_one_way {
            self.idle.entry(node).or_default().push(caller);
            self.ended.push((waiter, CallOutcome::Sent));
        } else {
            let sent_at = recording.now;
            self.ids.entry(caller.address).or_default().last = self.next_msg_id;
            self.pending.insert(self.next_msg_id, Pending { node, caller, op, keyed, sent_at, waiter });
            self.next_msg_id += 1;
        }
        Some(message)
    }

    /// Ends the request that a message answers, if there is one.
    pub(super) fn receive(&mut self, message: &InFlight, recording: &mut Recording) -> Receipt {
        let stray = || Receipt::Stray(body_of(&message.line));
        let Ok(reply) = serde_json::from_str::<Reply<'_>>(&message.line) else { return stray() };
        let Some(msg_id) = reply.in_reply_to() else { return stray() };

        let is_awaited =
            self.pending.get(&msg_id).is_some_and(|pending| pending.caller.address == message.dest);
        if !is_awaited {
            return if self.may_be_late(message.dest, msg_id) { Receipt::ForHost } else { stray() };
        }

        let outcome = reply.outcome();
        let error = match outcome {
            CallOutcome::Reply(Answer { code: Some(_), .. }) => body_of(&message.line),
            _ => None,
        };
        self.end(recording, msg_id, outcome);
        error.map_or(Receipt::ForHost, Receipt::ErrorForCaller)
    }

    /// Returns a request whose time is up, and when it was sent.
    pub(crate) fn overdue(&self, now: Duration) -> Option<(RequestHeader, Duration)> {
        let (&msg_id, first) = self.pending.first_key_value()?;
        let header = RequestHeader { client: first.caller.address, node: first.node, msg_id };

        (first.sent_at + self.timeout <= now).then_some((header, first.sent_at))
    }

    /// Ends a request without a reply.
    pub(crate) fn give_up(&mut self, recording: &mut Recording, msg_id: u64, outcome: CallOutcome) {
        let Some(pending) = self.pending.get(&msg_id) else { return };

        let ids = self.ids.entry(pending.caller.address).or_default();
        let first = ids.abandoned.as_ref().map_or(msg_id, |earlier| *earlier.start());
        ids.abandoned = Some(first..=msg_id);

        self.end(recording, msg_id, outcome);
    }

    /// Ends the requests to a node whose process has ended.
    pub(crate) fn abandon(&mut self, recording: &mut Recording, node: usize) {
        while let Some((&msg_id, _)) = self.pending.iter().find(|(_, pending)| pending.node == node) {
            self.give_up(recording, msg_id, CallOutcome::NodeEnded);
        }
    }

    fn may_be_late(&self, client: Address, msg_id: u64) -> bool {
        let abandoned = self.ids.get(&client).and_then(|ids| ids.abandoned.as_ref());
        (1..self.first_msg_id).contains(&msg_id) || abandoned.is_some_and(|ids| ids.contains(&msg_id))
    }

    /// Counts a request. Returns whether the history has capacity left for it.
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
        let Some(Pending { node, mut caller, op, keyed, waiter, .. }) = self.pending.remove(&msg_id) else {
            return;
        };

        if let Some(keyed) = keyed {
            let completion = self.completion(&outcome);
            let freed = self.keyed.end_attempt(&keyed, completion, recording.recorder());
            // An operation that stays open keeps the process of its first attempt.
            caller.process.take_if(|_| op.is_some() && freed.is_none());
        } else if let (Some(op), Some(process)) = (op, caller.process) {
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
        let CallOutcome::Reply(Answer { json: body, .. }) = outcome else { return unknown(NO_REPLY) };

        // Requests that were pending when the history became full may take as much again.
        self.recorded_bytes += body.len();
        let body = (self.recorded_bytes <= 2 * MAX_BYTES).then(|| recordable(body)).flatten();
        body.map_or_else(|| unknown("unrecorded-reply"), Completion::of_call)
    }
}

impl Caller {
    /// Records the beginning of an operation, and returns its index.
    fn invoke(&mut self, recording: &mut Recording, name: &str, call: &Call, op: &Op) -> usize {
        // The number of a process tells its node.
        let run = &recording.run;
        let unused = client_names(&run.history).len() * run.schedule.concurrency + call.node;
        let process = self.process.take().unwrap_or(unused as u64);
        recording.recorder().name_client(process, name);

        if call.is_one_way {
            recording.recorder().one_way(process, op)
        } else {
            self.process = Some(process);
            recording.recorder().invoke(process, op, Further::new())
        }
    }
}
