//! Collects the node states of a whole shrunk run for its report, since the cause of a failure may lie long
//! before the failure.
//!
//! Formatting a state can cost far more than the step itself. So the states around the failure come first, and their size decides
//! how many steps a second rerun records.

use std::time::Duration;

use super::Journal;
use crate::{
    diagnosis::repeat::{FirstRun, RerunError},
    harness::record::{NodeState, Run},
};

/// The limits on recorded states: the number of steps that record one, and their expected total size in bytes.
const MAX_STEPS: usize = 50_000;
const MAX_SIZE: usize = 32_000_000;

impl FirstRun<'_> {
    /// Like [`with_details`](Self::with_details), with a journal, and with the states of all steps, or of as many of the last ones
    /// as the limits allow.
    pub(super) fn with_all_states(&self) -> Result<Run, RerunError> {
        let run = self.with_details(Journal::Missing)?;
        if self.run.failure_window() == (Duration::ZERO..=Duration::MAX) {
            return Ok(run);
        }

        let mut config = self.recording(Journal::Recorded);
        config.states = Some(Duration::ZERO..=run.duration);
        config.experiment.steps_with_states =
            Some(run.steps.saturating_sub(affordable_steps(&run.states)) + 1..);

        match self.rerun(config) {
            Ok(Run { states, .. }) if covers(&states, &run.states) => Ok(Run { states, ..run }),
            // The end of a very long run says less than the time around its failure.
            Ok(_) | Err(RerunError::NotMade(_)) => Ok(run),
            Err(differs) => Err(differs),
        }
    }
}

/// Returns how many steps can record a state within the limits, if states are as large as those in `sample`.
fn affordable_steps(sample: &[NodeState]) -> u64 {
    let size: usize = sample.iter().map(|state| state.text.len()).sum();
    let mean_size = size / sample.len().max(1);

    (MAX_SIZE / mean_size.max(1)).min(MAX_STEPS) as u64
}

/// Whether the time range of `states` includes the whole time range of `others`.
fn covers(states: &[NodeState], others: &[NodeState]) -> bool {
    let span = |states: &[NodeState]| Some(states.first()?.time..=states.last()?.time);
    let Some(needed) = span(others) else { return true };

    span(states).is_some_and(|span| span.contains(needed.start()) && span.contains(needed.end()))
}
