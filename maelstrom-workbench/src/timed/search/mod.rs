//! Randomized search: many runs, whose load and faults several strategies choose, all derived from one seed.

mod coverage;
mod excuses;
mod progress;
mod released_round;
mod round;
mod thinning;

use std::{
    collections::BTreeSet,
    io,
    ops::ControlFlow,
    sync::{Mutex, OnceLock, PoisonError},
    time::Duration,
};

use self::excuses::Excuse;
pub(crate) use self::round::Rounds;
pub use self::{coverage::Coverage, round::RUNS_PER_ROUND};
use crate::{
    base::{
        clock::AwakeInstant,
        history::Kind,
        parallel::{cores, for_each},
        progress::ProgressLines,
    },
    harness::{
        checker::{Verdict, format::count},
        nemesis::Nemesis,
        panics::without_messages,
        record::{RunRecord, TimerFindings, UnusedFaults, Warning, WarningKind},
    },
    timed::{
        config::RunConfig,
        strategy::{Named, PLAIN, SWARM},
        transcript::Transcript,
    },
};

/// The number of runs after which a search ends if no operation has succeeded in any.
const MAX_RUNS_WITHOUT_SUCCESS: u64 = 30;

/// The number of runs before the first [`Turn`].
const RUNS_BEFORE_FIRST_TURN: u64 = 8;

/// A pause of a search in which no run has failed, for other work. Pauses come after the same runs on every machine.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Turn {
    /// The steps of all runs so far.
    pub(crate) steps: u64,
    /// When the first run has first served an operation, by the clock of its history.
    pub(crate) first_success: Option<Duration>,
    pub(crate) is_last: bool,
}

/// A search for the first run that fails.
#[derive(Clone, Debug, Default)]
pub struct Search {
    /// The maximum number of runs.
    pub runs: u64,
    /// The time after which no further run begins, by the wall clock.
    pub time_limit: Option<Duration>,
    /// The faults that the nodes tolerate, besides those of the options.
    pub survives: Vec<Nemesis>,
}

/// The result of a [`Search`].
#[derive(Debug)]
pub struct Found {
    /// The first run that fails, or else a valid one, or else one with an unknown verdict. What it has reached, others may have.
    pub run: RunRecord,
    /// The run's configuration.
    pub config: RunConfig,
    /// The run's steps.
    pub transcript: Transcript,
    /// The number of runs up to it, or of all.
    pub runs: u64,
    /// The number of runs with which a search that begins with its seed repeats it.
    pub runs_to_repeat: u64,
    /// What the runs have covered. After a failure, that may include a few later runs.
    pub coverage: Coverage,
    pub(crate) strategy: &'static Named,
}

/// A run with its transcript, if it could be made.
type Attempt = io::Result<(RunRecord, Transcript)>;

/// What the runs of a search have shown so far.
struct Findings {
    runs: u64,
    coverage: Coverage,
    progress: ProgressLines,
    /// The numbers of the runs that were skipped, as they are neither valid nor wrong. Strategies that react starve some
    /// runs on purpose, so theirs do not count.
    unknown: BTreeSet<u64>,
    has_success: bool,
    /// Whether a signal has kept a run from being made.
    is_interrupted: bool,
    /// Of the valid runs with the options as given.
    unused_faults: UnusedFaults,
    /// The gaps of all runs, since each may have hidden a failure.
    gaps: BTreeSet<Warning>,
    timers: TimerFindings,
    turn: Turn,
    /// The run to return.
    best: Option<RankedRun>,
}

struct RankedRun {
    rank: Rank,
    number: u64,
    run: Attempt,
    config: RunConfig,
}

/// A search returns the first run of the first rank that it has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Failure,
    /// The run has failed, perhaps because of the load.
    Doubtful,
    /// The run has the options as given, and warns of a stall.
    Stalled,
    ValidAsGiven,
    /// The run's warning would be wrong if another run has these operations.
    LacksOperations,
    ValidVaried,
    /// The run was valid until an assumption did not hold.
    EndedEarly,
    Unknown,
}

impl Search {
    fn rounds<'c>(&self, config: &'c RunConfig) -> Result<Rounds<'c>, String> {
        let rounds = Rounds::new(config, &self.survives);

        match &config.only_strategy {
            Some(name) => rounds.with_only(name),
            None => Ok(rounds.limited_to(self.runs)),
        }
    }
}

impl Found {
    /// Returns the name of the strategy that makes its run from its seed.
    pub fn strategy_name(&self) -> &'static str {
        self.strategy.name
    }
}

impl Findings {
    fn add(
        &mut self,
        number: u64,
        strategy: &Named,
        run: Attempt,
        config: RunConfig,
        excuse: Option<Excuse>,
    ) {
        if run.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::Interrupted) {
            self.is_interrupted = true;
            return;
        }

        self.runs += 1;
        if let Ok((run, _)) = &run {
            self.turn.steps += run.steps;
            self.turn.first_success = if number == 0 { first_success(run) } else { self.turn.first_success };
        }

        let is_as_given = strategy == PLAIN;
        let is_excused = excuse.is_some();
        let is_wrong = |run: &RunRecord| !run.problems.is_empty() || run.has_wrong_history(is_as_given);

        let rank = match &run {
            Ok(_) if excuse.as_ref().is_some_and(|excuse| excuse.is_doubtful) => Rank::Doubtful,
            Ok(_) if is_excused => Rank::Unknown,
            Ok((run, transcript)) if !is_wrong(run) => {
                self.coverage.add(strategy.name, run, transcript);
                self.timers.add(&run.timers);
                self.has_success = self.has_success || !run.tally().total().lacks_success();

                match run.verdict() {
                    Verdict::Valid if is_as_given && run.warning(WarningKind::Stall).is_some() => {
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
        if let Some(excuse) = excuse {
            self.coverage.add_excused(excuse.expectation);
        }
        if let (Rank::Stalled | Rank::ValidAsGiven | Rank::LacksOperations, Ok((run, _))) = (rank, &run) {
            self.unused_faults.add(run);
        }
        if rank == Rank::Unknown && [PLAIN, SWARM].contains(&strategy) && !is_excused {
            self.unknown.insert(number);
        }
        if self.best.as_ref().is_none_or(|best| (rank, number) < (best.rank, best.number)) {
            self.best = Some(RankedRun { rank, number, run, config });
        }
        if self.first_failure().is_none() {
            self.progress.show(&|| progress::describe(&self.coverage));
        }
    }

    fn first_failure(&self) -> Option<u64> {
        self.best.as_ref().filter(|best| best.rank == Rank::Failure).map(|best| best.number)
    }

    /// Whether the run with this number is not needed.
    fn is_over_before(&self, number: u64) -> bool {
        self.is_interrupted || self.first_failure().is_some_and(|failure| failure < number)
    }

    fn conclude(self, rounds: &Rounds<'_>) -> io::Result<Found> {
        let Self { mut runs, coverage, unknown, unused_faults, gaps, timers, best, .. } = self;
        let RankedRun { rank, number, run, config } = best.ok_or(io::ErrorKind::Interrupted)?;
        let (mut run, transcript) = run?;
        run.warnings.retain(|warning| unused_faults.confirm(warning));

        if rank != Rank::Failure
            && let Some(&first) = unknown.first()
        {
            let skipped = count(unknown.len(), "run");
            let seed = rounds.seed_of(first);
            let varied = if rounds.strategy_of(first) == PLAIN { "" } else { " and varied options" };
            run.warnings.push(Warning::remark(format!(
                "the search skipped {skipped} with an unknown verdict, the first with seed {seed}{varied}"
            )));
        }
        if rank != Rank::Failure {
            run.warnings.extend(coverage.excused().map(Warning::remark));
            run.warnings.retain(|warning| !gaps.contains(warning) && warning.kind != WarningKind::Timer);
            run.warnings.extend(gaps);
            run.warnings.extend(timers.warnings());
            run.timers = timers;
            run.reached = coverage.reached();
        }
        if matches!(rank, Rank::Failure | Rank::Doubtful | Rank::Unknown) {
            runs = number + 1;
        }

        let strategy = rounds.strategy_of(number);
        Ok(Found {
            run,
            config,
            runs,
            transcript,
            runs_to_repeat: rounds.runs_until(strategy),
            coverage,
            strategy,
        })
    }
}

/// Checks the strategy that a test names, if it names one.
///
/// # Errors
/// If there is no such strategy, or if it does not suit the test.
pub fn check_strategy(search: &Search, config: &RunConfig) -> Result<(), String> {
    search.rounds(config).map(drop)
}

/// Makes runs on all cores, up to the first that fails. Only their seeds, faults, loads and latencies differ from `config`.
/// How many cores there are makes no difference to the result, and neither does the time limit, unless it ends the search.
///
/// # Errors
/// If [`check_strategy`] or `run` returns one. One of the kind `Interrupted` only ends the search, unless no run has ended before.
///
/// # Panics
/// If `run` does.
pub fn find(
    search: &Search,
    config: &RunConfig,
    run: &(dyn Fn(RunConfig) -> Attempt + Sync),
) -> io::Result<Found> {
    find_in_turns(search, config, run, None)
}

/// Like [`find`]. If there is `other_work`, that gets a turn each time that the runs have grown by half, and may end the search.
pub(crate) fn find_in_turns(
    search: &Search,
    config: &RunConfig,
    run: &(dyn Fn(RunConfig) -> Attempt + Sync),
    mut other_work: Option<&mut dyn FnMut(Turn) -> ControlFlow<()>>,
) -> io::Result<Found> {
    let start = AwakeInstant::now();
    let rounds = search.rounds(config).map_err(io::Error::other)?;
    let findings = Mutex::new(Findings {
        gaps: BTreeSet::new(),
        timers: TimerFindings::default(),
        turn: Turn::default(),
        runs: 0,
        coverage: Coverage::new(&rounds),
        progress: ProgressLines::new(start),
        unknown: BTreeSet::new(),
        has_success: false,
        is_interrupted: false,
        unused_faults: UnusedFaults::default(),
        best: None,
    });
    let lock = || findings.lock().unwrap_or_else(PoisonError::into_inner);

    let own_load = OnceLock::new();
    if rounds.strategy_of(0) != PLAIN {
        let (plain, _) = without_messages(|| run(config.clone()))?;
        own_load.get_or_init(|| plain.schedule);
    }

    let make = |number| {
        let strategy = rounds.strategy_of(number);
        let mut varied = rounds.config_of(number);
        let mut excuse = None;

        let attempt = without_messages(|| {
            let (mut record, transcript) = run(varied.clone())?;

            // Otherwise the first run has the options as given. It ends before any other begins.
            let own_load = own_load.get_or_init(|| record.schedule.clone());
            if strategy != PLAIN {
                excuse = Excuse::apply(&mut record, config, &mut varied, own_load, run)?;
            }
            Ok((record, transcript))
        });
        lock().add(number, strategy, attempt, varied, excuse);
    };
    let work = |number| {
        let is_late = search.time_limit.is_some_and(|limit| start.elapsed() >= limit);
        if is_late || lock().is_over_before(number) {
            return ControlFlow::Break(());
        }
        make(number);
        ControlFlow::Continue(())
    };

    // Many bugs show at once. Then runs on other cores would be wasted.
    make(0);

    // The runs have batches of growing size. Otherwise, while one thread waits for a core, others get far beyond its failing run.
    let mut next = 1;
    let mut next_turn = if other_work.is_some() { RUNS_BEFORE_FIRST_TURN } else { u64::MAX };
    let mut give_turn = |is_last| {
        let turn = Turn { is_last, ..lock().turn };
        let has_failed = lock().first_failure().is_some();
        other_work.as_mut().filter(|_| !has_failed).map_or(ControlFlow::Continue(()), |work| work(turn))
    };

    while !lock().is_over_before(next) && next < search.runs {
        if next == next_turn {
            next_turn += next_turn / 2;
            if give_turn(false).is_break() {
                break;
            }
        }

        let mut end = (next + (next / 2).max(cores() as u64)).min(search.runs).min(next_turn);
        if !lock().has_success {
            end = end.min(MAX_RUNS_WITHOUT_SUCCESS);
        }
        if next == end || for_each(next..end, work).is_break() {
            break;
        }
        next = end;
    }
    _ = give_turn(true);

    findings.into_inner().unwrap_or_else(PoisonError::into_inner).conclude(&rounds)
}

fn first_success(run: &RunRecord) -> Option<Duration> {
    let (_, first) = run.history.outline().client_operations().find(|(_, entry)| entry.kind == Kind::Ok)?;
    Some(Duration::from_nanos(first.time))
}
