//! Looks for other runs of the test that fail in the same way, and may shrink further.
//!
//! Without an early operation or fault, a protocol elects other leaders, and the later faults miss them. So a long run may not shrink,
//! although only its last seconds matter. The same strategy often finds the failure again in a run that is short from the start.

use std::time::Duration;

use super::{Effort, Failure, Found, Shrinker, smaller_schedules::size};
use crate::{
    diagnosis::progress::is_past,
    harness::record::{DiagnosticKind, Run},
    timed::config::ClusterOptions,
};

/// The schedule size at which shrinking stops looking for other runs. A report can show this many steps in full, with the changes
/// of status between them.
const FEW_STEPS: usize = 16;

/// The length above which reruns are so slow that shrinking looks for another, short run early: after
/// `STEPS_FOR_LONG_RUN` steps, or after the first of `PARTS_OF_TIME` parts of its time.
const LONG: Duration = Duration::from_secs(16);
const STEPS_FOR_LONG_RUN: u64 = 400_000;
const PARTS_OF_TIME: u32 = 4;

/// The total number of steps after which no run with another seed is started.
const MAX_STEPS: u64 = 1_500_000;
/// The divisors of the time up to the failure that give the lengths of the other runs. They are used in turn, since a protocol
/// may need any of these lengths.
const PARTS_OF_LENGTH: [u64; 4] = [8, 4, 8, 2];
const MIN_SECONDS: u64 = 4;

impl Shrinker<'_> {
    /// Shrinks the run. If it stays long, shrinks other runs too, and returns the smallest of all.
    pub(super) fn run_with_other_runs(mut self) -> (Option<Found>, usize) {
        // With another seed, a branch point would be an arbitrary moment.
        let is_branch = self.config.variation.branches.is_some();
        let is_drawn =
            self.config.schedule.is_none() && !is_branch && !self.config.scenario && !self.scope.keeps_load;
        let is_finished = is_drawn && self.best.length() > LONG && self.run_briefly();

        let is_paused =
            is_drawn && !is_finished && self.best.length() > LONG && self.smallest_size() > FEW_STEPS;
        if !is_finished && !is_paused {
            self.run();
        }

        let other =
            (is_drawn && self.smallest_size() > FEW_STEPS).then(|| self.shrink_other_runs()).flatten();
        if is_paused && other.is_none() {
            self.run();
        }

        let runs = self.runs;
        (other.or_else(|| self.into_smallest()), runs)
    }

    /// Shrinks with a part of the effort. Returns whether that was enough.
    fn run_briefly(&mut self) -> bool {
        let whole = self.effort;
        self.effort.steps = whole.steps.min(self.steps + STEPS_FOR_LONG_RUN);
        self.pause = self.progress.deadline_of_part(PARTS_OF_TIME);

        self.run();
        let is_finished = !self.is_exhausted();

        (self.effort, self.pause) = (whole, None);
        is_finished
    }

    /// Makes runs with other seeds, and shrinks those that fail in the same way. Returns the smallest result, if it is smaller
    /// than the shrunk original.
    fn shrink_other_runs(&mut self) -> Option<Found> {
        let (mut smallest, mut to_beat) = (None, self.smallest_size());
        let (mut drawn, mut steps) = (0, 0);

        // The original run may go on shrinking afterwards.
        let deadline = self.progress.deadline_of_part(2);
        let max_steps = MAX_STEPS.min(self.effort.steps);

        while to_beat > FEW_STEPS && drawn < self.effort.runs && steps < max_steps && !is_past(deadline) {
            drawn += 1;
            let config = self.other_config(drawn);
            let time_limit = config.time_limit;

            let Some((run, _)) = (self.rerun)(config) else { break };
            steps += run.steps;
            self.runs += 1;
            if !self.failure.is_alone_in(&run) {
                continue;
            }

            let (found, shrinking_steps) = self.shrink_other_run(&run, time_limit);
            steps += shrinking_steps;
            if let Some(found) = found.filter(|found| size(&found.run.schedule) < to_beat) {
                to_beat = size(&found.run.schedule);
                smallest = Some(found);
            }
        }
        smallest
    }

    /// Returns the options of the original run, with another seed and less time.
    fn other_config(&self, number: usize) -> ClusterOptions {
        let part = PARTS_OF_LENGTH[number % PARTS_OF_LENGTH.len()];
        let seconds = (self.length.as_secs() / part).max(MIN_SECONDS);

        let mut config = ClusterOptions {
            seed: self.config.seed.wrapping_add(number as u64),
            time_limit: Duration::from_secs(seconds).min(self.config.time_limit),
            ..self.config.clone()
        };
        config.experiment.quick_checks = true;

        if let Failure::Problems { first, .. } = &self.failure {
            // Correct nodes may miss the test's expectations under more than the test's load.
            if let Some(rate) = config.variation.own_rate.filter(|_| first.is_of_test()) {
                config.rate = config.rate.min(rate);
            }
            // A short run would be mostly recovery, which an invariant does not need. Its replays have the whole recovery.
            if matches!(first, DiagnosticKind::Property(_)) && config.silent_within.is_none() {
                config.recovery_time = Some(config.time_to_recover().min(config.time_limit / 4));
            }
        }
        config
    }

    /// Shrinks another failing run of the test. Returns the result, and the number of steps that shrinking
    /// has taken.
    fn shrink_other_run(&mut self, run: &Run, time_limit: Duration) -> (Option<Found>, u64) {
        let mut other = Shrinker {
            failure: self.failure.clone(),
            scope: self.scope.of_other_run(run),
            rerun: &mut *self.rerun,
            effort: Effort { steps: MAX_STEPS.min(self.effort.steps), ..self.effort },
            runs: 0,
            steps: 0,
            best: run.schedule.clone(),
            time_limit,
            found: None,
            smaller: None,
            ..*self
        };
        if other.begin(run, None) {
            other.run();
        }

        let (runs, steps) = (other.runs, other.steps);
        let found = other.into_smallest();
        self.runs += runs;
        (found, steps)
    }
}
