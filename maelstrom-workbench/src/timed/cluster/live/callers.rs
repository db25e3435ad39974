//! The clients of a live cluster. They are reused, and only their first operations are recorded, so that nothing grows.

use std::{collections::BTreeMap, mem, time::Duration};

use maelstrom_check::__private::{client_names, name_client};

use super::call::{Call, CallOutcome, Reply, recordable};
use crate::{
    base::{
        history::{Kind, NO_REPLY},
        journal::{Cause, Trigger},
    },
    harness::{network::Address, operation::Completion, recorder::Further, workload::Op},
    timed::cluster::Cluster,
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
    /// It is there if the request is in the history.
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

    pub(crate) fn send(&mut self, cluster: &mut Cluster<'_>, call: &Call, waiter: T) {
        let node = call.node;
        if cluster.is_down(node) {
            return self.ended.push((waiter, CallOutcome::NodeDown));
        }

        let idle = self.idle.entry(node).or_default().pop();
        let mut caller =
            idle.unwrap_or_else(|| Caller { address: cluster.network.open_client(), process: None });
        let op = self.count(cluster, call).then(|| call.op());
        let trigger = op.as_ref().map(|op| caller.invoke(cluster, call, op));

        let (src, dest) = (cluster.network.name(caller.address), &cluster.nodes.quoted_names[node]);
        let id = if call.is_one_way { String::new() } else { format!(r#","msg_id":{}"#, self.next_msg_id) };
        let line = format!(r#"{{"src":"{src}","dest":{dest},"body":{{{}{id}}}}}"#, call.members);
        cluster.send_line(caller.address, Address(node), &line, trigger);

        if call.is_one_way {
            self.idle.entry(node).or_default().push(caller);
            self.ended.push((waiter, CallOutcome::Sent));
        } else {
            let timeout_at = cluster.now + cluster.config.timeout_of(cluster.workload);
            self.pending.insert(self.next_msg_id, Pending { node, caller, op, timeout_at, waiter });
            self.next_msg_id += 1;
        }
    }

    /// Ends the requests that have got their replies, or have timed out.
    pub(crate) fn advance(&mut self, cluster: &mut Cluster<'_>) {
        let replies = cluster.outbox.as_mut().map(|outbox| mem::take(&mut outbox.replies));

        for message in replies.unwrap_or_default() {
            if let Ok(reply) = serde_json::from_str::<Reply<'_>>(&message.line)
                && let Some(msg_id) = reply.in_reply_to()
                && self.pending.get(&msg_id).is_some_and(|pending| pending.caller.address == message.dest)
            {
                self.end(cluster, msg_id, reply.outcome());
            }
        }

        while let Some((&msg_id, first)) = self.pending.first_key_value()
            && first.timeout_at <= cluster.now
        {
            self.end(cluster, msg_id, CallOutcome::TimedOut);
        }
    }

    /// Ends the requests to a node whose process has ended.
    pub(crate) fn abandon(&mut self, cluster: &mut Cluster<'_>, node: usize) {
        while let Some((&msg_id, _)) = self.pending.iter().find(|(_, pending)| pending.node == node) {
            self.end(cluster, msg_id, CallOutcome::NodeEnded);
        }
    }

    /// Counts a request. Returns whether the history has room for it.
    fn count(&mut self, cluster: &mut Cluster<'_>, call: &Call) -> bool {
        let has_room = self.recorded < MAX_OPERATIONS && self.recorded_bytes < MAX_BYTES;

        if has_room {
            self.recorded += 1;
            self.recorded_bytes += call.members.len();
        } else if self.sent == self.recorded {
            cluster.warn(format!(
                "the recording is cut: the history has only the first {} requests",
                self.recorded
            ));
        }
        self.sent += 1;
        has_room
    }

    fn end(&mut self, cluster: &mut Cluster<'_>, msg_id: u64, outcome: CallOutcome) {
        let Some(Pending { node, mut caller, op, waiter, .. }) = self.pending.remove(&msg_id) else { return };

        if let (Some(op), Some(process)) = (op, caller.process) {
            let completion = self.completion(&outcome);
            // The operation may still take effect, so its process can't begin another.
            caller.process.take_if(|_| completion.kind() == Kind::Info);
            cluster.recorder().complete(process, &op, completion, Further::new());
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
    fn invoke(&mut self, cluster: &mut Cluster<'_>, call: &Call, op: &Op) -> Trigger {
        // The number of a process tells its node.
        let unused = client_names(&cluster.run.history).len() * cluster.config.concurrency + call.node;
        let process = self.process.take().unwrap_or(unused as u64);
        name_client(&mut cluster.run.history, process, cluster.network.name(self.address));

        let invocation = if call.is_one_way {
            cluster.recorder().one_way(process, op)
        } else {
            self.process = Some(process);
            cluster.recorder().invoke(process, op, Further::new())
        };
        Cause::Operation(invocation).into()
    }
}
