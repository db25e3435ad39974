//! Classifies the failure of a run, so that shrinking can recognise the same failure in a smaller run.
//!
//! A shrunk run must have the first problem of the whole run, or else the anomaly that the whole run's checker has explained.
//! Otherwise shrinking could end at a different bug.

use std::collections::BTreeSet;

use maelstrom_check::__private::{Cause, anomaly_of};

use crate::{
    Value,
    harness::{
        checker::{CheckResult, Evidence},
        record::{DiagnosticKind, Run, shows_failure},
    },
};

/// How a run fails. A smaller run has to fail in the same way: else it would show another bug.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    /// The run has problems of these `kinds`, such as panics. The verdict names the `first`.
    Problems { first: DiagnosticKind, kinds: BTreeSet<DiagnosticKind> },
    /// The checker with this name finds these kinds of errors. The verdict names the one that it has `explained`.
    Checker { name: String, explained: Option<String>, kinds: BTreeSet<String> },
}

impl Failure {
    /// Returns the failure of a run, if it fails. Problems such as panics come first, then the workload's checker.
    pub(crate) fn of(run: &Run) -> Option<Self> {
        if let Some(first) = run.problems.first() {
            let kinds = run.problems.iter().map(|problem| problem.kind.clone()).collect();
            return Some(Self::Problems { first: first.kind.clone(), kinds });
        }

        let (name, result) = run.check_results.iter().find(|(name, result)| shows_failure(name, result))?;
        let explained = anomaly_of(result.evidence()).map(str::to_owned);
        Some(Self::Checker { name: name.clone(), explained, kinds: kinds(result) })
    }

    /// Whether another run fails in the same way.
    pub(crate) fn is_in(&self, run: &Run) -> bool {
        match (self, Self::of(run)) {
            (Self::Problems { kinds, .. }, Some(Self::Problems { kinds: others, .. })) => {
                !kinds.is_disjoint(&others)
            }
            (Self::Checker { name, kinds, .. }, Some(Self::Checker { name: other, kinds: others, .. })) => {
                *name == other && (kinds.is_empty() || !kinds.is_disjoint(&others))
            }
            _ => false,
        }
    }

    /// Whether a smaller run shows what the verdict names, and has no problem that is new: shrinking would have caused that. Each
    /// liveness property still has to fail, or one would hide another.
    pub(crate) fn is_alone_in(&self, run: &Run) -> bool {
        match self {
            Self::Problems { first, kinds } => {
                let mut liveness = kinds.iter().filter(|kind| matches!(kind, DiagnosticKind::Liveness(_)));

                run.has_problem(first)
                    && run.problems.iter().all(|problem| kinds.contains(&problem.kind))
                    && liveness.all(|kind| run.has_problem(kind))
            }
            Self::Checker { explained: None, .. } => self.is_in(run),
            Self::Checker { name, explained, .. } => {
                let Some(Self::Checker { name: other, explained: shown, .. }) = Self::of(run) else {
                    return false;
                };
                *name == other && *explained == shown
            }
        }
    }

    /// Whether another run fails in the same way, or the same checker gave up its search for a linearization. Most such histories
    /// are invalid, since the search ends at the first order that is legal.
    pub(crate) fn is_likely_in(&self, run: &Run) -> bool {
        let gave_up = |(name, result): &(String, CheckResult)| {
            matches!(self, Self::Checker { name: checker, .. } if checker == name)
                && Cause::SearchExhausted.explains(result)
        };
        self.is_in(run) || run.check_results.iter().any(gave_up)
    }
}

/// Removes from a smaller run the checker explanations that were not reasons for the `original` run's failure, such as that no
/// `read` is left.
pub(crate) fn drop_new_findings(smaller: &mut Run, original: &Run) {
    let was_reason = |checker: &str| {
        original.check_results.iter().any(|(name, result)| name == checker && shows_failure(name, result))
    };

    for (name, result) in &mut smaller.check_results {
        if result.explanation().is_some() && !(was_reason(name) && shows_failure(name, result)) {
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
