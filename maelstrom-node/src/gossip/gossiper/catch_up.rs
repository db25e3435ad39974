//! [`CatchUp`], which detects when a newly started replica has received the states of all members that it can
//! reach.
//!
//! Its peers may have just started too. So each says how far the states reach that it has delivered: one hop further than the least
//! that it has got from its other peers. In a tree, this ends at the leaves. In a cycle, it ends when no member can be further away.

use std::collections::BTreeMap;

use maelstrom::NodeId;

use crate::gossip::{link::Link, routing::detours::Search, wire::header::Reach};

/// The number of rounds for which a node without known peers waits to be contacted. Nodes that have joined its cluster probe it
/// twice in this time.
const ROUNDS_TO_BE_FOUND: u8 = 8;
/// The minimum number of hops to wait for, since a peer may have changes from a node that is not a member.
const MIN_HOPS: usize = 2;

#[derive(Hash)]
pub(crate) struct CatchUp {
    is_done: bool,
    /// An upper bound on the number of hops to any reachable member.
    hops: usize,
    /// The number of rounds for which this node still waits to be contacted.
    listening_rounds: u8,
    first_copy: FirstCopy,
}

/// The progress of the first state transfer. An empty replica gets the state from one peer, and only then
/// reconciles with the others. Otherwise every peer would send a full copy.
#[derive(Hash)]
enum FirstCopy {
    Wanted,
    /// A peer is sending its state. The other peers wait only as long as this transfer makes progress.
    Coming {
        source: NodeId,
        idle_rounds: u8,
    },
    NotNeeded,
}

impl CatchUp {
    pub(crate) fn new(is_empty: bool) -> Self {
        let first_copy = if is_empty { FirstCopy::Wanted } else { FirstCopy::NotNeeded };
        Self { is_done: false, hops: MIN_HOPS, listening_rounds: 0, first_copy }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.is_done
    }

    /// Returns the `Reach` of the states that each peer has to deliver before this replica has caught up.
    pub(crate) fn needed(&self) -> Reach {
        if self.is_done { Reach::Nobody } else { Reach::Hops(self.hops) }
    }

    pub(crate) fn set_hops(&mut self, hops: usize) {
        self.hops = hops.max(MIN_HOPS);
    }

    /// Makes this replica wait some rounds to be contacted by members that it does not know yet. The first member to appear may
    /// have started with an empty state too.
    pub(crate) fn listen(&mut self) {
        self.listening_rounds = ROUNDS_TO_BE_FOUND;
    }

    /// Whether further peers may show up soon.
    pub(crate) fn expects_peers(&self, search: &Search) -> bool {
        self.listening_rounds > 0 || search.is_first_pass()
    }

    pub(crate) fn next_round(&mut self) {
        self.listening_rounds = self.listening_rounds.saturating_sub(1);

        if let FirstCopy::Coming { idle_rounds, .. } = &mut self.first_copy {
            *idle_rounds = idle_rounds.saturating_add(1);
        }
    }

    pub(crate) fn update(&mut self, links: &BTreeMap<NodeId, Link>, search: &Search) {
        if self.is_done {
            return;
        }

        if let FirstCopy::Coming { source, idle_rounds } = &self.first_copy
            && !links.get(source).is_some_and(|link| {
                link.awaits(Reach::SENDER) && *idle_rounds < link.outbox.window.timeout_rounds
            })
        {
            self.first_copy = FirstCopy::NotNeeded;
        }

        let needed = self.needed();
        let has_a_source = links.is_empty() || links.values().any(|link| link.received >= needed);
        let awaits_more = self.expects_peers(search) || links.values().any(|link| link.awaits(needed));

        if has_a_source && !awaits_more {
            *self = Self { is_done: true, ..Self::new(false) };
        }
    }

    /// Returns whether `peer` may reconcile its state with this replica now. While an empty replica gets its first state
    /// transfer, only the source of that transfer may. The first peer to ask becomes the source.
    pub(crate) fn admit_question(&mut self, peer: &NodeId) -> bool {
        if matches!(self.first_copy, FirstCopy::Wanted) {
            self.first_copy = FirstCopy::Coming { source: peer.clone(), idle_rounds: 0 };
        }
        !matches!(&self.first_copy, FirstCopy::Coming { source, .. } if source != peer)
    }

    /// Notes that a question or a piece of a peer's state has arrived.
    pub(crate) fn note_progress(&mut self, peer: &NodeId) {
        if let FirstCopy::Coming { source, idle_rounds } = &mut self.first_copy
            && source == peer
        {
            *idle_rounds = 0;
        }
    }

    /// Ends the wait for the first state transfer if `peer` is its source, and returns whether it is. Called when a peer has
    /// delivered a group of deltas, or has restarted.
    pub(crate) fn end_first_copy(&mut self, peer: &NodeId) -> bool {
        let is_first_copy = matches!(&self.first_copy, FirstCopy::Coming { source, .. } if source == peer);
        if is_first_copy {
            self.first_copy = FirstCopy::NotNeeded;
        }
        is_first_copy
    }
}
