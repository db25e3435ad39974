//! `test --every-order` and `--in-order`: bounded model checking, and the replay of a trace.

use std::{
    fs,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use clap::Args;
use maelstrom_workbench::{Bounds, format_version::Format, results::Store, run_report::RunInfo};

use super::{context, find::SEARCH, plan, run_info};
use crate::{
    Failure, Status,
    arguments::{Test, command_line},
};

/// Options that are about time, faults or many runs. A trace has none of these.
const TIMED: [&str; 14] = [
    "find",
    "shrink",
    "seeds",
    "table",
    "schedule",
    "nemesis",
    "fault_services",
    "fault_probability",
    "latency",
    "rate",
    "time_limit",
    "concurrency",
    "test_count",
    "availability",
];

/// The options of `test` for model checking.
#[derive(Debug, Args)]
pub(super) struct OrderOptions {
    /// Bounded model checking: search all interleavings for a counterexample, within bounds such as
    /// `timers=2,kills=1`: operations [default: 3], concurrency [default: 2], outcomes [default: 1], timers,
    /// kills, losses, duplicates [default: 0], and `synchronized-clocks` without a number
    #[arg(long, value_name = "BOUNDS", help_heading = SEARCH, group = "search", conflicts_with_all = TIMED)]
    #[arg(num_args = 0..=1, default_missing_value = "", value_parser = bounds)]
    pub(super) every_order: Option<Bounds>,

    /// Replay the trace in this file, such as a counterexample
    #[arg(long, value_name = "FILE", help_heading = SEARCH, conflicts_with_all = TIMED, conflicts_with = "every_order")]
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

    let mut test = Test { simulate: true, ..test.clone() };
    let given = &mut test.options;
    if given.node.is_empty() && given.nodes.is_none() && given.nodes_file.is_none() {
        // Maelstrom's five nodes have too many interleavings.
        given.node_count.get_or_insert_with(|| "3".to_owned());
    }
    given.seed.get_or_insert_with(|| "0".to_owned());
    let mut plan = plan(&test)?;

    let result = match traces {
        Traces::Within(bounds) => plan.program()?.every_order(bounds)?,
        Traces::File(file) => {
            let trace = fs::read_to_string(file)
                .map_err(|error| context(&error, &format!("{} can't be read", file.display())))?;
            Format::Steps.check_text(&trace).map_err(|error| format!("{}: {error}", file.display()))?;
            plan.program()?.in_order(&trace)
        }
    };
    println!("{result}");

    if let Some(failure) = &result.failure {
        let store = Store::create(&test.store, plan.workload.name(), SystemTime::now())?;
        let reproduce = command_line::for_trace(&plan, &failure.write_steps(&store)?);

        plan.cluster.concurrency = failure.run.schedule.concurrency;
        store.write(&failure.run, None, RunInfo { reproduce: Some(reproduce.clone()), ..run_info(&plan) })?;
        println!("  reproduce: {reproduce}\n  report: {}", store.report().display());
    }
    Ok(Status::Judged(result.verdict()))
}

/// Parses `timers=2,kills=1`.
fn bounds(text: &str) -> Result<Bounds, String> {
    text.split_terminator(',').try_fold(Bounds::default(), |bounds, bound| {
        let (name, number) = bound.trim().split_once('=').unwrap_or((bound.trim(), ""));
        let number = number
            .parse::<u8>()
            .map_err(|_| format!("`{name}` needs a number from 0 to 255, such as `{name}=1`"));
        Ok(match name {
            "operations" => bounds.operations(number?.into()),
            "concurrency" => bounds.concurrency(number?.into()),
            "outcomes" => bounds.outcomes(number?),
            "synchronized-clocks" | "synchronized_clocks" if bound.contains('=') => {
                return Err(format!("`{name}` takes no value"));
            }
            "synchronized-clocks" | "synchronized_clocks" => bounds.synchronized_clocks(),
            "timers" => bounds.timers(number?),
            "kills" => bounds.kills(number?),
            "losses" => bounds.losses(number?),
            "duplicates" => bounds.duplicates(number?),
            _ => {
                return Err(format!(
                    "unknown bound `{name}`; there are operations, concurrency, outcomes, timers, kills, losses, \
                     duplicates and synchronized-clocks"
                ));
            }
        })
    })
}
