//! The tests of the node. A broadcast has no sequential specification, so properties check it.

use std::time::Duration;

use maelstrom_deterministic::ClocksAndEntropy;
use maelstrom_workbench::Simulation;

use super::Peer;

/// A message "is pushed to all peers in the eager set", and the other neighbours hear of it and request it.
pub const NEIGHBOURS_GET_IT: &str = "a value reaches all that stay neighbours of a peer that has it";

/// The eager and the lazy peers "are subsets of the `active` view".
pub const ONLY_TO_NEIGHBOURS: &str = "a peer pushes only to its neighbours";

/// The protocol "ensures that active connections are always bidirectional".
pub const MUTUAL: &str = "neighbours are mutual";

/// More than fit into a view of five, so a peer that joins displaces another.
const PEERS: u16 = 8;

/// Peers broadcast, and join each other. The library assumes connections, so the only faults are the delays of a search.
pub fn swarm() -> Simulation<Peer> {
    Simulation::<Peer>::without_model()
        .intercept(ClocksAndEntropy)
        .nodes(PEERS.into())
        .ordered_links()
        .latency(Duration::from_millis(20))
        // Far less than the half minute for which the library keeps a message.
        .max_delay(Duration::from_secs(1))
        .load(|peer, random| match random.below(4) {
            0 => peer.join(u16::try_from(random.below(PEERS.into())).expect("it is below a `u16`")).into(),
            _ => peer.broadcast(random.below(1 << 48)).into(),
        })
        .rate(20.0)
        .time_limit(Duration::from_secs(3))
        .recovery_time(Duration::from_secs(5))
}

/// Nothing is promised for a peer while it changes neighbours, so this looks only at those that stay.
pub fn deliveries() -> Simulation<Peer> {
    swarm().eventually(NEIGHBOURS_GET_IT, |peers| {
        all_pairs(peers, |peer, other| {
            match (peer.values_since_meeting(other), other.values_since_meeting(peer)) {
                (Some(values), Some(_)) => values.is_subset(other.values()),
                _ => true,
            }
        })
    })
}

/// Looks at the receivers of each broadcast.
pub fn pushes() -> Simulation<Peer> {
    swarm().always(ONLY_TO_NEIGHBOURS, |peers| !peers.iter().any(|peer| peer.has_pushed_to_a_stranger()))
}

/// Views may differ while messages are under way. So this looks only at neighbours from before a broadcast, long after the last.
pub fn views() -> Simulation<Peer> {
    swarm().eventually(MUTUAL, |peers| {
        all_pairs(peers, |peer, other| {
            let is_old_neighbour = peer.values_since_meeting(other).is_some_and(|values| !values.is_empty());
            !is_old_neighbour || other.values_since_meeting(peer).is_some()
        })
    })
}

fn all_pairs(peers: &[&Peer], holds: impl Fn(&Peer, &Peer) -> bool) -> bool {
    peers.iter().all(|peer| peers.iter().all(|other| holds(peer, other)))
}
