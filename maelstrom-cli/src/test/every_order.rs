//! `test --every-order` and `--in-order`: bounded model checking, and the replay of a trace.

use std::{
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use clap::Args;
use maelstrom_workbench::{
    __private::{
        MAX_STEPS_FILE_MIB,
        input::{excerpt, read_file},
        interrupt_of_simulation,
        options::{Mode, Use},
    },
    Bounds, Exploration, FailingOrder,
    checker::Verdict,
    results::Store,
    run_report::RunInfo,
};

use super::{plan_with_any_faults, run_info, store};
use crate::{
    Failure, Status,
    arguments::{Flags, Plan, Test, command_line, flags::refused_by_model_check, warnings},
    help, output,
    style::{Style, warn},
};

/// The maximum number of nodes. Each has up to eight processes, and as many clients.
const MAX_NODES: usize = 100;
/// The highest concurrency that the model checker supports.
const MAX_CONCURRENCY: u8 = 7;

/// The options of `test` for model checking.
#[derive(Debug, Args)]
pub(super) struct OrderOptions {
    /// Model check all interleavings within bounds.
    ///
    /// Write bounds as in `timers=2,kills=1`. The defaults are `operations=3`, `concurrency=2`, `outcomes=1`,
    /// `upgrades=1`, `joins=1` and `states=100000000`, and 0 for `timers`, `kills`, `losses`, `duplicates`, `downgrades`,
    /// `disk-losses` and `leaves`.
    ///
    /// `faults-at=ROLE` aims faults at a role, `synchronized-clocks` gives all nodes one clock, and `after=2s` lets the
    /// cluster warm up before the search.
    #[arg(long, value_name = "BOUNDS", group = "search", conflicts_with_all = refused_by_model_check())]
    #[arg(num_args = 0..=1, default_missing_value = "", value_parser = bounds)]
    pub(super) every_order: Option<Bounds>,

    /// Replay the trace in this file, such as a counterexample
    #[arg(long, value_name = "FILE", conflicts_with_all = refused_by_model_check(), conflicts_with = "every_order", help_heading = help::REPLAY)]
    pub(super) in_order: Option<PathBuf>,
}

/// The traces to check.
pub(super) enum Traces<'a> {
    /// All traces within these bounds.
    Within(Bounds),
    /// The trace in this file.
    File(&'a Path),
}

impl OrderOptions {
    /// Returns the traces that the options ask for, if any.
    pub(super) fn traces(&self, time_limit: Option<Duration>) -> Option<Traces<'_>> {
        if let Some(file) = &self.in_order {
            return Some(Traces::File(file));
        }

        let bounds = self.every_order?;
        Some(Traces::Within(time_limit.map_or(bounds, |time| bounds.time(time))))
    }
}

/// Checks the traces. A counterexample is stored like a run.
pub(super) fn run(test: &Test, traces: Traces<'_>) -> Result<Status, Failure> {
    if let Some(word) = test.node_args.first().filter(|word| word.contains('=') && bounds(word).is_ok()) {
        let error =
            format!("--every-order: `{word}` is an argument of the node here; separate bounds with commas");
        return Err(Failure::bad_argument(error));
    }

    for flag in Flags::new(test).given(|option| option.use_in(Mode::EveryOrder) == Use::Ignored) {
        warnings::add(format!("{flag} has no effect on a model check: it is for timed runs"));
    }

    let mut test = Test { simulate: true, ..test.clone() };
    let given = &mut test.options;
    if given.bin.is_some() && !given.names_nodes() {
        // Maelstrom's five nodes have too many interleavings.
        given.node_count = Some("3".to_owned());
    }
    given.seed.get_or_insert_with(|| "0".to_owned());
    // The bounds, or the trace, have the faults.
    let plan = plan_with_any_faults(&test)?;

    if plan.cluster.nodes.len() > MAX_NODES {
        let error =
            format!("--every-order and --in-order: there are more nodes than the limit of {MAX_NODES}");
        return Err(Failure::bad_argument(error));
    }

    let is_replay = matches!(traces, Traces::File(_));
    let (result, signal) = match traces {
        Traces::Within(bounds) => search(&plan, bounds)?,
        Traces::File(file) => {
            let trace = read_file(file, MAX_STEPS_FILE_MIB)?;
            let result = plan.program()?.in_order(&trace);

            if let Some(mistake) = result.mistake() {
                return Err(format!("{}: {mistake}", file.display()).into());
            }
            if result.verdict() == Verdict::Unknown {
                print!("{}: ", file.display());
            }
            (result, None)
        }
    };
    // The first line of the summary is the verdict.
    let (style, summary) = (Style::of_stdout(), result.to_string());
    let (verdict, details) = summary.split_at(summary.find('\n').unwrap_or(summary.len()));
    println!("{}{}", style.verdict(result.verdict(), &style.prose(verdict)), style.prose(details));

    // The nodes of a replay share this program's stderr, so a closed pipe may be why they have failed.
    if is_replay && result.failure.is_some() {
        output::ensure_open()?;
    }

    if let Some(failure) = &result.failure {
        let store = store::create(&plan);
        if let Err(error) = keep(plan, failure, &store) {
            warn(store::loss(&store, &error));
        }
    }
    Ok(signal.map_or(Status::Judged(result.verdict()), Status::Interrupted))
}

/// Returns the result of a search, and the signal that has ended it, if one has.
fn search(plan: &Plan, bounds: Bounds) -> io::Result<(Exploration, Option<i32>)> {
    let program = plan.program()?;
    program.check_untimed()?;
    store::root(plan);

    let interrupt = interrupt_of_simulation()?;
    let result = program.search(bounds)?;
    if let Some(signal) = interrupt.signal() {
        return Ok((result, Some(signal)));
    }

    // A signal has to end the step debugger.
    drop(interrupt);
    Ok((program.open_counterexample(result), None))
}

/// Stores a counterexample, and prints where it is.
fn keep(mut plan: Plan, failure: &FailingOrder, store: &Store) -> io::Result<()> {
    let reproduce = command_line::for_trace(&plan, &failure.write_steps(store)?);
    println!("  reproduce: {reproduce}");

    plan.cluster.concurrency = failure.run.schedule.concurrency;
    store.write(&failure.run, None, RunInfo { reproduce: Some(reproduce), ..run_info(&plan) })?;
    println!("  report: {}", store.report().display());
    Ok(())
}

/// Parses `timers=2,kills=1`.
fn bounds(text: &str) -> Result<Bounds, String> {
    let mut given = Vec::new();

    text.split_terminator(',').try_fold(Bounds::default(), |bounds, bound| {
        let (name, number) = bound.trim().split_once('=').unwrap_or((bound.trim(), ""));
        if given.contains(&name) {
            return Err(format!("`{name}` is given twice"));
        }
        given.push(name);

        if name == "states" {
            let wrong = |_| "`states` needs a number, such as `states=1000000`";
            return Ok(bounds.states(number.parse().map_err(wrong)?));
        }

        if name == "after" {
            let millis = number.strip_suffix("ms").and_then(|millis| millis.parse().ok());
            let seconds = || number.strip_suffix('s')?.parse().ok().map(Duration::from_secs);
            let time = millis.map(Duration::from_millis).or_else(seconds);
            return Ok(bounds.after(time.ok_or("`after` needs a time, such as `after=2s` or `after=800ms`")?));
        }

        if name == "faults-at" {
            if number.is_empty() {
                return Err("`faults-at` needs a role, such as `faults-at=store`".to_owned());
            }
            // Bounds are parsed once, and last as long as the program.
            return Ok(bounds.faults_at(number.to_owned().leak()));
        }

        let nearest = |number, range| warnings::nearest(&format!("--every-order {name}"), number, range);
        let number = number
            .parse::<u8>()
            .map_err(|_| format!("`{name}` needs a number from 0 to 255, such as `{name}=1`"));
        Ok(match name {
            "operations" => bounds.operations(number?.into()),
            "concurrency" => bounds.concurrency(nearest(number?, 1..=MAX_CONCURRENCY).into()),
            "outcomes" => bounds.outcomes(nearest(number?, 1..=u8::MAX)),
            "synchronized-clocks" | "synchronized_clocks" if bound.contains('=') => {
                return Err(format!("`{name}` takes no value"));
            }
            "synchronized-clocks" | "synchronized_clocks" => bounds.synchronized_clocks(),
            "timers" => bounds.timers(number?),
            "kills" => bounds.kills(number?),
            "losses" => bounds.losses(number?),
            "duplicates" => bounds.duplicates(number?),
            "upgrades" => bounds.upgrades(number?),
            "downgrades" => bounds.downgrades(number?),
            "disk-losses" | "disk_losses" => bounds.disk_losses(number?),
            "joins" => bounds.joins(number?),
            "leaves" => bounds.leaves(number?),
            _ => {
                return Err(format!(
                    "unknown bound `{}`; there are operations, concurrency, outcomes, timers, kills, losses, \
                     duplicates, upgrades, downgrades, disk-losses, joins, leaves, faults-at, after, states and synchronized-clocks",
                    excerpt(name)
                ));
            }
        })
    })
}
