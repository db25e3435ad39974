//! Changes of nodes: upgrades, lost disks, joining and leaving.

use super::{Action, Cluster};
use crate::{
    Value,
    base::layout::{Layout, NodeChange},
    harness::network::Address,
};

impl Cluster<'_> {
    /// What the cluster is made of.
    pub fn layout(&self) -> &Layout {
        &self.layout
    }

    /// Whether a node is to run from the beginning. A host starts the others at their first [`Action::Start`].
    pub fn is_founder(&self, node: usize) -> bool {
        self.roster.is_founder(node)
    }

    /// Whether a node has joined, or was there from the beginning, and has not left.
    pub(crate) fn is_member(&self, node: usize) -> bool {
        self.roster.is_member(node)
    }

    /// The version that a node has, from 0. A host asks at each [`Action::Start`].
    pub fn version_of(&self, node: usize) -> usize {
        self.roster.version(node)
    }

    /// Whether a node has lost its disk since the last call. A host asks at each [`Action::Start`].
    pub fn take_disk_loss(&mut self, node: usize) -> bool {
        self.nodes.lost_disks.remove(&node)
    }

    /// Returns why a change of a node is impossible now.
    pub(crate) fn obstacle(&self, change: NodeChange, node: usize) -> Option<String> {
        let obstacle = self.roster.obstacle(change, node)?;
        Some(format!("{} {obstacle}", self.options.nodes[node]))
    }

    /// Changes a node. Returns its name, or null if that is impossible, as after shrinking has removed an earlier step.
    pub(super) fn change_node(
        &mut self,
        change: NodeChange,
        node: usize,
        actions: &mut Vec<Action>,
    ) -> Value {
        if !self.roster.apply(change, node) {
            return Value::Null;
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

        self.main_phase.workers.follow(&self.roster);
        self.options.nodes[node].as_str().into()
    }

    /// A node that is killed stays down, and shows the change when it restarts.
    fn restart_if_running(&mut self, node: usize, actions: &mut Vec<Action>) {
        if self.network.is_open(Address(node)) {
            self.kill(node, actions);
            self.restart(node, actions);
        }
    }
}
