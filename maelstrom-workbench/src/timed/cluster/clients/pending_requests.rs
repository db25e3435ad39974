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
    /// The `init` of this node, or its set-up request.
    Handshake(usize, Stage),
    /// The operation of this worker.
    Worker(usize),
}

/// A request without a reply.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pending {
    pub(crate) client: Address,
    pub(crate) msg_id: u64,
    pub(crate) requester: Requester,
    pub(crate) sent: Duration,
    pub(crate) timeout_at: Duration,
}

/// Requests without a reply, at most one for each client.
#[derive(Debug, Default)]
pub(crate) struct PendingRequests {
    by_client: BTreeMap<Address, Pending>,
    /// The timeouts, also those of requests that have been answered or postponed.
    timeouts: BinaryHeap<Reverse<(Duration, Address)>>,
}

impl PendingRequests {
    pub(crate) fn insert(&mut self, request: Pending) {
        self.by_client.insert(request.client, request);
        self.timeouts.push(Reverse((request.timeout_at, request.client)));
    }

    pub(crate) fn get(&self, client: Address) -> Option<Pending> {
        self.by_client.get(&client).copied()
    }

    pub(crate) fn remove(&mut self, client: Address) {
        self.by_client.remove(&client);
    }

    pub(crate) fn remove_timed_out(&mut self, now: Duration) -> Option<Pending> {
        while let Some(Reverse((timeout_at, client))) = self.timeouts.peek().copied()
            && timeout_at <= now
        {
            self.timeouts.pop();
            if self.get(client).is_some_and(|request| request.timeout_at == timeout_at) {
                return self.by_client.remove(&client);
            }
        }
        None
    }

    pub(crate) fn init_of(&self, node: usize) -> Option<Pending> {
        self.handshakes().find(|request| request.requester == Requester::Handshake(node, Stage::Init))
    }

    pub(crate) fn handshakes(&self) -> impl Iterator<Item = Pending> {
        self.by_client
            .values()
            .filter(|request| matches!(request.requester, Requester::Handshake(..)))
            .copied()
    }

    #[inline]
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.timeouts.peek().map(|Reverse((timeout_at, ..))| *timeout_at)
    }
}
