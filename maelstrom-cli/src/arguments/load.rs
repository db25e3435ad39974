//! Estimates the number of operations and faults that the options ask for, since the history keeps all of
//! them in memory.

use maelstrom_workbench::{cluster::ClusterOptions, nemesis::Nemesis};

use super::{ArgErrors, warnings};

/// The number of operations or faults above which there is a warning. Each takes a few kilobytes.
const MANY: f64 = 1e6;

/// Warns about a very long history, and refuses a simulation that would end at its message limit, as invalid.
///
/// A real run gets only a warning, as a huge rate is the usual way to say "as fast as possible".
#[expect(clippy::cast_precision_loss, reason = "these are estimates")]
pub(super) fn check(cluster: &ClusterOptions, errors: &mut ArgErrors) {
    if cluster.schedule.is_some() {
        return;
    }
    let seconds = cluster.time_limit.as_secs_f64();

    // A client waits for each reply. In real time a hop is zero, so this is infinite.
    let possible_rate = cluster.concurrency as f64 / (2.0 * cluster.latency.hop.as_secs_f64());
    let operations = cluster.rate.min(possible_rate) * seconds;
    let max_operations = cluster.limits.messages / 2;

    if operations > max_operations as f64 {
        errors.push(format!(
            "--rate and --time-limit: {operations:.0} operations are more than the limit of a simulation, {max_operations}"
        ));
    } else if operations > MANY {
        warnings::add(format!(
            "--rate and --time-limit ask for {operations:.0} operations, and each million takes a few GB of memory"
        ));
    }

    let per_second = |nemesis: &Nemesis| 1.0 / nemesis.mean_interval().as_secs_f64();
    let faults = cluster.nemeses.iter().map(per_second).sum::<f64>() * seconds;
    if faults > MANY {
        warnings::add(format!(
            "--nemesis and --time-limit ask for {faults:.0} faults, and each million takes a few GB of memory"
        ));
    }
}
