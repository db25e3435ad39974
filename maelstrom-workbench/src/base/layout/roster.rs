//! Tracks which nodes are members of a running cluster, and which version each runs. Both schedulers follow
//! these rules.

use super::{Layout, NodeChange, role_of};

/// The nodes of a running cluster, by their indices.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Roster {
    seats: Vec<Seat>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Seat {
    role: String,
    serves_clients: bool,
    presence: Presence,
    /// The version that the node runs, counted from 0.
    version: usize,
    last_version: usize,
    /// The members at the time when the node joined, including the node itself. `None` for a founder.
    joined_with: Option<Vec<usize>>,
    is_founder: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Presence {
    Spare,
    /// The node belongs to the cluster. A killed node is still a member.
    Member,
    Left,
}

impl Roster {
    pub(crate) fn new(names: &[String], layout: &Layout) -> Self {
        let seat = |name: &String| {
            let role = role_of(name);
            let is_founder = !layout.spare_nodes.contains(name);

            Seat {
                serves_clients: layout.serves_clients(name),
                presence: if is_founder { Presence::Member } else { Presence::Spare },
                version: 0,
                last_version: layout
                    .versions
                    .get(&role)
                    .map_or(0, |versions| versions.len().saturating_sub(1)),
                joined_with: None,
                is_founder,
                role,
            }
        };
        Self { seats: names.iter().map(seat).collect() }
    }

    /// The number of nodes, members or not.
    pub(crate) fn len(&self) -> usize {
        self.seats.len()
    }

    pub(crate) fn is_member(&self, node: usize) -> bool {
        self.seats[node].presence == Presence::Member
    }

    pub(crate) fn members(&self) -> impl Iterator<Item = usize> {
        (0..self.len()).filter(|node| self.is_member(*node))
    }

    /// Whether a node was a member from the beginning.
    pub(crate) fn is_founder(&self, node: usize) -> bool {
        self.seats[node].is_founder
    }

    /// Whether a node has this role. A `role` of `None` matches every node.
    pub(crate) fn has_role(&self, node: usize, role: Option<&str>) -> bool {
        role.is_none_or(|role| self.seats[node].role == role)
    }

    /// Whether a node's role serves clients, so that it does while it is a member.
    pub(crate) fn is_for_clients(&self, node: usize) -> bool {
        self.seats[node].serves_clients
    }

    /// Whether clients talk to a node now.
    pub(crate) fn has_clients(&self, node: usize) -> bool {
        self.is_for_clients(node) && self.is_member(node)
    }

    pub(crate) fn version(&self, node: usize) -> usize {
        self.seats[node].version
    }

    /// Returns the `node_ids` of a node's `init`: the members at its first start. Like a file of settings, they do not
    /// follow later changes; telling nodes of those is the protocol's job.
    pub(crate) fn node_ids(&self, node: usize) -> Vec<usize> {
        let founders = || (0..self.len()).filter(|node| self.is_founder(*node)).collect();
        self.seats[node].joined_with.clone().unwrap_or_else(founders)
    }

    /// Returns why a change of a node is currently impossible, as a phrase that follows the node's name, such as `has left`.
    pub(crate) fn obstacle(&self, change: NodeChange, node: usize) -> Option<&'static str> {
        let seat = &self.seats[node];

        match (change, seat.presence) {
            (_, Presence::Left) => Some("has left"),
            (NodeChange::Join, Presence::Spare) => None,
            (NodeChange::Join, Presence::Member) => Some("is a member already"),
            // A spare node can be made to join in another version.
            (NodeChange::Upgrade, _) => (seat.version == seat.last_version).then_some("has no later version"),
            (NodeChange::Downgrade, _) => (seat.version == 0).then_some("has no earlier version"),
            (_, Presence::Spare) => Some("has not joined"),
            (_, Presence::Member) => None,
        }
    }

    /// Records a change. Returns whether it was possible.
    pub(crate) fn apply(&mut self, change: NodeChange, node: usize) -> bool {
        if self.obstacle(change, node).is_some() {
            return false;
        }

        match change {
            NodeChange::Upgrade => self.seats[node].version += 1,
            NodeChange::Downgrade => self.seats[node].version -= 1,
            NodeChange::DiskLoss => {}
            NodeChange::Join => {
                self.seats[node].presence = Presence::Member;
                self.seats[node].joined_with = Some(self.members().collect());
            }
            NodeChange::Leave => self.seats[node].presence = Presence::Left,
        }
        true
    }

    /// Returns the nodes of which a careful operator would change one next. Only two versions of a role run at a time,
    /// and each role keeps a majority of its first size.
    pub(crate) fn candidates(&self, change: NodeChange, role: Option<&str>) -> Vec<usize> {
        let is_candidate = |node: &usize| {
            let seat = &self.seats[*node];
            let of_role = || self.seats.iter().filter(|other| other.role == seat.role);
            let present = || of_role().filter(|other| other.presence != Presence::Left);

            match change {
                NodeChange::Upgrade => present().all(|other| other.version >= seat.version),
                NodeChange::Downgrade => present().all(|other| other.version <= seat.version),
                NodeChange::DiskLoss | NodeChange::Join => true,
                NodeChange::Leave => {
                    let members = of_role().filter(|other| other.presence == Presence::Member).count();
                    let founders = of_role().filter(|other| other.is_founder).count();
                    members > founders / 2 + 1
                }
            }
        };

        let possible = (0..self.len()).filter(|node| self.obstacle(change, *node).is_none());
        possible.filter(|node| self.has_role(*node, role)).filter(is_candidate).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// n0 to n2, the spare n3, and store0. Only n0 to n3 have three versions.
    fn roster() -> Roster {
        let layout = Layout {
            spare_nodes: ["n3".to_owned()].into(),
            versions: [("n".to_owned(), ["1", "2", "3"].map(str::to_owned).to_vec())].into(),
            ..Layout::default()
        };
        Roster::new(&["n0", "n1", "n2", "n3", "store0"].map(str::to_owned), &layout)
    }

    #[test]
    fn nodes_keep_the_node_ids_of_their_first_start() {
        let mut roster = roster();
        assert!(roster.apply(NodeChange::Leave, 1));
        assert!(roster.apply(NodeChange::Join, 3));
        assert!(roster.apply(NodeChange::Leave, 2));

        assert_eq!(roster.node_ids(0), [0, 1, 2, 4]);
        assert_eq!(roster.node_ids(3), [0, 2, 3, 4]);
        assert!(!roster.apply(NodeChange::Join, 1), "it has left for good");
    }

    #[test]
    fn no_node_is_two_versions_ahead_of_another() {
        let mut roster = roster();
        for node in 0..3 {
            roster.apply(NodeChange::Upgrade, node);
        }
        assert_eq!(roster.candidates(NodeChange::Upgrade, None), [3]);

        roster.apply(NodeChange::Upgrade, 3);
        roster.apply(NodeChange::Upgrade, 1);
        assert_eq!(roster.candidates(NodeChange::Upgrade, None), [0, 2, 3]);
        assert_eq!(roster.candidates(NodeChange::Downgrade, None), [1]);
    }

    #[test]
    fn each_role_keeps_a_majority_of_its_first_size() {
        let mut roster = roster();
        assert_eq!(roster.candidates(NodeChange::Leave, None), [0, 1, 2]);

        roster.apply(NodeChange::Leave, 0);
        assert_eq!(roster.candidates(NodeChange::Leave, None), [0; 0]);

        roster.apply(NodeChange::Join, 3);
        assert_eq!(roster.candidates(NodeChange::Leave, None), [1, 2, 3]);
    }
}
