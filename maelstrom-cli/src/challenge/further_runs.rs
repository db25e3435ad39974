//! Repeats a challenge's test with further seeds and a little latency, since one run passes many wrong solutions.
//!
//! No correct solution may fail here. So the runs have only the challenge's own faults, and only a wrong result counts. A failure that
//! the latency may explain is tried again: with much more time, or without the latency.

use std::{
    io::{self, IsTerminal},
    ops::ControlFlow,
    process::Stdio,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use maelstrom_workbench::{
    __private::{Interrupt, RunRecord, Transcriber, parallel, rule, with_ticker},
    Value,
    checker::Verdict,
    history::Kind,
};

use super::{definitions::Challenge, first_reason};
use crate::{
    arguments::{Plan, Test},
    output::show_progress,
    test::Transcribed,
};

/// With latency, a poll that reads each message from a service takes longer than the usual timeout.
const CLIENT_TIMEOUT_S: u32 = 60;
/// The time for clients and for the recovery before a run counts as wrong. It suffices for nodes that work off all requests one by one.
const PATIENCE_S: u32 = 600;

/// The name of the checker whose failure alone is no wrong result.
const AVAILABILITY: &str = "availability";

#[derive(Default)]
pub(super) struct FurtherRuns {
    pub(super) valid: u64,
    pub(super) unknown: u64,
    /// The failure with the lowest number.
    pub(super) failure: Option<FailingRun>,
    /// Why a run was too large to finish.
    pub(super) limit: Option<String>,
    pub(super) signal: Option<i32>,
}

pub(super) struct FailingRun {
    /// The first further run is number 1.
    pub(super) number: u64,
    pub(super) plan: Plan,
    pub(super) run: Transcribed,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Judgement {
    Valid,
    Unknown,
    /// It has ended at a limit of the simulation, which says nothing about its results.
    TooLarge,
    /// Its results are right, but some operations did not succeed.
    Unavailable,
    Wrong,
}

struct Attempt {
    plan: Plan,
    run: Transcribed,
    judgement: Judgement,
}

impl FurtherRuns {
    /// Makes runs side by side, with the seeds after the seed of a run that has passed, until one fails.
    pub(super) fn make(challenge: &Challenge, passed: &Plan) -> io::Result<Self> {
        let runs = challenge.further_runs;
        let interrupt = Interrupt::new()?;
        let results = Mutex::new(Self::default());

        let make_run = |number| {
            let attempt =
                confirmed_attempt(challenge, &passed.test, passed.cluster.seed.wrapping_add(number));

            match (interrupt.signal(), attempt) {
                // A run that a signal cuts off is an error.
                (Some(_), _) => ControlFlow::Break(Ok(())),
                (None, Ok(attempt)) => lock(&results).add(number, attempt).map_break(Ok),
                (None, Err(error)) => ControlFlow::Break(Err(error)),
            }
        };
        let flow = with_progress(&results, runs, || parallel::for_each(1..=runs, make_run));
        flow.break_value().transpose()?;

        let results = results.into_inner().unwrap_or_else(PoisonError::into_inner);
        Ok(Self { signal: interrupt.signal(), ..results })
    }

    fn add(&mut self, number: u64, Attempt { plan, run, judgement }: Attempt) -> ControlFlow<()> {
        match judgement {
            Judgement::Valid => self.valid += 1,
            Judgement::Unknown => self.unknown += 1,
            Judgement::TooLarge => {
                self.unknown += 1;
                self.limit.get_or_insert_with(|| first_reason(&run.run));
            }
            Judgement::Wrong | Judgement::Unavailable => {
                if self.failure.as_ref().is_none_or(|failure| number < failure.number) {
                    self.failure = Some(FailingRun { number, plan, run });
                }
            }
        }

        // The other runs would take as long to reach the same limit.
        let is_over = self.failure.is_some() || judgement == Judgement::TooLarge;
        if is_over { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}

/// Returns the test of a further run.
pub(super) fn with_latency(challenge: &Challenge, test: &Test) -> Test {
    let mut test = test.clone();
    test.options.latency = challenge.further_latency_ms.to_string();
    "exponential".clone_into(&mut test.options.latency_dist);

    // Otherwise a node that waits for the end of a partition would count as available.
    if test.options.checks.availability.is_none() {
        test.options.client_timeout = Some(CLIENT_TIMEOUT_S.to_string());
    }
    test
}

fn with_patience(mut test: Test) -> Test {
    test.options.client_timeout = Some(PATIENCE_S.to_string());
    test.options.recovery_time = Some(PATIENCE_S.to_string());
    test
}

/// Makes one further run, and a second one if a slow and correct solution could have failed the first.
fn confirmed_attempt(challenge: &Challenge, test: &Test, seed: u64) -> io::Result<Attempt> {
    let first = Attempt::make(with_latency(challenge, test), seed)?;
    let first_reads = final_results(&first.run.run);

    match first.judgement {
        // fly.io demands availability only without latency.
        Judgement::Unavailable => Attempt::make(test.clone(), seed),
        Judgement::Wrong if first.run.run.problems.is_empty() && !first_reads.is_empty() => {
            let patient = Attempt::make(with_patience(with_latency(challenge, test)), seed)?;

            // The shorter run is much quicker to shrink.
            let is_same =
                patient.judgement == Judgement::Wrong && final_results(&patient.run.run) == first_reads;
            Ok(if is_same { first } else { patient })
        }
        _ => Ok(first),
    }
}

impl Attempt {
    fn make(mut test: Test, seed: u64) -> io::Result<Self> {
        test.options.seed = Some(seed.to_string());

        let plan = Plan::new(&test).expect("the options of a challenge are valid");
        let run = Transcribed::simulate(&plan, Stdio::null, plan.cluster.clone(), Transcriber::default())?;
        Ok(Self { judgement: Judgement::of(&run.run), plan, run })
    }
}

impl Judgement {
    fn of(run: &RunRecord) -> Self {
        let failed = run.check_results.iter().filter(|(name, result)| rule::has_witness(name, result));
        let failed: Vec<&str> = failed.map(|(name, _)| name.as_str()).collect();

        if run.has_hit_size_limit() {
            Self::TooLarge
        } else if !run.problems.is_empty() || failed.iter().any(|name| *name != AVAILABILITY) {
            Self::Wrong
        } else if !failed.is_empty() {
            Self::Unavailable
        } else if run.verdict() == Verdict::Valid {
            Self::Valid
        } else {
            Self::Unknown
        }
    }
}

/// Returns the outcomes of the operations after the recovery, by their nodes.
fn final_results(run: &RunRecord) -> Vec<(Option<String>, Kind, Value)> {
    let history = &run.history;
    let completions = history.entries().filter(|entry| entry.is_final && entry.kind != Kind::Invoke);

    let mut results: Vec<_> = completions
        .map(|entry| (history.node_of(entry.process).map(str::to_owned), entry.kind, entry.value.clone()))
        .collect();
    results.sort_by(|one, other| one.0.cmp(&other.0));
    results
}

fn with_progress<T>(results: &Mutex<FurtherRuns>, runs: u64, work: impl FnOnce() -> T) -> T {
    let on_terminal = io::stderr().is_terminal();
    let interval = if on_terminal { Duration::from_millis(200) } else { Duration::from_secs(5) };

    let tick = || {
        let FurtherRuns { valid, unknown, .. } = *lock(results);
        let line = format!("{} of {runs} further runs", valid + unknown);

        if on_terminal {
            show_progress(&line);
        } else {
            eprintln!("{line}");
        }
        interval
    };
    let result = with_ticker(interval, tick, work);

    if on_terminal {
        show_progress("");
    }
    result
}

fn lock(results: &Mutex<FurtherRuns>) -> MutexGuard<'_, FurtherRuns> {
    results.lock().unwrap_or_else(PoisonError::into_inner)
}
