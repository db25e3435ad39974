//! The confirmation of a counterexample, by runs in which no states are merged.

use super::{Plan, shrink::follow};
use crate::{
    harness::record::Warning,
    model_check::{Choice, FailingOrder, Recording, State, StateSpace, replay, trace::Trace},
};

/// Makes these choices in a live run. Returns its trace, history and journal if it fails.
pub(super) fn confirm(space: &mut StateSpace, choices: &[Choice]) -> Option<FailingOrder> {
    // A counterexample that was found in time is worth a few more runs.
    without_limits(space, |space| {
        let mut failure = record(space, choices).1?;
        failure.needs_clock_drift = passes_with_one_clock(space, choices);
        Some(failure)
    })
}

/// Returns the trace of some choices.
pub(super) fn trace_of(space: &mut StateSpace, choices: &[Choice]) -> Trace {
    without_limits(space, |space| record(space, choices).0)
}

/// Whether a counterexample fails in the same way when a user replays it. Then no id of a request is used twice.
pub(super) fn fails_in_replay(plan: Plan<'_>, failure: &FailingOrder) -> bool {
    let trace = failure.trace();
    let setup = |bounds| (plan.create_setup)(bounds, trace.origin.as_slice());

    replay(&setup, &trace).result.failure.is_some_and(|again| again.reason == failure.reason)
}

fn record(space: &mut StateSpace, choices: &[Choice]) -> (Trace, Option<FailingOrder>) {
    // Those of other traces explain nothing about this one.
    space.take_warnings(false);

    space.live(|space, initial| {
        let mut recording = Recording::new(space, &initial);
        let mut trace = space.empty_trace();

        let result = space.walk_from(initial, follow(choices), |space, state: &mut State, choice| {
            let transition = space.take(state, choice);
            recording.add_transition(space, &transition);
            trace.steps.push(transition.step);
        });

        let failure = result.err().map(|violation| {
            recording.add_violation(space, &violation);
            let mut run = recording.into_checked_run(&space.setup);
            run.warnings.extend(space.take_warnings(true).into_iter().map(Warning::remark));
            FailingOrder::new(&trace, run)
        });
        (trace, failure)
    })
}

fn passes_with_one_clock(space: &mut StateSpace, choices: &[Choice]) -> bool {
    if space.has_synchronized_clocks || space.nodes.len() == 1 {
        return false;
    }

    space.has_synchronized_clocks = true;
    let passes = space.walk(follow(choices)).is_none();
    space.has_synchronized_clocks = false;
    passes
}

fn without_limits<T>(space: &mut StateSpace, work: impl FnOnce(&mut StateSpace) -> T) -> T {
    let limits = std::mem::take(&mut space.limits);
    let result = work(space);
    space.limits = limits;
    result
}
