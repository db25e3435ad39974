//! The kind of a run's failure.

use std::collections::BTreeSet;

use maelstrom_check::__private::{Cause, rule::has_witness};

use crate::{
    Value,
    harness::{
        checker::{CheckResult, Evidence},
        record::{ProblemKind, RunRecord},
    },
};

/// How a run fails. A smaller run has to fail in the same way: else it would show another bug.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    Problems(BTreeSet<ProblemKind>),
    /// The checker with this name finds these kinds of errors.
    Checker(String, BTreeSet<String>),
}

impl Failure {
    /// Returns the failure of a run, if it fails. Problems such as panics come first, then the workload's checker.
    pub(crate) fn of(run: &RunRecord) -> Option<Self> {
        if !run.problems.is_empty() {
            return Some(Self::Problems(run.problems.iter().map(|problem| problem.kind.clone()).collect()));
        }

        let (name, result) = run.check_results.iter().find(|(name, result)| has_witness(name, result))?;
        Some(Self::Checker(name.clone(), kinds(result)))
    }

    /// Whether another run fails in the same way.
    pub(crate) fn is_in(&self, run: &RunRecord) -> bool {
        match (self, Self::of(run)) {
            (Self::Problems(kinds), Some(Self::Problems(others))) => !kinds.is_disjoint(&others),
            (Self::Checker(name, kinds), Some(Self::Checker(other, others))) => {
                *name == other && (kinds.is_empty() || !kinds.is_disjoint(&others))
            }
            _ => false,
        }
    }

    /// Whether a smaller run fails in the same way, and has no problem that is new: shrinking would have caused that. Each
    /// liveness property still has to fail, or one would hide another.
    pub(crate) fn is_alone_in(&self, run: &RunRecord) -> bool {
        let Self::Problems(kinds) = self else { return self.is_in(run) };
        let mut liveness = kinds.iter().filter(|kind| matches!(kind, ProblemKind::Liveness(_)));

        self.is_in(run)
            && run.problems.iter().all(|problem| kinds.contains(&problem.kind))
            && liveness.all(|kind| run.has_problem(kind))
    }

    /// Whether another run fails in the same way, or the same checker gave up its search for a linearization. Most such histories
    /// are invalid, since the search ends at the first order that is legal.
    pub(crate) fn is_likely_in(&self, run: &RunRecord) -> bool {
        let gave_up = |(name, result): &(String, CheckResult)| {
            matches!(self, Self::Checker(checker, _) if checker == name)
                && Cause::SearchExhausted.explains(result)
        };
        self.is_in(run) || run.check_results.iter().any(gave_up)
    }
}

/// Takes the explanations from a smaller run that are no reasons of the `original` one, such as that no `read` is left.
pub(crate) fn drop_new_findings(smaller: &mut RunRecord, original: &RunRecord) {
    let was_reason = |checker: &str| {
        original.check_results.iter().any(|(name, result)| name == checker && has_witness(name, result))
    };

    for (name, result) in &mut smaller.check_results {
        if result.explanation().is_some() && !(was_reason(name) && has_witness(name, result)) {
            *result = result.clone().explain(None).prove(Evidence::default());
        }
    }
}

/// Returns the kinds of errors that a checker has found: anomalies, functions without a success, and so on.
fn kinds(check_result: &CheckResult) -> BTreeSet<String> {
    let names = |(name, value): (&String, &Value)| -> Vec<String> {
        match (&**name, value) {
            ("anomaly-types" | "bad-error-types", Value::List(kinds)) => {
                kinds.iter().filter_map(Value::as_str).map(str::to_owned).collect()
            }
            ("lost-count" | "stale-count" | "duplicated-count" | "unexpected-count", count)
                if *count != 0.into() =>
            {
                vec![name.clone()]
            }
            ("by-f", Value::Object(functions)) => {
                let failing =
                    functions.iter().filter(|(_, counts)| counts.get("valid?") == Some(&false.into()));
                failing.map(|(f, _)| f.clone()).collect()
            }
            _ => Vec::new(),
        }
    };
    check_result.result().iter().flat_map(names).collect()
}
