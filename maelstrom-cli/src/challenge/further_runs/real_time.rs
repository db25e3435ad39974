//! Further runs in real time: one batch side by side, and a second batch if the first needs a second chance.

use std::{
    io,
    ops::ControlFlow,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use maelstrom_workbench::__private::parallel;

use super::{Evidence, FailingRun, FurtherRuns, plan_of};
use crate::{
    arguments::Plan,
    challenge::{
        definitions::Challenge,
        judgement::{Judgement, REAL_TIME_PATIENCE_S, fell_behind, with_latency},
    },
    summary::count,
    test::real_time::{Draft, Supervisor},
};

/// A run that takes longer is cut off, and has no verdict.
const MAX_BATCH_TIME: Duration = Duration::from_secs(180);

/// A run that has ended.
struct Ended {
    /// `None` if it fell behind.
    judgement: Option<Judgement>,
    run: FailingRun,
}

struct Batch {
    /// In the order of their numbers.
    ended: Vec<Ended>,
    signal: Option<i32>,
}

pub(super) fn make(challenge: &Challenge, passed: &Plan, runs: u64) -> io::Result<FurtherRuns> {
    let plan = |number| (number, plan_of(with_latency(challenge, &passed.test), passed, number));
    let Batch { ended, signal } = Batch::run((1..=runs).map(plan).collect())?;

    let mut results = FurtherRuns { signal, ..FurtherRuns::default() };
    let mut suspects = Vec::new();
    for Ended { judgement, run } in ended {
        let Some(judgement) = judgement else {
            results.fell_behind += 1;
            continue;
        };

        match judgement.second_chance(challenge, &passed.test) {
            Some(test) => suspects.push((judgement, (run.number, plan_of(test, passed, run.number)))),
            None if judgement.is_failure() => results.fail(run),
            None if judgement == Judgement::Valid => results.valid += 1,
            None => results.unknown += 1,
        }
    }
    if suspects.is_empty() || results.failure.is_some() || signal.is_some() {
        return Ok(results);
    }

    println!(
        "{} failed. A slow solution may do that, so they are repeated with {REAL_TIME_PATIENCE_S} s to recover, or without latency.\n",
        count(suspects.len(), "run")
    );
    give_second_chance(&suspects, runs, &mut results)?;
    Ok(results)
}

/// Repeats the runs that have failed. A seed need not fail again in real time, so copies of them fill the batch.
fn give_second_chance(
    suspects: &[(Judgement, (u64, Plan))],
    runs: u64,
    results: &mut FurtherRuns,
) -> io::Result<()> {
    let plans = (0..runs).zip(suspects.iter().cycle()).map(|(_, (_, numbered))| numbered.clone());
    let Batch { ended, signal } = Batch::run(plans.collect())?;
    results.signal = signal;

    for (first, (number, _)) in suspects {
        let is_valid = |copy: &Ended| copy.run.number == *number && copy.judgement == Some(Judgement::Valid);

        if ended.iter().any(is_valid) {
            results.valid += 1;
            results.excuse(*first);
        } else {
            results.unknown += 1;
        }
    }

    for Ended { judgement, run } in ended {
        if judgement.is_some_and(Judgement::is_failure) {
            results.fail(run);
        }
    }
    Ok(())
}

impl Batch {
    /// Makes all runs at once.
    fn run(plans: Vec<(u64, Plan)>) -> io::Result<Self> {
        let runs = plans.len();
        let supervisor = Supervisor::new(MAX_BATCH_TIME)?;
        let ended = Mutex::new(Vec::new());

        let make_run = |(number, plan)| match Ended::make(number, plan, &supervisor) {
            Ok(run) => {
                lock(&ended).push(run);
                ControlFlow::Continue(())
            }
            Err(error) => {
                supervisor.stop();
                ControlFlow::Break(error)
            }
        };
        let progress = || format!("{} of {runs} further runs", lock(&ended).len());
        let flow = supervisor.watch(progress, || parallel::for_each_on(runs, plans.into_iter(), make_run));
        if let ControlFlow::Break(error) = flow {
            return Err(error);
        }

        let mut ended = ended.into_inner().unwrap_or_else(PoisonError::into_inner);
        ended.sort_by_key(|ended| ended.run.number);
        Ok(Self { ended, signal: supervisor.signal() })
    }
}

impl Ended {
    fn make(number: u64, plan: Plan, supervisor: &Supervisor) -> io::Result<Self> {
        let (draft, record) = Draft::run(&plan, &plan.cluster, supervisor)?;

        // The nodes have started before. If they don't now, the other runs are in their way, as with a fixed port.
        let says_nothing = supervisor.is_stopped() || record.run.set_up_failed;
        let judgement = if says_nothing { Judgement::Unknown } else { Judgement::of(&record.run) };
        let judgement = (!fell_behind(&record.run)).then_some(judgement);

        let evidence = Evidence::RealTime(Box::new((draft, record)));
        Ok(Self { judgement, run: FailingRun { number, plan, evidence } })
    }
}

fn lock(ended: &Mutex<Vec<Ended>>) -> MutexGuard<'_, Vec<Ended>> {
    ended.lock().unwrap_or_else(PoisonError::into_inner)
}
