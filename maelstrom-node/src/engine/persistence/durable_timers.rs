//! Fires the [durable timers](crate::DurableTimers) that are due.

use std::mem;

use crate::engine::{any_engine::AnyEngine, hosting, probes};

/// The maximum number of durable timers that fire in one step, so that a step stays short even after a long
/// outage.
const MAX_TIMERS_PER_STEP: usize = 256;

impl AnyEngine {
    #[inline(never)]
    pub(super) fn fire_durable_timers(&mut self) {
        // A full step runs no tasks, so the next one is theirs.
        if mem::take(&mut self.persistence.have_timers_filled_step) {
            return;
        }

        for _ in 0..MAX_TIMERS_PER_STEP {
            let runtime = &self.shared.runtime;
            let Some(node) = self.state.as_mut().filter(|_| !runtime.is_step_full()) else { return };
            let due = self.shared.whole.durable.due_timer(runtime, node.any_state());
            let Some((timer, event)) = due else { return };
            if !hosting::begin_timer(self, &timer, &event) {
                continue;
            }

            probes::durable_timer_fires(self);
            self.run_event_handler(event, Some(timer));
            self.follow_handler();
            self.persistence.have_timers_filled_step = self.runtime().is_step_full();
        }
    }
}
