//! Charges virtual time to an embedded runtime that never goes idle. Otherwise a task that busy-polls for the
//! end of a sleep would stop the clock.

use std::time::Duration;

use crate::shared_state::tokio_limitation::{MAX_BUSY_TIME, TokioLimitation};

/// The estimated durations of one turn and of one poll, in a build without optimization.
const TURN_TIME: Duration = Duration::from_micros(10);
const TASK_POLL_TIME: Duration = Duration::from_micros(2);
const HANDLER_POLL_TIME: Duration = Duration::from_micros(10);
/// Up to this much continuous work takes no virtual time, like any other step.
const FREE_TIME: Duration = Duration::from_millis(5);

/// The estimated work of an embedded runtime since it was last idle.
#[derive(Default)]
pub(super) struct Busy {
    of_step: Duration,
    total: Duration,
    /// The engine's time at which the runtime continues, if its last step takes virtual time.
    pub(super) until: Option<Duration>,
}

impl Busy {
    pub(super) fn count_turn(&mut self, task_polls: usize, handler_polls: usize) {
        let times = |polls| u32::try_from(polls).unwrap_or(u32::MAX);
        self.of_step +=
            TURN_TIME + TASK_POLL_TIME * times(task_polls) + HANDLER_POLL_TIME * times(handler_polls);
    }

    /// Accounts for a step that has ended with work left to do. Returns a limitation to report if the continuous work has become
    /// long enough to take virtual time.
    pub(super) fn end_step(&mut self, now: Duration) -> Option<TokioLimitation> {
        let time = std::mem::take(&mut self.of_step);
        self.total += time;

        if self.total <= FREE_TIME {
            return None;
        }

        self.until = Some(now.saturating_add(time));

        let is_endless = self.total.saturating_sub(FREE_TIME) > MAX_BUSY_TIME;
        Some(if is_endless { TokioLimitation::Livelock } else { TokioLimitation::Busy })
    }
}
