//! The verdict of a run, and the results of its checkers.

use std::{borrow::Cow, sync::Arc};

use maelstrom_check::__private::{Cause, Tally, rule};

use super::Run;
use crate::{
    Difference, Quirk,
    base::{history::History, layout::NodeChange},
    harness::{
        checker::{self, CheckResult, Options, Verdict},
        nemesis::FaultKind,
        schedule::Scheduled,
        workload::Workload,
    },
};

impl Run {
    /// The verdict: false beats unknown beats true.
    pub fn verdict(&self) -> Verdict {
        let of_problems = if self.problems.is_empty() { Verdict::Valid } else { Verdict::Invalid };
        self.check_results.iter().map(|(_, result)| result.verdict()).fold(of_problems, Verdict::max)
    }

    /// Returns what Maelstrom would have done differently, during the run and in its verdict over all checkers.
    pub fn differences(&self) -> Vec<Difference> {
        // A problem, such as a crash, can fail the run in Maelstrom whatever its checkers say.
        let judged = rule::divergences(&self.check_results).into_iter().filter(|_| self.problems.is_empty());
        self.maelstrom_would.iter().cloned().chain(judged.map(Difference::from)).collect()
    }

    /// Returns the warnings of the cluster and of the checkers.
    pub fn all_warnings(&self) -> Vec<String> {
        let of_checkers = self.check_results.iter().flat_map(|(_, result)| result.warnings());
        self.warnings.iter().cloned().chain(of_checkers.map(ToString::to_string)).collect()
    }

    /// Returns the assumption that has ended it, unless something was wrong before.
    pub(crate) fn early_end(&self) -> Option<&Arc<str>> {
        self.broken_assumption.as_ref().filter(|_| self.verdict() != Verdict::Invalid)
    }

    /// Records that the run has ended because an assumption did not hold. Drops the checkers' complaints about missing evidence,
    /// which the rest of the run might have supplied.
    pub(crate) fn end_by_assumption(&mut self, name: Arc<str>, explanation: String) {
        self.check_results.retain(|(name, result)| {
            result.verdict() == Verdict::Valid || name != "availability" && rule::has_witness(name, result)
        });
        self.broken_assumption = Some(name);

        if self.verdict() != Verdict::Invalid {
            let result =
                CheckResult::new(Verdict::Unknown, [("ended-early", true.into())]).explain(Some(explanation));
            self.check_results.push(("assumptions".to_owned(), result));
        }
    }

    pub(crate) fn tally(&self) -> Tally {
        Tally::from_history(&self.history_after_setup())
    }

    pub(crate) fn history_after_setup(&self) -> Cow<'_, History> {
        match self.setup_end.entries {
            0 => Cow::Borrowed(&self.history),
            entries => Cow::Owned(self.history.without_operations(|invocation| invocation.index < entries)),
        }
    }

    /// Whether the history has a failure that should end a search. Most unknown verdicts don't count: among thousands of runs of
    /// a correct node, some serve too little or are too hard to check. Availability is required only under the faults that the
    /// test has given.
    pub(crate) fn has_wrong_history(&self, is_as_given: bool) -> bool {
        self.check_results.iter().any(|(name, result)| match (name.as_str(), result.verdict()) {
            ("availability", _) if !is_as_given => false,
            ("workload", Verdict::Unknown) => {
                let finals = self.tally().sum(|asked| asked.is_final && asked.node.is_some());
                Cause::CheckerFailed.explains(result) || finals.lacks_success()
            }
            ("stats", Verdict::Unknown) => self.lacks_final_operation(is_as_given),
            _ => shows_failure(name, result),
        })
    }

    /// Whether a node has served none of its final operations of some function. In a varied run, silence may
    /// be a backlog, so the repetition of the request decides. Errors are tolerated at a node that joins,
    /// leaves or loses its disk.
    fn lacks_final_operation(&self, is_as_given: bool) -> bool {
        use NodeChange::{DiskLoss, Join, Leave};

        let mut faults = self.schedule.faults().map(|(_, fault)| fault.kind());
        if !is_as_given && faults.any(|kind| matches!(kind, FaultKind::Node(Join | Leave | DiskLoss))) {
            return false;
        }

        let tally = self.tally();
        let finals = tally.by(|asked| Some((asked.node.as_ref().filter(|_| asked.is_final)?, &asked.f)));
        finals.values().any(|outcomes| outcomes.lacks_success() && (is_as_given || outcomes.has_reply()))
    }

    /// Whether a checker shows a bug, or a node that hangs. Shrinking keeps that.
    pub(crate) fn has_failing_check(&self) -> bool {
        self.check_results.iter().any(|(name, result)| shows_failure(name, result))
    }

    /// Adds a warning for each type of request that never succeeded, if it is from the load or the model had nothing to check. A
    /// scenario decides which of its own operations have to succeed, but that must not hide these two cases.
    pub(crate) fn warn_of_unserved_operations(&mut self, has_model: bool) {
        let tally = self.tally();
        let is_model_idle = has_model && !tally.total().is_served();

        let is_of_load = |f: &str| {
            let mut load = self.schedule.steps.iter().map(|step| &step.action);
            load.any(|action| matches!(action, Scheduled::Op { op, .. } if op.f == f))
        };

        let requests = tally.by_request(|asked| is_model_idle || is_of_load(&asked.f));
        for (name, outcomes) in requests {
            if !outcomes.has_success() {
                self.remark([format!("no `{name}` succeeded, so its effect is untested")]);
            }
        }
    }

    /// Whether a checker warns that it lacks some kind of operation. Another run of the same test may have that.
    pub(crate) fn lacks_operations(&self) -> bool {
        self.check_results.iter().flat_map(|(_, result)| result.warnings()).any(is_lack_of_operations)
    }

    /// Messages between nodes per operation, as Maelstrom's `net` checker counts them.
    pub fn messages_per_operation(&self) -> Option<f64> {
        per_operation(self.servers.sent, &self.history)
    }
}

/// Whether the result of this name shows wrong behaviour, or a node that hangs.
pub(crate) fn shows_failure(name: &str, result: &CheckResult) -> bool {
    rule::has_witness(name, result) || Cause::NoReply.explains(result)
}

pub(crate) fn is_lack_of_operations(warning: &checker::Warning) -> bool {
    warning.quirk == Quirk::SuccessOfEachKind
}

/// Returns the number of messages for each operation, if there are operations.
#[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
pub(crate) fn per_operation(messages: u64, history: &History) -> Option<f64> {
    let operations = history.outline().invocations().count();
    (operations > 0).then(|| messages as f64 / operations as f64)
}

/// Returns the results of all checkers, by their names in Maelstrom's results: the workload's own, and those for every
/// workload.
pub fn judge(workload: &dyn Workload, history: &History, options: &Options) -> Vec<(String, CheckResult)> {
    rule::judge_run(workload.name(), workload.check(history, options), history, options)
}
