//! The limits of the load that a test could have generated: its number of operations and its rate.

use std::time::Duration;

use crate::harness::schedule::{Schedule, Step};

/// The capacity of the token bucket, in operations. The times of operations are random, so this many can coincide at any rate.
const BURST: f64 = 5.0;

#[derive(Clone, Copy, Debug)]
pub(crate) struct LoadLimit {
    /// The rate, in operations per second.
    rate: f64,
    /// The number of operations in a run, on average.
    operations: f64,
}

impl LoadLimit {
    pub(crate) fn new(rate: f64, time_limit: Duration) -> Self {
        Self { rate, operations: rate * time_limit.as_secs_f64() }
    }

    /// Whether a run was given more operations or a higher rate than this allows, and has made use of that.
    pub(crate) fn is_exceeded(self, given: Self, schedule: &Schedule) -> bool {
        let was_raised = given.rate > self.rate || given.operations > self.operations;
        was_raised && self.applied_to(schedule).steps.len() < schedule.steps.len()
    }

    /// Like [`is_exceeded`](Self::is_exceeded), for the number of operations alone.
    pub(crate) fn is_outnumbered(self, given: Self, schedule: &Schedule) -> bool {
        given.operations > self.operations && operations_in(schedule) > self.operations
    }

    /// Returns how long the operations of a schedule would take at this rate.
    pub(crate) fn time_for(self, schedule: &Schedule) -> Duration {
        Duration::try_from_secs_f64(operations_in(schedule) / self.rate).unwrap_or_default()
    }

    /// Leaves out the operations beyond this limit, by a token bucket. It runs backwards, since a failure most likely needs the
    /// last operations.
    pub(crate) fn applied_to(self, schedule: &Schedule) -> Schedule {
        let mut steps: Vec<Step> = Vec::new();
        let mut tokens = BURST;
        let mut left = self.operations.ceil();
        let mut later = schedule.length();

        for step in schedule.steps.iter().rev() {
            tokens = BURST.min(tokens + self.rate * later.saturating_sub(step.time).as_secs_f64());
            later = step.time;

            if step.is_fault() {
                steps.push(step.clone());
            } else if tokens >= 1.0 && left >= 1.0 {
                tokens -= 1.0;
                left -= 1.0;
                steps.push(step.clone());
            }
        }

        steps.reverse();
        Schedule { steps, ..schedule.clone() }
    }
}

#[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
fn operations_in(schedule: &Schedule) -> f64 {
    schedule.steps.iter().filter(|step| !step.is_fault()).count() as f64
}
