//! The states of nodes after their steps, in a run that records them.

use std::{ops::RangeInclusive, time::Duration};

use super::{
    HandlerNames,
    recent::{MAX_BYTES, Recent},
};
use crate::{
    base::journal::Cause,
    harness::{
        handler_name::without_tasks_of_events,
        record::{NodeState, Run},
    },
    timed::config::Experiment,
};

/// The maximum number of states that a run keeps, unless it names their steps. Older ones are dropped.
const MAX_STATES: usize = 5_000;

pub(super) struct States {
    recent: Recent<NodeState>,
    budget: Budget,
}

/// The estimate that decides whether a step formats its state. Only the last states are kept, so large states are not formatted
/// long before the end of the recorded period.
#[derive(Default)]
struct Budget {
    /// The steps that were to record a state, and the time of the first.
    steps: u64,
    since: Duration,
    /// The size of all texts so far, and that of the last one.
    bytes: usize,
    last_bytes: usize,
    is_skipping: bool,
}

impl States {
    pub(super) fn new(experiment: &Experiment) -> Self {
        let max_count = if experiment.steps_with_states.is_some() { usize::MAX } else { MAX_STATES };

        Self { recent: Recent::new(max_count, |state| &mut state.text), budget: Budget::default() }
    }

    /// Returns whether a step is to format its state. `times` are those in which the run records states.
    pub(super) fn admit(&mut self, now: Duration, times: &RangeInclusive<Duration>) -> bool {
        let was_skipping = self.budget.is_skipping;
        self.budget.count_step(now, *times.end());

        // Across a gap, a report would give the changes of other steps to the next one.
        if was_skipping && !self.budget.is_skipping {
            self.recent.clear();
        }
        !self.budget.is_skipping
    }

    /// Adds the state after a step in which these handlers ran.
    pub(super) fn push(&mut self, mut state: NodeState, handlers: &HandlerNames) {
        let handlers = if state.cause == Cause::Timer { handlers.to_vec() } else { Vec::new() };

        for handler in without_tasks_of_events(&handlers) {
            if !state.handlers.contains(&handler) {
                state.handlers.push(handler);
            }
        }

        self.budget.bytes += state.text.len();
        self.budget.last_bytes = state.text.len();
        self.recent.push(state);
    }

    pub(super) fn add_to(self, run: &mut Run) {
        run.states = self.recent.into_vec();
    }
}

impl Budget {
    #[expect(clippy::cast_precision_loss, reason = "it is an estimate")]
    fn count_step(&mut self, now: Duration, end: Duration) {
        if self.steps == 0 {
            self.since = now;
        }
        self.steps += 1;

        let passed = now.saturating_sub(self.since).max(Duration::from_nanos(1));
        let later_steps = self.steps as f64 * end.saturating_sub(now).div_duration_f64(passed);
        let is_far_from_end = later_steps * self.last_bytes as f64 > MAX_BYTES as f64;

        if self.is_skipping && !is_far_from_end {
            self.bytes = 0;
        }
        self.is_skipping = is_far_from_end && self.bytes > MAX_BYTES;
    }
}
