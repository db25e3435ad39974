//! [`Waiters`], the handlers that wait until a change is replicated, or until this replica has caught up.

use std::{
    collections::BTreeMap,
    hash::{Hash, Hasher},
    mem,
};

use futures_channel::oneshot;
use maelstrom::{Error, NodeId, Result};

use crate::gossip::{link::Link, state::log::Position};

#[derive(Default, Hash)]
pub(crate) struct Waiters {
    waiting: Vec<Waiter>,
    /// The most peers that any handler has waited for.
    max_peers: usize,
    /// The number of members, this node included.
    pub(crate) members: usize,
}

#[derive(Clone, Copy, PartialEq, Hash)]
pub(crate) enum Goal {
    CaughtUp,
    /// This many peers have the state at this position.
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
            && !self.is_impossible(peers, is_caught_up)
        {
            self.max_peers = self.max_peers.max(peers);
        }

        let (done, receiver) = oneshot::channel();
        self.waiting.push(Waiter { goal, done });
        receiver
    }

    /// Returns the number of links to keep. With twice as many as needed, no handler has to wait until a failed peer is noticed.
    pub(crate) fn wanted_peers(&self) -> usize {
        self.max_peers.saturating_mul(2)
    }

    /// Returns the latest position that a handler wants to be replicated.
    pub(crate) fn awaited(&self) -> Option<Position> {
        self.waiting.iter().rev().find_map(|waiter| match waiter.goal {
            Goal::Replicated { position, .. } => Some(position),
            Goal::CaughtUp => None,
        })
    }

    /// Wakes those whose goal is reached, and drops those that have given up.
    pub(crate) fn wake(&mut self, links: &BTreeMap<NodeId, Link>, is_caught_up: bool) {
        if self.waiting.is_empty() {
            return;
        }

        let known: Vec<Position> = links.values().map(|link| link.outbox.known()).collect();

        for waiter in mem::take(&mut self.waiting) {
            match self.outcome(waiter.goal, &known, is_caught_up) {
                Some(outcome) => drop(waiter.done.send(outcome)),
                None if waiter.done.is_canceled() => {}
                None => self.waiting.push(waiter),
            }
        }
    }

    /// `known` has the position of each peer.
    fn outcome(&self, goal: Goal, known: &[Position], is_caught_up: bool) -> Option<Result<()>> {
        let Goal::Replicated { position, peers } = goal else { return is_caught_up.then_some(Ok(())) };

        if self.is_impossible(peers, is_caught_up) {
            let text = format!("can't wait for {} replicas: there are only {}", peers + 1, self.members);
            return Some(Err(Error::crash(text)));
        }

        let copies = known.iter().filter(|known| **known >= position).count();
        (copies >= peers).then_some(Ok(()))
    }

    /// A node that has just started may not know of those that have joined.
    fn is_impossible(&self, peers: usize, is_caught_up: bool) -> bool {
        is_caught_up && peers >= self.members
    }
}

impl Hash for Waiter {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.goal, self.done.is_canceled()).hash(hasher);
    }
}
