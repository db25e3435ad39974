//! The runs that a search has skipped because their verdict is unknown.

use std::{cmp::Reverse, collections::BTreeMap};

use maelstrom_check::__private::Cause;

use crate::harness::{
    checker::{Verdict, format::count},
    record::Run,
};

/// The runs that a search has skipped because their verdict is unknown, by the number of the run.
#[derive(Debug, Default)]
pub(super) struct SkippedRuns(BTreeMap<u64, Skipped>);

#[derive(Debug)]
struct Skipped {
    seed: u64,
    strategy: String,
    /// The checker that could not confirm the run, and the cause. Runs are grouped by this, since explanations of one cause
    /// differ in their counts.
    reason: (String, Option<Cause>),
    explanation: String,
}

impl SkippedRuns {
    pub(super) fn add(&mut self, number: u64, strategy: String, run: &Run) {
        let mut results = run.check_results.iter();
        let Some((checker, result)) = results.find(|(_, result)| result.verdict() != Verdict::Valid) else {
            return;
        };

        let reason = (checker.clone(), Cause::of(result));
        let explanation = result.explanation().unwrap_or(checker).to_owned();
        self.0.insert(number, Skipped { seed: run.seed, strategy, reason, explanation });
    }

    /// Returns a warning that describes the first skipped run with the commonest reason. `all` is the total number of skipped
    /// runs, including those of strategies that are not recorded here.
    pub(super) fn warning(&self, all: u64, repeat: &dyn Fn(u64, &str) -> String) -> Option<String> {
        let mut reasons: Vec<(&Skipped, usize)> = Vec::new();
        for run in self.0.values() {
            match reasons.iter_mut().find(|(first, _)| first.reason == run.reason) {
                Some((_, runs)) => *runs += 1,
                None => reasons.push((run, 1)),
            }
        }
        let (Skipped { seed, strategy, explanation, .. }, _) =
            reasons.into_iter().min_by_key(|(_, runs)| Reverse(*runs))?;

        Some(format!(
            "the search skipped {} with an unknown verdict. {} repeats one with the commonest reason: {explanation}",
            count(usize::try_from(all).unwrap_or(usize::MAX), "run"),
            repeat(*seed, strategy)
        ))
    }
}
