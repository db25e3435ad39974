//! `demo`: tests the example nodes of this repository.

mod runs;

use std::{
    env,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use clap::Args;
use maelstrom_workbench::checker::Verdict;
use serde_json::Value;

use crate::{
    Failure, Status,
    arguments::command_line::quoted,
    invocation::Invocation,
    origin::{self, Origin},
    style::warn,
    test::Outcome,
};

/// The profile with which an installed program builds the examples.
const DEFAULT_PROFILE: &str = if cfg!(debug_assertions) { "dev" } else { "quick" };

const DEFAULT_STORE: &str = "store";

/// Set for the tests that `demo` starts.
const IN_DEMO: &str = "WORKBENCH_DEMO";

/// Arguments of `demo`.
#[derive(Debug, Args)]
pub(super) struct Demo {
    /// Test all examples, not only those of fly.io's challenges
    #[arg(long)]
    all: bool,

    /// Run the examples in real time instead of simulating them
    #[arg(long, conflicts_with = "all")]
    processes: bool,

    /// Directory of stored runs
    #[arg(long, value_name = "DIR", default_value = DEFAULT_STORE)]
    store: PathBuf,

    /// Random seed, which reproduces simulated runs
    #[arg(long, value_name = "N", default_value = "0")]
    seed: u64,
}

pub(super) fn run(demo: &Demo) -> Result<Status, Failure> {
    let workbench = env::current_exe()?.canonicalize()?;
    let clone = origin::current_clone().ok_or_else(|| outside_of_clone(&workbench))?;

    // With this program's own profile and workspace, the dependencies of the examples are already compiled.
    let profile = origin::build_profile(&workbench).unwrap_or(DEFAULT_PROFILE);
    let manifest = origin::launched_manifest().unwrap_or_else(|| clone.join("Cargo.toml"));

    // `cargo workbench` has built the libraries, and said so before it began.
    if origin::launched_manifest().is_none() {
        eprintln!("Building the examples. The first build takes minutes.");
    }
    let runner = build_runner(&manifest, profile)?;

    if let Err(error) = runs::remove_marked(&demo.store) {
        warn(format_args!("{}: the previous demo's runs can't be removed ({error})", demo.store.display()));
    }

    let examples = match (demo.all, demo.processes) {
        (true, _) => "all",
        (_, true) => "processes",
        _ => "solutions",
    };
    let status = Command::new(&runner)
        .arg(&workbench)
        .args([examples, "--seed", &demo.seed.to_string(), "--store"])
        .arg(&demo.store)
        .env(IN_DEMO, "1")
        .status()
        .map_err(|error| format!("{} can't be started: {error}", runner.display()))?;
    if status.code() == Some(crate::CLOSED_PIPE.into()) {
        return Ok(Status::Interrupted(crate::SIGPIPE.into()));
    }
    if !status.success() {
        return Ok(Status::Judged(Verdict::Invalid));
    }

    println!("\n{}", next_steps(&Invocation::of(&workbench).command(), &demo.store));
    Ok(Status::Judged(Verdict::Valid))
}

/// Whether `demo` has started this program.
pub(crate) fn is_running() -> bool {
    env::var_os(IN_DEMO).is_some()
}

/// Lets the next demo replace a valid run of this one. Call it after the run's last file is written.
pub(crate) fn mark_if_replaceable(outcome: &Outcome) {
    if is_running() && outcome.status == Status::Judged(Verdict::Valid) {
        // A run without the mark only stays in the store.
        let _ = runs::mark(outcome.store.path());
    }
}

fn next_steps(program: &str, store: &Path) -> String {
    let store = match store.to_string_lossy().as_ref() {
        DEFAULT_STORE => String::new(),
        other => format!(" --store {}", quoted(other)),
    };

    format!(
        "\
See the reports of these runs in your browser:

  {program} serve{store}

Write a node of your own, as docs/tutorial.md shows:

  {program} new ../gossip"
    )
}

/// Builds `examples/demo`, and returns its path. Only cargo knows it, since the target directory can be set.
fn build_runner(manifest: &Path, profile: &str) -> Result<PathBuf, String> {
    let output = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        // `maelstrom-cli` is selected but not built: so common dependencies have the features that they have
        // for `cargo workbench`, and are compiled once.
        .args(["build", "-p", "examples", "-p", "maelstrom-cli", "--bin", "demo", "--profile", profile])
        .args(["--message-format", "json-render-diagnostics", "--manifest-path"])
        .arg(manifest)
        .stderr(Stdio::inherit())
        .output()
        .map_err(|error| {
            format!(
                "`demo` needs cargo, which can't be started ({error}); install Rust from https://rustup.rs"
            )
        })?;

    String::from_utf8_lossy(&output.stdout)
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok())
        .find_map(|message| message["executable"].as_str().map(PathBuf::from))
        .filter(|_| output.status.success())
        .ok_or_else(|| "the examples could not be built; see cargo's errors above".to_owned())
}

/// Returns the error for a directory outside of a clone, with the way to one if it is known.
fn outside_of_clone(workbench: &Path) -> String {
    let hint = match Origin::of(workbench) {
        Ok(Origin::Clone(clone)) => format!(" (`cd {}`)", quoted(&clone.to_string_lossy())),
        Ok(Origin::Git { url, .. }) => format!(" (`git clone {}`)", quoted(&url)),
        // `.ci/package` sets the repository.
        Ok(Origin::Registry { .. }) => format!(" (`git clone {}`)", quoted(env!("CARGO_PKG_REPOSITORY"))),
        Err(_) => String::new(),
    };
    format!(
        "`demo` works only in a clone of the repository{hint}, and needs Rust to compile the examples there; \
         `challenge` and `test` test your own program"
    )
}
