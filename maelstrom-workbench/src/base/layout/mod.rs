//! The layout of a cluster: its roles, versions and spare nodes, and whether its links are ordered.

mod change;
mod reads;
mod roster;

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::NodeId;

pub use self::change::NodeChange;
pub(crate) use self::{reads::Reads, roster::Roster};

/// What a cluster is made of. By default all nodes are alike, and there from the beginning.
///
/// A layout refers to nodes and roles by name, so that it still applies when shrinking has removed nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Layout {
    /// The roles whose nodes get the operations of clients. If there are none, all nodes do.
    pub client_roles: BTreeSet<String>,
    /// The nodes that are absent until they join.
    pub spare_nodes: BTreeSet<String>,
    /// The names of the versions of each role, oldest first: types or programs. A role that is missing has one.
    pub versions: BTreeMap<String, Vec<String>>,
    /// Whether the messages of each link arrive in the order in which they were sent.
    pub ordered_links: bool,
    /// Whether the calls of the scenario are administration, and not operations of the history.
    pub(crate) has_administration: bool,
    /// Whether operations are calls in the node's own types.
    pub(crate) has_calls: bool,
    pub(crate) reads: Reads,
}

impl Layout {
    /// Whether clients talk to the node with this name, once it is a member.
    pub fn serves_clients(&self, node: &str) -> bool {
        self.client_roles.is_empty() || self.client_roles.contains(&role_of(node))
    }

    /// Returns the number of workers that gives this many clients. Worker k belongs to node k modulo the number of
    /// nodes, and stays idle if that node serves no clients.
    pub fn workers(&self, nodes: &[String], clients: usize) -> usize {
        let serving: Vec<usize> =
            (0..nodes.len()).filter(|node| self.serves_clients(&nodes[*node])).collect();
        if clients == 0 || serving.is_empty() {
            return clients;
        }

        let last = clients - 1;
        last / serving.len() * nodes.len() + serving[last % serving.len()] + 1
    }

    /// Returns the number of clients among this many [workers](Self::workers).
    pub fn clients(&self, nodes: &[String], workers: usize) -> usize {
        let serving = |nodes: &[String]| nodes.iter().filter(|node| self.serves_clients(node)).count();
        let Some(rounds) = workers.checked_div(nodes.len()) else { return workers };

        rounds * serving(nodes) + serving(&nodes[..workers % nodes.len()])
    }

    /// Whether each role that has a founder among `all` nodes has one among the `kept`. Without it a cluster can fail in
    /// the same way for another reason.
    pub(crate) fn keeps_each_role(&self, all: &[String], kept: &[String]) -> bool {
        let roles = |nodes: &[String]| -> BTreeSet<String> {
            let founders = nodes.iter().filter(|node| !self.spare_nodes.contains(*node));
            founders.filter_map(|node| intended_role(node)).collect()
        };
        roles(all) == roles(kept)
    }

    /// Returns the name of a version of a node, if it has one.
    pub fn version_name(&self, node: &str, version: usize) -> Option<&str> {
        self.versions.get(&role_of(node))?.get(version).map(String::as_str)
    }

    /// Whether some role has a version to upgrade to.
    pub fn has_upgrades(&self) -> bool {
        self.versions.values().any(|versions| versions.len() > 1)
    }
}

/// Returns the role of a node: its name without the number at the end.
pub fn role_of(node: &str) -> String {
    NodeId::from(node).role().to_owned()
}

/// Returns the role of a node, if its name has a number. Names such as `alice` and `bob` are not meant as roles.
pub(crate) fn intended_role(node: &str) -> Option<String> {
    Some(role_of(node)).filter(|role| role != node)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn workers_of_nodes_without_clients_do_not_count() {
        let nodes = ["store0", "proxy0", "proxy1", "store1"].map(str::to_owned);
        let proxies = Layout { client_roles: ["proxy".to_owned()].into(), ..Layout::default() };

        assert_eq!([0, 1, 2, 3, 4].map(|clients| proxies.workers(&nodes, clients)), [0, 2, 3, 6, 7]);
        assert_eq!([0, 1, 2, 3, 5, 7].map(|workers| proxies.clients(&nodes, workers)), [0, 0, 1, 2, 2, 4]);
        assert_eq!([0, 1, 5].map(|clients| Layout::default().workers(&nodes, clients)), [0, 1, 5]);
    }
}
