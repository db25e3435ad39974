//! Runs many tests of processes in real time. Sweeps, shrinking and challenges share this code for a program
//! that can't be simulated.

mod draft;
mod shrink;
mod supervisor;

use std::time::Duration;

use maelstrom_workbench::{__private::parallel, Run, cluster::ClusterOptions};

pub(super) use self::shrink::shrink;
pub(crate) use self::{draft::Draft, supervisor::Supervisor};
use crate::arguments::Plan;

/// The default time limit, unless that is less than [`MIN_RUNS`] main phases.
const DEFAULT_TIME_LIMIT: Duration = Duration::from_secs(300);
const MIN_RUNS: u32 = 10;

/// The number of nodes that one core is assumed to keep up with, even in an interpreted language.
const NODES_PER_CORE: f64 = 5.0;
const RATE_PER_CORE: f64 = 100.0;
const MAX_RUNS_PER_CORE: f64 = 2.0;

/// The fraction of the machine's cores that concurrent runs may use once their cost is known. The next constant bounds the number
/// of those runs.
const SHARE_OF_MACHINE: f64 = 0.5;
const MAX_SIDE_BY_SIDE: f64 = 16.0;

/// Tells the user that a test is not simulated.
pub(super) fn announce(plan: &Plan) {
    let commands: Vec<_> = plan.test.commands().collect();
    let why = match &commands[..] {
        [only] => format!("{} can't be simulated, so it runs", only.path.display()),
        _ => "not all programs can be simulated, so they run".to_owned(),
    };
    eprintln!("note: {why} as processes in real time; such runs are not exactly reproducible");
}

/// Returns the time limit of all runs together.
pub(super) fn time_limit(given: Option<Duration>, plan: &Plan) -> Duration {
    given.unwrap_or(DEFAULT_TIME_LIMIT.max(MIN_RUNS * plan.cluster.time_limit))
}

/// Returns how many runs like this one can be made at a time, judging by its CPU time. Most runs mainly sleep.
pub(crate) fn runs_like(run: &Run) -> usize {
    run.cpu_time.map_or(1, |cpu_time| runs_that_cost(parallel::cores(), cpu_time, run.duration))
}

#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "all numbers are small and positive"
)]
fn runs_that_cost(cores: usize, cpu_time: Duration, duration: Duration) -> usize {
    let cores_per_run = cpu_time.div_duration_f64(duration);
    ((SHARE_OF_MACHINE * cores as f64 / cores_per_run).min(MAX_SIDE_BY_SIDE) as usize).max(1)
}

/// Returns how many runs of a cluster to make at a time while their cost is not known. More could fail only because the machine is busy.
pub(super) fn runs_at_a_time(given: Option<u16>, cluster: &ClusterOptions) -> usize {
    given.map_or_else(|| runs_on(parallel::cores(), cluster.nodes.len(), cluster.rate), usize::from)
}

#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "all numbers are small and positive"
)]
fn runs_on(cores: usize, nodes: usize, rate: f64) -> usize {
    let cores_per_run =
        (nodes as f64 / NODES_PER_CORE).max(rate / RATE_PER_CORE).max(1.0 / MAX_RUNS_PER_CORE);
    ((cores as f64 / cores_per_run) as usize).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_of_a_known_cost_fill_half_of_the_machine() {
        let runs = |cpu_s| runs_that_cost(2, Duration::from_secs(cpu_s), Duration::from_secs(30));
        assert_eq!([0, 1, 3, 10, 30, 90].map(runs), [16, 16, 10, 3, 1, 1]);
    }

    #[test]
    fn fewer_runs_share_the_machine_the_more_nodes_and_load_they_have() {
        assert_eq!([1, 3, 5, 25].map(|nodes| runs_on(2, nodes, 5.0)), [4, 3, 2, 1]);
        assert_eq!([0.0, 100.0, 1000.0].map(|rate| runs_on(8, 1, rate)), [16, 8, 1]);
    }
}
