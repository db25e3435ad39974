//! Storing a failing run and its shrunk run, each rerun for the details that a report shows.

use std::{error::Error, fmt, io};

use super::{FailingRun, recording};
use crate::{
    Run, cluster::ClusterOptions, results::Store, run_report::RunInfo, shrink::Shrunk,
    turning_point::TurningPoint,
};

/// The place for a diagnosis, and the descriptions of its runs.
pub struct Destination<'a> {
    /// The folder of the run.
    pub store: &'a Store,
    /// Whether the folder has the run's journal.
    pub journal: Journal,
    /// How the run was made, and how to reproduce it.
    pub info: RunInfo,
    /// Returns the same for the shrunk run.
    pub shrunk_info: &'a dyn Fn(&Shrunk) -> RunInfo,
}

/// The source of a stored run's journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Journal {
    /// It was [recorded](Store::record) during the run.
    Recorded,
    /// A rerun has to provide it.
    Missing,
}

/// An error in storing a diagnosis.
#[derive(Debug)]
pub enum StoreError {
    /// The run could not be repeated or written.
    Run(io::Error),
    /// The run is stored, but its shrunk run is not.
    Shrunk(io::Error),
}

impl Destination<'_> {
    pub(super) fn write_run(
        &self,
        failing: &FailingRun<'_>,
        turning_point: Option<&TurningPoint>,
    ) -> io::Result<()> {
        let info = RunInfo { turning_point: turning_point.cloned(), ..self.info.clone() };

        // If the rerun fails, the verdict and the history are still worth having.
        let detailed = self.with_details(failing);
        let written = self.store.write(detailed.as_ref().unwrap_or(failing.run), None, info);

        detailed.and(written)
    }

    pub(super) fn write_shrunk(
        &self,
        failing: &FailingRun<'_>,
        shrunk: &Shrunk,
        turning_point: Option<&TurningPoint>,
    ) -> io::Result<()> {
        let run = failing.simulator.rerun(recording(&shrunk.run, &shrunk.options))?;

        let (store, whole_run) = self.store.shrunk()?;
        let info = RunInfo {
            shrunk: Some(shrunk.reduction),
            whole_run: Some(whole_run),
            turning_point: turning_point.cloned(),
            ..(self.shrunk_info)(shrunk)
        };

        store.write(&run, None, info)
    }

    /// Returns the run with the states of its nodes.
    ///
    /// Nodes that are not deterministic behave differently in a rerun, so the history is always that of the run
    /// which provides the journal.
    fn with_details(&self, failing: &FailingRun<'_>) -> io::Result<Run> {
        let FailingRun { run, options, simulator } = failing;
        let journal = self.journal == Journal::Missing;
        let mut rerun = simulator.rerun(ClusterOptions { journal, ..recording(run, options) })?;

        match self.journal {
            Journal::Recorded => Ok(Run { states: rerun.states, ..Run::clone(run) }),
            Journal::Missing => {
                // A single rerun can't find every problem again, such as that two runs differ.
                for problem in &run.problems {
                    if !rerun.problems.contains(problem) {
                        rerun.problems.push(problem.clone());
                    }
                }
                Ok(rerun)
            }
        }
    }
}

impl fmt::Debug for Destination<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Destination").field("store", self.store).finish_non_exhaustive()
    }
}

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Run(error) => write!(f, "the run can't be stored ({error})"),
            Self::Shrunk(error) => write!(f, "the shrunk run can't be stored ({error})"),
        }
    }
}

impl Error for StoreError {}
