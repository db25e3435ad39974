//! Simulating programs: their processes are driven in lock step, in virtual time.
//!
//! It needs the feature `programs`, which is on by default.
//!
//! It works with every program that is built on [`maelstrom::run`]. The program finds `MAELSTROM_LOCKSTEP` in its
//! environment, and then takes commands instead of messages; `maelstrom`'s module `lockstep` describes them.
//!
//! The start and each step of a program may take 10 s. On Linux, only a thirtieth of the time that it waits for a
//! processor counts.
//!
//! On Linux, a simulation pins each program's main thread to one core after `init`. Threads and processes that a later
//! handler starts inherit that core, so start them in `main` or `#[init]`.

use std::{io, path::Path, process::Stdio};

use super::{options::ClusterOptions, run::Run};
use crate::{
    harness::{checker::Options, workload::Workload},
    programs::{lockstep as inner, process::Programs},
    timed::transcript::Transcriber,
};

/// Runs a program as every node of a simulated cluster. `options.latency.hop` should be
/// [`SIMULATED_HOP`](crate::network::SIMULATED_HOP).
///
/// `stderr` creates the standard error of a node, such as `Stdio::inherit`.
///
/// # Errors
/// If the program can't be started, or does not support lock step. Later failures are problems of the run.
pub fn simulate(
    program: &Path,
    args: &[String],
    stderr: fn() -> Stdio,
    options: ClusterOptions,
    workload: &dyn Workload,
    checks: &Options,
) -> io::Result<Run> {
    simulate_programs(&Programs::only(program, args), stderr, options, workload, checks)
}

/// Like [`simulate`], for a cluster with roles, versions, spare nodes or ordered links.
///
/// # Errors
/// If any of the programs can't be started, or does not support lock step, or if a fault can't happen in this cluster.
pub fn simulate_programs(
    programs: &Programs,
    stderr: fn() -> Stdio,
    options: ClusterOptions,
    workload: &dyn Workload,
    checks: &Options,
) -> io::Result<Run> {
    inner::check(programs, stderr, &options.clone().into())?;
    simulate_unchecked(programs, stderr, options, workload, checks, &mut Transcriber::default())
}

/// Simulates a run of a test that was checked, with any of its nodes and faults.
///
/// # Errors
/// If a node can't be started at the beginning.
#[doc(hidden)]
pub fn simulate_unchecked(
    programs: &Programs,
    stderr: fn() -> Stdio,
    options: ClusterOptions,
    workload: &dyn Workload,
    checks: &Options,
    transcriber: &mut Transcriber,
) -> io::Result<Run> {
    inner::simulate(programs, stderr, options.into(), workload, checks, transcriber).map(Run::from)
}

/// Whether a run has ended at the limit of a step, of a disk or of very many messages. Each rerun would take as long to reach it again.
#[doc(hidden)]
pub fn has_hit_limit(run: &Run) -> bool {
    run.outline().has_hit_slow_limit()
}
