//! `step`: the step debugger.

use std::{io::ErrorKind, path::PathBuf, process};

use clap::Args;
use maelstrom_workbench::{
    __private::{MAX_STEPS_FILE_MIB, input::read_regular},
    Program,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    workload::{self, TxnOptions},
};

use crate::{
    CLOSED_PIPE, Failure, Status,
    arguments::{ArgErrors, NodeCommand, RoleOptions, Roles},
    output,
    test::lock_step,
};

/// The maximum number of nodes. Each has up to eight processes.
const MAX_NODES: usize = 100;

/// Arguments of `step`.
#[derive(Debug, Args)]
pub(super) struct Step {
    /// Path of a node program built on `maelstrom::run`
    #[arg(long, value_name = "FILE", required_unless_present = "role")]
    bin: Option<PathBuf>,

    /// Workload of the clients.
    ///
    /// `list` prints all workloads.
    #[arg(short, long, value_name = "NAME", default_value = "lin-kv")]
    workload: String,

    /// Number of nodes
    #[arg(long, value_name = "N", default_value = "3", requires = "bin")]
    node_count: String,

    /// Trace file, one step per line.
    ///
    /// It is replayed at the start, and written after each step.
    #[arg(long, value_name = "FILE", default_value = "steps.txt")]
    steps: PathBuf,

    /// Port; 0 takes a free one
    #[arg(short, long, value_name = "N", default_value = "0")]
    port: u16,

    /// Arguments for the node program
    #[arg(value_name = "NODE-ARGS", last = true, requires = "bin")]
    node_args: Vec<String>,

    #[command(flatten)]
    roles: RoleOptions,
}

pub(super) fn run(step: &Step) -> Result<Status, Failure> {
    let mut errors = ArgErrors::default();
    let workload = errors.check("--workload", workload::find(&step.workload));
    let count = errors.number("--node-count", &step.node_count, 1..=MAX_NODES, "a whole number").max(1);

    let bin = step.bin.as_ref().map(|bin| NodeCommand::of_bin(bin, &step.node_args));
    let names = (0..count).map(|node| format!("n{node}")).collect();
    let roles = Roles::new(bin.clone().map(|bin| (bin, names)), &step.roles, &mut errors);
    if roles.nodes.len() > MAX_NODES {
        errors.push(format!("`step`: there are more nodes than the limit of {MAX_NODES}"));
    }
    errors.into_result()?;

    let programs = roles.programs()?;
    for command in bin.into_iter().chain(step.roles.commands()) {
        lock_step::require(&command, lock_step::STEP)?;
    }

    let workload = workload.expect("there was no error").create(TxnOptions::default());
    let program = Program::with_stderr(
        programs,
        crate::output::for_nodes,
        ClusterOptions::new(roles.nodes),
        workload.into(),
        Options::default(),
    )?;
    program.check_untimed()?;

    // Steps are saved to the file, so it can't be a pipe.
    let steps = match read_regular(&step.steps, MAX_STEPS_FILE_MIB) {
        Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
        steps => steps?,
    };

    program.by_hand(&steps).serve(&step.steps, step.port, |address| {
        println!("{address}");

        // Nobody can guess the address. The nodes end with their input, as after Ctrl-C.
        if output::ensure_open().is_err() {
            process::exit(CLOSED_PIPE.into());
        }
    })?;
    Ok(Status::Judged(Verdict::Valid))
}
