//! [`Waiters`], the handlers that wait until a change is replicated, or until this replica has caught up.

pub(crate) mod queues;

use std::{
    collections::BTreeMap,
    hash::{Hash, Hasher},
};

use futures_channel::oneshot;
use maelstrom::{Error, NodeId, Result};

use self::queues::{Cancellable, Queues};
use crate::gossip::{link::Link, state::log::Position};

#[derive(Default)]
pub(crate) struct Waiters {
    /// The waiting handlers, grouped by the number of peers that they wait for, if any. Log positions only grow, so the waiters
    /// of one queue become ready in order.
    waiting: Queues<Option<usize>, Waiter>,
    /// The largest number of peers that any handler has waited for.
    max_peers: usize,
    /// The number of members, this node included.
    pub(crate) members: usize,
}

#[derive(Clone, Copy, PartialEq, Hash)]
pub(crate) enum Goal {
    CaughtUp,
    /// Wait until `peers` peers have the state up to the log position `position`.
    Replicated {
        position: Position,
        peers: usize,
    },
}

struct Waiter {
    goal: Goal,
    done: oneshot::Sender<Result<()>>,
}

impl Waiters {
    pub(crate) fn add(&mut self, goal: Goal, is_caught_up: bool) -> oneshot::Receiver<Result<()>> {
        if let Goal::Replicated { peers, .. } = goal
            && (!is_caught_up || peers < self.members)
        {
            self.max_peers = self.max_peers.max(peers);
        }

        let peers = match goal {
            Goal::Replicated { peers, .. } => Some(peers),
            Goal::CaughtUp => None,
        };
        let (done, receiver) = oneshot::channel();

        self.waiting.push(peers, Waiter { goal, done });
        receiver
    }

    /// Returns the number of links to keep: twice as many as any handler has needed, so that no handler has to wait until a
    /// failed peer is detected.
    pub(crate) fn wanted_peers(&self) -> usize {
        self.max_peers.saturating_mul(2)
    }

    /// Returns the latest position that a handler wants to be replicated.
    pub(crate) fn awaited(&self) -> Option<Position> {
        let positions = self.waiting.last_of_each().filter_map(|waiter| match waiter.goal {
            Goal::Replicated { position, .. } => Some(position),
            Goal::CaughtUp => None,
        });
        positions.max()
    }

    /// Wakes the waiters whose goal is reached.
    pub(crate) fn wake(&mut self, links: &BTreeMap<NodeId, Link>, is_caught_up: bool) {
        if self.waiting.is_empty() {
            return;
        }

        let known: Vec<Position> = links.values().map(|link| link.outbox.known()).collect();
        let members = is_caught_up.then_some(self.members);

        for (waiter, outcome) in self.waiting.take_ready(|waiter| waiter.goal.outcome(&known, members)) {
            drop(waiter.done.send(outcome));
        }
    }
}

impl Goal {
    /// Returns the result of waiting for this goal, or `None` if the wait continues.
    ///
    /// `known` has the log position that each peer has reached. The number of `members` is given only once this replica has
    /// caught up, because a node that has just started may not know of the members that have joined.
    fn outcome(self, known: &[Position], members: Option<usize>) -> Option<Result<()>> {
        let Self::Replicated { position, peers } = self else { return members.map(|_| Ok(())) };

        if let Some(members) = members.filter(|members| peers >= *members) {
            let text = format!("can't wait for {} replicas: there are only {members}", peers + 1);
            return Some(Err(Error::crash(text)));
        }

        let copies = known.iter().filter(|known| **known >= position).count();
        (copies >= peers).then_some(Ok(()))
    }
}

impl Cancellable for Waiter {
    fn is_cancelled(&self) -> bool {
        self.done.is_canceled()
    }
}

impl Hash for Waiters {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.waiting.in_effect(), self.max_peers, self.members).hash(hasher);
    }
}

impl Hash for Waiter {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.goal, self.is_cancelled()).hash(hasher);
    }
}
