//! Searches for a linearization of the calls on a register, when many of them overlap or are indeterminate.
//!
//! The [general search](super::search) tries the subsets of the calls in flight. It is quickest where those are few, so it
//! gets a few steps for each call. What it leaves goes through two stages that know what a register is:
//!
//! 1. [`sources`] has necessary conditions.
//! 2. A [`sweep`] takes configurations from one completion to the next, by the [`moves`] that the due call needs. It keeps
//!    only a few. If it drops the others, it can find an order; if it merges them, it can show that there is none. Where
//!    the first kind is stuck, both are repeated from further back and with more configurations, until one succeeds
//!    ([`bounds`]). With capacity for all configurations they are the same, so in the end one does.
//!
//! The two kinds of sweep are what optimization calls restricted and relaxed decision diagrams.

mod bounds;
mod configuration;
mod frontier;
mod moves;
mod sources;
mod sweep;
#[cfg(test)]
mod tests;
mod window;

use self::bounds::Bounds;
use super::{
    budget::{Budget, Exhausted},
    register::{Access, INITIAL},
    search::{self, Call, Calls, End, Frontier, MAX_ENDS, Outcome},
    specification::{Specification, State},
};

/// The steps of the general search before the other stages: a fixed number, plus a number for each call.
const GENERAL_STEPS: u64 = 5_000;
const GENERAL_STEPS_PER_CALL: u64 = 30;

/// The maximum number of calls for which `is_linearizable` tries the general search before it sets up a sweep.
const FEW_CALLS: usize = 16;

/// The steps that go into a counterexample once the verdict is known: a fixed number, plus a number for each
/// call.
const FRONTIER_STEPS: u64 = 20_000_000;
const FRONTIER_STEPS_PER_CALL: u64 = 1_000;

/// The calls on a register.
#[derive(Clone, Copy)]
pub(super) struct Problem<'p> {
    pub(super) calls: &'p Calls,
    /// What each effect does.
    pub(super) accesses: &'p [Access],
    pub(super) value_count: usize,
}

impl Problem<'_> {
    fn access(self, call: Call) -> Access {
        self.accesses[call.effect as usize]
    }

    fn values(self) -> impl Iterator<Item = State> {
        (0..).take(self.value_count)
    }

    fn general_steps(self) -> u64 {
        GENERAL_STEPS + GENERAL_STEPS_PER_CALL * self.calls.len() as u64
    }

    fn frontier_steps(self) -> u64 {
        FRONTIER_STEPS + FRONTIER_STEPS_PER_CALL * self.calls.len() as u64
    }
}

/// Searches for an order, and if there is none, for the first call that fits into none.
pub(super) fn search(register: &impl Specification, problem: Problem<'_>, budget: &mut Budget) -> Outcome {
    let general = |budget: &mut Budget| search::search(register, problem.calls, budget);

    let outcome = budget.lend(problem.general_steps(), general);
    if !matches!(outcome, Outcome::Exhausted { .. }) {
        return outcome;
    }

    let refuted = sources::first_without_source(problem);
    if let Some(outcome) = by_sweeps(problem, refuted, budget) {
        return outcome;
    }

    let Some(prefix) = refuted else { return general(budget) };
    match general(&mut Budget { steps: problem.frontier_steps(), ..*budget }) {
        Outcome::Exhausted { .. } => Outcome::NotLinearizable(frontier::without_search(problem, prefix)),
        decided => decided,
    }
}

/// Returns whether there is an order, if the budget suffices to tell.
pub(super) fn is_linearizable(
    register: &impl Specification,
    problem: Problem<'_>,
    budget: &mut Budget,
) -> Option<bool> {
    let general = |budget: &mut Budget| search::search(register, problem.calls, budget).is_linearizable();

    if problem.calls.len() <= FEW_CALLS
        && let Some(is_linearizable) = budget.lend(problem.general_steps(), general)
    {
        return Some(is_linearizable);
    }

    if sources::first_without_source(problem).is_some() {
        return Some(false);
    }

    let Some(mut bounds) = Bounds::new(problem, None, *budget) else { return general(budget) };
    let is_linearizable = bounds.decide().ok();
    *budget = bounds.sweep.budget;
    is_linearizable
}

/// Searches for a linearization by sweeps. Returns `None` if too many calls overlap for a sweep. `refuted` is a call that is
/// already known not to be linearizable.
fn by_sweeps(problem: Problem<'_>, refuted: Option<usize>, budget: &mut Budget) -> Option<Outcome> {
    let mut bounds = Bounds::new(problem, refuted, *budget)?;

    let is_linearizable = bounds.decide();
    *budget = bounds.sweep.budget;

    Some(match is_linearizable {
        Ok(true) => Outcome::Linearizable,
        Ok(false) => {
            bounds.sweep.budget.steps = problem.frontier_steps();
            Outcome::NotLinearizable(frontier::search(&mut bounds))
        }
        Err(Exhausted) => {
            Outcome::Exhausted { prefix: bounds.found.last.prefix, explored: bounds.sweep.explored }
        }
    })
}
