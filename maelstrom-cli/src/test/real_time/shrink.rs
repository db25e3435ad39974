//! `test --shrink` in real time: makes the runs that the search asks for, and stores the smallest that failed.

use std::{
    io,
    ops::ControlFlow,
    sync::{Mutex, MutexGuard, PoisonError},
};

use maelstrom_workbench::{
    __private::{Attempt, RealTimeSearch, parallel},
    cluster::ClusterOptions,
    process,
    results::Store,
    run_report::RunInfo,
    shrink::{Reduction, Shrunk},
};

use super::{Draft, Supervisor, runs_at_a_time, time_limit};
use crate::{
    arguments::{Plan, command_line},
    summary::{Lines, count},
    test::execute::{Diagnosing, Outcome, run_info},
};

/// Shrinks a run that is invalid and stored, and prints the result. Returns the signal that ended it, if any.
pub(in crate::test) fn shrink(plan: &Plan, outcome: &Outcome, diagnosing: Diagnosing) -> Option<i32> {
    let Outcome { run, crashes, store, .. } = outcome;
    let Some(mut search) = RealTimeSearch::new(run, crashes, &plan.cluster, &*plan.workload) else {
        println!("the run can't be shrunk, since no operation or problem in it shows the failure\n");
        return None;
    };

    let limit = time_limit(plan.diagnosis_time.or(diagnosing.time_limit), plan);
    let supervisor =
        Supervisor::new(limit).inspect_err(|error| eprintln!("shrinking failed: {error}")).ok()?;
    eprintln!(
        "the run is invalid, and stored in {}\nshrinking it for up to {} s; Ctrl-C keeps the smallest run so far",
        store.path().display(),
        limit.as_secs()
    );

    let mut shrinker = Shrinker { plan, supervisor: &supervisor, jobs: diagnosing.jobs, best: None };
    let progress = Mutex::new(search.reduction());
    let ending = supervisor.watch(|| describe(*lock(&progress)), || shrinker.search(&mut search, &progress));

    let ending = match (ending, supervisor.signal()) {
        (Err(error), _) => format!("ended early: {error}"),
        (_, Some(_)) => "was interrupted".to_owned(),
        (Ok(Ending::Stopped), _) => {
            // Name `--diagnosis-time`, since it overrides `--search-time`.
            format!("reached its time limit of {} s; `--diagnosis-time` sets another", limit.as_secs())
        }
        (Ok(Ending::Exhausted), _) => "has nothing left to try".to_owned(),
    };

    let runs = search.reduction().runs;
    let mut lines = Lines::default();
    if let Some((mut shrunk, draft)) = search.finish().zip(shrinker.best) {
        let stored = keep(plan, store, &mut shrunk, draft);

        lines.row("shrunk", &shrunk.to_string());
        match stored {
            Ok(command) => lines.verbatim("reproduce it", &command),
            Err(error) => eprintln!("{}: the shrunk run can't be stored ({error})", store.path().display()),
        }
        lines.row("", "(a run in real time is not exactly reproducible: `--test-count 5` tries it again)");
    } else {
        lines.row("shrunk", &format!("no smaller run failed in the same way, of {}", count(runs, "run")));
    }
    lines.row("", &format!("(shrinking {ending})"));
    print!("{}", lines.0);

    supervisor.signal()
}

struct Shrinker<'a> {
    plan: &'a Plan,
    supervisor: &'a Supervisor,
    jobs: Option<u16>,
    /// The files of the search's best run, unless that is the original one.
    best: Option<Draft>,
}

enum Ending {
    Exhausted,
    Stopped,
}

impl Shrinker<'_> {
    fn search(&mut self, search: &mut RealTimeSearch<'_>, progress: &Mutex<Reduction>) -> io::Result<Ending> {
        let mut cluster = self.plan.cluster.clone();

        while !self.supervisor.is_stopped() {
            let attempts = search.next_attempts(runs_at_a_time(self.jobs, &cluster));
            if attempts.is_empty() {
                return Ok(Ending::Exhausted);
            }

            let (made, error) = self.make(attempts);
            for (attempt, draft, outcome) in made {
                let smaller = with_actual_rate(&attempt.config);
                if search.record(attempt, outcome) {
                    (self.best, cluster) = (Some(draft), smaller);
                    self.supervisor.say(&describe(search.reduction()));
                }
            }

            *lock(progress) = search.reduction();
            error.map_or(Ok(()), Err)?;
        }
        Ok(Ending::Stopped)
    }

    /// Makes the runs at the same time. Returns those that were not cut off, and the first error.
    fn make(&self, attempts: Vec<Attempt>) -> (Vec<Made>, Option<io::Error>) {
        let Self { plan, supervisor, .. } = self;
        let made = Mutex::new(Vec::new());

        let flow = parallel::for_each_on(attempts.len(), attempts.into_iter(), |attempt| {
            match Draft::run(plan, &attempt.config, supervisor) {
                Ok(_) if supervisor.is_stopped() => {}
                Ok((draft, outcome)) => lock(&made).push((attempt, draft, outcome)),
                Err(error) => return ControlFlow::Break(error),
            }
            ControlFlow::Continue(())
        });
        (made.into_inner().unwrap_or_else(PoisonError::into_inner), flow.break_value())
    }
}

type Made = (Attempt, Draft, process::Outcome);

/// Returns the configuration with the actual rate of its shrunk schedule, which decides how busy a run keeps the machine.
#[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
fn with_actual_rate(config: &ClusterOptions) -> ClusterOptions {
    let steps = config.schedule.as_ref().map_or(&[][..], |schedule| &schedule.steps);
    let seconds = steps.last().map_or(0.0, |step| step.time.as_secs_f64());

    ClusterOptions { rate: steps.len() as f64 / seconds.max(1.0), ..config.clone() }
}

/// Stores the shrunk run in the folder of the whole one. Returns the command that repeats its schedule.
fn keep(plan: &Plan, whole: &Store, shrunk: &mut Shrunk, draft: Draft) -> io::Result<String> {
    let plan = plan.of_shrunk(shrunk, whole);
    let (store, whole_run) = whole.shrunk()?;

    let info = RunInfo { shrunk: Some(shrunk.reduction), whole_run: Some(whole_run), ..run_info(&plan) };
    draft.keep(&mut shrunk.run, &store, info)?;

    Ok(command_line::for_workbench(&plan, shrunk.run.seed))
}

fn describe(Reduction { runs, left, .. }: Reduction) -> String {
    format!(
        "after {}: {}, {}, {}",
        count(runs, "run"),
        count(left.operations, "operation"),
        count(left.faults, "fault"),
        count(left.nodes, "node")
    )
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
