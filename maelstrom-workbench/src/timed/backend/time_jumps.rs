//! Jumps of time, which move the clocks of all nodes ahead of the run's.

use std::time::Duration;

use super::SimulatedBackend;
use crate::{base::journal::Cause, harness::node::NodeInput};

impl SimulatedBackend<'_> {
    pub(super) fn jump(&mut self, length: Duration) {
        self.jumped += length;
        if self.cluster.has_made_final_jump() {
            self.timers.observe_final_jump(length);
        }

        for node in 0..self.nodes.len() {
            if self.nodes[node].node.as_ref().is_some_and(|node| node.state().is_some()) {
                self.step(node, Cause::Timer, NodeInput::Jump(length));
            } else {
                self.move_wall_clock(node, length);
            }
            self.reschedule(node);
        }
    }

    /// Applies a jump of time to a node that is not up, as if the jump had come before the node's start. Otherwise the calls of
    /// `#[init]` would time out, and the start would fail.
    fn move_wall_clock(&mut self, node: usize, length: Duration) {
        let slot = &mut self.nodes[node];
        slot.missed_jumps += length;
        if let (None, Some(past)) = (&slot.node, &mut slot.past) {
            past.jumped_while_down += length;
        }

        self.step(node, Cause::Timer, NodeInput::Epoch(self.nodes[node].epoch()));
        // The node's stored timers may have to catch up all the same.
        self.step(node, Cause::Timer, NodeInput::Jump(Duration::ZERO));
    }
}
