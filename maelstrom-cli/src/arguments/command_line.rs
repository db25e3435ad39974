//! Command lines that repeat a test, with Maelstrom or with the workbench.

use std::{borrow::Cow, env, path::Path};

use super::{Options, Test, options::DEFAULT_MODELS};

/// Returns the command that runs the same test with Maelstrom, and with as many clients as the run had.
pub(crate) fn for_maelstrom(test: &Test, clients: Option<usize>) -> String {
    let options = &test.options;
    let concurrency = clients.map_or_else(|| options.concurrency.clone(), |clients| clients.to_string());
    let mut line = CommandLine::new(&["maelstrom", "test"], options, &concurrency);
    // Maelstrom has no other faults.
    let mut faults = options.nemesis.as_deref().unwrap_or_default().split(',').map(str::trim);
    if faults.any(|fault| fault.split('=').next() == Some("partition")) {
        line.option("--nemesis", "partition", "");
    }
    // It needs white space around the commas (Q-02).
    let models: Vec<_> = options.checks.consistency_models.split(',').map(str::trim).collect();
    line.option("--consistency-models", &models.join(" , "), DEFAULT_MODELS);
    line.finish(&test.node_args)
}

/// Returns the command that repeats the test with this seed.
pub(crate) fn for_workbench(test: &Test, seed: u64) -> String {
    with_option(test, "--seed", &seed.to_string())
}

/// Returns the command that repeats the order of events in a file.
pub(crate) fn for_order(test: &Test, file: &Path) -> String {
    with_option(&Test { simulate: false, ..test.clone() }, "--in-order", &file.display().to_string())
}

fn with_option(test: &Test, name: &str, value: &str) -> String {
    // In a clone, and in crates made by `new`, cargo runs this program.
    let is_run_by_cargo = env::var_os("CARGO").is_some();
    let program: &[&str] =
        if is_run_by_cargo { &["cargo", "workbench", "test"] } else { &["maelstrom-workbench", "test"] };
    let options = &test.options;
    let mut line = CommandLine::new(program, options, &options.concurrency);
    line.option("--consistency-models", &options.checks.consistency_models, DEFAULT_MODELS);
    line.flag("--maelstrom-compat", options.checks.maelstrom_compat);
    line.flag("--simulate", test.simulate);
    line.option("--nemesis", options.nemesis.as_deref().unwrap_or_default(), "");
    line.option("--kill-targets", &options.kill_targets, "one");
    line.option("--pause-targets", &options.pause_targets, "one");
    line.option("--fault-probability", &options.fault_probability, "0.2");
    line.flag("--fault-services", options.fault_services);
    line.path("--schedule", options.schedule.as_deref());
    line.option("--store", &test.store.display().to_string(), "store");
    line.option(name, value, "");
    line.finish(&test.node_args)
}

/// The words of a command. Options with their default value are left out.
struct CommandLine(Vec<String>);

impl CommandLine {
    /// Begins with the options that Maelstrom has as well.
    fn new(program: &[&str], options: &Options, concurrency: &str) -> Self {
        let mut line = Self(program.iter().map(|word| (*word).to_owned()).collect());
        line.option("-w", &options.checks.workload, "");
        line.path("--bin", options.bin.as_deref());
        line.option("--node-count", options.node_count.as_deref().unwrap_or_default(), "");
        line.path("--nodes-file", options.nodes_file.as_deref());
        line.option("--nodes", options.nodes.as_deref().unwrap_or_default(), "");
        options.node.iter().for_each(|name| line.option("--node", name, ""));
        line.option("--concurrency", concurrency, "1n");
        line.option("--time-limit", &options.time_limit, "60");
        line.option("--rate", &options.rate, "5");
        line.option("--latency", &options.latency, "0");
        line.option("--latency-dist", &options.latency_dist, "constant");
        line.option("--nemesis-interval", &options.nemesis_interval, "10");
        line.option("--topology", &options.topology, "grid");
        line.option("--availability", options.checks.availability.as_deref().unwrap_or_default(), "");
        line.option("--key-count", options.key_count.as_deref().unwrap_or_default(), "");
        line.option("--max-txn-length", &options.max_txn_length, "4");
        line.option("--max-writes-per-key", &options.max_writes_per_key, "16");
        line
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
