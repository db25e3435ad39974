//! The kind of a run's failure.

use std::collections::BTreeSet;

use maelstrom_check::rule::has_witness;

use crate::{
    Value,
    base::history::without_numbers,
    harness::{
        checker::{CheckResult, Verdict},
        record::Run,
    },
};

/// The checker that finds a run invalid, and the kinds of errors that it finds. A smaller run has to fail in the same way:
/// else it would show another bug.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    found_by: String,
    kinds: BTreeSet<String>,
}

impl Failure {
    /// Returns the failure of a run, if it fails. Problems such as panics come first, then the workload's checker.
    pub(crate) fn of(run: &Run) -> Option<Self> {
        if !run.problems.is_empty() {
            let kinds = run.problems.iter().map(|problem| without_numbers(&problem.text)).collect();
            return Some(Self { found_by: "problems".to_owned(), kinds });
        }
        let mut check_results = run.check_results.iter();
        let (name, check_result) =
            check_results.find(|(name, check_result)| has_witness(name, check_result))?;
        Some(Self { found_by: name.clone(), kinds: kinds(check_result) })
    }

    /// Whether another run fails in the same way.
    pub(crate) fn is_in(&self, run: &Run) -> bool {
        Self::of(run).is_some_and(|other| {
            let is_like = self.kinds.is_empty() || !self.kinds.is_disjoint(&other.kinds);
            other.found_by == self.found_by && is_like
        })
    }

    /// Whether another run fails in the same way, or the same checker gave up its search for a linearization. Most such histories
    /// are invalid, since the search ends at the first order that is legal.
    pub(crate) fn is_likely_in(&self, run: &Run) -> bool {
        let gave_up = |(name, result): &(String, CheckResult)| {
            *name == self.found_by
                && result.verdict() == Verdict::Unknown
                && result.result().contains_key("keys")
        };
        self.is_in(run) || run.check_results.iter().any(gave_up)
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
