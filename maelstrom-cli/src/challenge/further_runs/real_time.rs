//! Further runs in real time: one batch side by side, and more batches for the runs that need a second chance.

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
            Judgement, REAL_TIME_RECOVERY_S, SecondChance, fell_behind, has_impossible_result, with_latency,
        },
    },
    summary::count,
    test::real_time::{Draft, Supervisor, runs_like},
};

/// The time limit of a batch. A run that takes longer is cut off, and has no verdict.
const MAX_BATCH_TIME: Duration = Duration::from_secs(180);

/// The time within which all runs of a batch are started, one after the other. If they started together, slow nodes would miss
/// their `init`.
const MAX_TIME_OF_STARTS: Duration = Duration::from_secs(60);

/// After a batch has fallen behind, the number of runs at once is divided by this.
const LOAD_DIVISOR: usize = 4;
/// The maximum number of batches of repetitions. Each takes more than a minute.
const MAX_REPEATED_BATCHES: usize = 6;

/// How often a run that waits for its turn looks for an interruption.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A run that has ended.
struct Ended {
    judgement: Judgement,
    run: FailingRun,
}

/// A run that needs a second chance.
struct Suspect {
    judgement: Judgement,
    run: FailingRun,
    repetition: Plan,
}

struct Batch {
    /// The runs that have ended, in the order of their numbers.
    ended: Vec<Ended>,
    signal: Option<i32>,
}

/// Returns how many runs like this one a batch has.
pub(super) fn number(run: &Run) -> u64 {
    let starts = 1 + MAX_TIME_OF_STARTS.as_millis() / run.history_start.as_millis().max(1);
    u64::try_from(starts).unwrap_or(u64::MAX).min(runs_like(run) as u64)
}

/// Makes the further runs in real time, and repeats the doubtful ones. `start` is the time that the nodes of one run take to
/// start.
pub(super) fn make(
    challenge: &Challenge,
    passed: &Plan,
    runs: u64,
    start: Duration,
) -> io::Result<FurtherRuns> {
    let plan = |number| (number, plan_of(with_latency(challenge, &passed.test), passed, number));
    let Batch { ended, signal } = Batch::run((1..=runs).map(plan).collect(), start)?;

    let has_fallen_behind = ended.iter().any(Ended::fell_behind);
    let at_once = if has_fallen_behind { ended.len().div_ceil(LOAD_DIVISOR) } else { ended.len() };

    let mut results = FurtherRuns { signal, ..FurtherRuns::default() };
    let mut suspects = Vec::new();
    for Ended { judgement, run } in ended {
        match judgement.second_chance(challenge, &passed.test) {
            Some(test) => {
                let repetition = plan_of(test, passed, run.number);
                suspects.push(Suspect { judgement, run, repetition });
            }
            None if judgement.is_failure() => results.fail(run),
            None if judgement == Judgement::Valid => results.valid += 1,
            None => results.add_unknown(run.evidence.run()),
        }
    }

    repeat(suspects, at_once, &mut results, |waiting, plans| {
        println!(
            "{} failed or had no verdict. That can happen to a slow solution or on a busy machine, so they are repeated with \
             {REAL_TIME_RECOVERY_S} s to recover, or without latency, {} at a time.\n",
            count(waiting, "run"),
            plans.len()
        );
        Batch::run(plans, start)
    })?;
    Ok(results)
}

/// Gives runs their second chance, in batches of at most `at_once` runs. If a busy machine leaves a failure undecided, the
/// batches get smaller, and that run is repeated again. `run_batch` gets the number of runs that wait, and the plans of a batch.
fn repeat(
    mut suspects: Vec<Suspect>,
    mut at_once: usize,
    results: &mut FurtherRuns,
    mut run_batch: impl FnMut(usize, Vec<(u64, Plan)>) -> io::Result<Batch>,
) -> io::Result<()> {
    // Only failures keep the challenge from passing, so they come first, and only they are worth more than one batch.
    suspects.sort_by_key(|suspect| !suspect.judgement.is_failure());

    for batch in 0..MAX_REPEATED_BATCHES {
        let is_needed = suspects.first().is_some_and(|next| batch == 0 || next.judgement.is_failure());
        let is_over = results.failure.is_some() || results.signal.is_some() || !results.undecided.is_empty();
        if !is_needed || is_over {
            break;
        }

        // A seed need not fail again in real time, so copies fill the batch.
        let waiting = suspects.len();
        let chosen: Vec<Suspect> = suspects.drain(..at_once.min(suspects.len())).collect();
        let copies = chosen.iter().cycle().take(at_once).map(|it| (it.run.number, it.repetition.clone()));
        let Batch { mut ended, signal } = run_batch(waiting, copies.collect())?;

        results.signal = signal;
        results.behind += ended.iter().filter(|ended| ended.fell_behind()).count();

        let mut overloaded = Vec::new();
        for suspect in chosen {
            let own: Vec<Ended> =
                ended.extract_if(.., |other| other.run.number == suspect.run.number).collect();
            let may_retry =
                at_once > 1 && suspect.judgement.is_failure() && own.iter().any(Ended::fell_behind);

            match suspect.judge(own, results) {
                Some(suspect) if may_retry => overloaded.push(suspect),
                Some(suspect) => suspect.leave_undecided(results),
                None => {}
            }
        }
        if !overloaded.is_empty() {
            at_once = at_once.div_ceil(LOAD_DIVISOR);
            overloaded.append(&mut suspects);
            suspects = overloaded;
        }
    }

    for suspect in suspects {
        suspect.leave_undecided(results);
    }
    Ok(())
}

impl Suspect {
    /// Adds to the results what these repetitions have shown. Returns the suspect if they have decided nothing.
    fn judge(self, mut repetitions: Vec<Ended>, results: &mut FurtherRuns) -> Option<Self> {
        let judged: Vec<_> =
            repetitions.iter().map(|other| (other.judgement, other.run.evidence.run())).collect();

        match SecondChance::of(self.judgement, &judged) {
            SecondChance::Cleared => {
                results.valid += 1;
                results.note_second_chance(self.judgement);
                results.keep(self.judgement, self.run);
            }
            SecondChance::Failed(position) => results.fail(repetitions.swap_remove(position).run),
            SecondChance::Undecided => return Some(self),
        }
        None
    }

    fn leave_undecided(self, results: &mut FurtherRuns) {
        if self.judgement.is_failure() {
            results.undecided.push(self.run);
        } else {
            results.add_unknown(self.run.evidence.run());
            results.keep(self.judgement, self.run);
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
    fn fell_behind(&self) -> bool {
        fell_behind(self.run.evidence.run())
    }

    /// Makes one run after the delay `wait`. Returns `None` if the batch is stopped before the run begins.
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
    use maelstrom_workbench::{
        __private::{DiagnosticKind, Transcript},
        Diagnostic,
    };

    use super::*;
    use crate::{arguments::Test, test::Transcribed};

    fn ended(number: u64, judgement: Judgement, is_behind: bool) -> Ended {
        let mut run = Run::default();
        run.warn(is_behind.then(|| Diagnostic::new(DiagnosticKind::FellBehind, String::new())));
        run.lateness.is_near_final_reads = is_behind;

        let plan = Plan::new(&Test::parse("-w echo --bin node --node-count 1")).unwrap();
        let transcribed =
            Transcribed { run, transcript: Transcript::default(), config: plan.cluster.clone() };
        Ended {
            judgement,
            run: FailingRun { number, plan, evidence: Evidence::Simulated(Box::new(transcribed)) },
        }
    }

    /// Repeats runs on a machine that keeps up with `capacity` runs at once. A run that falls behind lacks a value, and any other
    /// gets the judgement `on_time`. Returns the results, and the size of each batch.
    fn repeated(
        first: &[Judgement],
        at_once: usize,
        capacity: usize,
        on_time: Judgement,
    ) -> (FurtherRuns, Vec<usize>) {
        let suspect = |(number, judgement): (u64, &Judgement)| {
            let Ended { judgement, run } = ended(number, *judgement, true);
            Suspect { judgement, repetition: run.plan.clone(), run }
        };
        let (mut results, mut sizes) = (FurtherRuns::default(), Vec::new());

        let run_batch = |_, plans: Vec<(u64, Plan)>| {
            let is_behind = plans.len() > capacity;
            let judgement = if is_behind { Judgement::MaybeLate } else { on_time };

            sizes.push(plans.len());
            let ended = plans.into_iter().map(|(number, _)| ended(number, judgement, is_behind)).collect();
            Ok(Batch { ended, signal: None })
        };
        repeat((1..).zip(first).map(suspect).collect(), at_once, &mut results, run_batch).unwrap();
        (results, sizes)
    }

    #[test]
    fn batches_shrink_until_the_machine_keeps_up_and_then_decide() {
        let (correct, sizes) = repeated(&[Judgement::MaybeLate; 6], 16, 4, Judgement::Valid);
        assert_eq!((sizes, correct.valid, correct.behind), (vec![16, 4, 4], 6, 16));
        assert!(correct.failure.is_none() && correct.undecided.is_empty());

        let (wrong, sizes) = repeated(&[Judgement::MaybeLate; 6], 16, 1, Judgement::MaybeLate);
        assert_eq!((sizes, wrong.failure.map(|run| run.number)), (vec![16, 4, 1], Some(1)));
    }

    #[test]
    fn on_a_machine_that_never_keeps_up_failures_stay_undecided() {
        let (results, sizes) = repeated(&[Judgement::MaybeLate; 6], 4, 0, Judgement::Valid);

        assert_eq!((sizes, results.undecided.len()), (vec![4, 1], 6));
        assert!(results.failure.is_none());
    }

    #[test]
    fn the_number_of_batches_is_limited() {
        let (results, sizes) = repeated(&[Judgement::MaybeLate; 16], 4, 1, Judgement::Valid);
        assert_eq!((sizes, results.valid, results.undecided.len()), (vec![4, 1, 1, 1, 1, 1], 5, 11));
    }

    #[test]
    fn failures_are_repeated_before_runs_without_a_verdict_which_get_only_one_batch() {
        let first = [Judgement::Unknown, Judgement::Unknown, Judgement::Unknown, Judgement::MaybeLate];
        let (results, sizes) = repeated(&first, 2, 2, Judgement::Valid);

        assert_eq!((sizes, results.late, results.repeated, results.unknown), (vec![2], 1, 1, 2));
    }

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
