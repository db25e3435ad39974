//! The diagnosis of a failing simulation.

use std::{fmt, time::Instant};

use super::{
    repeat::{Divergence, FirstRun},
    run::Run,
    shrink::Shrunk,
};
pub use crate::diagnosis::{Journal, StoreError};
use crate::{
    base::deadline::Deadline,
    diagnosis::{self as inner, shrink::Effort},
    report::{findings::TurningPoint, html::RunInfo, results::Store},
};

/// The limits of a diagnosis.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// The effort for the turning point. A run that does not repeat has it for a rerun that fails in the same way.
    pub turning_point: Effort,
    /// The effort for shrinking, if the run is to be shrunk.
    pub shrinking: Option<Effort>,
    /// The time after which no search begins a run. With one, the result depends on the machine.
    pub deadline: Option<Instant>,
}

/// The findings about a failing run. They are complete even if they could not be stored.
#[derive(Debug, Default)]
pub struct Diagnosis {
    /// The event at which failure became inevitable.
    pub turning_point: Option<TurningPoint>,
    /// A smaller run that fails in the same way.
    pub shrunk: Option<Shrunk>,
    /// That a node reads the system's clock, if its state shows that. The stored runs have it, too.
    pub warning: Option<String>,
    /// What there is instead of the others, if the run does not repeat.
    pub evidence: Option<Evidence>,
    /// The error that left the destination incomplete.
    pub store_error: Option<StoreError>,
}

/// A failure that its seed does not reproduce.
#[derive(Debug)]
pub struct Evidence {
    /// The run to show: the first one, or a rerun that fails in the same way. Its warnings begin with the `notes`.
    pub run: Run,
    /// How the runs differ, unless that is a problem of the run; and which of them is shown.
    pub notes: Vec<String>,
}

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

impl FirstRun<'_> {
    /// Diagnoses a run that is not valid, and stores it with the findings if there is a destination. `known` is a difference
    /// that the caller has found in a rerun of its own.
    pub fn diagnose(
        &self,
        known: Option<Divergence>,
        budget: Budget,
        destination: Option<&Destination<'_>>,
    ) -> Diagnosis {
        let diagnose = |destination: Option<&inner::Destination<'_>>| {
            self.inside(|first| first.diagnose(known, budget.into(), destination, None)).into()
        };
        let Some(Destination { store, journal, info, shrunk_info }) = destination else {
            return diagnose(None);
        };

        diagnose(Some(&inner::Destination {
            store,
            journal: *journal,
            info: info.clone(),
            shrunk_info: &|shrunk| shrunk_info(&shrunk.clone().into()),
        }))
    }
}

impl From<Budget> for inner::Budget {
    fn from(Budget { turning_point, shrinking, deadline }: Budget) -> Self {
        let time = deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
        Self {
            reruns: turning_point,
            turning_point: Some(turning_point),
            shrinking,
            deadline: time.map(Deadline::set_by_user),
        }
    }
}

impl From<inner::Diagnosis> for Diagnosis {
    fn from(diagnosis: inner::Diagnosis) -> Self {
        let evidence = |inner::Evidence { run, notes }| Evidence {
            run: run.into(),
            notes: notes.into_iter().map(|note| note.text).collect(),
        };

        Self {
            turning_point: diagnosis.turning_point,
            shrunk: diagnosis.shrunk.map(Shrunk::from),
            warning: diagnosis.warning.map(|warning| warning.text),
            evidence: diagnosis.evidence.map(evidence),
            store_error: diagnosis.store_error,
        }
    }
}

impl fmt::Debug for Destination<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Destination").field("store", self.store).finish_non_exhaustive()
    }
}
