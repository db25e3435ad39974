//! [`Roster`], the membership list, with each member's report on its links. It spreads by gossip like the
//! state, and the greater report wins.
//!
//! While all nodes have the same `node_ids`, all links work and no node restarts, there is no report.

use std::collections::BTreeMap;

use maelstrom::{NodeId, Result, storage::Storage};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::gossip::{merge::delta::stable_hash, wire::Reports};

/// The maximum number of members beyond those listed in `init`, so that input can't consume unbounded memory.
pub(crate) const MAX_UNCONFIGURED_NODES: usize = 4_096;
/// The storage key for the membership terms of the nodes that have joined or were forgotten.
const MEMBERS: &str = "members";

#[derive(Debug, Hash)]
pub(crate) struct Roster {
    /// The nodes that `init` names, including this one, sorted by [`rank`].
    configured: Vec<NodeId>,
    checksum: u64,
    /// The role that all members must have, if the option `same_role` is set. A peer of another version may name further nodes.
    role: Option<String>,
    reports: BTreeMap<NodeId, Report>,
    /// The nodes whose reports have changed, and have not been queued in the outboxes yet.
    pub(crate) news: Vec<NodeId>,
}

/// What is known of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Report {
    /// A counter that is incremented when the node is forgotten, and again when it returns. So it is even for
    /// a member.
    term: u64,
    version: u64,
    /// The neighbours that do not answer the node, or to which its link is stalled.
    pub(crate) suspected: Vec<NodeId>,
    /// The peers to which the node has a working link that is not part of the topology.
    pub(crate) detours: Vec<NodeId>,
}

impl Roster {
    pub(crate) fn load(
        storage: Storage<'_>,
        mut configured: Vec<NodeId>,
        role: Option<String>,
    ) -> Result<Self> {
        configured.retain(|node| has_role(node, role.as_deref()));
        sort(&mut configured);
        // Any JSON library reads 48 bits exactly.
        let checksum = stable_hash(&configured.join(" ")) >> 16;

        let mut reports = BTreeMap::new();
        for (node, term) in storage.get::<Vec<(NodeId, u64)>>(MEMBERS)?.unwrap_or_default() {
            reports.insert(node, Report { term, ..Report::default() });
        }
        Ok(Self { configured, checksum, role, reports, news: Vec::new() })
    }

    /// Stores the membership changes, which `init` would not contain after a restart.
    pub(crate) fn store(&self, storage: Storage<'_>) {
        let terms = self.reports.iter().map(|(node, report)| (node, report.term));
        let terms: Vec<_> =
            terms.filter(|(node, term)| *term > 0 || index_in(&self.configured, node).is_none()).collect();

        if !terms.is_empty() {
            storage.put(MEMBERS, &terms).expect("names and numbers are JSON");
        }
    }

    /// Returns the members, by their [`rank`].
    pub(crate) fn members(&self) -> Vec<NodeId> {
        let known =
            self.configured.iter().chain(self.reported().filter(|node| has_role(node, self.role.as_deref())));
        let mut members = known.filter(|node| !self.is_forgotten(node)).cloned().collect();

        sort(&mut members);
        members
    }

    pub(crate) fn is_forgotten(&self, node: &NodeId) -> bool {
        self.report(node).is_some_and(|report| report.term % 2 == 1)
    }

    /// Whether `init` names no other node. After a restart without storage, such a node has nobody to greet.
    pub(crate) fn starts_alone(&self) -> bool {
        self.configured.len() == 1
    }

    pub(crate) fn checksum(&self) -> u64 {
        self.checksum
    }

    pub(crate) fn report(&self, node: &NodeId) -> Option<&Report> {
        self.reports.get(node)
    }

    /// Returns the nodes that have a report.
    pub(crate) fn reported(&self) -> impl Iterator<Item = &NodeId> {
        self.reports.keys()
    }

    pub(crate) fn reports(&self, nodes: impl IntoIterator<Item = NodeId>) -> Reports {
        nodes.into_iter().map(|node| (node.clone(), self.reports[&node].clone())).collect()
    }

    /// Returns the report of each given node that has ever been forgotten.
    pub(crate) fn terms(&self, nodes: [&NodeId; 2]) -> Reports {
        let has_term = |node: &&NodeId| self.report(node).is_some_and(|report| report.term > 0);
        self.reports(nodes.into_iter().filter(has_term).cloned())
    }

    /// Whether no node reports a broken link.
    pub(crate) fn is_intact(&self) -> bool {
        self.reports.values().all(|report| report.suspected.is_empty())
    }

    pub(crate) fn merge(&mut self, node: NodeId, report: Report) {
        let limit = self.configured.len() + MAX_UNCONFIGURED_NODES;
        let is_new = self.report(&node).map_or(self.reports.len() < limit, |known| *known < report);

        if is_new && report.suspected.len() + report.detours.len() <= limit {
            self.replace(node, report);
        }
    }

    /// Compares a peer's checksum of its configured nodes with this node's. If they differ, it adds a report for each configured
    /// node, so that the whole cluster learns of them.
    pub(crate) fn compare(&mut self, their_checksum: u64) {
        if their_checksum != self.checksum {
            for node in self.configured.clone() {
                self.merge(node, Report::default());
            }
        }
    }

    pub(crate) fn forget(&mut self, node: NodeId) {
        let term = self.report(&node).map_or(0, |report| report.term) | 1;
        self.merge(node, Report { term, ..Report::default() });
    }

    /// Makes this node a member again if the others have forgotten it, since it is evidently running.
    pub(crate) fn stay(&mut self, me: &NodeId) {
        if self.is_forgotten(me) {
            let term = self.reports[me].term.wrapping_add(1);
            self.replace(me.clone(), Report { term, ..Report::default() });
        }
    }

    /// Updates this node's own report if it differs from the given lists. The outdated report may come from an earlier
    /// incarnation.
    pub(crate) fn publish(&mut self, me: &NodeId, suspected: Vec<NodeId>, detours: Vec<NodeId>) {
        let known = self.report(me).cloned().unwrap_or_default();

        if known.suspected != suspected || known.detours != detours {
            let version = known.version.saturating_add(1);
            self.replace(me.clone(), Report { term: known.term, version, suspected, detours });
        }
    }

    /// Makes the report about this node spread again.
    pub(crate) fn renew(&mut self, me: &NodeId) {
        let known = self.report(me).cloned().unwrap_or_default();
        self.replace(me.clone(), Report { version: known.version.saturating_add(1), ..known });
    }

    fn replace(&mut self, node: NodeId, report: Report) {
        self.news.push(node.clone());
        self.reports.insert(node, report);
    }
}

/// Finds a node among nodes that are sorted by their [`rank`].
pub(crate) fn index_in(nodes: &[NodeId], node: &NodeId) -> Option<usize> {
    nodes.binary_search_by_key(&rank(node), rank).ok()
}

/// Returns the sort key of a node, which puts `n2` before `n10`. A fixed order is needed because nodes may
/// have been told of each other in different orders.
fn rank(node: &NodeId) -> (usize, &str) {
    (node.len(), node)
}

fn has_role(node: &NodeId, role: Option<&str>) -> bool {
    role.is_none_or(|role| node.role() == role)
}

fn sort(nodes: &mut Vec<NodeId>) {
    nodes.sort_unstable_by(|one, other| rank(one).cmp(&rank(other)));
    nodes.dedup();
}

impl Serialize for Report {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.term, self.version, &self.suspected, &self.detours).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Report {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (term, version, suspected, detours) = Deserialize::deserialize(deserializer)?;
        Ok(Self { term, version, suspected, detours })
    }
}
