//! A sweep with processes in real time. A run that is not valid is stored, since its seed may not fail again.

use std::{
    io,
    ops::ControlFlow,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use maelstrom_workbench::{__private::parallel, Run, checker::Verdict};

use super::{EarlyEnd, Job, Results, record::Record};
use crate::{
    arguments::{Plan, command_line},
    summary::{Lines, count},
    test::real_time::{self, Draft, Supervisor},
};

/// Makes the runs, of which there is at least one, and adds their results.
pub(super) fn run_all(
    jobs: &[Job],
    workers: Option<u16>,
    time_limit: Option<Duration>,
    results: &Results,
) -> io::Result<Option<EarlyEnd>> {
    let plan = &jobs[0].plan;
    let time_limit = real_time::time_limit(time_limit, plan);

    // The heaviest row decides, so that the load on the machine never exceeds what is meant for it.
    let each = jobs.iter().map(|job| real_time::runs_at_a_time(workers, &job.plan.cluster));
    let is_given = workers.is_some();
    let workers = each.fold(jobs.len(), usize::min);

    real_time::announce(plan);
    eprintln!(
        "{} of {} s, {workers} at a time, for up to {} s (`test --jobs` and `test --search-time` change that)",
        count(jobs.len(), "run"),
        plan.cluster.time_limit.as_secs(),
        time_limit.as_secs()
    );

    let supervisor = Supervisor::new(time_limit)?;
    let progress = || {
        let records = results.lock();
        let failed = records.iter().filter(|record| record.verdict() != Verdict::Valid).count();
        format!("{} of {} runs, {failed} not valid", records.len(), jobs.len())
    };
    let affordable = AtomicUsize::new(usize::MAX);
    let work = |job| {
        let end = run(job, &supervisor, results, &affordable).transpose();
        let Some(end) = end else { return ControlFlow::Continue(()) };

        supervisor.stop();
        ControlFlow::Break(end)
    };
    let make = |workers, jobs: Vec<_>| {
        parallel::for_each_on(workers, jobs.into_iter().take_while(|_| !supervisor.is_stopped()), work)
    };

    let (first, rest) = split(jobs, if is_given { jobs.len() } else { workers });
    let flow = supervisor.watch(progress, || {
        make(workers, first)?;
        if rest.is_empty() || supervisor.is_stopped() {
            return ControlFlow::Continue(());
        }

        let workers = affordable.load(Ordering::Relaxed).min(rest.len());
        supervisor.say(&format!("by the cost of the first runs, the others go {workers} at a time"));
        make(workers, rest)
    });

    let end = flow.break_value().transpose()?;
    let at_limit = supervisor.is_stopped().then_some(EarlyEnd::TimeLimit(time_limit));
    Ok(supervisor.signal().map(EarlyEnd::Signal).or(end).or(at_limit))
}

/// Splits the jobs into the first runs, which measure what a run costs, and the rest. Each row has one of the
/// first runs, and there are at least `at_least` of them if the jobs suffice.
fn split(jobs: &[Job], at_least: usize) -> (Vec<&Job>, Vec<&Job>) {
    let (mut first, mut rest) = (Vec::new(), Vec::new());
    for row in jobs.chunk_by(|one, other| Arc::ptr_eq(&one.plan, &other.plan)) {
        first.push(&row[0]);
        rest.extend(&row[1..]);
    }

    let missing = at_least.saturating_sub(first.len()).min(rest.len());
    first.extend(rest.drain(..missing));
    (first, rest)
}

/// Makes one run, and lowers `affordable`, the number of concurrent runs, to what this run's cost allows. Returns the reason to
/// make no more runs, if there is one.
fn run(
    job: &Job,
    supervisor: &Supervisor,
    results: &Results,
    affordable: &AtomicUsize,
) -> io::Result<Option<EarlyEnd>> {
    let mut plan = Plan::clone(&job.plan);
    plan.cluster.seed = job.seed;

    let (draft, outcome) = Draft::run(&plan, &plan.cluster, supervisor)?;
    let mut run = outcome.run;
    affordable.fetch_min(real_time::runs_like(&run), Ordering::Relaxed);

    // The beginning of a run can show a bug, but not that there is none.
    if supervisor.is_stopped() {
        if run.verdict() != Verdict::Invalid {
            return Ok(None);
        }
        run.remark(["the sweep ended during this run, which may be cut off".to_owned()]);
    }

    let mut stored = None;
    if run.verdict() != Verdict::Valid {
        let folder = draft.store(&mut run, &plan).path().display().to_string();
        supervisor.say(describe_failure(&run, &folder).trim_end());
        stored = Some(folder);
    }

    let again = command_line::for_workbench(&plan, job.seed);
    let mut record = Record::of(&run, &plan, again, job.place.clone());
    record.stored = stored;
    results.add(record)?;

    Ok(run.set_up_failed.then_some(EarlyEnd::NoStart))
}

/// Says where a run is, with the details that don't fit into the table: why it did not start, and whether the
/// machine may be to blame.
fn describe_failure(run: &Run, folder: &str) -> String {
    let mut lines = Lines(format!("seed {} is {}, and stored in {folder}\n", run.seed, run.verdict()));

    if run.set_up_failed {
        lines.rows("  because", &run.problems.iter().map(|problem| &problem.text).collect::<Vec<_>>());
    }
    lines.rows("  warnings", &run.warnings);
    lines.0
}
