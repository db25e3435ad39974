//! Link-state routing around broken links: computes which members this node can reach, which detours it
//! needs, and which unreachable members it probes.
//!
//! The working links of the graph divide the members into components. Detours join these in a fixed order, as in Kruskal's
//! algorithm, and one that joins nothing is dropped. Nodes with the same reports thus agree on them.
//!
//! Nodes report their broken links because a node that only reads never notices that it is cut off, so the others have
//! to look for it. Gossip with random partners would also reach that node, but would never stop sending messages.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::NodeId;

use super::{
    peers::Edge,
    roster::{Roster, index_in},
};
use crate::gossip::link::{Link, Status};

/// The maximum number of unreachable members that a node probes in one round.
pub(super) const MAX_PROBES: usize = 8;
/// A node probes the same member at most once in this many rounds.
const MIN_PERIOD: usize = 3;
/// The rounds that the answer to a probe may take.
const ROUNDS_TO_ANSWER: usize = 2;

/// One node's view of the cluster's links. Nodes are indices into `members`.
pub(crate) struct Map<'m> {
    pub(crate) me: usize,
    pub(crate) members: &'m [NodeId],
    pub(crate) roster: &'m Roster,
    pub(crate) links: &'m BTreeMap<NodeId, Link>,
}

/// The schedule of probes to the members that no working path leads to.
///
/// The reachable nodes take turns, so an unreachable one gets about one probe in a round, and in time one from each.
#[derive(Default, Hash)]
pub(crate) struct Search {
    pub(crate) unreachable: Vec<NodeId>,
    searchers: usize,
    /// This node's index among the nodes that take turns to probe. Leaves come first, since a broken link most likely ends at a
    /// hub.
    place: usize,
    turn: usize,
    /// The rounds until each unreachable member has had the time to answer a probe.
    first_pass_rounds: usize,
}

/// A union-find structure.
struct Components(Vec<usize>);

impl Map<'_> {
    /// Returns the peers to which this node needs a detour in order to route around broken links. Also updates `search` with the
    /// members that remain unreachable.
    pub(crate) fn route(&self, graph: &[Edge], search: &mut Search) -> Vec<NodeId> {
        let down = self.presumed_down(graph);

        let mut components = Components((0..self.members.len()).collect());
        for &edge in graph.iter().filter(|edge| self.works(**edge, &down)) {
            components.join(edge);
        }

        let mut needed = Vec::new();
        for edge in self.detours().into_iter().filter(|edge| self.works(*edge, &down)) {
            if components.join(edge) {
                needed.extend(edge.other_end(self.me).map(|node| self.members[node].clone()));
            }
        }

        let own = components.root(self.me);
        let (mut searchers, unreachable): (Vec<usize>, Vec<usize>) =
            (0..self.members.len()).rev().partition(|node| components.root(*node) == own);

        // The others presume nobody to be down, and so may miss nobody.
        if !down.is_empty() {
            searchers.retain(|node| self.has_lost_a_neighbour(*node));
        }

        let place = searchers.iter().filter(|node| **node > self.me).count();
        let unreachable: Vec<NodeId> =
            unreachable.into_iter().map(|node| self.members[node].clone()).collect();

        search.update(unreachable, searchers.len(), place);
        needed
    }

    /// Returns the spare links of this node, and the detours that both their ends report.
    fn detours(&self) -> Vec<Edge> {
        let mut detours = Vec::new();

        for (index, node) in self.members.iter().enumerate().filter(|(index, _)| *index != self.me) {
            if self.links.get(node).is_some_and(|link| matches!(link.status(), Status::Spare { .. })) {
                detours.push(Edge::new(self.me, index));
            }

            let mutual =
                self.reported_detours(node).iter().filter(|end| self.reported_detours(end).contains(node));
            let ends = mutual.filter_map(|end| index_in(self.members, end));
            detours
                .extend(ends.filter(|end| index < *end && *end != self.me).map(|end| Edge::new(index, end)));
        }

        detours.sort_unstable();
        detours
    }

    fn works(&self, edge: Edge, down: &BTreeSet<usize>) -> bool {
        if let Some(peer) = edge.other_end(self.me) {
            return !self.is_broken(peer);
        }

        let Edge(one, other) = edge;
        let is_broken = self.suspects(one, other) || self.suspects(other, one);
        !is_broken && !down.contains(&one) && !down.contains(&other)
    }

    /// Returns the nodes that are presumed to be down: a neighbour suspects them, and they have not reported that link
    /// themselves.
    ///
    /// Only a node that has lost a neighbour presumes this. Without it, that node would rely on each of the suspect's other links
    /// until the link had timed out, one after another. The other nodes presume nothing, so that one broken link does not make
    /// them all react.
    fn presumed_down(&self, graph: &[Edge]) -> BTreeSet<usize> {
        if !self.has_lost_a_neighbour(self.me) {
            return BTreeSet::new();
        }

        let silent_end = |&Edge(one, other)| match (self.suspects(one, other), self.suspects(other, one)) {
            (true, false) => Some(other),
            (false, true) => Some(one),
            _ => None,
        };
        graph.iter().filter_map(silent_end).collect()
    }

    fn has_lost_a_neighbour(&self, node: usize) -> bool {
        self.roster.report(&self.members[node]).is_some_and(|report| !report.suspected.is_empty())
    }

    fn is_broken(&self, node: usize) -> bool {
        self.links.get(&self.members[node]).is_some_and(Link::is_broken)
    }

    fn suspects(&self, reporter: usize, node: usize) -> bool {
        let report = self.roster.report(&self.members[reporter]);
        report.is_some_and(|report| report.suspected.contains(&self.members[node]))
    }

    fn reported_detours(&self, node: &NodeId) -> &[NodeId] {
        self.roster.report(node).map_or(&[], |report| &report.detours)
    }
}

impl Search {
    pub(crate) fn is_over(&self) -> bool {
        self.unreachable.is_empty()
    }

    /// Whether the first pass of probes is still running, so that some unreachable members may just not have
    /// been probed yet.
    pub(crate) fn is_first_pass(&self) -> bool {
        self.first_pass_rounds > 0
    }

    /// Returns the nodes to probe in this round.
    pub(crate) fn next_turn(&mut self) -> Vec<NodeId> {
        if self.is_over() {
            return Vec::new();
        }

        self.first_pass_rounds = self.first_pass_rounds.saturating_sub(1);

        let period = self.period();
        let first = (self.turn + period - self.place) % period;
        self.turn = (self.turn + 1) % period;

        self.unreachable.iter().skip(first).step_by(period).cloned().collect()
    }

    fn update(&mut self, unreachable: Vec<NodeId>, searchers: usize, place: usize) {
        let has_grown = unreachable.len() > self.unreachable.len();
        *self = Self { unreachable, searchers, place, ..*self };

        if self.is_over() {
            *self = Self::default();
        } else if has_grown {
            self.first_pass_rounds = self.period().div_ceil(searchers) + ROUNDS_TO_ANSWER;
        }
    }

    /// Returns the number of rounds in which this node probes all unreachable members.
    fn period(&self) -> usize {
        self.searchers.max(self.unreachable.len().div_ceil(MAX_PROBES)).max(MIN_PERIOD)
    }
}

impl Components {
    fn root(&mut self, mut node: usize) -> usize {
        while self.0[node] != node {
            self.0[node] = self.0[self.0[node]];
            node = self.0[node];
        }
        node
    }

    /// Unites the components of an edge's ends. Returns whether they were separate.
    fn join(&mut self, Edge(one, other): Edge) -> bool {
        let one = self.root(one);
        let other = self.root(other);

        self.0[other] = one;
        one != other
    }
}
