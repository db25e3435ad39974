//! The evidence that is stored for a failing run that can't be reproduced.
//!
//! A first run keeps no journal by default, because a journal would slow every passing run. So a rare failure of a
//! nondeterministic node may be stored without its messages.

use super::{Budget, Destination, Diagnosis, Journal, StoreError, is_past};
use crate::{
    diagnosis::{
        repeat::{Divergence, FirstRun},
        shrink::Failure,
    },
    harness::{
        checker::format::count,
        record::{Diagnostic, DiagnosticKind, Run},
    },
    report::results::FIRST_RUN,
};

const NO_FINDINGS: &str = "so there is no turning point, no shrunk run and no step debugger";

/// A failure that its seed does not reproduce.
#[derive(Debug)]
pub struct Evidence {
    /// The run to show: the first one, or a rerun that fails in the same way. Its warnings begin with the `notes`.
    pub run: Run,
    /// Remarks for the user: how the reruns differ (unless the run already reports that as a problem), and which run is shown.
    pub notes: Vec<Diagnostic>,
}

/// The run that is shown.
enum Shown {
    First,
    /// The first run, without its messages, because none of its reruns failed in the same way.
    FirstWithoutMessages {
        reruns: usize,
    },
    Rerun,
}

impl FirstRun<'_> {
    /// Stores a run that is not valid and does not repeat, if there is a destination.
    pub(super) fn keep_evidence(
        &self,
        divergence: &Divergence,
        budget: Budget,
        destination: Option<&Destination<'_>>,
    ) -> Diagnosis {
        let has_messages = destination.is_none_or(|destination| destination.journal == Journal::Recorded)
            || !self.run.journal.is_empty();
        let (mut run, shown) =
            if has_messages { (self.run.clone(), Shown::First) } else { self.with_messages(budget) };

        // `check_determinism` has made a problem of it.
        let problem = divergence.to_problem();
        let mut notes = vec![Diagnostic::remark(shown.note())];
        if !self.run.problems.contains(&problem) {
            notes.insert(0, divergence.to_warning());
        } else if !run.problems.contains(&problem) {
            run.problems.push(problem);
        }
        run.warn_first(notes.iter().cloned());

        let first = matches!(shown, Shown::Rerun).then(|| {
            let mut first = self.run.clone();
            first.warn_first([divergence.to_warning()]);
            first
        });
        let stored = destination.map(|destination| destination.write_evidence(&run, first.as_ref()));

        let store_error = stored.and_then(Result::err).map(StoreError::Run);
        Diagnosis { evidence: Some(Evidence { run, notes }), store_error, ..Diagnosis::default() }
    }

    /// Returns a failing run that has its messages. Makes reruns with a journal until one repeats the first run's steps or fails
    /// in the same way, and otherwise returns the first run.
    fn with_messages(&self, budget: Budget) -> (Run, Shown) {
        let mut wanted = self.run.clone();
        wanted.problems.retain(|problem| problem.kind != DiagnosticKind::DoesNotRepeat);
        let failure = Failure::of(&wanted);
        let is_alike = |run: &Run| {
            let is_same_failure = failure.as_ref().is_none_or(|failure| failure.is_in(run));
            is_same_failure && run.verdict() == wanted.verdict()
        };

        let (effort, mut reruns, mut steps) = (budget.reruns, 0, 0);
        while reruns < effort.runs && steps < effort.steps && !is_past(budget.deadline) {
            let Ok((rerun, difference)) = self.compared_rerun(self.recording(Journal::Missing)) else {
                break;
            };

            if difference.is_none() {
                return (self.with_details_of(rerun), Shown::First);
            }
            if is_alike(&rerun) {
                return (rerun, Shown::Rerun);
            }
            reruns += 1;
            steps += rerun.steps;
        }

        (self.run.clone(), Shown::FirstWithoutMessages { reruns })
    }
}

impl Shown {
    fn note(&self) -> String {
        match self {
            Self::First => format!("{NO_FINDINGS}; shown is the run that failed"),
            Self::FirstWithoutMessages { reruns } => format!(
                "{NO_FINDINGS}; shown is the run that failed, without its messages: it kept none, and the failure did not \
                 recur in {}",
                count(*reruns, "rerun")
            ),
            Self::Rerun => format!(
                "{NO_FINDINGS}; shown is a rerun that failed in the same way, since the first run kept no messages (its \
                 history and logs are in `{FIRST_RUN}/`)"
            ),
        }
    }
}
