//! The verdict of a run, and the results of its checkers.

use maelstrom_check::rule;

use super::Run;
use crate::{
    Difference,
    base::history::History,
    harness::{
        checker::{CheckResult, Options, Verdict},
        workload::Workload,
    },
};

impl Run {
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
