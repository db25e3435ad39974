//! The runs and traces that have ended where an assumption did not hold.

use std::{collections::BTreeMap, sync::Arc};

use crate::harness::checker::format;

/// Runs say too little unless at least one in this many has kept to the assumptions.
const RUNS_PER_WHOLE_RUN: usize = 10;

/// Their numbers, by the name of the assumption.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct EarlyEnds(BTreeMap<Arc<str>, usize>);

impl EarlyEnds {
    pub(crate) fn add(&mut self, assumption: &Arc<str>) {
        *self.0.entry(Arc::clone(assumption)).or_default() += 1;
    }

    pub(crate) fn count(&self) -> usize {
        self.0.values().sum()
    }

    /// Whether too few of this many runs are left to mean anything.
    pub(crate) fn leave_too_few(&self, runs: usize) -> bool {
        self.count() > 0 && runs.saturating_sub(self.count()) * RUNS_PER_WHOLE_RUN < runs
    }

    /// `3 runs ended where the assumption "…" did not hold`, if any did.
    pub(crate) fn describe(&self, noun: &str) -> Option<String> {
        let names: Vec<String> = self.0.keys().map(|name| format!("\"{name}\"")).collect();
        let ended = format::count(self.count(), noun);

        (!names.is_empty()).then(|| {
            format!("{ended} ended where the assumption {} did not hold", format::list(&names, "or"))
        })
    }
}
