//! A second search with one clock, after a search in which each node has a clock of its own.

use super::{Plan, search};
use crate::model_check::{Bounds, Exploration, FailingOrder, watch::Watch};

/// The second search has this many times the states of the first, and at least so many states.
const STATES_PER_STATE: usize = 10;
const MIN_STATES: usize = 100_000;

/// Checks that a failure needs drifting clocks, and not just its trace.
pub(super) fn add(result: &mut Exploration, plan: Plan<'_>, watch: Watch) {
    let states = result.states.saturating_mul(STATES_PER_STATE).max(MIN_STATES).min(plan.bounds.states);
    let Some(failure) = result.failure.as_mut().filter(|failure| failure.needs_clock_drift) else { return };

    let bounds = Bounds { states, ..plan.bounds.synchronized_clocks() };
    let other = search(Plan { bounds, ..plan }, &watch.in_reserve());
    failure.fails_with_one_clock = other.failure.is_some_and(|other| is_alike(failure, &other));
}

fn is_alike(one: &FailingOrder, other: &FailingOrder) -> bool {
    let kind = |failure: &FailingOrder| failure.run.problems.first().map(|problem| problem.kind.clone());
    kind(one) == kind(other)
}
