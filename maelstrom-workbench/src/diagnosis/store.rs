//! Stores a failing run and its shrunk run. Each is rerun to collect the details that a report shows.

use std::{error::Error, fmt, io};

use super::Diagnosis;
use crate::{
    diagnosis::{
        repeat::{Divergence, FirstRun, RerunError},
        shrink::Shrunk,
    },
    harness::record::Run,
    report::{html::RunInfo, results::Store},
};

const OTHER_RUN: &str = "this was shrunk from another run of the test, which fails in the same way sooner";

/// The place for a diagnosis, and the descriptions of its runs.
pub struct Destination<'a> {
    /// The folder of the run.
    pub store: &'a Store,
    /// Whether the folder has the run's journal.
    pub journal: Journal,
    /// How the run was made, and how to reproduce it.
    pub info: RunInfo,
    /// Returns the description of a shrunk run: how it was made, and how to reproduce it.
    pub shrunk_info: &'a dyn Fn(&Shrunk) -> RunInfo,
}

/// The source of a stored run's journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Journal {
    /// The journal was [recorded](Store::record) during the run.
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
    /// Stores the failing run with the details that a rerun records, or returns an error if the rerun differs. Adds the statuses,
    /// the warning about the system's clock and any storage error to `diagnosis`.
    pub(super) fn write_run(
        &self,
        first: &FirstRun<'_>,
        diagnosis: &mut Diagnosis,
    ) -> Result<(), Divergence> {
        let info = RunInfo { turning_point: diagnosis.turning_point.clone(), ..self.info.clone() };

        let written = match first.with_details(self.journal) {
            Ok(mut run) => {
                diagnosis.warning = first.real_clock_warning(&run)?;
                run.warn(diagnosis.warning.clone());
                let written = self.store.write(&run, None, info);

                diagnosis.with_statuses = Some(run.into_story());
                written
            }
            Err(RerunError::Differs(divergence)) => return Err(divergence),
            Err(RerunError::NotMade(error)) if error.kind() == io::ErrorKind::Interrupted => {
                write_with_journal(first.run, self.store, self.journal, info)
            }
            Err(RerunError::NotMade(error)) => {
                // The verdict and the history are still worth having. The first error explains more.
                let _ = self.store.write(first.run, None, info);
                Err(error)
            }
        };

        diagnosis.store_error = written.err().map(StoreError::Run);
        Ok(())
    }

    /// Stores the shrunk run. Returns that run with the details that its story needs.
    pub(super) fn write_shrunk(
        &self,
        smaller: &FirstRun<'_>,
        shrunk: &Shrunk,
        diagnosis: &mut Diagnosis,
    ) -> Result<Option<Run>, Divergence> {
        let mut told = None;
        let mut write = |mut run: Run| {
            let (store, whole_run) = self.store.shrunk()?;
            let info = RunInfo {
                shrunk: Some(shrunk.reduction),
                whole_run: Some(whole_run),
                turning_point: diagnosis.turning_point.clone().filter(|_| !shrunk.is_of_other_run),
                ..(self.shrunk_info)(shrunk)
            };

            run.warn(diagnosis.warning.clone());
            run.is_of_other_run = shrunk.is_of_other_run;
            run.remark(shrunk.is_of_other_run.then(|| OTHER_RUN.to_owned()));
            let written = write_with_journal(&run, &store, Journal::Missing, info);

            told = Some(run.into_story());
            written
        };

        let written = match smaller.with_all_states() {
            Ok(run) => write(run),
            Err(RerunError::Differs(divergence)) => return Err(divergence),
            Err(RerunError::NotMade(error)) if error.kind() == io::ErrorKind::Interrupted => {
                write(smaller.run.clone())
            }
            Err(RerunError::NotMade(error)) => Err(error),
        };

        diagnosis.store_error = written.err().map(StoreError::Shrunk);
        Ok(told)
    }

    /// Stores a run that is not deterministic, replacing what the folder has. If `shown` is a rerun, `first` is the first run.
    pub(super) fn write_evidence(&self, shown: &Run, first: Option<&Run>) -> io::Result<()> {
        let info = RunInfo { reproduce: None, ..self.info.clone() };

        self.store.remove_reproduce()?;
        write_with_journal(shown, self.store, self.journal, info.clone())?;

        first.map_or(Ok(()), |first| self.store.first_run()?.write(first, None, info))
    }
}

/// Writes a run. If neither it nor the folder has its journal, as after a rerun that a signal has cut off, that is left empty.
fn write_with_journal(run: &Run, store: &Store, journal: Journal, info: RunInfo) -> io::Result<()> {
    if journal == Journal::Missing {
        store.clear_journal()?;
    }
    store.write(run, None, info)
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
