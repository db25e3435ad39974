//! `test`: tests a node program, once or with many seeds.

mod every_order;
pub(crate) mod figures;
mod find;
mod progress;
pub(crate) mod shrink;
pub(crate) mod sweep;
mod watcher;

use std::{
    io,
    path::Path,
    process::Stdio,
    sync::Arc,
    time::{Duration, SystemTime},
};

use clap::Args;
use maelstrom_workbench::{
    Run, Value,
    checker::Verdict,
    cluster::ClusterOptions,
    lockstep,
    process::{self, Processes},
    results::{RunHeader, Store},
    run_report::RunInfo,
    shrink::Effort,
    turning_point::{TurningPoint, turning_point},
    workload,
};

use self::{
    every_order::OrderOptions,
    find::SearchOptions,
    progress::Progress,
    shrink::{BRIEF, shrink},
    sweep::Sweep,
    watcher::Watcher,
};
use crate::{
    Failure, Status,
    arguments::{Plan, Test, command_line, options::DEFAULT_WORKLOAD},
    summary::{self, Lines},
};

/// Arguments of `test`.
#[derive(Debug, Args)]
#[command(allow_negative_numbers = true, args_override_self = true)]
pub(crate) struct Arguments {
    #[command(flatten)]
    test: Test,

    /// Simulate the run, and spend more effort on shrinking it if it fails
    #[arg(long, conflicts_with_all = ["seeds", "table"])]
    shrink: bool,

    #[command(flatten)]
    find: SearchOptions,

    #[command(flatten)]
    orders: OrderOptions,

    #[command(flatten)]
    sweep: Sweep,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Status, Failure> {
    let Arguments { test, shrink, find, orders, sweep } = arguments;
    if sweep.seeds.is_some() || sweep.table.is_some() {
        sweep::run(test, sweep)
    } else if find.find.is_some() {
        find::run(test, find)
    } else if orders.every_order.is_some() || orders.in_order.is_some() {
        every_order::run(test, orders, find.search_time.map(Duration::from_secs))
    } else if *shrink {
        run_and_shrink(test)
    } else {
        run_tests(test, BRIEF)
    }
}

/// Simulates a test, and shrinks a failing run thoroughly.
pub(crate) fn run_and_shrink(test: &Test) -> Result<Status, Failure> {
    run_tests(&Test { simulate: true, ..test.clone() }, Effort::THOROUGH)
}

pub(crate) struct Outcome {
    pub(crate) run: Run,
    /// How the program ends after it.
    pub(crate) status: Status,
    /// The event at which it was lost, if it was simulated.
    pub(crate) turning_point: Option<TurningPoint>,
    pub(crate) store: Store,
}

/// Runs a test as often as requested, up to the first that is not valid. A failing simulation is shrunk.
fn run_tests(test: &Test, effort: Effort) -> Result<Status, Failure> {
    let mut plan = plan(test).map_err(Failure::BadArguments)?;
    if test.options.ignored.leave_db_running {
        eprintln!("--leave-db-running has no effect: nodes always end with the test");
    }
    for count in 1..=plan.test_count {
        if plan.test_count > 1 {
            println!("test {count} of {}", plan.test_count);
        }
        let outcome = execute(&plan, effort)?;
        print_smaller_run(&plan, &outcome, effort);
        summary::print(&plan, &outcome);
        if test.simulate && outcome.status == Status::Judged(Verdict::Invalid) {
            open_by_hand(&plan, &outcome);
            return Ok(outcome.status);
        }
        if outcome.status != Status::Judged(Verdict::Valid) {
            return Ok(outcome.status);
        }
        plan.cluster.seed = plan.cluster.seed.wrapping_add(1);
    }
    Ok(Status::Judged(Verdict::Valid))
}

/// Opens a failing simulation on a page, if the environment asks for it.
fn open_by_hand(plan: &Plan, Outcome { run, turning_point, store, .. }: &Outcome) {
    let opened =
        plan.program().and_then(|program| program.open_by_hand(run, turning_point.as_ref(), store.path()));
    if let Err(error) = opened {
        eprintln!("the run can't be opened: {error}");
    }
}

/// Looks for a smaller run that fails in the same way as a simulated one, and prints it.
pub(crate) fn print_smaller_run(plan: &Plan, outcome: &Outcome, effort: Effort) {
    if !plan.test.simulate || outcome.status != Status::Judged(Verdict::Invalid) {
        return;
    }
    if let Some(turning_point) = &outcome.turning_point {
        let mut lines = Lines::default();
        lines.row("turning point", &turning_point.to_string());
        print!("{}", lines.0);
    }
    match shrink(plan, outcome, effort) {
        Ok(Some(story)) => println!("{story}"),
        Ok(None) => {
            println!("no smaller run was found that fails in the same way; `--shrink` searches longer\n");
        }
        Err(error) => eprintln!("the smaller run can't be saved ({error})"),
    }
}

/// Parses the options. The error has a line for each invalid one.
pub(crate) fn plan(test: &Test) -> Result<Plan, Vec<String>> {
    let plan = Plan::new(test);
    let first = test.node_args.first();
    let missing =
        test.options.bin.is_none().then(|| match first.filter(|first| Path::new(first).is_file()) {
            Some(first) => format!("--bin is missing; did you mean `--bin {first}`?"),
            None => "--bin is missing: the path of the node program".to_owned(),
        });
    // `test echo` would test the default workload, with `echo` as an argument of the node.
    let is_workload = |word: &&String| workload::find(word).is_ok();
    let misplaced = first.filter(is_workload).filter(|_| test.options.checks.workload == DEFAULT_WORKLOAD);
    let misplaced = misplaced.filter(|word| **word != test.options.checks.workload);
    let misplaced = misplaced.map(|word| {
        format!("--workload: `{word}` is an argument of the node here; did you mean `-w {word}`?")
    });
    let errors: Vec<_> = missing.into_iter().chain(misplaced).collect();
    if errors.is_empty() {
        return plan;
    }
    Err(errors.into_iter().chain(plan.err().unwrap_or_default()).collect())
}

/// Runs one test, and saves its results. Fails if it could not be run. The effort is for its turning point.
pub(crate) fn execute(plan: &Plan, effort: Effort) -> io::Result<Outcome> {
    let test = &plan.test;
    let program = test.program()?;
    let store = Store::create(&test.store, plan.workload.name(), SystemTime::now())
        .map_err(|error| context(&error, &format!("{}: no directory for results", test.store.display())))?;
    let unwritten = |error| context(&error, &format!("{}: results can't be written", store.path().display()));
    let (process::Outcome { run, crashes, interrupted }, journal) = match host(plan, &program, &store) {
        Ok(hosted) => hosted,
        Err(error) => {
            // The directory shows the error as well, if it can be written.
            let _ = store.write_failure(&error, plan.cluster.seed, options(plan, &plan.cluster));
            return Err(error);
        }
    };
    let mut rerun = |options| simulate(plan, Stdio::null, options).ok();
    let turning_point =
        test.simulate.then(|| turning_point(&run, &plan.cluster, effort, &mut rerun)).flatten();
    let info = RunInfo { turning_point: turning_point.clone(), ..run_info(plan, &plan.cluster) };
    let written = store.write(&run, interrupted, info);
    // The first error explains a missing report.
    journal.map_err(|error| context(&error, "the journal can't be written"))?;
    written.map_err(unwritten)?;
    // Maelstrom does not check a history if a node has crashed.
    let has_failed = run.set_up_failed || plan.cluster.compat && !crashes.is_empty();
    let status = match interrupted {
        Some(signal) => Status::Interrupted(signal),
        None if has_failed => Status::Failed,
        None => Status::Judged(run.verdict()),
    };
    Ok(Outcome { run, status, turning_point, store })
}

pub(crate) fn simulate(plan: &Plan, stderr: fn() -> Stdio, cluster: ClusterOptions) -> io::Result<Run> {
    let Plan { test, workload, checks, .. } = plan;
    lockstep::simulate(&test.program()?, &test.node_args, stderr, cluster, &**workload, checks)
}

/// Describes how a run with these options was made, for its report.
pub(crate) fn run_info(plan: &Plan, cluster: &ClusterOptions) -> RunInfo {
    RunInfo {
        workload: plan.workload.name().to_owned(),
        is_simulated: plan.test.simulate,
        reproduce: Some(command_line::for_workbench(&plan.test, cluster.seed)),
        options: options(plan, cluster),
        ..RunInfo::default()
    }
}

/// Runs the nodes. Returns also whether the journal could be written.
fn host(plan: &Plan, program: &Path, store: &Store) -> io::Result<(process::Outcome, io::Result<()>)> {
    let (test, workload, mut cluster) = (&plan.test, &*plan.workload, plan.cluster.clone());
    let progress = Progress::new(cluster.time_limit, !test.simulate);
    let header = RunHeader::new(&run_info(plan, &cluster), &cluster, workload);
    let watcher = Arc::new(Watcher::new(store.record(header)?, &test.options, progress));
    cluster.observer = Some(Arc::clone(&watcher) as _);
    let outcome = watcher.with_progress(|| -> io::Result<process::Outcome> {
        if test.simulate {
            let mut run = simulate(plan, Stdio::inherit, cluster)?;
            if run.verdict() != Verdict::Valid {
                let states = Some(run.failure_window());
                let again = ClusterOptions { states, ..plan.cluster.clone() };
                run.states = simulate(plan, Stdio::null, again)?.states;
            }
            return Ok(process::Outcome { run, crashes: Vec::new(), interrupted: None });
        }
        let mut processes = Processes::new(program.to_owned(), cluster, workload)
            .arguments(&test.node_args)
            .node_logs(std::path::absolute(store.node_logs())?)
            .data(std::path::absolute(store.data())?)
            .checks(plan.checks);
        if test.options.log_stderr {
            processes = processes.echo_stderr();
        }
        processes.run()
    })?;
    if test.simulate && test.options.log_stderr {
        let logs = &outcome.run.logs;
        eprintln!("the last {} log lines of the nodes, in virtual time:", logs.len());
        for line in logs {
            eprintln!("{line}");
        }
    }
    Ok((outcome, watcher.recorder.finish()))
}

fn context(error: &io::Error, what: &str) -> io::Error {
    io::Error::new(error.kind(), format!("{what} ({error})"))
}

/// Returns the options for `results.json`.
fn options(plan: &Plan, cluster: &ClusterOptions) -> Value {
    let (test, options) = (&plan.test, &plan.test.options);
    let nemesis = cluster.nemeses.iter().map(|nemesis| Value::from(nemesis.kind().name()));
    Value::object([
        ("workload", options.checks.workload.as_str().into()),
        ("bin", options.bin.as_ref().map(|bin| bin.display().to_string()).into()),
        ("node-args", test.node_args.clone().into()),
        ("nodes", cluster.nodes.clone().into()),
        ("concurrency", cluster.concurrency.into()),
        ("time-limit", cluster.time_limit.as_secs().into()),
        ("rate", cluster.rate.into()),
        ("latency", u64::try_from(cluster.latency.mean.as_millis()).unwrap_or(u64::MAX).into()),
        ("latency-dist", options.latency_dist.as_str().into()),
        ("nemesis", nemesis.collect()),
        ("nemesis-interval", options.nemesis_interval.parse::<f64>().ok().into()),
        ("topology", options.topology.as_str().into()),
        ("availability", plan.checks.availability.map(Value::from).into()),
        ("consistency-models", options.checks.consistency_models.as_str().into()),
        ("key-count", options.key_count.as_ref().and_then(|count| count.parse::<u64>().ok()).into()),
        ("max-txn-length", options.max_txn_length.parse::<u64>().ok().into()),
        ("max-writes-per-key", options.max_writes_per_key.parse::<u64>().ok().into()),
        ("maelstrom-compat", cluster.compat.into()),
        ("simulate", test.simulate.into()),
    ])
}
