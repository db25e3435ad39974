//! A run that has ended: its verdict, and the reasons for it.

mod reasons;

use maelstrom_check::rule;

use crate::{
    Difference, PossibleCause, Run,
    checker::{CheckResult, Options, Verdict, is_non_blocking},
    cluster::Cluster,
    history::History,
    workload::Workload,
};
pub(crate) use reasons::lines_of;
pub use reasons::{MinorityActivity, Reason};

impl Run {
    /// Checks a run that has ended, whichever host its nodes had.
    pub fn judge(mut cluster: Cluster<'_>, options: &Options) -> Self {
        let mut options = options.interrupted(cluster.is_interrupted());
        options.quick = cluster.options.quick_checks;
        let check_results = judge(cluster.workload, &cluster.run.history, &options);

        if !options.compat {
            // Requests of Maelstrom's workloads never block. Of any other protocol only a model can tell.
            let never_block = cluster.has_maelstroms_workload();
            cluster.report_silent_nodes(|kind| {
                never_block || check_results.iter().any(|(_, result)| is_non_blocking(result, kind))
            });
        }
        cluster.report_mistakes();

        let is_valid = check_results.iter().all(|(_, result)| result.verdict() == Verdict::Valid);
        cluster.report_unreadable(!is_valid || !cluster.problems().is_empty());

        let possible_causes = possible_causes(&cluster, &check_results);
        let mut warnings = cluster.warnings();
        if is_valid {
            warnings.extend(cluster.missed_message_faults());
        }
        let maelstrom_would = cluster.maelstrom_would.into_iter().collect();
        Self { check_results, possible_causes, maelstrom_would, warnings, ..cluster.run }
    }

    /// The verdict: false beats unknown beats true.
    pub fn verdict(&self) -> Verdict {
        let problems = if self.problems.is_empty() { Verdict::Valid } else { Verdict::Invalid };
        self.check_results.iter().map(|(_, check_result)| check_result.verdict()).fold(problems, Verdict::max)
    }

    /// Returns what Maelstrom would have done differently, during the run and in its verdict over all checkers.
    pub fn differences(&self) -> Vec<Difference> {
        let judged = rule::divergences(&self.check_results).into_iter();
        // A problem, such as a crash, can fail the run in Maelstrom whatever its checkers say.
        let judged = judged.filter(|_| self.problems.is_empty());

        self.maelstrom_would.iter().cloned().chain(judged.map(Difference::from)).collect()
    }

    /// Returns the warnings of the cluster and of the checkers.
    pub fn all_warnings(&self) -> Vec<String> {
        let judged = self.check_results.iter().flat_map(|(_, check_result)| check_result.warnings());
        self.warnings.iter().cloned().chain(judged.map(ToString::to_string)).collect()
    }

    /// Messages between nodes per operation, as Maelstrom's `net` checker counts them.
    pub fn messages_per_operation(&self) -> Option<f64> {
        self.per_operation(self.servers.sent)
    }

    /// The number of messages for each operation, if there are operations.
    #[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
    pub(crate) fn per_operation(&self, messages: u64) -> Option<f64> {
        let operations = self.history.outline().invocations().count();
        (operations > 0).then(|| messages as f64 / operations as f64)
    }
}

/// Returns the results of all checkers, by their names in Maelstrom's results: the workload's own, and those for every
/// workload.
pub fn judge(workload: &dyn Workload, history: &History, options: &Options) -> Vec<(String, CheckResult)> {
    rule::judge_run(workload.name(), workload.check(history, options), history, options)
}

/// Returns what may have led to the wrong results that checkers have found.
fn possible_causes(cluster: &Cluster<'_>, check_results: &[(String, CheckResult)]) -> Vec<PossibleCause> {
    let Cluster { run: Run { history, schedule, .. }, observations, .. } = cluster;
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
