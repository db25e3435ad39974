//! Further runs in real time: one batch side by side, and a second batch if the first needs a second chance.

use std::{
    io,
    ops::ControlFlow,
    sync::{Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

use maelstrom_workbench::{__private::parallel, Run};

use super::{Evidence, FailingRun, FurtherRuns, plan_of};
use crate::{
    arguments::Plan,
    challenge::{
        definitions::Challenge,
        judgement::{
            Judgement, REAL_TIME_PATIENCE_S, SecondChance, fell_behind, has_impossible_result, with_latency,
        },
    },
    summary::count,
    test::real_time::{Draft, Supervisor, runs_like},
};

/// A run that takes longer is cut off, and has no verdict.
const MAX_BATCH_TIME: Duration = Duration::from_secs(180);

/// The runs of a batch start one after the other, within this time. Together, nodes that start slowly would miss their `init`.
const MAX_TIME_OF_STARTS: Duration = Duration::from_secs(60);

/// How often a run that waits for its turn looks for an interruption.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A run that has ended.
struct Ended {
    judgement: Judgement,
    run: FailingRun,
}

struct Batch {
    /// In the order of their numbers.
    ended: Vec<Ended>,
    signal: Option<i32>,
}

/// Returns how many runs like this one a batch has.
pub(super) fn number(run: &Run) -> u64 {
    let starts = 1 + MAX_TIME_OF_STARTS.as_millis() / run.history_start.as_millis().max(1);
    u64::try_from(starts).unwrap_or(u64::MAX).min(runs_like(run) as u64)
}

/// `start` is the time that the nodes of one run take to start.
pub(super) fn make(
    challenge: &Challenge,
    passed: &Plan,
    runs: u64,
    start: Duration,
) -> io::Result<FurtherRuns> {
    let plan = |number| (number, plan_of(with_latency(challenge, &passed.test), passed, number));
    let Batch { ended, signal } = Batch::run((1..=runs).map(plan).collect(), start)?;

    let mut results = FurtherRuns { signal, ..FurtherRuns::default() };
    let (mut suspects, mut plans) = (Vec::new(), Vec::new());
    for Ended { judgement, run } in ended {
        match judgement.second_chance(challenge, &passed.test) {
            Some(test) => {
                plans.push((run.number, plan_of(test, passed, run.number)));
                suspects.push(Ended { judgement, run });
            }
            None if judgement.is_failure() => results.fail(run),
            None if judgement == Judgement::Valid => results.valid += 1,
            None => results.add_unknown(run.evidence.run()),
        }
    }
    if suspects.is_empty() || results.failure.is_some() || signal.is_some() {
        judge_again(suspects, Vec::new(), &mut results);
        return Ok(results);
    }

    println!(
        "{} failed or had no verdict. That can happen to a slow solution, so they are repeated with {REAL_TIME_PATIENCE_S} s to recover, or without latency.\n",
        count(suspects.len(), "run")
    );

    // A seed need not fail again in real time, so copies fill the batch.
    let copies = (0..runs).zip(plans.iter().cycle()).map(|(_, numbered)| numbered.clone());
    let Batch { ended, signal } = Batch::run(copies.collect(), start)?;

    results.behind = ended.iter().filter(|ended| fell_behind(ended.run.evidence.run())).count();
    judge_again(suspects, ended, &mut results);
    Ok(FurtherRuns { signal, ..results })
}

fn judge_again(suspects: Vec<Ended>, mut repetitions: Vec<Ended>, results: &mut FurtherRuns) {
    for Ended { judgement, run } in suspects {
        let mut own: Vec<Ended> =
            repetitions.extract_if(.., |other| other.run.number == run.number).collect();
        let judged: Vec<_> = own.iter().map(|other| (other.judgement, other.run.evidence.run())).collect();

        match SecondChance::of(judgement, &judged) {
            SecondChance::Cleared => {
                results.valid += 1;
                results.excuse(judgement);
                results.keep(judgement, run);
            }
            SecondChance::Failed(position) => results.fail(own.swap_remove(position).run),
            SecondChance::Undecided if judgement == Judgement::Unknown => {
                results.add_unknown(run.evidence.run());
                results.keep(judgement, run);
            }
            SecondChance::Undecided => results.undecided.push(run),
        }
    }
}

impl Batch {
    /// Makes all runs side by side. Each begins this much later than the previous one.
    fn run(plans: Vec<(u64, Plan)>, spacing: Duration) -> io::Result<Self> {
        let runs = plans.len();
        let supervisor = Supervisor::new(MAX_BATCH_TIME + MAX_TIME_OF_STARTS)?;
        let ended = Mutex::new(Vec::new());

        let make_run =
            |(position, (number, plan))| match Ended::make(number, plan, spacing * position, &supervisor) {
                Ok(run) => {
                    lock(&ended).extend(run);
                    ControlFlow::Continue(())
                }
                Err(error) => {
                    supervisor.stop();
                    ControlFlow::Break(error)
                }
            };
        let progress = || format!("{} of {runs} further runs", lock(&ended).len());
        let flow = supervisor.watch(progress, || parallel::for_each_on(runs, (0_u32..).zip(plans), make_run));
        if let ControlFlow::Break(error) = flow {
            return Err(error);
        }

        let mut ended = ended.into_inner().unwrap_or_else(PoisonError::into_inner);
        ended.sort_by_key(|ended| ended.run.number);
        Ok(Self { ended, signal: supervisor.signal() })
    }
}

impl Ended {
    /// Returns `None` if the batch is stopped before the run's turn has come.
    fn make(number: u64, plan: Plan, wait: Duration, supervisor: &Supervisor) -> io::Result<Option<Self>> {
        let begun = Instant::now();
        while begun.elapsed() < wait && !supervisor.is_stopped() {
            thread::sleep(POLL_INTERVAL);
        }
        if supervisor.is_stopped() {
            return Ok(None);
        }

        let (draft, record) = Draft::run(&plan, &plan.cluster, supervisor)?;

        // The nodes have started before. If they don't now, the other runs are in their way, as with a fixed port.
        let is_cut_off = supervisor.is_stopped() && !has_impossible_result(&record.run);
        let says_nothing = is_cut_off || record.run.set_up_failed;
        let judgement = if says_nothing { Judgement::Unknown } else { Judgement::in_real_time(&record.run) };

        let evidence = Evidence::RealTime(Box::new((draft, record)));
        Ok(Some(Self { judgement, run: FailingRun { number, plan, evidence } }))
    }
}

fn lock(ended: &Mutex<Vec<Ended>>) -> MutexGuard<'_, Vec<Ended>> {
    ended.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arguments::Test;

    #[test]
    fn a_run_that_still_waits_starts_no_node_after_a_stop() {
        let store = tempfile::tempdir().unwrap();
        let mut test = Test::parse("-w echo --node-count 1");
        test.store = store.path().join("store");

        let supervisor = Supervisor::new(MAX_BATCH_TIME).unwrap();
        supervisor.stop();
        let ended = Ended::make(1, Plan::new(&test).unwrap(), MAX_TIME_OF_STARTS, &supervisor);

        assert!(ended.unwrap().is_none());
        assert!(!test.store.exists());
    }
}
