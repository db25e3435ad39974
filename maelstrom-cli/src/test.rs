//! `test`: tests a node program, once or with many seeds.
//!
//! `lock_step.rs` chooses between simulation and real time. `real_time` has what sweeps and shrinking in real time share, and
//! `reruns.rs` compares the runs of programs in lock step. `store.rs` finds a place for their files.

mod every_order;
mod execute;
pub(crate) mod figures;
mod find;
pub(crate) mod lock_step;
mod progress;
pub(crate) mod real_time;
mod reruns;
mod store;
pub(crate) mod sweep;
mod watcher;

use std::{path::Path, time::Duration};

use clap::{ArgGroup, Args};
use maelstrom_workbench::{__private::Effort, checker::Verdict, workload};

use self::{
    every_order::{OrderOptions, Traces},
    execute::{Diagnosing, execute_with, run_info},
    find::SearchOptions,
    sweep::Sweep,
};
pub(crate) use self::{
    execute::{Outcome, execute, execute_found},
    reruns::Transcribed,
};
use crate::{
    Failure, Status,
    arguments::{ArgErrors, Plan, Test, options::DEFAULT_WORKLOAD},
    help,
    style::warn,
    summary::{self, Suggestions},
};

/// The default effort for a diagnosis. Each step of a node is a message to its process and one back.
pub(crate) const BRIEF: Effort = Effort { runs: 150, steps: 50_000 };

/// The effort for the failure that many runs have found. It is higher, since those runs have taken long anyway.
const AFTER_SEARCH: Effort = Effort { runs: 1_000, steps: 1_000_000 };

/// Arguments of `test`.
#[derive(Debug, Args)]
#[command(allow_negative_numbers = true, args_override_self = true)]
#[command(group = ArgGroup::new("limited").args(["find", "every_order", "seeds", "shrink"]).multiple(true))]
#[command(group = ArgGroup::new("parallel").args(["seeds", "shrink"]))]
pub(crate) struct Arguments {
    #[command(flatten)]
    test: Test,

    /// Shrink a failing run thoroughly, in simulation if the program allows it, and otherwise in real time
    #[arg(long, conflicts_with_all = ["seeds", "table"], help_heading = help::REPLAY)]
    shrink: bool,

    #[command(flatten)]
    find: SearchOptions,

    #[command(flatten)]
    orders: OrderOptions,

    #[command(flatten)]
    sweep: Sweep,
}

/// The kinds of test that the flags choose from.
enum Mode<'a> {
    Run,
    Shrink,
    Sweep,
    RandomizedSearch { runs: u64 },
    ModelCheck(Traces<'a>),
}

impl Arguments {
    fn search_time(&self) -> Option<Duration> {
        self.find.search_time.map(Duration::from_secs)
    }

    /// Warns of the options of a mode that is not chosen. Clap lets them pass if that mode conflicts with a given option, and
    /// scripts may rely on that.
    fn warn_of_ignored_options(&self) {
        let Self { find, sweep, .. } = self;
        let (lacks_find, lacks_seeds) = (find.find.is_none(), sweep.seeds.is_none());

        let options = [
            ("--survives", "--find", lacks_find && find.survives.is_some()),
            ("--max-delay", "--find", lacks_find && find.max_delay.is_some()),
            ("--strategy", "--find", lacks_find && find.strategy.is_some()),
            ("--shard", "--seeds", lacks_seeds && sweep.shard.is_some()),
            ("--output", "--seeds", lacks_seeds && sweep.output.is_some()),
        ];
        for (option, mode, is_ignored) in options {
            if is_ignored {
                warn(format_args!("{option} has no effect without {mode}"));
            }
        }
    }

    fn mode(&self) -> Mode<'_> {
        if self.sweep.seeds.is_some() || self.sweep.table.is_some() {
            Mode::Sweep
        } else if let Some(runs) = self.find.find {
            Mode::RandomizedSearch { runs }
        } else if let Some(traces) = self.orders.traces(self.search_time()) {
            Mode::ModelCheck(traces)
        } else if self.shrink {
            Mode::Shrink
        } else {
            Mode::Run
        }
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<Status, Failure> {
    let test = &arguments.test;
    arguments.warn_of_ignored_options();

    match arguments.mode() {
        Mode::Run => run_tests(plan(test)?, Diagnosing::with(BRIEF), None),
        Mode::Shrink => run_and_shrink(test, arguments.search_time(), arguments.sweep.jobs),
        Mode::Sweep => sweep::run(test, &arguments.sweep, arguments.search_time()),
        Mode::RandomizedSearch { runs } => find::run(test, runs, &arguments.find),
        Mode::ModelCheck(traces) => {
            let is_replay = matches!(traces, Traces::File(_));
            lock_step::require_for(
                test,
                if is_replay { lock_step::IN_ORDER } else { lock_step::EVERY_ORDER },
            )?;
            every_order::run(test, traces)
        }
    }
}

/// Runs a test, and shrinks a failing run thoroughly. `jobs` is the number of runs at a time, in real time.
fn run_and_shrink(test: &Test, time_limit: Option<Duration>, jobs: Option<u16>) -> Result<Status, Failure> {
    let plan = plan(&lock_step::simulated_if_possible(test)?)?;
    if !plan.test.simulate {
        real_time::announce(&plan);
    }

    run_tests(
        plan,
        Diagnosing { is_requested: true, time_limit, jobs, ..Diagnosing::with(Effort::THOROUGH) },
        None,
    )
}

/// Runs a test as often as requested, up to the first that is not valid. The first repeats the run that a search has
/// `found`, if there is one.
fn run_tests(
    mut plan: Plan,
    diagnosing: Diagnosing,
    mut found: Option<Transcribed>,
) -> Result<Status, Failure> {
    if plan.test.options.ignored.leave_db_running {
        eprintln!("--leave-db-running has no effect: nodes always end with the test");
    }

    // `--find` has an effort of its own, which `--shrink` does not change.
    let is_plain = found.is_none() && !diagnosing.is_requested;
    let suggestions = if is_plain { Suggestions::TimeAndShrink } else { Suggestions::Time };

    for count in 1..=plan.test_count {
        if plan.test_count > 1 {
            println!("test {count} of {}", plan.test_count);
        }

        let outcome = execute_with(&plan, diagnosing, found.take())?;
        let is_invalid = outcome.status == Status::Judged(Verdict::Invalid);

        print!("{}", summary::figures(&plan, &outcome, suggestions));

        let mut signal = None;
        if is_invalid && diagnosing.is_requested && !plan.test.simulate {
            signal = real_time::shrink(&plan, &outcome, diagnosing);
        }
        summary::print_closing(&plan, &outcome);

        if let Some(signal) = signal {
            return Ok(Status::Interrupted(signal));
        }
        if plan.test.simulate && is_invalid && outcome.diagnosis.evidence.is_none() {
            open_debugger(&plan, &outcome);
        }
        if outcome.status != Status::Judged(Verdict::Valid) {
            return Ok(outcome.status);
        }

        if plan.test.simulate && count == plan.test_count {
            reruns::spot_check(&outcome.first_run(&plan), count);
        }

        plan.cluster.seed = plan.cluster.seed.wrapping_add(1);
    }

    Ok(Status::Judged(Verdict::Valid))
}

/// Opens a failing simulation in the step debugger, if the environment asks for it.
fn open_debugger(plan: &Plan, outcome: &Outcome) {
    let first = outcome.first_run(plan);

    let opened = plan
        .program()
        .and_then(|program| program.open_diagnosed(&first, &outcome.diagnosis, outcome.store.path()));
    if let Err(error) = opened {
        eprintln!("the run can't be opened: {error}");
    }
}

/// Parses the options of a test that is to be run.
pub(crate) fn plan(test: &Test) -> Result<Plan, ArgErrors> {
    let plan = plan_with_any_faults(test)?;
    plan.check_faults("--nemesis")?;
    Ok(plan)
}

/// Like [`plan`], for a test that gets further faults from other options.
fn plan_with_any_faults(test: &Test) -> Result<Plan, ArgErrors> {
    let mut errors = ArgErrors::default();
    let first_argument = test.node_args.first();

    if test.options.bin.is_none() && !test.options.roles.has_roles() {
        errors.push(match first_argument.filter(|word| Path::new(word).is_file()) {
            Some(file) => format!("--bin is missing; did you mean `--bin {file}`?"),
            None => "--bin is missing: the path of the node program".to_owned(),
        });
    }

    // `test echo` would test the default workload, with `echo` as an argument of the node.
    if let Some(word) = first_argument
        && test.options.checks.workload == DEFAULT_WORKLOAD
        && word != DEFAULT_WORKLOAD
        && workload::find(word).is_ok()
    {
        errors.add(
            "--workload",
            &format!("`{word}` is an argument of the node here; did you mean `-w {word}`?"),
        );
    }

    match Plan::new(test) {
        Ok(plan) => errors.into_result().map(|()| plan),
        Err(further) => {
            errors.merge(further);
            Err(errors)
        }
    }
}
