//! The check of a run that has ended.

use maelstrom::ErrorCode;
use maelstrom_check::__private::rule::MIN_SILENT_REQUESTS;

use super::state::FailingOperations;
use crate::{
    base::history::{History, Operation},
    harness::{
        checker::{CheckResult, Options, Verdict},
        possible_cause::PossibleCause,
        properties::PropertyViolation,
        record::{Problem, ProblemKind, RunRecord, Warning, judge},
    },
    timed::cluster::Cluster,
};

impl RunRecord {
    /// Checks a run that has ended, whichever host its nodes had.
    pub(crate) fn judge(cluster: Cluster<'_>, checks: &Options) -> Self {
        Self::judge_with_liveness(cluster, checks, &[])
    }

    /// Like [`judge`](Self::judge), for a run at whose end these liveness properties do not hold.
    pub(crate) fn judge_with_liveness(
        mut cluster: Cluster<'_>,
        checks: &Options,
        unmet: &[PropertyViolation],
    ) -> Self {
        let mut checks = checks.interrupted(cluster.is_interrupted());
        checks.quick = cluster.config.quick_checks;
        let check_results = judge(cluster.workload, &cluster.run.history, &checks);

        if !checks.compat {
            cluster.report_silent_nodes();
            cluster.report_only_crashes();
        }
        cluster.report_mistakes();

        // Liveness is judged only at the end of a whole run.
        if cluster.run.problems.is_empty() && !cluster.is_interrupted() {
            let (time, clock) = (cluster.run.duration, cluster.run.clock());
            let problem = |unmet: &PropertyViolation| Problem::new(time, unmet.kind(), unmet.describe(clock));
            cluster.run.problems.extend(unmet.iter().map(problem));

            let late_traffic = cluster.late_traffic();
            cluster.run.problems.extend(late_traffic);
        }

        let is_valid = check_results.iter().all(|(_, result)| result.verdict() == Verdict::Valid);
        cluster.report_unreadable(!is_valid || !cluster.run.problems.is_empty());

        let possible_causes = possible_causes(&cluster, &check_results);
        let mut warnings = cluster.warnings();
        if is_valid {
            warnings.extend(cluster.missed_message_faults().map(Warning::remark));
            warnings.extend(cluster.unused_faults());
        }
        if cluster.run.problems.is_empty() {
            warnings.extend(cluster.traffic_warnings());
        }
        let maelstrom_would = cluster.maelstrom_would.into_iter().collect();
        Self { check_results, possible_causes, maelstrom_would, warnings, ..cluster.run }
    }
}

impl Cluster<'_> {
    /// Reports nodes that serve nothing. Error 13 is no witness, as a right node may pass one on. But these have asked nobody.
    fn report_only_crashes(&mut self) {
        let is_undisturbed = !self.is_interrupted() && self.fault_kinds.is_empty();
        if !is_undisturbed || self.run.servers.sent > 0 {
            return;
        }

        let is_crash = |completion: &Operation| completion.error_name() == Some(ErrorCode::Crash.name());
        let operations = || self.run.history.outline().invocations();
        let count = operations().count();

        if count >= MIN_SILENT_REQUESTS
            && operations().all(|(_, completion)| completion.is_some_and(is_crash))
        {
            let text = format!(
                "all {count} requests got error 13, though there were no faults and no node sent a message"
            );
            self.problem(ProblemKind::Silence, text);
        }
    }
}

/// Returns what may have led to the wrong results that checkers have found.
fn possible_causes(cluster: &Cluster<'_>, check_results: &[(String, CheckResult)]) -> Vec<PossibleCause> {
    let Cluster { run: RunRecord { history, schedule, .. }, observations, nodes, .. } = cluster;
    let results = check_results.iter().map(|(_, result)| result);
    let wrong: Vec<_> = results.filter(|result| result.verdict() != Verdict::Valid).collect();
    if wrong.is_empty() {
        return Vec::new();
    }

    // The examples of a general finding show nothing about its time.
    let evidence = wrong.iter().map(|result| result.evidence()).filter(|evidence| !evidence.is_general);
    let indices = evidence.flat_map(|evidence| &evidence.operations);
    let failure = failing_operations(history, indices.filter_map(|index| history.position(*index)));

    observations.possible_causes(&schedule.nodes, &nodes.up, &failure)
}

fn failing_operations(history: &History, positions: impl Iterator<Item = usize>) -> FailingOperations<'_> {
    let entries = history.outline().operations();
    let mut each = Vec::new();
    let mut are_reads = true;

    for position in positions {
        let entry = &entries[position];
        let other = history.other_half(position).map_or(u64::MAX, |other| entries[other].time);
        let time = entry.time.min(other)..=entry.time.max(other);

        each.extend(history.node_of(entry.process).map(|node| (node, time)));
        are_reads &= entry.f == "read";
    }

    // Reads alone do not tell which earlier operation has gone wrong.
    let start = each.iter().map(|(_, time)| *time.start()).min().filter(|_| !are_reads);
    let end = each.iter().map(|(_, time)| *time.end()).max();
    FailingOperations { time: start.unwrap_or(0)..=end.unwrap_or(u64::MAX), each }
}
