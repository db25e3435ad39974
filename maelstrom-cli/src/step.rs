//! `step`: the step debugger.

use std::{fs, path::PathBuf};

use clap::Args;
use maelstrom_workbench::{
    Program,
    checker::{Options, Verdict},
    cluster::ClusterOptions,
    workload::{self, TxnOptions},
};

use crate::{
    Failure, Status,
    arguments::{ArgErrors, program},
    test::lock_step,
};

/// Arguments of `step`.
#[derive(Debug, Args)]
pub(super) struct Step {
    /// Path of the node program, which has to be built on `maelstrom::run`
    #[arg(long, value_name = "FILE")]
    bin: PathBuf,

    /// Workload of the clients, which also checks what they have seen
    #[arg(short, long, value_name = "NAME", default_value = "lin-kv")]
    workload: String,

    /// Number of nodes
    #[arg(long, value_name = "N", default_value = "3")]
    node_count: String,

    /// Trace file, one step per line: replayed at the start, and written after each step
    #[arg(long, value_name = "FILE", default_value = "steps.txt")]
    steps: PathBuf,

    /// The port; 0 takes a free one
    #[arg(long, value_name = "N", default_value = "0")]
    port: u16,

    /// Arguments for the node program
    #[arg(value_name = "NODE-ARGS", last = true)]
    node_args: Vec<String>,
}

pub(super) fn run(step: &Step) -> Result<Status, Failure> {
    let mut errors = ArgErrors::default();
    let workload = errors.check("--workload", workload::find(&step.workload));
    let nodes = errors.number("--node-count", &step.node_count, 1..=100_u32, "a whole number");
    errors.into_result()?;
    let nodes = (0..nodes).map(|node| format!("n{node}"));
    let program = program::find(&step.bin)?;
    lock_step::require(&step.bin, &step.node_args, lock_step::STEP)?;
    let workload = workload.expect("there was no error").create(TxnOptions::default());
    let program = Program::new(
        program,
        step.node_args.clone(),
        ClusterOptions::new(nodes),
        workload.into(),
        Options::default(),
    )?;
    // `serve` reports a file that can't be read.
    let cluster = program.by_hand(&fs::read_to_string(&step.steps).unwrap_or_default());
    cluster.serve(&step.steps, step.port, |address| println!("{address}"))?;
    Ok(Status::Judged(Verdict::Valid))
}
