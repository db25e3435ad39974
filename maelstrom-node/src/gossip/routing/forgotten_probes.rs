//! [`ForgottenProbes`], which schedules probes to the nodes removed by `forget_peer`, after a start, a change or a new
//! report.
//!
//! A forgotten node that still runs normally comes back by itself. But two sides of a partition may forget
//! each other, and neither can distinguish that from a node that has left for good. Continuous probing would
//! keep an idle cluster sending messages.

use std::mem;

use maelstrom::NodeId;

use super::detours::MAX_PROBES;

/// The rounds between two passes over the forgotten nodes, while changes go on.
const PAUSE_ROUNDS: u8 = 2;

#[derive(Default, Hash)]
pub(crate) struct ForgottenProbes {
    pub(crate) forgotten: Vec<NodeId>,
    is_requested: bool,
    /// The nodes that the current pass has not probed yet.
    ungreeted: Vec<NodeId>,
    pause: u8,
}

impl ForgottenProbes {
    /// Requests one more pass of probes over the forgotten nodes, if there are any.
    pub(crate) fn request(&mut self) {
        self.is_requested = !self.forgotten.is_empty();
    }

    pub(crate) fn is_over(&self) -> bool {
        !self.is_requested && self.ungreeted.is_empty() && self.pause == 0
    }

    /// Returns the nodes to greet in this round.
    pub(crate) fn next_turn(&mut self) -> Vec<NodeId> {
        if self.ungreeted.is_empty() {
            if self.pause > 0 {
                self.pause -= 1;
            } else if mem::take(&mut self.is_requested) {
                self.ungreeted.clone_from(&self.forgotten);
                self.pause = PAUSE_ROUNDS;
            }
        }
        self.ungreeted.split_off(self.ungreeted.len().saturating_sub(MAX_PROBES))
    }
}
