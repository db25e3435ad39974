//! The diagnosis of a failing simulation: one sequence for `cargo test` and the command line.
//!
//! 1. Search for the [turning point](crate::turning_point).
//! 2. Rerun with the states of the nodes, and store the run.
//! 3. [Shrink](crate::shrink) it.
//! 4. Rerun the shrunk run with a journal and states, and store that too.

mod store;

use std::{fmt, io, time::Instant};

pub use self::store::{Destination, Journal, StoreError};
use crate::{
    Run,
    cluster::ClusterOptions,
    shrink::{self, Effort, Shrunk},
    turning_point::{TurningPoint, turning_point},
    workload::Workload,
};

/// A deterministic host that can repeat a test with other options.
pub trait Simulator {
    /// Returns the workload of the test.
    fn workload(&self) -> &dyn Workload;

    /// Makes a run without printing what nodes log: the first run has printed it.
    ///
    /// # Errors
    /// If the nodes can't be started.
    fn rerun(&self, options: ClusterOptions) -> io::Result<Run>;
}

/// A simulated run that is not valid, and the means to repeat it.
pub struct FailingRun<'a> {
    /// The run.
    pub run: &'a Run,
    /// The options that it was made with.
    pub options: ClusterOptions,
    /// The host that made it.
    pub simulator: &'a dyn Simulator,
}

/// The limits of a diagnosis.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// The effort for the turning point.
    pub turning_point: Effort,
    /// The effort for shrinking, if the run is to be shrunk.
    pub shrinking: Option<Effort>,
    /// The time after which neither search begins a run. With one, the result depends on the machine.
    pub deadline: Option<Instant>,
}

/// The findings about a failing run. They are complete even if they could not be stored.
#[derive(Debug, Default)]
pub struct Diagnosis {
    /// The event at which failure became inevitable.
    pub turning_point: Option<TurningPoint>,
    /// A smaller run that fails in the same way.
    pub shrunk: Option<Shrunk>,
    /// The error that left the destination incomplete.
    pub store_error: Option<StoreError>,
}

impl FailingRun<'_> {
    /// Diagnoses the run, and stores it with the findings if there is a destination.
    pub fn diagnose(&self, budget: Budget, destination: Option<&Destination<'_>>) -> Diagnosis {
        let is_late = || budget.deadline.is_some_and(|deadline| Instant::now() >= deadline);
        let limited = FailingRun {
            run: self.run,
            options: self.options.clone(),
            simulator: &Limited { simulator: self.simulator, is_late: &is_late },
        };

        // Runs that were not made would count as runs that passed.
        let turning_point = limited.turning_point(budget.turning_point).filter(|_| !is_late());

        // Shrinking can take minutes. A user who interrupts it still has the whole run.
        let mut stored = Ok(());
        if let Some(destination) = destination {
            stored = destination.write_run(self, turning_point.as_ref()).map_err(StoreError::Run);
        }

        let shrunk = budget.shrinking.and_then(|effort| limited.shrink(effort));

        if stored.is_ok()
            && let Some(destination) = destination
            && let Some(shrunk) = &shrunk
        {
            stored =
                destination.write_shrunk(self, shrunk, turning_point.as_ref()).map_err(StoreError::Shrunk);
        }

        Diagnosis { turning_point, shrunk, store_error: stored.err() }
    }

    pub(crate) fn turning_point(&self, effort: Effort) -> Option<TurningPoint> {
        turning_point(self.run, &self.options, effort, &mut |options| self.simulator.rerun(options).ok())
    }

    pub(crate) fn shrink(&self, effort: Effort) -> Option<Shrunk> {
        // Of hundreds of attempts, only the last is worth a journal.
        let options = ClusterOptions { journal: false, ..self.options.clone() };
        let mut rerun = |options| self.simulator.rerun(options).ok();

        shrink::shrink(self.run, &options, self.simulator.workload(), effort, &mut rerun)
    }
}

/// A simulator that makes no run after a deadline.
struct Limited<'a> {
    simulator: &'a dyn Simulator,
    is_late: &'a dyn Fn() -> bool,
}

impl Simulator for Limited<'_> {
    fn workload(&self) -> &dyn Workload {
        self.simulator.workload()
    }

    fn rerun(&self, options: ClusterOptions) -> io::Result<Run> {
        if (self.is_late)() { Err(io::ErrorKind::TimedOut.into()) } else { self.simulator.rerun(options) }
    }
}

impl fmt::Debug for FailingRun<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FailingRun").field("options", &self.options).finish_non_exhaustive()
    }
}

/// Returns the options that repeat a run with a journal, and with the states of its nodes around the failure.
pub(crate) fn recording(run: &Run, options: &ClusterOptions) -> ClusterOptions {
    ClusterOptions { journal: true, states: Some(run.failure_window()), ..options.clone() }
}
