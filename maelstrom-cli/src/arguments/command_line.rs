//! Command lines that repeat a test, with Maelstrom or with the workbench.

use std::{borrow::Cow, collections::BTreeSet, path::Path, slice};

use maelstrom_workbench::{
    __private::options::{InMaelstrom, Mode, TestOption, Use},
    nemesis::{FaultKind, NodeChange},
};
use serde_json::Value;

use super::{
    Flags, Plan, Test,
    faults::{self, NEVER},
    plan::Source,
};
use crate::invocation::own_command;

/// Returns the command that runs the same test with Maelstrom, and with as many clients as the run had.
pub(crate) fn for_maelstrom(plan: &Plan, clients: Option<usize>) -> String {
    let mut flags = flags_of_run(plan);
    if let Some(clients) = clients {
        flags.set("--concurrency", clients.to_string());
    }

    // Maelstrom has no other faults.
    let has_partitions = plan.cluster.all_faults().any(|fault| fault.kind() == FaultKind::Partition);
    flags.set("--nemesis", has_partitions.then_some("partition"));

    // Maelstrom needs whitespace around the commas (`Quirk::ListsOfModels`).
    let models: Vec<_> = plan.test.options.checks.consistency_models.split(',').map(str::trim).collect();
    flags.set("--consistency-models", models.join(" , "));

    let options = words(&flags, |option| option.is_repeated && option.in_maelstrom == InMaelstrom::Present);
    command("maelstrom", plan, options)
}

/// Returns the command that repeats the test with this seed.
pub(crate) fn for_workbench(plan: &Plan, seed: u64) -> String {
    let mut options = words(&flags_of_run(plan), |option| option.is_repeated);

    if let Source::Reaction { .. } = plan.source {
        options.extend(["--find", "1"].map(str::to_owned));
    }
    options.extend(["--seed".to_owned(), seed.to_string()]);
    command(own_command(), plan, options)
}

/// Returns the command that simulates a challenge with the test's program and store.
pub(crate) fn for_simulated_challenge(plan: &Plan, name: &str) -> String {
    let mut flags = Flags::new(&plan.test);
    flags.reset("--workload");

    let mut options = words(&flags, |option| {
        ["--bin", "--store", "--topology"].iter().any(|flag| option.flags.contains(flag))
    });
    options.push("--simulate".to_owned());
    format!("{} challenge {name} {}", own_command(), with_node_args(&plan.test, options))
}

/// Returns the command that replays the trace in a file.
pub(crate) fn for_trace(plan: &Plan, file: &Path) -> String {
    let mut options = words(&flags_of_run(plan), |option| option.use_in(Mode::EveryOrder) == Use::Used);
    options.extend(["--in-order".to_owned(), file.display().to_string()]);
    command(own_command(), plan, options)
}

/// Returns the arguments, with what a search, shrinking or a schedule has changed.
fn flags_of_run(plan: &Plan) -> Flags {
    let mut flags = Flags::new(&plan.test);
    let mut cluster = &plan.cluster;

    // Commands name these even if they are the defaults.
    flags.reset("--workload");
    flags.reset("--seed");
    flags.set("--nemesis", plan.test.options.nemesis.last().cloned());

    match &plan.source {
        Source::Arguments => {}
        Source::Search => flags.set("--nemesis", faults_of_found(plan)),
        Source::Reaction { given, survives, strategy } => {
            cluster = given;
            flags.set("--strategy", strategy.as_str());
            flags.set("--survives", survives.as_str());
            flags.set("--max-delay", cluster.max_delay.map(|delay| delay.as_millis().to_string()));
        }
        Source::Shrinking { schedule } => {
            flags.reset("--nemesis");
            flags.set("--schedule", schedule.to_string_lossy());
        }
    }

    flags.set("--time-limit", cluster.time_limit.as_secs().to_string());
    flags.set("--rate", cluster.rate.to_string());
    flags.set("--latency", cluster.latency.mean.as_millis().to_string());

    let has_other_nodes = cluster.nodes != plan.roles.nodes;
    flags.set("--only-nodes", (has_other_nodes && plan.has_layout()).then(|| cluster.nodes.join(",")));

    if has_other_nodes || matches!(plan.source, Source::Shrinking { .. }) {
        flags.set("--concurrency", plan.clients().max(1).to_string());

        if !plan.has_layout() {
            for flag in ["--node-count", "--nodes-file", "--node"] {
                flags.reset(flag);
            }
            flags.set("--nodes", cluster.nodes.join(","));
        }
    }
    flags
}

/// Returns the value of `--nemesis` for a run that a search has chosen. Faults that use the test's versions and spare nodes have
/// to be named, so if the search has left them out, they get the interval `never`.
fn faults_of_found(plan: &Plan) -> String {
    let chosen = &plan.cluster.nemeses;
    let is_needed = |kind| matches!(kind, FaultKind::Node(NodeChange::Upgrade | NodeChange::Join));

    let needed = plan.named_faults.iter().filter(|fault| is_needed(fault.kind()));
    let mut left_out: BTreeSet<String> = needed.map(faults::name_of).collect();
    left_out.retain(|name| chosen.iter().all(|fault| faults::name_of(fault) != *name));

    let left_out = left_out.into_iter().map(|name| format!("{name}={NEVER}"));
    chosen.iter().map(ToString::to_string).chain(left_out).collect::<Vec<_>>().join(",")
}

/// Returns the words for the selected options, without those that have their default values.
fn words(flags: &Flags, select: fn(&TestOption) -> bool) -> Vec<String> {
    let mut words = Vec::new();

    for flag in flags.given(select) {
        let given = flags.get(flag);

        for value in given.as_array().map_or(slice::from_ref(given), Vec::as_slice) {
            match value {
                Value::Bool(true) => words.push(flag.to_owned()),
                Value::String(text) if !text.is_empty() => words.extend([flag.to_owned(), text.clone()]),
                _ => {}
            }
        }
    }
    words
}

fn command(program: &str, Plan { test, .. }: &Plan, words: Vec<String>) -> String {
    format!("{program} test -w {} {}", quoted(&test.options.checks.workload), with_node_args(test, words))
}

fn with_node_args(test: &Test, mut words: Vec<String>) -> String {
    if !test.node_args.is_empty() {
        words.push("--".to_owned());
        words.extend_from_slice(&test.node_args);
    }

    let words: Vec<_> = words.iter().map(|word| quoted(word)).collect();
    words.join(" ")
}

/// Quotes a word for a shell if necessary.
pub(crate) fn quoted(word: &str) -> Cow<'_, str> {
    let is_plain = |c: char| c.is_alphanumeric() || "-_./:,=+@%".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        Cow::Borrowed(word)
    } else {
        Cow::Owned(format!("'{}'", word.replace('\'', r"'\''")))
    }
}
