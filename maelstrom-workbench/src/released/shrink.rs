//! Shrinking: smaller runs that fail in the same way.
//!
//! The operations and faults of a run are its [`Schedule`], which can be replayed with parts removed. Delta debugging finds
//! the parts that a failure does not need: first faults and operations, in halves, quarters and so on down to single ones
//! ("Simplifying and isolating failure-inducing input", Zeller and Hildebrandt, 2002), then nodes, clients and time. This
//! repeats until nothing more can be removed. Most failures need only the operations that the checker names, so these are
//! tried first. Loss, duplication and reordering that a failure needs become faults of single messages, of
//! which few are left in the end.
//!
//! # What shrinking keeps
//! A smaller run must fail because of the bug, so that it passes once the bug is fixed. Shrinking therefore keeps:
//!
//! - The share of each role that a fault hits: a minority, not all, or all. One killed node of five may become one of
//!   three, but not one of two.
//! - The shortest time between two kills or changes of nodes, and the order of upgrades and joins.
//! - All nodes, if a property or a scenario fails. "A write is on two disks" would fail with one node.
//! - All changes of nodes, if a liveness property or a scenario fails, such as "all nodes are upgraded".
//! - All operations, if a liveness property or a scenario also fails without operations and faults, as "a seat is sold"
//!   does.
//! - All operations, if a share of them must succeed, or if an invariant fails sooner without them. For example,
//!   requests may renew a lease.
//!
//! If nodes have random timeouts, an operation may stay only because another node would win an election without it. So if a run
//! stays long, a failing test looks for the same failure in shorter runs with other seeds, and shows the smallest.
//!
//! # In real time
//! For a program that can't be simulated, `test --shrink` tries several smaller schedules at a time. A failure may be
//! flaky, so each change is tried three times. Waits are not shortened below 100 ms, and each run with final reads
//! takes the whole recovery time. Two crashes are the same failure if they have the same exit status and the same kind
//! of error, such as `KeyError`.

use std::{fmt, time::Duration};

#[cfg(all(unix, feature = "programs"))]
#[doc(hidden)]
pub use super::real_time_search::{Attempt, RealTimeSearch};
use super::{
    options::ClusterOptions,
    run::{Reason, Run},
    schedule::Schedule,
};
#[doc(hidden)]
pub use crate::diagnosis::shrink::Effort;
pub use crate::report::findings::{Reduction, Size};
use crate::{
    base::history::History,
    diagnosis::{Progress, shrink as inner},
    harness::{record::RunRecord, workload::Workload},
    timed::{config::RunConfig, transcript::Transcriber},
};

/// Makes a run with other options, if it can.
#[doc(hidden)]
pub type Rerun<'r> = &'r mut dyn FnMut(ClusterOptions) -> Option<Run>;

/// A smaller run that fails in the same way as the original one.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The smaller run.
    pub run: Run,
    /// The options that reproduce it, in a test with the same roles, client timeout and recovery time.
    pub options: ClusterOptions,
    /// How much smaller it is.
    pub reduction: Reduction,
}

/// Describes a smaller run: a heading, and a line for each fault, operation and reason why it is not valid.
pub fn describe(reduction: Reduction, schedule: &Schedule, history: &History, reasons: &[Reason]) -> String {
    let run = RunRecord::of_history(history.clone(), schedule.clone().into(), Duration::ZERO).read_back();
    let reasons = run.read_back_reasons(reasons.iter().map(Reason::to_inner).collect());

    inner::describe(reduction, &run, &reasons)
}

/// Searches for a smaller run that fails in the same way as `original`, which was made with these options.
///
/// Returns `None` if the run is valid, or if a replay of its schedule does not fail in the same way.
#[doc(hidden)]
pub fn shrink(
    original: &Run,
    options: &ClusterOptions,
    workload: &dyn Workload,
    effort: Effort,
    rerun: Rerun<'_>,
) -> Option<Shrunk> {
    let config = options.clone().into();
    let progress = Progress::default();
    let mut with_records = with_records(rerun);
    let mut rerun = |config| with_records(config).map(|run| (run, Transcriber::default()));

    let (shrunk, _) = inner::shrink(
        &original.outline(),
        &config,
        workload,
        effort,
        inner::Candidates::Original,
        &progress,
        &mut rerun,
    )?;
    Some(shrunk.into())
}

/// Returns the same reruns, for the layers below.
pub(super) fn with_records(rerun: Rerun<'_>) -> impl FnMut(RunConfig) -> Option<RunRecord> {
    |config| rerun(config.into()).map(|run| run.record())
}

impl From<inner::Shrunk> for Shrunk {
    fn from(inner::Shrunk { run, config, reduction, .. }: inner::Shrunk) -> Self {
        Self { run: run.into(), options: config.into(), reduction }
    }
}

/// The [description](describe) of the smaller run.
impl fmt::Display for Shrunk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let run = self.run.outline();
        f.write_str(&inner::describe(self.reduction, &run, &run.reasons()))
    }
}

#[doc(hidden)]
#[deprecated(note = "use `Effort::THOROUGH`")]
pub const TRIES: usize = Effort::THOROUGH.runs;
