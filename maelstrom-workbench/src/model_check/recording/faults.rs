//! Tracks the faults of a recorded trace: which are still active, and which node has just been hit.

use super::{STEP_TIME, TraceRecording};
use crate::{
    base::history::nanos::nanos,
    harness::nemesis::{Fault, FaultKind},
};

impl TraceRecording {
    /// Records the end of each fault of the timed prefix that is still active, and for whose kind `is_ended` returns true.
    pub(crate) fn end_faults(&mut self, is_ended: impl Fn(FaultKind) -> bool) {
        let mut lasting = Vec::new();

        for (_, step) in &self.run.faults.lasting {
            let kind = step.kind();
            lasting.retain(|other| *other != kind);
            lasting.extend((step.is_beginning() && is_ended(kind)).then_some(kind));
        }

        // At the time of the last step, the end could be listed before a loss that the fault has caused.
        if !lasting.is_empty() {
            self.run.duration += STEP_TIME;
        }
        for kind in lasting {
            self.recorder().faults_ended(kind, None);
        }
    }

    /// Whether the last step has killed or changed a node.
    pub(super) fn has_just_restarted(&self, node: usize) -> bool {
        let (faults, name) = (&self.run.faults, &self.run.schedule.nodes[node]);
        let now = nanos(self.now().saturating_sub(self.run.history_start));

        let mut steps = faults.lasting.iter().rev().take_while(|(time, _)| *time == now);
        let is_killed = steps.any(|(_, step)| matches!(step, Fault::Kill { nodes } if nodes.contains(&node)));
        let is_changed = faults.changes.last().is_some_and(|it| it.time == now && it.node == *name);

        is_killed || is_changed
    }
}
