//! A second search in which all nodes share one clock, after a search in which each node has its own.
//!
//! Free clocks have to allow all that one clock allows. But a node's own clock moves only with its timers, so a node without timers
//! never sees a lease expire.

use super::{Plan, search, search_within};
use crate::model_check::{Bounds, Exploration, state_space::Limits, watch::Watch};

/// The factor by which a search for the same failure with one clock may exceed the states of the first search. It gets at least
/// `MIN_STATES`.
const STATES_PER_STATE: usize = 10;
const MIN_STATES: usize = 100_000;

/// The minimum budget of states, and of executed steps, for the second search if the first found no counterexample. Above it, the
/// second search gets as many as the first has used.
const MIN_WORK: usize = 10_000;

/// Runs a second search with one shared clock if that could show anything new, and adds its findings to the result.
pub(super) fn add(mut result: Exploration, plan: Plan<'_>, watch: Watch) -> Exploration {
    let bounds = plan.bounds.synchronized_clocks();

    match &mut result.failure {
        // Only its trace is known to need drifting clocks.
        Some(failure) if failure.needs_clock_drift => {
            let states = result.states.saturating_mul(STATES_PER_STATE).max(MIN_STATES).min(bounds.states);
            let other = search(Plan { bounds: Bounds { states, ..bounds }, ..plan }, &watch.in_reserve());

            failure.fails_with_one_clock = other.failure.is_some_and(|other| failure.is_like(&other));
        }
        None if result.has_read_stopped_clock && bounds.adds_one_clock => {
            let cutoff = Some(result.states.max(MIN_WORK));
            let steps = Some(result.executed_steps.max(MIN_WORK));

            let limits = Limits { watch: Some(watch), steps, has_walks: false };
            let mut other = search_within(Plan { bounds, cutoff, ..plan }, &limits);
            if let Some(failure) = &mut other.failure {
                failure.is_shortest = false;
                return other;
            }

            let is_unfinished = !other.is_complete || other.unverified_debug.is_some();
            if let Some(coverage) = result.coverage.as_mut().filter(|_| is_unfinished) {
                coverage.add_unfinished_search_with_one_clock();
            }
        }
        _ => {}
    }
    result
}
