//! Connections between nodes, made of single messages.
//!
//! The library is built for connections like those of TCP: within one, no message is lost, repeated or overtaken, and
//! both ends call `reconnected` when they have a new one. A node is told of no fault, so it numbers its messages. A gap
//! ends the session, and the other end learns that from the next message that it gets.

use std::collections::BTreeMap;

use maelstrom::{Context, Error, NodeId, Result};
use serde::{Deserialize, Serialize};

use super::OmniPaxosKv;

/// The place of a message on its link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Stamp {
    session: u64,
    /// The number of earlier messages in this session and direction.
    position: u64,
}

/// What to do about a message.
#[derive(Debug, PartialEq)]
pub(super) struct Arrival {
    /// A new session has begun.
    pub(super) has_reconnected: bool,
    /// The message is the next of the current session. Any other is dropped.
    pub(super) is_next: bool,
}

pub(super) struct Sessions {
    ctx: Context<OmniPaxosKv>,
    by_peer: BTreeMap<NodeId, Session>,
}

#[derive(Clone, Copy)]
struct Session {
    number: u64,
    sent: u64,
    received: u64,
}

impl Sessions {
    /// Begins a new session with each peer, since a crash ends them all.
    pub(super) fn open(ctx: &Context<OmniPaxosKv>) -> Result<Self> {
        let mut sessions = Self { ctx: ctx.detached(), by_peer: BTreeMap::new() };

        for peer in ctx.others() {
            let last_number = ctx.storage().get(&key(peer))?.unwrap_or(0);
            sessions.begin(peer, last_number + 1)?;
        }
        Ok(sessions)
    }

    /// Returns the stamp of the next message to a peer.
    pub(super) fn stamp(&mut self, peer: &NodeId) -> Result<Stamp> {
        let session = self.with(peer)?;
        let stamp = Stamp { session: session.number, position: session.sent };

        session.sent += 1;
        Ok(stamp)
    }

    pub(super) fn receive(&mut self, peer: &NodeId, stamp: Stamp) -> Result<Arrival> {
        let old_number = self.with(peer)?.number;
        if stamp.session > old_number {
            self.begin(peer, stamp.session)?;
        }

        let session = self.with(peer)?;
        let expected = Stamp { session: session.number, position: session.received };
        if stamp == expected {
            session.received += 1;
        } else if stamp > expected {
            self.begin(peer, stamp.session + 1)?;
        }

        Ok(Arrival { has_reconnected: self.with(peer)?.number > old_number, is_next: stamp == expected })
    }

    fn begin(&mut self, peer: &NodeId, number: u64) -> Result<()> {
        self.by_peer.insert(peer.clone(), Session { number, sent: 0, received: 0 });
        self.ctx.storage().put(&key(peer), &number)
    }

    fn with(&mut self, peer: &NodeId) -> Result<&mut Session> {
        self.by_peer.get_mut(peer).ok_or_else(|| Error::malformed_request(format!("{peer} is not a peer")))
    }
}

fn key(peer: &NodeId) -> String {
    format!("session with {peer}")
}

#[cfg(test)]
mod tests {
    use maelstrom::testing::TestNode;

    use super::*;
    use crate::omnipaxos_kv::Links;

    /// One end of the link between n0 and n1.
    struct End {
        node: TestNode<OmniPaxosKv>,
        peer: NodeId,
        sessions: Sessions,
    }

    impl End {
        fn new(name: &str, peer: &str) -> Self {
            let node = TestNode::with_seed(Links::Sessions, 0, name, ["n0", "n1"]);
            let sessions = Sessions::open(&node.context(peer)).unwrap();
            Self { node, peer: peer.into(), sessions }
        }

        fn send(&mut self) -> Stamp {
            self.sessions.stamp(&self.peer).unwrap()
        }

        fn receive(&mut self, stamp: Stamp) -> Arrival {
            self.sessions.receive(&self.peer, stamp).unwrap()
        }
    }

    const DELIVERED: Arrival = Arrival { has_reconnected: false, is_next: true };
    const DROPPED: Arrival = Arrival { has_reconnected: false, is_next: false };

    #[test]
    fn a_copy_is_dropped_and_the_session_goes_on() {
        let (mut n0, mut n1) = (End::new("n0", "n1"), End::new("n1", "n0"));
        let first = n0.send();

        assert_eq!(n1.receive(first), DELIVERED);
        assert_eq!(n1.receive(first), DROPPED);
        assert_eq!(n1.receive(n0.send()), DELIVERED);
    }

    #[test]
    fn a_gap_makes_both_ends_reconnect() {
        let (mut n0, mut n1) = (End::new("n0", "n1"), End::new("n1", "n0"));
        let overtaken = n0.send();

        assert_eq!(n1.receive(n0.send()), Arrival { has_reconnected: true, is_next: false });
        assert_eq!(n1.receive(overtaken), DROPPED);
        assert_eq!(n0.receive(n1.send()), Arrival { has_reconnected: true, is_next: true });
        assert_eq!(n1.receive(n0.send()), DELIVERED);
    }

    #[test]
    fn a_restart_ends_the_session() {
        let (mut n0, mut n1) = (End::new("n0", "n1"), End::new("n1", "n0"));
        let old = n1.send();
        n0.sessions = Sessions::open(&n0.node.context("n1")).unwrap();

        assert_eq!(n0.receive(old), DROPPED);
        assert_eq!(n1.receive(n0.send()), Arrival { has_reconnected: true, is_next: true });
    }
}
