//! Changes of nodes: upgrades, lost disks, joining and leaving.

use super::{Cluster, Disk, HostAction};
use crate::{
    base::layout::NodeChange,
    harness::{network::Address, properties::NodeFault},
};

impl Cluster<'_> {
    /// Whether a node is to run from the beginning. A host starts the others at their first [`HostAction::Start`].
    pub(crate) fn is_founder(&self, node: usize) -> bool {
        self.roster.is_founder(node)
    }

    /// Whether a node has joined, or was there from the beginning, and has not left.
    pub(crate) fn is_member(&self, node: usize) -> bool {
        self.roster.is_member(node)
    }

    /// Returns what a node that is down would find of its storage, if it started now.
    pub(crate) fn disk_of(&self, node: usize) -> Disk {
        if self.nodes.lost_disks.contains(&node) { Disk::Lost } else { Disk::Kept }
    }

    /// Returns why a change of a node is impossible now.
    pub(crate) fn obstacle(&self, change: NodeChange, node: usize) -> Option<String> {
        let obstacle = self.roster.obstacle(change, node)?;
        Some(format!("{} {obstacle}", self.config.nodes[node]))
    }

    /// Changes a node. That is impossible after shrinking has removed an earlier step, for example.
    pub(super) fn change_node(&mut self, change: NodeChange, node: usize, actions: &mut Vec<HostAction>) {
        if !self.roster.apply(change, node) {
            return self.recorder().node_changed(change, None);
        }

        match change {
            NodeChange::Upgrade | NodeChange::Downgrade => self.restart_if_running(node, actions),
            NodeChange::DiskLoss => {
                self.nodes.lost_disks.insert(node);
                self.restart_if_running(node, actions);
            }
            NodeChange::Join => {
                self.main_phase.set_all_up_since(None);
                self.start_node(node, actions);
            }
            NodeChange::Leave => {
                self.kill(node, actions);
                self.note_if_all_are_up();
            }
        }

        actions.push(HostAction::Completed(NodeFault::Change(change, node)));
        self.main_phase.workers.follow(&self.roster);
        self.recorder().node_changed(change, Some(node));
    }

    /// A node that is killed stays down, and shows the change when it restarts.
    fn restart_if_running(&mut self, node: usize, actions: &mut Vec<HostAction>) {
        if self.network.is_open(Address(node)) {
            self.kill(node, actions);
            self.restart(node, actions);
        }
    }
}
