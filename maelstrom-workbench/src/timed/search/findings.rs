//! The results of a search's runs so far, and the choice of the run that the search returns.

use std::{collections::BTreeSet, io};

use super::{
    Attempt, Coverage, Found, RUNS_PER_ROUND, Rounds, discounted_failures::DiscountedFailure, is_wrong,
    progress, skipped::SkippedRuns,
};
use crate::{
    base::{clock::AwakeInstant, progress::ProgressLines},
    harness::{
        checker::Verdict,
        detectors::{common_warnings::UnusedFaults, durable_timers::TimerFindings},
        record::{Diagnostic, DiagnosticKind},
    },
    timed::{
        config::ClusterOptions,
        strategy::{PLAIN, SWARM, StrategySpec},
    },
};

/// What the runs of a search have shown so far.
pub(super) struct Findings {
    runs: u64,
    coverage: Coverage,
    progress: ProgressLines,
    /// The runs that were skipped, as they are neither valid nor wrong. Strategies that react starve some
    /// runs on purpose, so theirs do not count.
    skipped: SkippedRuns,
    pub(super) has_success: bool,
    /// Whether a signal has kept a run from being made.
    is_interrupted: bool,
    /// The faults that had no effect in the valid runs with the test's own options.
    unused_faults: UnusedFaults,
    /// The warnings about what was left unchecked, from all runs, since each may have hidden a failure.
    gaps: BTreeSet<Diagnostic>,
    timers: TimerFindings,
    /// The run to return.
    best: Option<RankedRun>,
}

struct RankedRun {
    rank: Rank,
    place: Place,
    spec: StrategySpec,
    run: Attempt,
    config: ClusterOptions,
}

/// The position of a run in the order of its search.
#[derive(Clone, Copy, Debug)]
pub(super) struct Place {
    /// The number of the ordinary run, from 0. For a short run or a branch, this is the ordinary run that it follows.
    pub(super) number: u64,
    pub(super) kind: RunKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RunKind {
    Ordinary,
    Short,
    /// A branch, with its number among all branches of the search.
    Branch(u64),
}

impl Place {
    pub(super) fn ordinary(number: u64) -> Self {
        Self { number, kind: RunKind::Ordinary }
    }

    /// Whether the run is a short run or a branch. Neither counts towards the runs of a search.
    pub(super) fn is_extra(self) -> bool {
        self.kind != RunKind::Ordinary
    }

    /// Returns the sort key that decides which of two failures a search returns. No short run or branch comes before a run of the
    /// first round, so that a search which begins with the seed of such a run repeats it.
    fn order(self) -> (u64, bool, u64, RunKind) {
        let Self { number, kind } = self;
        (if self.is_extra() { number.max(RUNS_PER_ROUND) } else { number }, self.is_extra(), number, kind)
    }
}

/// The priority of a run as the result of a search, highest first. A search returns its earliest run of the highest priority.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Failure,
    /// The run has failed, perhaps because of the load.
    Doubtful,
    /// The run has the options as given, and warns of a stall.
    Stalled,
    ValidAsGiven,
    /// The run is valid, but warns of missing operations. That warning would be wrong if another run has them.
    LacksOperations,
    ValidVaried,
    /// The run was valid until an assumption did not hold.
    EndedEarly,
    Unknown,
}

impl Findings {
    pub(super) fn new(rounds: &Rounds<'_>, start: AwakeInstant) -> Self {
        Self {
            gaps: BTreeSet::new(),
            timers: TimerFindings::default(),
            runs: 0,
            coverage: Coverage::new(rounds),
            progress: ProgressLines::new(start),
            skipped: SkippedRuns::default(),
            has_success: false,
            is_interrupted: false,
            unused_faults: UnusedFaults::default(),
            best: None,
        }
    }

    pub(super) fn add(
        &mut self,
        place: Place,
        spec: StrategySpec,
        run: Attempt,
        config: ClusterOptions,
        discounted: Option<DiscountedFailure>,
    ) {
        if run.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::Interrupted) {
            self.is_interrupted = true;
            return;
        }

        // Unless it fails, an extra run only adds to what the search has reached.
        let strategy = spec.strategy;
        if place.is_extra() {
            return match &run {
                Ok(_) if discounted.is_some() => self.coverage.skip_short_run(),
                Ok((run, transcript)) if !is_wrong(run, false) && spec.is_branch() => {
                    self.coverage.add_branch(run, transcript);
                }
                Ok((run, transcript)) if !is_wrong(run, false) => {
                    self.coverage.add_short_run(strategy.name, run, transcript);
                }
                _ => self.keep_if_best(RankedRun { rank: Rank::Failure, place, spec, run, config }),
            };
        }

        self.runs += 1;

        let is_as_given = spec.is_plain();
        let is_discounted = discounted.is_some();

        let rank = match &run {
            Ok(_) if discounted.as_ref().is_some_and(|discounted| discounted.is_doubtful) => Rank::Doubtful,
            Ok(_) if is_discounted => Rank::Unknown,
            Ok((run, transcript)) if !is_wrong(run, is_as_given) => {
                self.coverage.add(strategy.name, run, transcript);
                self.timers.add_run(run);
                self.has_success = self.has_success || !run.tally().total().lacks_success();

                match run.verdict() {
                    Verdict::Valid if is_as_given && run.warning(DiagnosticKind::Stall).is_some() => {
                        Rank::Stalled
                    }
                    Verdict::Valid if is_as_given && run.lacks_operations() => Rank::LacksOperations,
                    Verdict::Valid if is_as_given => Rank::ValidAsGiven,
                    Verdict::Valid => Rank::ValidVaried,
                    _ if run.early_end().is_some() => Rank::EndedEarly,
                    _ => Rank::Unknown,
                }
            }
            _ => Rank::Failure,
        };

        self.gaps.extend(run.iter().flat_map(|(run, _)| run.gaps().cloned()));
        match discounted {
            Some(DiscountedFailure { is_doubtful: false, .. }) if spec.is_short() => {
                self.coverage.skip_short_run();
            }
            Some(discounted) => self.coverage.add_discounted(discounted.expectation),
            None => {}
        }
        if let (Rank::Stalled | Rank::ValidAsGiven | Rank::LacksOperations, Ok((run, _))) = (rank, &run) {
            self.unused_faults.add(run);
        }
        if let (Rank::Unknown, Ok((run, _)), false) = (rank, &run, is_discounted) {
            self.coverage.skipped_runs += 1;
            if [PLAIN, SWARM].contains(&strategy) {
                self.skipped.add(place.number, spec.to_string(), run);
            }
        }
        self.keep_if_best(RankedRun { rank, place, spec, run, config });

        if self.first_failure().is_none() {
            self.progress.show(&|| progress::describe(&self.coverage));
        }
    }

    fn keep_if_best(&mut self, run: RankedRun) {
        let key = |run: &RankedRun| (run.rank, run.place.order());

        if self.best.as_ref().is_none_or(|best| key(&run) < key(best)) {
            self.best = Some(run);
        }
    }

    fn first_failure(&self) -> Option<Place> {
        self.best.as_ref().filter(|best| best.rank == Rank::Failure).map(|best| best.place)
    }

    /// Whether the search has ended before this position, by a failure or a signal, so that the run there is not needed.
    pub(super) fn is_over_before(&self, place: Place) -> bool {
        self.is_interrupted || self.first_failure().is_some_and(|failure| failure.order() <= place.order())
    }

    pub(super) fn conclude(self) -> io::Result<Found> {
        let Self { mut runs, coverage, skipped, unused_faults, gaps, timers, best, .. } = self;
        let RankedRun { rank, place, spec, run, config } = best.ok_or(io::ErrorKind::Interrupted)?;
        let (mut run, transcript) = run?;
        run.retain_warnings(|warning| unused_faults.confirm(warning));

        let skipped = if rank == Rank::Failure { SkippedRuns::default() } else { skipped };
        if rank != Rank::Failure {
            run.remark(coverage.discounted());
            run.retain_warnings(|warning| !gaps.contains(warning));
            run.warn(gaps);
            timers.write_to(&mut run);
            run.reached = coverage.reached();
        }
        if matches!(rank, Rank::Failure | Rank::Doubtful | Rank::Unknown) {
            runs = place.number + 1;
        }

        Ok(Found { run, config, transcript, runs, coverage, place, spec, skipped })
    }
}
