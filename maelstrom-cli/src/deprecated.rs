//! Commands and options of release bb78a97 that were replaced. They work, and `--help` does not list them.

use std::path::{Path, PathBuf};

use clap::{Arg, ArgAction, Args, Subcommand};

use crate::{
    Failure, Status,
    arguments::Test,
    check, explain, help, stored,
    summary::count,
    test::{self, sweep},
};

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Deprecated: use `test --seeds A..B`
    #[command(hide = true)]
    Sweep(Box<Sweep>),
    /// Deprecated: use `test --shrink`
    #[command(hide = true)]
    Shrink(Box<Test>),
    /// Deprecated: use `explain`
    #[command(hide = true)]
    Show(StoredRun),
    /// Deprecated: use `check`
    #[command(hide = true)]
    Analyze(Analyze),
}

/// Arguments of `sweep`. Unlike in `test`, the seeds have a default, and no options exclude each other.
#[derive(Debug, Args)]
pub(super) struct Sweep {
    #[command(flatten)]
    test: Test,

    /// Simulate a run with each seed from A up to B, excluded
    #[arg(long, value_name = "A..B", default_value = "0..100")]
    seeds: String,

    /// Run only the K-th of N parts
    #[arg(long, value_name = "K/N", help_heading = help::MANY_RUNS)]
    shard: Option<String>,

    /// Write the result of each run to this file
    #[arg(long, value_name = "FILE", help_heading = help::MANY_RUNS)]
    output: Option<PathBuf>,

    /// Print the table for a file written by --output
    #[arg(long, value_name = "FILE", help_heading = help::MANY_RUNS)]
    table: Option<PathBuf>,
}

/// Arguments of `show` and `analyze`.
#[derive(Debug, Args)]
pub(super) struct StoredRun {
    /// The run's folder, or its name below the store
    #[arg(value_name = "RUN", default_value = "latest")]
    run: PathBuf,

    /// The folder of stored runs
    #[arg(long, value_name = "DIR", default_value = "store")]
    store: PathBuf,
}

/// Arguments of `analyze`, which Maelstrom has, too.
#[derive(Debug, Args)]
#[command(allow_negative_numbers = true)]
pub(super) struct Analyze {
    #[command(flatten)]
    stored: StoredRun,

    /// The run's folder, or its position by time: 0 is the first, -1 the latest
    #[arg(short, long, value_name = "INDEX_OR_PATH", conflicts_with = "run")]
    test: Option<PathBuf>,
}

pub(super) fn run(command: Command) -> Result<Status, Failure> {
    match command {
        Command::Sweep(arguments) => {
            warn("sweep", "test --seeds A..B");
            let Sweep { test, seeds, shard, output, table } = *arguments;
            sweep::run(&test, &sweep::Sweep { seeds: Some(seeds), shard, output, table, jobs: None }, None)
        }
        Command::Shrink(arguments) => {
            warn("shrink", "test --shrink");
            test::run_and_shrink(&arguments, None, None)
        }
        Command::Show(StoredRun { run, store }) => {
            warn("show", "explain");
            explain::run(&explain::Explain {
                run,
                store,
                op: None,
                options: check::HistoryOptions::default(),
            })
        }
        Command::Analyze(Analyze { stored: StoredRun { run, store }, test }) => {
            warn("analyze", "check");
            let run = test.map_or(Ok(run), |test| run_of(&test, &store))?;
            check::check_stored(&run, &store, None)
        }
    }
}

/// Returns the options of `test` that `check` accepts and ignores, so that a script can pass the same to both.
pub(super) fn ignored_by_check() -> impl Iterator<Item = Arg> {
    const WITH_VALUE: &str = "bin node-count nodes nodes-file concurrency time-limit rate latency latency-dist \
        nemesis nemesis-interval topology key-count max-txn-length max-writes-per-key test-count seed schedule \
        kill-targets pause-targets fault-probability username password ssh-private-key \
        partition-targets role clients-at upgrade-to spare-nodes only-nodes";
    const SWITCHES: &str = "log-stderr log-net-send log-net-recv fault-services leave-db-running logging-json \
        no-ssh strict-host-key-checking ordered-links";

    let hidden = |name: &'static str| Arg::new(name).long(name).hide(true);
    let switches = SWITCHES.split(' ').map(move |name| hidden(name).action(ArgAction::SetTrue));
    WITH_VALUE.split(' ').map(hidden).chain(switches).chain([hidden("node").short('n')])
}

/// Returns the run that Maelstrom's `--test` names.
fn run_of(test: &Path, store: &Path) -> Result<PathBuf, Failure> {
    let Some(index) = test.to_str().and_then(|text| text.parse::<isize>().ok()) else {
        // Maelstrom takes the file `test.jepsen` in the folder as well.
        return Ok(test.parent().filter(|_| test.is_file()).unwrap_or(test).to_owned());
    };

    // The name of a folder is its time.
    let mut runs: Vec<PathBuf> = stored::all(store).collect();
    runs.sort_by(|a, b| a.file_name().cmp(&b.file_name()));

    let position = if index < 0 { runs.len().checked_add_signed(index) } else { Some(index.unsigned_abs()) };
    let missing = || format!("--test {index}: {} has {}", store.display(), count(runs.len(), "run"));
    Ok(position.and_then(|position| runs.get(position)).ok_or_else(missing)?.clone())
}

fn warn(old: &str, new: &str) {
    eprintln!("warning: `{old}` is deprecated; use `{new}`");
}
