//! Skips the periodic upkeep steps during a long wait in virtual time.
//!
//! A node with a pending durable timer wakes at a fixed interval for *upkeep*: it stores its running time, and reads the wall clock.
//! Each such step replaces the effect of the one before. So a driver that knows when the next thing happens makes only the last steps
//! before that, at their usual times. A kill then finds what it would find in production.

use std::time::Duration;

use crate::{engine::any_engine::AnyEngine, node::durable::UPKEEP_INTERVAL};

impl AnyEngine {
    /// Upkeep steps are skipped only in a wait of at least this length. Each write draws a random sync time,
    /// on which saved seeds rely, so shorter waits keep all their steps.
    pub const LONG_WAIT: Duration = Duration::from_secs(300);

    /// Returns the earliest deadline, ignoring the periodic upkeep steps of the durable timers.
    pub fn work_deadline(&self) -> Option<Duration> {
        let schedule = &self.shared.whole.durable.schedule;
        self.deadline_with(
            || if schedule.has_fields() { schedule.work_deadline(self.runtime()) } else { None },
        )
    }

    /// Postpones the deadline of an upkeep step by whole intervals, to shortly before `idle_until`, and returns the new deadline.
    /// There must be neither work nor input before `idle_until`. A short wait keeps its deadline.
    pub fn skip_upkeep(deadline: Duration, idle_until: Duration) -> Duration {
        let wait = idle_until.saturating_sub(deadline);
        if wait < Self::LONG_WAIT {
            return deadline;
        }

        // Two writes remain, since a kill can lose the last.
        let skipped = wait.as_secs() / UPKEEP_INTERVAL.as_secs() - 1;
        deadline + Duration::from_secs(skipped * UPKEEP_INTERVAL.as_secs())
    }
}
