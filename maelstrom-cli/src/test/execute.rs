//! One run of a test: hosted, diagnosed if it is a failing simulation, and stored.

use std::{io, process::Stdio, sync::Arc, time::Duration};

use maelstrom_workbench::{
    __private::{
        Budget, Deadline, Destination, Diagnosis, Divergence, Effort, FirstRun, Interrupt, Journal,
        StoreError, Transcriber, Transcript, default_diagnosis_deadline, interrupt_of_simulation, lockstep,
        results::CappedRecorder,
    },
    Diagnostic, Run, Value,
    checker::Verdict,
    cluster::ClusterOptions,
    process::{self, Crash, Processes},
    results::{RunHeader, Store},
    run_report::RunInfo,
};

use super::{
    AFTER_SEARCH, BRIEF, lock_step, progress::Progress, real_time::Draft, reruns::Transcribed, store,
    watcher::Watcher,
};
use crate::{
    Status,
    arguments::{Plan, command_line, faults},
};

/// A run that has ended and is stored.
pub(crate) struct Outcome {
    pub(crate) run: Run,
    /// How the program ends after it.
    pub(crate) status: Status,
    /// Empty, unless it is a failing simulation.
    pub(crate) diagnosis: Diagnosis,
    pub(crate) store: Store,
    /// Whether the stored journal ends at the limit of the plan.
    pub(crate) is_journal_cut: bool,
    /// The processes that ended by themselves.
    pub(super) crashes: Vec<Crash>,
    transcript: Transcript,
}

impl Outcome {
    /// Stores a failed run, one of many in real time, from its draft, and returns its outcome.
    pub(crate) fn of_draft(plan: &Plan, draft: Draft, record: process::Outcome) -> Self {
        let process::Outcome { mut run, crashes, .. } = record;
        let store = draft.store(&mut run, plan);

        let (transcript, _) = run.transcribe_end(Transcriber::default());
        Self {
            status: Status::Judged(run.verdict()),
            run,
            diagnosis: Diagnosis::default(),
            store,
            is_journal_cut: false,
            crashes,
            transcript,
        }
    }

    /// Prepares a simulated run for reruns.
    pub(super) fn first_run<'a>(&'a self, plan: &'a Plan) -> FirstRun<'a> {
        FirstRun {
            run: &self.run,
            transcript: &self.transcript,
            config: plan.cluster.clone(),
            simulator: plan,
        }
    }
}

/// How much to spend on a run that fails.
#[derive(Clone, Copy)]
pub(super) struct Diagnosing {
    /// The effort for a simulation.
    pub(super) effort: Effort,
    /// A greater effort for shrinking it.
    pub(super) shrinking: Option<Effort>,
    /// Whether the user has asked for it, and so accepts reruns that take real time.
    pub(super) is_requested: bool,
    pub(super) time_limit: Option<Duration>,
    /// The number of runs at a time, in real time.
    pub(super) jobs: Option<u16>,
}

impl Diagnosing {
    pub(super) fn with(effort: Effort) -> Self {
        Self { effort, shrinking: None, is_requested: false, time_limit: None, jobs: None }
    }

    /// Returns the limits of a diagnosis that begins now.
    pub(super) fn budget(self, plan: &Plan, shrinks: bool) -> Budget {
        let effort = if plan.diagnosis_time.is_some() { Effort::THOROUGH } else { self.effort };
        let by_default = || (!self.is_requested).then(default_diagnosis_deadline);
        let limit = plan.diagnosis_time.or(self.time_limit);

        Budget {
            reruns: effort,
            turning_point: Some(effort),
            shrinking: shrinks.then_some(self.shrinking.unwrap_or(effort)),
            deadline: limit.map(Deadline::set_by_user).or_else(by_default),
        }
    }
}

/// Runs one test, and stores its results. Fails if it could not be run. The effort is for its diagnosis.
pub(crate) fn execute(plan: &Plan, effort: Effort) -> io::Result<Outcome> {
    execute_with(plan, Diagnosing::with(effort), None)
}

/// Repeats, stores and diagnoses the one of many simulated runs that has failed.
pub(crate) fn execute_found(plan: &Plan, found: Transcribed) -> io::Result<Outcome> {
    execute_with(plan, Diagnosing { shrinking: Some(AFTER_SEARCH), ..Diagnosing::with(BRIEF) }, Some(found))
}

/// Runs one test, stores it, and diagnoses a failure. `found` is the run of a search that this run repeats.
pub(super) fn execute_with(
    plan: &Plan,
    diagnosing: Diagnosing,
    found: Option<Transcribed>,
) -> io::Result<Outcome> {
    crate::output::ensure_open()?;
    let test = &plan.test;
    // A missing program is reported before anything is stored.
    plan.roles.programs()?;
    if test.simulate {
        lock_step::require_for(test, lock_step::of_simulation(test))?;
    }
    let store = store::create(plan);
    // A run of processes has its own.
    let interrupt = test.simulate.then(interrupt_of_simulation).transpose()?;

    let mut transcriber = found.as_ref().map_or_default(|found| Transcriber::comparing(&found.transcript));
    let Hosted { record, journal, cut_journal } = host(plan, &store, interrupt.as_ref(), &mut transcriber)
        .inspect_err(|error| {
            // The directory shows the error as well, if it can be written.
            let _ = store.write_failure(error, plan.cluster.seed, options(plan));
        })?;
    let process::Outcome { mut run, crashes, mut interrupted, .. } = record;
    let (transcript, difference) = run.transcribe_end(transcriber);

    let is_journal_cut = cut_journal.is_some();
    run.warn(cut_journal);

    // The run that was found stands if this one was cut off, or is another one, which may even be valid.
    let difference = difference.filter(|_| interrupted.is_none());
    let known = found.as_ref().zip(difference).and_then(|(found, at)| found.divergence(plan, at));
    let (first, source) = match found.filter(|_| known.is_some() || interrupted.take().is_some()) {
        Some(found) => (found, Journal::Missing),
        None => (Transcribed { run, transcript, config: plan.cluster.clone() }, Journal::Recorded),
    };
    let run = &first.run;

    // Maelstrom does not check a history if a node has crashed.
    let has_failed = run.set_up_failed || plan.cluster.compat && !crashes.is_empty();
    let status = match interrupted {
        Some(signal) => Status::Interrupted(signal),
        None if has_failed => Status::Failed,
        None => Status::Judged(run.verdict()),
    };

    let is_diagnosed = test.simulate
        && interrupted.is_none()
        && run.verdict() != Verdict::Valid
        && (diagnosing.is_requested || known.is_some() || !run.has_hit_slow_limit());
    let is_recorded = source == Journal::Recorded && journal.is_ok();
    let (diagnosis, written) = if is_diagnosed {
        let budget = diagnosing.budget(plan, status == Status::Judged(Verdict::Invalid));
        diagnose(plan, &first.first_run(plan), known, (&store, source), budget)
    } else if is_recorded && plan.defers_report && status == Status::Judged(Verdict::Valid) {
        (Diagnosis::default(), store.write_without_report(run, &run_info(plan)))
    } else if is_recorded {
        (Diagnosis::default(), store.write_recorded(run, interrupted, run_info(plan)))
    } else {
        (Diagnosis::default(), store.write(run, interrupted, run_info(plan)))
    };

    let status = interrupt.and_then(|interrupt| interrupt.signal()).map_or(status, Status::Interrupted);
    let Transcribed { run, transcript, .. } = first;
    let mut run = diagnosis.evidence.as_ref().map_or(run, |evidence| evidence.run.clone());
    run.warn(diagnosis.warning.clone());

    // The verdict and its seed are worth more than the files. The first error explains the others.
    if let Err(error) = journal.and(written) {
        run.warn_first([store::loss(&store, &error)]);
    }

    let outcome = Outcome { run, status, diagnosis, store, is_journal_cut, crashes, transcript };
    crate::demo::mark_if_replaceable(&outcome);
    Ok(outcome)
}

/// Diagnoses a failing simulation, unless it is `known` not to repeat. Returns also whether the run itself was stored.
pub(super) fn diagnose(
    plan: &Plan,
    first: &FirstRun<'_>,
    known: Option<Divergence>,
    (store, journal): (&Store, Journal),
    budget: Budget,
) -> (Diagnosis, io::Result<()>) {
    let destination = Destination {
        store,
        journal,
        info: run_info(plan),
        shrunk_info: &|shrunk| run_info(&plan.of_shrunk(shrunk, store)),
    };

    let verdict =
        format!("the {} test is {} with seed {}", plan.workload.name(), first.run.verdict(), first.run.seed);

    let diagnosis = first.diagnose(known, budget, Some(&destination), Some(&verdict));
    let written = match &diagnosis.store_error {
        Some(StoreError::Run(error)) => Err(io::Error::new(error.kind(), error.to_string())),
        _ => Ok(()),
    };
    (diagnosis, written)
}

pub(super) fn simulate(
    plan: &Plan,
    stderr: fn() -> Stdio,
    cluster: ClusterOptions,
    transcriber: &mut Transcriber,
) -> io::Result<Run> {
    let Plan { roles, workload, checks, .. } = plan;
    lockstep::simulate_transcribed(&roles.programs()?, stderr, cluster, &**workload, checks, transcriber)
}

/// Describes how a run was made, for its report.
pub(crate) fn run_info(plan: &Plan) -> RunInfo {
    RunInfo {
        workload: plan.workload.name().to_owned(),
        is_simulated: plan.test.simulate,
        reproduce: Some(command_line::for_workbench(plan, plan.cluster.seed)),
        options: options(plan),
        ..RunInfo::default()
    }
}

/// A run that has ended, and what has become of its journal.
struct Hosted {
    record: process::Outcome,
    /// Whether it could be written.
    journal: io::Result<()>,
    cut_journal: Option<Diagnostic>,
}

/// Runs the nodes. A simulation has an `interrupt`.
fn host(
    plan: &Plan,
    store: &Store,
    interrupt: Option<&Interrupt>,
    transcriber: &mut Transcriber,
) -> io::Result<Hosted> {
    let test = &plan.test;
    let workload = &*plan.workload;
    let mut cluster = plan.cluster.clone();

    let progress = Progress::new(cluster.time_limit, !test.simulate);
    let header = RunHeader::new(&run_info(plan), &cluster, workload);
    let (recorder, begun) = match store.record(header) {
        Ok(recorder) => (Some(CappedRecorder::new(recorder, plan.max_journal)), Ok(())),
        Err(error) => (None, Err(error)),
    };
    let watcher = Arc::new(Watcher::new(recorder, &test.options, progress));
    cluster.observer = Some(Arc::clone(&watcher) as _);

    let outcome = watcher.with_progress(|| -> io::Result<process::Outcome> {
        let Some(interrupt) = interrupt else { return processes(plan, cluster, store)?.run() };

        let (programs, stderr) = (plan.roles.programs()?, crate::output::for_nodes);
        lockstep::simulate_interruptibly(
            interrupt,
            &programs,
            stderr,
            cluster,
            workload,
            &plan.checks,
            transcriber,
        )
    })?;

    if test.simulate && test.options.log_stderr {
        let logs = &outcome.run.logs;
        eprintln!("the last {} log lines of the nodes, in virtual time:", logs.len());
        for line in logs {
            eprintln!("{line}");
        }
    }

    let cut_journal = watcher.cut_journal(outcome.run.history_start);
    Ok(Hosted { record: outcome, journal: begun.and_then(|()| watcher.finish()), cut_journal })
}

/// Returns a run of processes whose logs and data go to the store.
pub(super) fn processes<'p>(
    plan: &'p Plan,
    cluster: ClusterOptions,
    store: &Store,
) -> io::Result<Processes<'p>> {
    let mut processes = Processes::of(plan.roles.programs()?, cluster, &*plan.workload)
        .data(std::path::absolute(store.data())?)
        .checks(plan.checks);

    let logs = std::path::absolute(store.node_logs())?;
    if logs.exists() {
        processes = processes.node_logs(logs);
    }
    if plan.test.options.log_stderr {
        processes = processes.echo_stderr();
    }
    Ok(processes)
}

/// Returns the options for `results.json`.
fn options(plan: &Plan) -> Value {
    let Plan { test, cluster, transactions, .. } = plan;
    let options = &test.options;
    let nemesis = cluster.all_faults().map(|nemesis| Value::from(faults::name_of(nemesis)));

    let common = [
        ("workload", options.checks.workload.as_str().into()),
        ("bin", options.bin.as_ref().map(|bin| bin.display().to_string()).into()),
        ("node-args", test.node_args.clone().into()),
        ("nodes", cluster.nodes.clone().into()),
        ("concurrency", plan.clients().into()),
        ("time-limit", cluster.time_limit.as_secs().into()),
        ("rate", cluster.rate.into()),
        ("latency", u64::try_from(cluster.latency.mean.as_millis()).unwrap_or(u64::MAX).into()),
        ("latency-dist", options.latency_dist.as_str().into()),
        ("nemesis", nemesis.collect()),
        ("nemesis-interval", plan.nemesis_interval_s.into()),
        ("topology", options.topology.as_str().into()),
        ("availability", plan.checks.availability.map(Value::from).into()),
        ("consistency-models", options.checks.consistency_models.as_str().into()),
        ("key-count", options.key_count.is_some().then_some(transactions.key_count).into()),
        ("max-txn-length", transactions.max_txn_length.into()),
        ("max-writes-per-key", transactions.max_writes_per_key.into()),
        ("maelstrom-compat", cluster.compat.into()),
        ("simulate", test.simulate.into()),
    ];

    let lists =
        options.roles.lists().map(|(name, values)| (name.trim_start_matches('-'), values.to_vec().into()));
    let ordered_links = plan.cluster.layout.ordered_links.then(|| ("ordered-links", true.into()));

    let waits = [
        ("client-timeout", cluster.client_timeout),
        ("recovery-time", cluster.recovery_time),
        ("falls-silent", cluster.silent_within),
    ];
    let waits = waits.into_iter().filter_map(|(name, time)| Some((name, time?.as_secs_f64().into())));

    Value::object(common.into_iter().chain(lists).chain(ordered_links).chain(waits))
}
