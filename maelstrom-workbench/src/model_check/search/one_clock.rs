//! A second search with one clock, after a search in which each node has a clock of its own.
//!
//! Free clocks have to allow all that one clock allows. But a node's own clock moves only with its timers, so a node without timers
//! never sees a lease expire.

use super::{Plan, search};
use crate::model_check::{Bounds, Exploration, FailingOrder, watch::Watch};

/// A search for the same failure has this many times the states of the first search, and at least so many states.
const STATES_PER_STATE: usize = 10;
const MIN_STATES: usize = 100_000;

const UNFINISHED: &str = "a node reads its clock, which only its own timers move, so the search was repeated with one clock for all nodes. That did not \
                          finish: repeat it with `synchronized_clocks`, and smaller bounds or more time";

/// Adds what a search with one clock shows, if that can be anything new.
pub(super) fn add(mut result: Exploration, plan: Plan<'_>, watch: Watch) -> Exploration {
    let bounds = plan.bounds.synchronized_clocks();

    match &mut result.failure {
        // Only its trace is known to need drifting clocks.
        Some(failure) if failure.needs_clock_drift => {
            let states = result.states.saturating_mul(STATES_PER_STATE).max(MIN_STATES).min(bounds.states);
            let other = search(Plan { bounds: Bounds { states, ..bounds }, ..plan }, &watch.in_reserve());

            failure.fails_with_one_clock = other.failure.is_some_and(|other| is_alike(failure, &other));
        }
        None if result.has_read_stopped_clock && bounds.adds_one_clock => {
            let mut other = search(Plan { bounds, ..plan }, &watch);
            if let Some(failure) = &mut other.failure {
                failure.is_shortest = false;
                return other;
            }

            result.warnings.extend((!other.is_complete).then(|| UNFINISHED.to_owned()));
        }
        _ => {}
    }
    result
}

fn is_alike(one: &FailingOrder, other: &FailingOrder) -> bool {
    let kind = |failure: &FailingOrder| failure.run.problems.first().map(|problem| problem.kind.clone());
    kind(one) == kind(other)
}
