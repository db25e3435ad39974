//! The semantics of assumptions. A run or a trace ends at the first moment at which an assumption does not
//! hold, and nothing from that moment on is judged. The test has no verdict if too little is left.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use super::PropertyViolation;
use crate::harness::{checker::format, record::Run};

/// At least one in this many runs has to satisfy the assumptions until its end, or the test proves too little.
const RUNS_PER_WHOLE_RUN: usize = 10;

/// The assumption that has ended a run.
pub(crate) struct BrokenAssumption {
    name: Arc<str>,
    description: String,
    time: Duration,
}

/// How far a complete model check has come.
pub(crate) struct Reach {
    /// The number of states that follow a step.
    pub(crate) later_states: usize,
    pub(crate) depth: usize,
    /// Whether the model check has checks for the ends of traces, but no trace has reached its end.
    pub(crate) lacks_judged_end: bool,
}

/// The numbers of runs or traces that have ended early, by the name of the assumption.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct EarlyEnds(BTreeMap<Arc<str>, usize>);

impl BrokenAssumption {
    /// Returns `None` for the violation of any other property.
    pub(crate) fn of(violation: &PropertyViolation, time: Duration) -> Option<Self> {
        let name = Arc::clone(violation.assumption()?);
        Some(Self { name, description: violation.to_string(), time })
    }

    /// Removes the failures of nodes from the moment at which the assumption broke. Neither the step that broke it nor the other
    /// steps of that moment are judged.
    pub(crate) fn drop_unjudged_problems(&self, run: &mut Run) {
        run.problems.retain(|problem| problem.time < self.time || problem.failed_node.is_none());
    }

    /// Marks a run that has been checked as ended early by this assumption.
    pub(crate) fn end(&self, run: &mut Run) {
        let explanation = format!("{}, so the run ended {}", self.description, run.clock().read(self.time));
        run.end_by_assumption(Arc::clone(&self.name), explanation);
    }
}

impl EarlyEnds {
    pub(crate) fn add(&mut self, assumption: &Arc<str>) {
        *self.0.entry(Arc::clone(assumption)).or_default() += 1;
    }

    fn count(&self) -> usize {
        self.0.values().sum()
    }

    /// Describes the early ends if too few of the `runs` were completed to mean anything.
    pub(crate) fn doubt_about_runs(&self, runs: usize) -> Option<String> {
        let whole_runs = runs.saturating_sub(self.count());
        self.describe("run").filter(|_| whole_runs * RUNS_PER_WHOLE_RUN < runs)
    }

    /// Describes the early ends if they have left a model check nothing to judge.
    pub(crate) fn doubt_about_traces(&self, reach: &Reach) -> Option<String> {
        let has_only_initial_states = reach.later_states <= self.count() && reach.depth <= 1;
        self.describe("trace").filter(|_| has_only_initial_states || reach.lacks_judged_end)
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
