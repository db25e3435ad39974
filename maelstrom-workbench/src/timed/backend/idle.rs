//! Fast-forwards through long waits, in which no node has more to do than the
//! [upkeep](AnyEngine::skip_upkeep) of its durable timers.

use std::time::Duration;

use maelstrom::driver_api::AnyEngine;

use super::{SimulatedBackend, node::NodeSlot};

impl SimulatedBackend<'_> {
    /// Fast-forwards through a long wait: moves the deadlines of nodes close to the next event, if that is far away. `next_input`
    /// is the time of the next event of the cluster or the scenario.
    #[inline]
    pub(super) fn skip_upkeep(&mut self, next_input: Duration) {
        if next_input.saturating_sub(self.now) < AnyEngine::LONG_WAIT {
            return;
        }
        let Some(idle_until) = self.end_of_long_wait(next_input) else { return };

        for (node, slot) in self.nodes.iter_mut().enumerate() {
            slot.deadline = slot.deadline.map(|deadline| AnyEngine::skip_upkeep(deadline, idle_until));
            self.deadlines.set(node, slot.deadline);
        }
    }

    /// Restores the deadlines that `skip_upkeep` has moved, since the next event may now come earlier.
    pub(super) fn restore_upkeep(&mut self) {
        (0..self.nodes.len()).for_each(|node| self.reschedule(node));
    }

    fn end_of_long_wait(&self, next_input: Duration) -> Option<Duration> {
        let mut work = self.nodes.iter().filter_map(NodeSlot::next_work);
        work.try_fold(next_input, |end, due| (due >= self.now + AnyEngine::LONG_WAIT).then(|| end.min(due)))
    }
}

impl NodeSlot {
    fn next_work(&self) -> Option<Duration> {
        if self.is_waiting() {
            return self.deadline;
        }
        Some(self.started_at.saturating_add(self.node.as_ref()?.work_deadline()?))
    }
}
