//! Diagnoses a failing simulation. `cargo test` and the command line share this sequence of steps.
//!
//! 1. [Repeat](mod@repeat) the run.
//! 2. Rerun with the states and the statuses of the nodes, and store the run.
//! 3. [Shrink](mod@shrink) it, and repeat the shrunk run.
//! 4. Search for the [turning point](mod@turning_point), if the caller wants it. It rarely explains more than a shrunk run.
//! 5. Rerun the shrunk run with a journal and the states of all its steps, and store that too.
//!
//! Each rerun is compared with the run that it repeats. If one differs, all findings are dropped, and only the
//! [`Evidence`] is stored.

mod all_states;
mod evidence;
mod progress;
mod real_clock;
pub(crate) mod repeat;
pub(crate) mod shrink;
mod store;
pub(crate) mod turning_point;

pub(crate) use self::progress::Progress;
use self::progress::{Stage, is_past};
pub use self::{
    evidence::Evidence,
    progress::default_diagnosis_deadline,
    store::{Destination, Journal, StoreError},
};
use crate::{
    base::deadline::Deadline,
    diagnosis::{
        repeat::{Divergence, FirstRun, RerunError},
        shrink::{Candidates, Effort, Shrunk},
        turning_point::turning_point,
    },
    harness::record::{Diagnostic, Run},
    report::findings::TurningPoint,
    timed::{
        config::ClusterOptions,
        transcript::{Transcriber, Transcript},
    },
};

/// The maximum number of reruns that check a failing run for determinism. Together they may use at most `1 / REPETITIONS` of the
/// step budget. A random choice between two orders goes unnoticed once in 256 times.
const REPETITIONS: u64 = 8;

/// The divisor of the remaining time that gives the time limit of the determinism check, and later that of the search for the
/// turning point. Shrinking gets more time, since a shrunk run explains more.
const PARTS_OF_TIME: u32 = 3;

/// The limits of a diagnosis.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// The budget for repeating the run. If the run is not deterministic, it is used to look for a rerun that fails in the same
    /// way.
    pub reruns: Effort,
    /// The effort for the turning point, if that is to be searched for.
    pub turning_point: Option<Effort>,
    /// The effort for shrinking, if the run is to be shrunk.
    pub shrinking: Option<Effort>,
    /// The time after which no search begins a run.
    pub deadline: Option<Deadline>,
}

/// The findings about a failing run. They are complete even if they could not be stored.
#[derive(Debug, Default)]
pub struct Diagnosis {
    /// The event at which failure became inevitable.
    pub turning_point: Option<TurningPoint>,
    /// A smaller run that fails in the same way.
    pub shrunk: Option<Shrunk>,
    /// The transcript of the shrunk run.
    pub shrunk_transcript: Transcript,
    /// The whole run with the statuses of its nodes, if it was repeated to be stored.
    pub with_statuses: Option<Run>,
    /// Whether the deadline or a signal has ended the search for a smaller run.
    pub is_cut_short: bool,
    /// A warning that a node reads the system's clock, if its state shows that. The stored runs have this warning too.
    pub warning: Option<Diagnostic>,
    /// The evidence that replaces all other findings if the run is not deterministic.
    pub evidence: Option<Evidence>,
    /// The error that left the destination incomplete.
    pub store_error: Option<StoreError>,
}

impl Diagnosis {
    /// Returns the advice to add a `#[status]` method, if the nodes exchanged messages but the report has no statuses to show.
    pub fn lack_of_statuses(&self) -> Option<&'static str> {
        let run = self.with_statuses.as_ref()?;
        let is_lacking =
            run.statuses.is_empty() && run.servers.sent > 0 && run.has_story() && !run.set_up_failed;

        is_lacking.then_some("with a `#[status]` method, these steps would also show how each node changed")
    }
}

impl FirstRun<'_> {
    /// Diagnoses a run that is not valid, and stores it with the findings if there is a destination. `known` is a difference
    /// that the caller has found in a rerun of its own. With a `verdict`, a diagnosis that takes a while shows that, and its progress.
    pub fn diagnose(
        &self,
        known: Option<Divergence>,
        budget: Budget,
        destination: Option<&Destination<'_>>,
        verdict: Option<&str>,
    ) -> Diagnosis {
        let progress = Progress::until(budget.deadline);
        let work = || {
            let diagnosis =
                known.map_or_else(|| self.diagnose_by_reruns(budget, &progress, destination), Err);
            diagnosis.unwrap_or_else(|divergence| self.keep_evidence(&divergence, budget, destination))
        };

        match verdict {
            Some(verdict) => progress.show_during(verdict, self.run.problems.first(), work),
            None => work(),
        }
    }

    fn diagnose_by_reruns(
        &self,
        budget: Budget,
        progress: &Progress,
        destination: Option<&Destination<'_>>,
    ) -> Result<Diagnosis, Divergence> {
        self.confirm(budget.reruns, progress.deadline_of_part(PARTS_OF_TIME))?;
        let mut diagnosis = Diagnosis::default();

        // Shrinking can take minutes. A user who interrupts it still has the whole run.
        if let Some(destination) = destination {
            progress.store(|| destination.write_run(self, &mut diagnosis))?;
        }

        progress.enter(Stage::Shrinking(None));
        let shrunk = match budget.shrinking {
            Some(effort) => self.shrink(effort, Candidates::AnySeed, progress)?,
            None => None,
        };
        diagnosis.is_cut_short = progress.is_cut_short();

        if let Some(effort) = budget.turning_point {
            progress.enter(Stage::TurningPoint);
            diagnosis.turning_point = self.turning_point(effort, progress.deadline_of_part(PARTS_OF_TIME))?;
        }

        progress.enter(Stage::Storing);
        if let Some(destination) = destination.filter(|_| diagnosis.turning_point.is_some()) {
            destination.write_run(self, &mut diagnosis)?;
        }

        let Some((mut shrunk, transcript)) = shrunk else { return Ok(diagnosis) };
        if let Some(destination) = destination.filter(|_| diagnosis.store_error.is_none()) {
            let smaller = self.of_shrunk(&shrunk, &transcript);
            let told = destination
                .write_shrunk(&smaller, &shrunk, &mut diagnosis)
                .map_err(Divergence::of_shrunk_run)?;
            if let Some(Run { journal, statuses, states, .. }) = told {
                shrunk.run = Run { journal, statuses, states, ..shrunk.run };
            }
        }
        Ok(Diagnosis { shrunk: Some(shrunk), shrunk_transcript: transcript, ..diagnosis })
    }

    /// Checks that the run is deterministic by repeating it several times, if it is short enough. Fails at once if the run is
    /// already known not to repeat.
    pub(crate) fn confirm(&self, effort: Effort, deadline: Option<Deadline>) -> Result<(), Divergence> {
        let known =
            self.run.problems.iter().find_map(|problem| Divergence::of_problem(problem, self.run.clock()));
        let times = (effort.steps / REPETITIONS / self.run.steps.max(1)).min(REPETITIONS);
        let repeat = || (0..times).take_while(|_| !is_past(deadline)).find_map(|_| self.repeat(1));

        known.or_else(repeat).map_or(Ok(()), Err)
    }

    /// Searches for the event at which the chance of failure rose most. Each rerun repeats the first run up to some time, and is
    /// compared with it up to that time.
    pub(crate) fn turning_point(
        &self,
        effort: Effort,
        deadline: Option<Deadline>,
    ) -> Result<Option<TurningPoint>, Divergence> {
        let mut error = None;
        let mut rerun = |config| {
            if error.is_some() || is_past(deadline) {
                return None;
            }
            self.rerun(config).map_err(|cause| error = Some(cause)).ok()
        };
        let found = turning_point(self.run, &self.config, effort, &mut rerun);

        match error {
            Some(RerunError::Differs(divergence)) => Err(divergence),
            // Runs that were not made would count as runs that passed.
            Some(RerunError::NotMade(_)) => Ok(None),
            None => Ok(found.filter(|_| !is_past(deadline))),
        }
    }

    /// Shrinks the failing run, and checks that the shrunk run is deterministic by repeating it. Shrinking
    /// does not repeat its attempts, and they may reach code that the first run did not.
    pub(crate) fn shrink(
        &self,
        effort: Effort,
        candidates: Candidates,
        progress: &Progress,
    ) -> Result<Option<(Shrunk, Transcript)>, Divergence> {
        if progress.is_time_up() {
            return Ok(None);
        }

        let layout = &self.config.layout;
        let mut rerun = |mut config: ClusterOptions| {
            config.experiment.is_unexplained = true;

            let mut transcriber = Transcriber::default();
            let run = self.simulator.rerun(config, &mut transcriber).ok()?;
            Some((run, transcriber))
        };

        // Of hundreds of attempts, only the last is worth a journal.
        let config = self.config.clone().with_journal(false);
        let shrunk = shrink::shrink(
            self.run,
            &config,
            self.simulator.workload(),
            effort,
            candidates,
            progress,
            &mut rerun,
        );
        let Some((mut shrunk, transcript)) = shrunk else { return Ok(None) };

        // Workers of nodes without clients do nothing.
        let clients = |run: &Run| layout.clients(&run.schedule.nodes, run.schedule.concurrency);
        shrunk.reduction.original.clients = clients(self.run);
        shrunk.reduction.left.clients = clients(&shrunk.run);

        // After the deadline, the rerun for its report still compares it.
        let smaller = self.of_shrunk(&shrunk, &transcript);
        smaller.confirm(effort, progress.deadline_of_part(1)).map_err(Divergence::of_shrunk_run)?;

        // The attempts have neither described their states, nor followed their liveness properties.
        let config = ClusterOptions { states: None, ..smaller.recording(Journal::Recorded) };
        if shrunk.run.problems.iter().any(|problem| problem.kind.property().is_some())
            && let Ok(rerun) = smaller.rerun(config)
        {
            shrunk.run.take_texts_of_properties(&rerun);
        }
        Ok(Some((shrunk, transcript)))
    }

    pub(crate) fn of_shrunk<'s>(&'s self, shrunk: &'s Shrunk, transcript: &'s Transcript) -> FirstRun<'s> {
        FirstRun { run: &shrunk.run, transcript, config: shrunk.options.clone(), simulator: self.simulator }
    }

    /// Returns the run with what a rerun has recorded: the states of its nodes around the failure, their statuses, and a
    /// journal if it lacks one.
    pub(crate) fn with_details(&self, journal: Journal) -> Result<Run, RerunError> {
        let rerun = self.rerun(self.recording(journal))?;
        Ok(self.with_details_of(rerun))
    }

    fn recording(&self, journal: Journal) -> ClusterOptions {
        let journal = journal == Journal::Missing;

        let mut config = self.config.clone().with_journal(journal);
        let (start, end) = self.run.failure_window().into_inner();
        config.states = Some(start..=end.min(self.run.duration));
        config.experiment.lapses = self.run.has_liveness_problem();
        config
    }

    /// Returns the first run with the journal, logs, statuses and states of `rerun`, which must have made the same steps.
    fn with_details_of(&self, rerun: Run) -> Run {
        let mut run = self.run.clone();
        run.take_texts_of_properties(&rerun);

        let Run { journal, logs, statuses, states, .. } = rerun;
        Run { journal, logs, statuses, states, ..run }
    }
}
