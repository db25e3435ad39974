//! The path from the debugger's first point to the failure of the test, which the user can follow.

use std::time::Duration;

use super::{ByHand, opening_times::fails_after_recovery, query::Place, tree::PointId};
use crate::{
    diagnosis::shrink::Failure,
    harness::{
        checker::Verdict,
        record::{Diagnostic, DiagnosticKind, Run},
    },
    model_check::{
        Choice,
        trace::{Trace, TraceStep},
    },
};

/// How the failing run of the test went on.
pub(super) enum TestRun {
    /// These steps lead from the first point to the failure.
    Steps { steps: Vec<(Choice, TraceStep)>, ends_with_recovery: bool },
    /// No steps of the debugger were found that reach the failure, so it can only show the timed run itself.
    Timed(Box<Run>),
}

impl ByHand {
    /// Returns the steps that repeat the rest of a timed run, if they end in the same failure. The tree stays empty.
    pub(super) fn steps_to_failure(&mut self, run: &Run, until: Duration) -> Option<TestRun> {
        let last = self.repeat_timed_steps(run, until);
        let ends_with_recovery = fails_after_recovery(run) && !self.is_invalid(last);

        let mut place = self.place_after(last, ends_with_recovery);
        place.healed = self.healing_point(&place);
        let repeated =
            if ends_with_recovery { self.recovered_run(&place).0 } else { self.run(last, place.healed) };

        let steps = self.steps_up_to(last);
        self.forget_steps();
        fails_like(&repeated, run).then_some(TestRun::Steps { steps, ends_with_recovery })
    }

    /// Makes the steps of a trace that is known to fail, in one of them or in its recovery.
    pub(super) fn steps_of_counterexample(&mut self, trace: &Trace) -> TestRun {
        let last = self.restart_with(trace).last;
        TestRun::Steps { steps: self.steps_up_to(last), ends_with_recovery: !self.is_invalid(last) }
    }

    /// Makes the first `count` steps of the test's failing run, where the recovery counts as the last step. Returns `None` if
    /// that run is not available as debugger steps.
    pub(super) fn follow_test_run(&mut self, count: usize) -> Option<Place> {
        let Some(TestRun::Steps { steps, ends_with_recovery }) = &self.test_run else { return None };
        let recovers = *ends_with_recovery && count > steps.len();
        let choices: Vec<Choice> = steps.iter().take(count).map(|(choice, _)| *choice).collect();

        let last = choices.into_iter().fold(PointId::ROOT, |at, choice| self.choose(at, choice));
        Some(self.place_after(last, recovers))
    }

    /// Returns the next step of the test's run, if all steps up to a point are those of that run.
    pub(super) fn next_step_of_test_run(&self, at: PointId) -> Option<&TraceStep> {
        let Some(TestRun::Steps { steps, .. }) = &self.test_run else { return None };
        let path = self.tree.path(at);

        let is_on_it = path.iter().zip(steps).all(|(edge, (choice, _))| edge.transition.choice == *choice);
        steps.get(path.len()).filter(|_| is_on_it).map(|(_, step)| step)
    }

    fn place_after(&mut self, last: PointId, recovers: bool) -> Place {
        let at = if recovers { self.restart_down_nodes(last) } else { last };
        Place { is_recovered: recovers, ..Place::new(at) }
    }

    fn steps_up_to(&self, at: PointId) -> Vec<(Choice, TraceStep)> {
        let path = self.tree.path(at);
        path.iter().map(|edge| (edge.transition.choice, edge.transition.step.clone())).collect()
    }
}

/// Whether a run of the debugger has the failure of a timed run.
fn fails_like(repeated: &Run, timed: &Run) -> bool {
    // The kind of a node's failure contains its text, which the two schedulers word differently.
    let failed_node = |run: &Run| match run.problems.first() {
        Some(Diagnostic { kind: DiagnosticKind::NodeFailure(_), failed_node, .. }) => failed_node.clone(),
        _ => None,
    };

    let is_same = Failure::of(timed).is_some_and(|failure| failure.is_in(repeated))
        || failed_node(timed).is_some_and(|node| Some(node) == failed_node(repeated));
    is_same && repeated.verdict() == Verdict::Invalid
}
