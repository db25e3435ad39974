//! [`Peers`], the topology of gossip links while no link is broken.

use std::collections::VecDeque;

/// The gossip topology, which decides which nodes exchange messages: the option `peers` of a gossiped field.
///
/// The hub, tree and random topologies route around failures: while a link is broken or a node is down,
/// changes take any other path.
///
/// In a tree, a change takes up to twice as many hops as the tree is deep. With random peers it takes about log n hops.
///
/// `Topology` uses only the links that you give it, and both ends of a link should name each other. To follow
/// Maelstrom's topology, call `self.seen.set_peers(&topology[ctx.id()])` in the handler of `topology`. The peers are
/// stored, because a restarted node does not get that message again.
#[doc(alias = "gossip topology")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Peers {
    /// A full mesh: every node is linked to every other. A change takes one hop, and n² messages.
    All,
    /// A star: every node is linked to the first one. A change takes two hops, and n messages.
    Hub,
    /// A tree, made by [`tree`](Self::tree).
    #[non_exhaustive]
    Tree(usize),
    /// A random graph, made by [`random`](Self::random).
    #[non_exhaustive]
    Random(usize),
    /// Each node is linked to the nodes passed to [`set_peers`](crate::gossip::Gossip::set_peers), and to all
    /// nodes until that call. Changes use only these links.
    Topology,
}

/// A link between two members, by their indices. The lower one comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Edge(pub(super) usize, pub(super) usize);

impl Peers {
    /// A tree whose nodes have up to this many children. The default is `tree(32)`, which is a hub for up to 33 nodes.
    pub const fn tree(children: usize) -> Self {
        Self::Tree(children)
    }

    /// A random graph in which every node is linked to about this many others. All nodes derive the same
    /// fixed graph, which is connected.
    pub const fn random(peers: usize) -> Self {
        Self::Random(peers)
    }

    /// Whether this topology routes around failures. That applies where the loss of a node can cut others off, and all nodes know
    /// that node's neighbours.
    pub(crate) fn heals(self) -> bool {
        !matches!(self, Self::All | Self::Topology)
    }

    /// Returns the links of this topology for `size` members, or `None` unless the topology [routes around
    /// failures](Self::heals).
    pub(crate) fn graph(self, size: usize) -> Option<Vec<Edge>> {
        match self {
            Self::All | Self::Topology => None,
            Self::Hub => Some(tree(size, size)),
            Self::Tree(children) => Some(tree(size, children)),
            Self::Random(peers) => {
                let rings = peers.min(size).div_ceil(2);
                Some((0..rings).flat_map(|number| ring(size, number)).collect())
            }
        }
    }
}

impl Edge {
    pub(crate) fn new(one: usize, other: usize) -> Self {
        Self(one.min(other), one.max(other))
    }

    /// Returns the other end of the edge, or `None` if `node` is not one of its ends.
    pub(crate) fn other_end(self, node: usize) -> Option<usize> {
        if node == self.0 { Some(self.1) } else { (node == self.1).then_some(self.0) }
    }
}

/// Returns the number of hops from a node to the farthest one, in a graph of this many nodes.
pub(crate) fn eccentricity(graph: &[Edge], size: usize, node: usize) -> usize {
    let mut neighbours = vec![Vec::new(); size];
    for &Edge(one, other) in graph {
        neighbours[one].push(other);
        neighbours[other].push(one);
    }

    let mut hops = vec![None; size];
    let mut queue = VecDeque::from([(node, 0)]);
    while let Some((node, distance)) = queue.pop_front() {
        if hops[node].is_none() {
            hops[node] = Some(distance);
            queue.extend(neighbours[node].iter().map(|next| (*next, distance + 1)));
        }
    }
    hops.into_iter().flatten().max().unwrap_or(0)
}

fn tree(size: usize, children: usize) -> Vec<Edge> {
    (1..size).map(|node| Edge((node - 1) / children, node)).collect()
}

/// Returns the edges of a ring through all nodes, in a pseudo-random order that is seeded by `number`.
fn ring(size: usize, number: usize) -> Vec<Edge> {
    let mut order: Vec<usize> = (0..size).collect();
    order.sort_unstable_by_key(|node| scramble((number as u64) << 32 | *node as u64));

    let edges = (0..size).map(|place| Edge::new(order[place], order[(place + 1) % size]));
    edges.filter(|Edge(one, other)| one != other).collect()
}

/// The finalizer of `SplitMix64`: a permutation that looks random, and is the same in every version of the node.
pub(crate) fn scramble(mut bits: u64) -> u64 {
    bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ bits >> 31
}
