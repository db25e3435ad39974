//! The check of a run that has ended.

use crate::{
    harness::{
        checker::{CheckResult, Options, Verdict, is_non_blocking},
        possible_cause::PossibleCause,
        record::{RunRecord, Warning, judge},
    },
    timed::cluster::Cluster,
};

impl RunRecord {
    /// Checks a run that has ended, whichever host its nodes had.
    pub(crate) fn judge(mut cluster: Cluster<'_>, checks: &Options) -> Self {
        let mut checks = checks.interrupted(cluster.is_interrupted());
        checks.quick = cluster.config.quick_checks;
        let check_results = judge(cluster.workload, &cluster.run.history, &checks);

        if !checks.compat {
            // Requests of Maelstrom's workloads never block. Of any other protocol only a model can tell.
            let never_block = cluster.has_maelstroms_workload();
            cluster.report_silent_nodes(|kind| {
                never_block || check_results.iter().any(|(_, result)| is_non_blocking(result, kind))
            });
        }
        cluster.report_mistakes();

        let is_valid = check_results.iter().all(|(_, result)| result.verdict() == Verdict::Valid);
        cluster.report_unreadable(!is_valid || !cluster.run.problems.is_empty());

        let possible_causes = possible_causes(&cluster, &check_results);
        let mut warnings = cluster.warnings();
        if is_valid {
            warnings.extend(cluster.missed_message_faults().map(Warning::remark));
        }
        let maelstrom_would = cluster.maelstrom_would.into_iter().collect();
        Self { check_results, possible_causes, maelstrom_would, warnings, ..cluster.run }
    }
}

/// Returns what may have led to the wrong results that checkers have found.
fn possible_causes(cluster: &Cluster<'_>, check_results: &[(String, CheckResult)]) -> Vec<PossibleCause> {
    let Cluster { run: RunRecord { history, schedule, .. }, observations, .. } = cluster;
    let wrong: Vec<_> =
        check_results.iter().filter(|(_, result)| result.verdict() != Verdict::Valid).collect();
    if wrong.is_empty() {
        return Vec::new();
    }
    let operation = |index: &usize| {
        let position = history.position(*index)?;
        let (operation, other) = (&history.outline().operations()[position], history.other_half(position));
        let other = other.map_or(u64::MAX, |other| history.outline().operations()[other].time);
        Some((history.node_of(operation.process)?, operation.time.min(other)..=operation.time.max(other)))
    };
    observations.possible_causes(
        &schedule.nodes,
        wrong.iter().flat_map(|(_, result)| &result.evidence().operations).filter_map(operation),
    )
}
