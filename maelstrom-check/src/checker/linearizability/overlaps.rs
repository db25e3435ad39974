//! Computes which calls overlap, and so can be linearized next.

use super::{
    budget::Budget,
    search::{Call, Calls, Configuration},
    specification::{Effect, Specification},
};
use crate::checker::compact::CompactSort;

/// The calls that can be linearized after each prefix.
pub(super) struct Overlaps<'c> {
    pub(super) calls: &'c Calls,
    /// For each successful call, those that were in flight when it completed, itself included, by completion.
    in_flight: Vec<Vec<usize>>,
    /// For each successful call, how many of the indeterminate ones were invoked before it completed.
    invoked: Vec<usize>,
    /// The slot of each successful call, which is its bit in a set. Calls that overlap have different slots.
    slot: Vec<usize>,
    pub(super) slots: usize,
    /// The memory of `in_flight`, which grows with the square of the calls that overlap.
    pub(super) bytes: u64,
}

/// How a configuration marks a call as linearized.
#[derive(Clone, Copy)]
pub(super) enum Mark {
    Slot(usize),
    Indeterminate(usize),
}

impl<'c> Overlaps<'c> {
    /// Returns `None` if so many calls overlap that the budget does not suffice to list them.
    pub(super) fn new(calls: &'c Calls, budget: Budget) -> Option<Self> {
        let mut by_invocation: Vec<usize> = (0..calls.ok.len()).collect();
        by_invocation.compact_sort_by_key(|&call| calls.ok[call].invoked);
        let mut by_invocation = by_invocation.into_iter().peekable();
        let (mut in_flight, mut invoked) = (Vec::new(), Vec::new());
        let (mut active, mut free) = (Vec::new(), Vec::new());
        let (mut slot, mut slots) = (vec![0; calls.ok.len()], 0);
        let mut bytes = 0;
        for (next, Call { completed, .. }) in calls.ok.iter().enumerate() {
            while let Some(call) = by_invocation.next_if(|&call| calls.ok[call].invoked < *completed) {
                active.insert(active.partition_point(|other| *other < call), call);
                slot[call] = free.pop().unwrap_or_else(|| {
                    slots += 1;
                    slots - 1
                });
            }
            bytes += (active.len() * size_of::<usize>()) as u64;
            if bytes > budget.bytes {
                return None;
            }
            in_flight.push(active.clone());
            invoked.push(calls.indeterminate.partition_point(|call| call.invoked < *completed));
            active.remove(0);
            free.push(slot[next]);
        }
        Some(Self { calls, in_flight, invoked, slot, slots, bytes })
    }

    /// Returns the calls that can come next, each with how to mark it. Those that succeeded come first.
    pub(super) fn next(&self, configuration: &Configuration) -> impl Iterator<Item = (Call, Mark)> {
        let Configuration { at, indeterminate, .. } = configuration;
        let ok = self.in_flight[at.prefix].iter().filter(|&&call| !at.beyond.has(self.slot[call]));
        let ok = ok.map(|&call| (self.calls.ok[call], Mark::Slot(self.slot[call])));
        let others = (0..self.invoked[at.prefix]).filter(|&call| !indeterminate.has(call));
        ok.chain(others.map(|call| (self.calls.indeterminate[call], Mark::Indeterminate(call))))
    }

    /// Returns the calls that are linearized in a configuration, besides the first `skipped` successful ones.
    pub(super) fn linearized(&self, configuration: &Configuration, skipped: usize) -> Vec<Call> {
        let Configuration { at, indeterminate, .. } = configuration;
        let in_flight = self.in_flight.get(at.prefix).into_iter().flatten().copied();
        let beyond = in_flight.filter(|&call| at.beyond.has(self.slot[call]));
        let ok = (skipped..at.prefix).chain(beyond).map(|call| self.calls.ok[call]);

        let guessed = self.calls.indeterminate.iter().enumerate().filter(|(bit, _)| indeterminate.has(*bit));
        ok.chain(guessed.map(|(_, call)| *call)).collect()
    }

    /// Linearizes calls that are known to change nothing, and extends the prefix.
    pub(super) fn linearize_reads(
        &self,
        specification: &impl Specification,
        configuration: &mut Configuration,
        steps: &mut u64,
    ) {
        let at = &mut configuration.at;
        while at.prefix < self.slot.len() {
            for &number in &self.in_flight[at.prefix] {
                *steps += 1;
                let (call, slot) = (self.calls.ok[number], self.slot[number]);
                if specification.is_read_only(call.effect)
                    && !at.beyond.has(slot)
                    && specification.apply(call.effect, at.state, steps).is_some()
                {
                    at.beyond.flip(slot);
                }
            }
            if !at.beyond.has(self.slot[at.prefix]) {
                return;
            }
            // From here on another call has the slot.
            at.beyond.flip(self.slot[at.prefix]);
            at.prefix += 1;
        }
    }

    /// Whether an indeterminate call was invoked before the next successful one completed.
    pub(super) fn has_indeterminate(&self, configuration: &Configuration) -> bool {
        self.invoked[configuration.at.prefix] > 0
    }

    /// Returns the configurations that result from linearizing one more call: an indeterminate one if `is_guess`, or else a
    /// successful one. Calls that keep the state come first, as they may not be legal later; then the call that completed first.
    pub(super) fn following(
        &self,
        specification: &impl Specification,
        configuration: &Configuration,
        is_guess: bool,
        steps: &mut u64,
    ) -> Vec<Configuration> {
        let mut tried: Vec<Effect> = Vec::new();
        let mut following = Vec::new();
        for (call, mark) in self.next(configuration) {
            let is_indeterminate = matches!(mark, Mark::Indeterminate(_));
            if is_indeterminate && !is_guess {
                break;
            }
            *steps += 1;
            let Err(place) = tried.binary_search(&call.effect) else { continue };
            tried.insert(place, call.effect);
            if is_indeterminate != is_guess {
                continue;
            }
            let Some(state) = specification.apply(call.effect, configuration.at.state, steps) else {
                continue;
            };
            // A call that succeeded is linearized even if it keeps the value, since then it need not come later. An
            // indeterminate one need not have happened.
            if is_guess && state == configuration.at.state {
                continue;
            }
            let mut next = configuration.clone();
            next.at.state = state;
            next.guesses += usize::from(is_guess);
            match mark {
                Mark::Slot(slot) => next.at.beyond.flip(slot),
                Mark::Indeterminate(call) => next.indeterminate.flip(call),
            }
            following.push(next);
        }
        following.compact_sort_by_key(|next| next.at.state != configuration.at.state);
        following
    }
}
