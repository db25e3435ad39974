//! Command lines that repeat a test, with Maelstrom or with the workbench.

use std::{borrow::Cow, collections::BTreeSet, env, path::Path};

use maelstrom_workbench::nemesis::{FaultKind, NodeChange};

use super::{
    Plan,
    faults::{self, NEVER},
    options::DEFAULT_MODELS,
    plan::Source,
};

/// What a command of the workbench repeats.
enum Replay<'a> {
    Seed(u64),
    Trace(&'a Path),
}

/// Returns the command that runs the same test with Maelstrom, and with as many clients as the run had.
pub(crate) fn for_maelstrom(plan: &Plan, clients: Option<usize>) -> String {
    let test = &plan.test;
    let options = &test.options;
    let mut line = CommandLine::new(&["maelstrom", "test"], plan, clients);

    // Maelstrom has no other faults.
    if plan.cluster.all_faults().any(|fault| fault.kind() == FaultKind::Partition) {
        line.option("--nemesis", "partition", "");
    }
    // It needs white space around the commas (Q-02).
    let models: Vec<_> = options.checks.consistency_models.split(',').map(str::trim).collect();
    line.option("--consistency-models", &models.join(" , "), DEFAULT_MODELS);
    line.finish(&test.node_args)
}

/// Returns the command that repeats the test with this seed.
pub(crate) fn for_workbench(plan: &Plan, seed: u64) -> String {
    replaying(plan, Replay::Seed(seed))
}

/// Returns the command that replays the trace in a file.
pub(crate) fn for_trace(plan: &Plan, file: &Path) -> String {
    replaying(plan, Replay::Trace(file))
}

fn replaying(plan: &Plan, replay: Replay<'_>) -> String {
    // In a clone, and in crates made by `new`, cargo runs this program.
    let is_run_by_cargo = env::var_os("CARGO").is_some();
    let program: &[&str] =
        if is_run_by_cargo { &["cargo", "workbench", "test"] } else { &["maelstrom-workbench", "test"] };

    let test = &plan.test;
    let options = &test.options;
    let faults = match plan.source {
        Source::Arguments | Source::Reaction { .. } => options.nemesis.last().cloned().unwrap_or_default(),
        Source::Search => faults_of_found(plan),
        Source::Shrinking { .. } => String::new(),
    };
    let schedule = match &plan.source {
        Source::Arguments | Source::Search | Source::Reaction { .. } => options.schedule.as_deref(),
        Source::Shrinking { schedule } => Some(schedule.as_path()),
    };

    let mut line = CommandLine::new(program, plan, None);
    line.add_roles(plan);
    line.option("--consistency-models", &options.checks.consistency_models, DEFAULT_MODELS);
    line.flag("--maelstrom-compat", options.checks.maelstrom_compat);
    line.flag("--simulate", test.simulate && matches!(replay, Replay::Seed(_)));
    line.option("--nemesis", &faults, "");
    if let Source::Reaction { survives, runs, .. } = &plan.source {
        line.option("--survives", survives, "");
        let max_delay = plan.cluster.max_delay.map(|delay| delay.as_millis().to_string());
        line.option("--max-delay", &max_delay.unwrap_or_default(), "");
        line.option("--find", &runs.to_string(), "");
    }
    line.option("--kill-targets", &options.kill_targets, "one");
    line.option("--pause-targets", &options.pause_targets, "one");
    line.option("--partition-targets", &options.partition_targets, "one");
    line.option("--fault-probability", &options.fault_probability, "0.2");
    line.flag("--fault-services", options.fault_services);
    line.option("--client-timeout", options.client_timeout.as_deref().unwrap_or_default(), "");
    line.option("--recovery-time", options.recovery_time.as_deref().unwrap_or_default(), "");
    line.option("--falls-silent", options.falls_silent.as_deref().unwrap_or_default(), "");
    line.path("--schedule", schedule);
    line.option("--store", &test.store.display().to_string(), "store");
    match replay {
        Replay::Seed(seed) => line.option("--seed", &seed.to_string(), ""),
        Replay::Trace(file) => line.path("--in-order", Some(file)),
    }

    line.finish(&test.node_args)
}

/// Returns the faults that a search has chosen for a run. Those that the test's versions and spare nodes are for have to
/// be named, even if it has left them out.
fn faults_of_found(plan: &Plan) -> String {
    let chosen = &plan.cluster.nemeses;
    let is_needed = |kind| matches!(kind, FaultKind::Node(NodeChange::Upgrade | NodeChange::Join));

    let needed = plan.named_faults.iter().filter(|fault| is_needed(fault.kind()));
    let mut left_out: BTreeSet<String> = needed.map(faults::name_of).collect();
    left_out.retain(|name| chosen.iter().all(|fault| faults::name_of(fault) != *name));

    let left_out = left_out.into_iter().map(|name| format!("{name}={NEVER}"));
    chosen.iter().map(ToString::to_string).chain(left_out).collect::<Vec<_>>().join(",")
}

/// Whether the nodes and clients are those of a schedule, and not those of the arguments.
fn has_nodes_of_schedule(plan: &Plan) -> bool {
    matches!(plan.source, Source::Shrinking { .. }) || plan.cluster.nodes != plan.roles.nodes
}

/// The words of a command. Options with their default value are left out.
struct CommandLine(Vec<String>);

impl CommandLine {
    /// Begins with the options that Maelstrom has as well. `clients` overrides the concurrency.
    fn new(program: &[&str], plan: &Plan, clients: Option<usize>) -> Self {
        let options = &plan.test.options;
        let cluster = match &plan.source {
            Source::Reaction { given, .. } => given,
            _ => &plan.cluster,
        };

        let mut line = Self(program.iter().map(|word| (*word).to_owned()).collect());
        line.option("-w", &options.checks.workload, "");
        line.path("--bin", options.bin.as_deref());

        let is_shrunk = has_nodes_of_schedule(plan);
        if is_shrunk && !plan.has_layout() {
            line.option("--nodes", &cluster.nodes.join(","), "");
        } else {
            line.option("--node-count", options.node_count.as_deref().unwrap_or_default(), "");
            line.path("--nodes-file", options.nodes_file.as_deref());
            line.option("--nodes", options.nodes.as_deref().unwrap_or_default(), "");
            options.node.iter().for_each(|name| line.option("--node", name, ""));
        }

        let concurrency =
            if is_shrunk { plan.clients().max(1).to_string() } else { options.concurrency.clone() };
        line.option("--concurrency", &clients.map_or(concurrency, |clients| clients.to_string()), "1n");

        line.option("--time-limit", &cluster.time_limit.as_secs().to_string(), "60");
        line.option("--rate", &cluster.rate.to_string(), "5");
        line.option("--latency", &cluster.latency.mean.as_millis().to_string(), "0");
        line.option("--latency-dist", &options.latency_dist, "constant");
        line.option("--nemesis-interval", &options.nemesis_interval, "10");
        line.option("--topology", &options.topology, "grid");
        line.option("--availability", options.checks.availability.as_deref().unwrap_or_default(), "");
        line.option("--key-count", options.key_count.as_deref().unwrap_or_default(), "");
        line.option("--max-txn-length", &options.max_txn_length, "4");
        line.option("--max-writes-per-key", &options.max_writes_per_key, "16");
        line
    }

    fn add_roles(&mut self, plan: &Plan) {
        let roles = &plan.test.options.roles;
        for (name, values) in roles.lists() {
            for value in values {
                self.option(name, value, "");
            }
        }
        self.flag("--ordered-links", roles.ordered_links);

        // Without these options, `--nodes` names the nodes of a shrunk run.
        let is_named = has_nodes_of_schedule(plan) && !plan.has_layout();
        if plan.cluster.nodes != plan.roles.nodes && !is_named {
            self.option("--only-nodes", &plan.cluster.nodes.join(","), "");
        }
    }

    fn option(&mut self, name: &str, value: &str, default: &str) {
        if value != default {
            self.0.extend([name.to_owned(), value.to_owned()]);
        }
    }

    fn path(&mut self, name: &str, path: Option<&Path>) {
        self.option(name, &path.map(|path| path.display().to_string()).unwrap_or_default(), "");
    }

    fn flag(&mut self, name: &str, is_set: bool) {
        if is_set {
            self.0.push(name.to_owned());
        }
    }

    fn finish(mut self, node_args: &[String]) -> String {
        if !node_args.is_empty() {
            self.0.push("--".to_owned());
            self.0.extend_from_slice(node_args);
        }
        self.0.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
    }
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
