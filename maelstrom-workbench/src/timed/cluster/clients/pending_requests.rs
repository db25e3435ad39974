//! Requests of clients that have not been answered yet.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BinaryHeap},
    time::Duration,
};

use crate::harness::{handshake::Stage, network::Address};

/// What a request was sent for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Requester {
    /// The handshake of this node.
    Init(usize),
    /// The workload's set-up of this node.
    SetUp(usize, Stage),
    /// The operation of this worker.
    Worker(usize),
}

/// A request that got no reply in time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TimedOut {
    pub(crate) client: Address,
    pub(crate) msg_id: u64,
    pub(crate) requester: Requester,
    /// The end of its time-out, before any [postponement](PendingRequests::postpone).
    pub(crate) at: Duration,
}

/// Requests without a reply, at most one for each client.
#[derive(Debug, Default)]
pub(crate) struct PendingRequests {
    by_client: BTreeMap<Address, Pending>,
    /// The time-outs, also those of requests that have been answered.
    timeouts: BinaryHeap<Reverse<(Duration, Address, u64)>>,
}

#[derive(Clone, Copy, Debug)]
struct Pending {
    msg_id: u64,
    requester: Requester,
    timeout_at: Duration,
}

impl PendingRequests {
    pub(crate) fn insert(
        &mut self,
        client: Address,
        msg_id: u64,
        requester: Requester,
        timeout_at: Duration,
    ) {
        self.by_client.insert(client, Pending { msg_id, requester, timeout_at });
        self.timeouts.push(Reverse((timeout_at, client, msg_id)));
    }

    /// Returns the `msg_id` of a client's request, and what it was sent for.
    pub(crate) fn get(&self, client: Address) -> Option<(u64, Requester)> {
        self.by_client.get(&client).map(|pending| (pending.msg_id, pending.requester))
    }

    pub(crate) fn remove(&mut self, client: Address) {
        self.by_client.remove(&client);
    }

    /// Gives all of them this much more time.
    pub(crate) fn postpone(&mut self, delay: Duration) {
        let later = |Reverse((timeout_at, client, msg_id))| Reverse((timeout_at + delay, client, msg_id));
        self.timeouts = self.timeouts.drain().map(later).collect();
    }

    pub(crate) fn remove_timed_out(&mut self, now: Duration) -> Option<TimedOut> {
        while let Some(Reverse((timeout_at, client, msg_id))) = self.timeouts.peek().copied()
            && timeout_at <= now
        {
            self.timeouts.pop();
            if self.by_client.get(&client).is_some_and(|pending| pending.msg_id == msg_id) {
                let Pending { requester, timeout_at: at, .. } = self.by_client.remove(&client)?;
                return Some(TimedOut { client, msg_id, requester, at });
            }
        }
        None
    }

    /// Removes the `init` of a node that was killed before it answered. Returns its client.
    pub(crate) fn cancel_init(&mut self, node: usize) -> Option<Address> {
        let mut requests = self.by_client.iter();
        let (&client, _) = requests.find(|(_, pending)| pending.requester == Requester::Init(node))?;

        self.by_client.remove(&client);
        Some(client)
    }

    /// Whether a node has not answered its `init` yet.
    pub(crate) fn has_init(&self) -> bool {
        self.by_client.values().any(|pending| matches!(pending.requester, Requester::Init(_)))
    }

    #[inline]
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.timeouts.peek().map(|Reverse((timeout_at, ..))| *timeout_at)
    }
}
