//! Where a link goes on if it is new, or if the log has dropped what its peer needs: the peer says what it has.

use std::rc::Rc;

use maelstrom::NodeId;

use super::{
    Replica,
    gossiper::{Gossiper, Memory, lent},
    link::Link,
    log::{Position, Snapshot},
    packet::{Summary, Tie},
};

/// The number of replicas in a summary.
const MAX_SUMMARY: usize = 64;

impl Gossiper {
    /// Goes on with what a peer lacks, by its summary.
    pub(super) fn resume(&mut self, node: &NodeId, summary: &Summary) {
        let Memory { log, links, .. } = &self.memory;
        let position = summary.iter().map(|(replica, theirs)| self.included_in(replica, *theirs)).max();
        let position = position.unwrap_or(0);

        if log.covers(position) {
            return self.link(node).outbox.resume_at(position);
        }

        let mut in_use = links.values().filter_map(|link| link.outbox.snapshot());
        let snapshot = in_use.find(|snapshot| log.covers(snapshot.position)).cloned().unwrap_or_else(|| {
            Rc::new(Snapshot { position: log.head(), deltas: lent(self.state.as_deref()).to_deltas() })
        });
        self.link(node).outbox.resume_with(snapshot);
    }

    /// Returns the position of this replica that the state of `replica` at `theirs` includes.
    fn included_in(&self, replica: &Replica, theirs: Position) -> Position {
        let Memory { me, log, links, .. } = &self.memory;
        if replica == me {
            return theirs.min(log.head());
        }

        let link = links.get(replica.node()).filter(|link| link.peer.as_ref() == Some(replica));
        link.map_or(0, |link| link.included_in(theirs))
    }

    /// Returns what this replica has. Its neighbours come first, as a detour goes around one of them.
    pub(super) fn summary(&self) -> Summary {
        let links = self.memory.links.values();
        let (neighbours, others): (Vec<&Link>, Vec<&Link>) =
            links.partition(|link| link.tie() == Tie::Neighbour);

        neighbours.into_iter().chain(others).filter_map(Link::summary).take(MAX_SUMMARY).collect()
    }
}
