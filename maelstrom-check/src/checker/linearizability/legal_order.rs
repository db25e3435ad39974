//! The longest legal order of the calls on an object that are not linearizable.

use std::collections::BTreeSet;

use super::{
    budget::Budget,
    counterexample::Counterexample,
    overlaps::Overlaps,
    search::{self, Call, Configuration},
    specification::{Specification, State},
};
use crate::checker::{
    Interval, LegalOrder, Placement,
    compact::{CompactCollect, CompactSort},
    format,
};

/// The maximum numbers of calls that are listed: from the end of the order, and from outside it.
const MAX_PLACED: usize = 40;
const MAX_UNPLACED: usize = 12;

/// A call of an order, with the state after it.
struct Step {
    call: Call,
    state: State,
}

impl<S: Specification> Counterexample<'_, S> {
    /// Returns an order of the first `prefix` successful calls, or of as many as the budget allows. `suspects` are failed calls,
    /// which are listed as well.
    pub(super) fn legal_order(&self, prefix: usize, suspects: &[Call], budget: Budget) -> Option<LegalOrder> {
        let overlaps = Overlaps::new(self.calls, budget)?;
        let path = search::path_to(&self.specification, &overlaps, prefix, budget);
        let steps = self.steps(&overlaps, &path);

        let earlier = steps.len().saturating_sub(MAX_PLACED);
        let first_state = earlier.checked_sub(1).map_or(0, |last| steps[last].state);
        let placement =
            |step: &Step| Placement { interval: self.interval(step.call), state: self.text(step.state) };

        let misfit = self.calls.ok[prefix];
        let placed: BTreeSet<usize> = steps.iter().map(|step| step.call.invoked).compact_collect();
        let is_open = |call: &&Call| call.invoked < misfit.completed && !placed.contains(&call.invoked);
        // List successful calls first, since they are more informative than old timeouts.
        let open = self.calls.ok[prefix + 1..].iter().chain(self.calls.indeterminate.iter().rev());
        let unplaced = suspects.iter().rev().chain(open.filter(is_open)).take(MAX_UNPLACED);

        Some(LegalOrder {
            object: self.name.to_owned(),
            earlier,
            first_state: self.text(first_state),
            placed: steps[earlier..].iter().map(placement).collect(),
            is_longest: path.last().is_some_and(|last| last.at.prefix == prefix),
            misfit: self.interval(misfit),
            unplaced: unplaced.map(|call| self.interval(*call)).collect(),
        })
    }

    /// Returns the calls of a path of the search, in their order.
    fn steps(&self, overlaps: &Overlaps<'_>, path: &[Configuration]) -> Vec<Step> {
        let (mut steps, mut known) = (Vec::new(), BTreeSet::new());
        let mut prefix = 0;

        for configuration in path {
            let mut calls = overlaps.linearized(configuration, prefix);
            calls.retain(|call| known.insert(call.invoked));

            // A configuration adds one call, and then the reads that this makes legal.
            calls.compact_sort_by_key(|call| (self.specification.is_read_only(call.effect), call.completed));
            steps.extend(calls.into_iter().map(|call| Step { call, state: configuration.at.state }));
            prefix = configuration.at.prefix;
        }
        steps
    }

    fn interval(&self, call: Call) -> Interval {
        let entries = self.history.operations();

        Interval {
            invoked: entries[call.invoked].index,
            completed: entries.get(call.completed).map(|completion| completion.index),
            process: entries[call.invoked].process.to_string(),
            label: self.specification.label(call.effect),
        }
    }

    fn text(&self, state: State) -> String {
        format::value(&self.specification.value(state))
    }
}
