//! [`Peers`]: who talks to whom, and the detours around nodes that are away.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::NodeId;

use super::packet::Tie;

/// Who talks to whom: the option `peers` of a gossiping field.
///
/// A hub, a tree and random peers *heal*: while a peer does not answer, its neighbours talk to each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Peers {
    /// Every node to every other. A change takes one hop, and n² messages.
    All,
    /// Every node to the first one. A change takes two hops, and n messages.
    Hub,
    /// Made by [`tree`](Self::tree).
    #[non_exhaustive]
    Tree(usize),
    /// Made by [`random`](Self::random).
    #[non_exhaustive]
    Random(usize),
    /// Every node to those given to [`set_peers`](super::Gossip::set_peers), and until then to all.
    Topology,
}

/// What a node knows of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    Unknown,
    Present,
    /// It has acknowledged nothing for a while.
    Away,
}

/// The links that all nodes agree on, between the nodes' indices.
struct Graph {
    peers: Peers,
    size: usize,
}

impl Peers {
    /// A tree whose nodes have up to this many children. The default is `tree(32)`, which is a hub for up to 33 nodes.
    pub const fn tree(children: usize) -> Self {
        Self::Tree(children)
    }

    /// Every node to about this many others. They are drawn once, in the same way at all nodes, and connect the cluster.
    pub const fn random(peers: usize) -> Self {
        Self::Random(peers)
    }

    /// Whether the loss of a node can cut others off, and they know its neighbours.
    pub(super) fn heals(self) -> bool {
        !matches!(self, Self::All | Self::Topology)
    }

    /// Returns the links that the node `me` wants. It is one of `nodes`.
    pub(super) fn ties(
        self,
        me: &NodeId,
        mut nodes: Vec<&NodeId>,
        presence: impl Fn(&NodeId) -> Presence,
    ) -> BTreeMap<NodeId, Tie> {
        // Nodes may have been told of each other in different orders. This puts `n2` before `n10`.
        nodes.sort_unstable_by_key(|node| (node.len(), *node));
        nodes.dedup();

        let graph = Graph { peers: self, size: nodes.len() };
        let Some(me) = nodes.iter().position(|node| *node == me) else { return BTreeMap::new() };
        let detours = if self.heals() { graph.detours(me, |node| presence(nodes[node])) } else { Vec::new() };

        let detours = detours.into_iter().map(|node| (node, Tie::Detour));
        let neighbours = graph.neighbours(me).into_iter().map(|node| (node, Tie::Neighbour));
        detours.chain(neighbours).map(|(node, tie)| (nodes[node].clone(), tie)).collect()
    }
}

impl Graph {
    fn neighbours(&self, node: usize) -> BTreeSet<usize> {
        let mut neighbours = match self.peers {
            Peers::All | Peers::Topology => (0..self.size).collect(),
            Peers::Hub => self.in_tree(node, self.size),
            Peers::Tree(fanout) => self.in_tree(node, fanout),
            Peers::Random(count) => {
                let rings = count.min(self.size).div_ceil(2);
                (0..rings).flat_map(|ring| self.in_ring(node, ring)).collect()
            }
        };

        neighbours.remove(&node);
        neighbours
    }

    fn in_tree(&self, node: usize, fanout: usize) -> BTreeSet<usize> {
        let parent = node.checked_sub(1).map(|before| before / fanout);
        let first_child = node.saturating_mul(fanout).saturating_add(1);

        (first_child..self.size).take(fanout).chain(parent).collect()
    }

    /// Returns the two neighbours in a ring through all nodes, in a random order.
    fn in_ring(&self, node: usize, ring: usize) -> [usize; 2] {
        let place = |node: usize| scramble((ring as u64) << 32 | node as u64);
        let distance = |other: &usize| place(*other).wrapping_sub(place(node));
        let others = || (0..self.size).filter(|other| *other != node);

        [others().min_by_key(distance), others().max_by_key(distance)].map(|other| other.unwrap_or(node))
    }

    /// Returns the nodes through which `me` gets around its neighbours that are away.
    ///
    /// These neighbours, and theirs that are away too, form a gap. The first node on its border stands in for it.
    fn detours(&self, me: usize, presence: impl Fn(usize) -> Presence) -> Vec<usize> {
        let is_away = |node: &usize| presence(*node) == Presence::Away;
        let mut unvisited: Vec<usize> = self.neighbours(me).into_iter().filter(is_away).collect();
        let mut gap = BTreeSet::new();
        let mut border = BTreeSet::new();

        while let Some(node) = unvisited.pop() {
            if gap.insert(node) {
                let (away, others): (Vec<_>, Vec<_>) = self.neighbours(node).into_iter().partition(is_away);
                unvisited.extend(away);
                border.extend(others);
            }
        }

        border.remove(&me);
        let mut tried: Vec<usize> = border.range(..me).copied().collect();

        if tried.is_empty() {
            tried.extend(border);
        } else {
            // Behind a partition many are away. Trying as many as the gap has doubles it each time.
            let first_present = tried.iter().position(|node| presence(*node) == Presence::Present);
            tried.truncate(first_present.map_or(gap.len(), |index| gap.len().min(index + 1)));
        }

        // Only a link tells when a node of the gap is back.
        tried.extend(gap);
        tried
    }
}

/// The finalizer of `SplitMix64`: a permutation that looks random, and is the same in every version of the node.
fn scramble(mut bits: u64) -> u64 {
    bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ bits >> 31
}
