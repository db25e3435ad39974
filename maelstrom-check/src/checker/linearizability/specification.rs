//! The sequential specification of an object.

use std::{
    collections::{BTreeSet, HashMap},
    fmt,
    hash::Hash,
};

use super::{
    budget::Budget,
    search::{self, Call, Calls, Outcome},
};
use crate::{
    Value,
    checker::{CheckError, format},
};

/// A state of an object, by number. It is 0 at first.
pub type State = u32;

/// What a call does and has returned, by number. Calls with the same effect can replace each other.
pub(super) type Effect = u32;

/// Different items, numbered 0, 1, 2, … in the order in which they were added.
#[derive(Debug)]
pub struct Numbers<T> {
    numbers: HashMap<T, u32>,
    items: Vec<T>,
}

impl<T> Default for Numbers<T> {
    fn default() -> Self {
        Self { numbers: HashMap::new(), items: Vec::new() }
    }
}

#[expect(clippy::missing_panics_doc, reason = "numbers and indices convert to each other")]
impl<T: Clone + Eq + Hash> Numbers<T> {
    /// Returns the number of an item, which is added if it is new.
    pub fn number(&mut self, item: T) -> u32 {
        let next = u32::try_from(self.items.len()).expect("a history has fewer than 2³² of them");
        *self.numbers.entry(item).or_insert_with_key(|item| {
            self.items.push(item.clone());
            next
        })
    }

    /// Returns the item with this number.
    pub fn get(&self, number: u32) -> T {
        self.items[usize::try_from(number).expect("a number is an index")].clone()
    }

    pub(super) fn items(&self) -> &[T] {
        &self.items
    }
}

/// The sequential specification of an object, and the words in which explanations describe it.
pub(super) trait Specification: Sized {
    /// Searches for an order in which all calls are legal.
    fn search(&self, calls: &Calls, budget: &mut Budget) -> Outcome {
        search::search(self, calls, budget)
    }

    /// Returns whether the calls are linearizable, or `None` if the budget runs out. This can be quicker than `search`, as it
    /// builds no counterexample.
    fn is_linearizable(&self, calls: &Calls, budget: &mut Budget) -> Option<bool> {
        self.search(calls, budget).is_linearizable()
    }

    /// Returns the state after a call, if it is legal. Adds to `steps` if that takes longer than a step of the search.
    fn apply(&self, effect: Effect, state: State, steps: &mut u64) -> Option<State>;

    /// Whether a call is known to change no state in which it is legal.
    fn is_read_only(&self, effect: Effect) -> bool;

    fn value(&self, state: State) -> Value;

    /// Describes a call as a verb phrase: `read 2 from key 0`.
    fn action(&self, effect: Effect) -> String;

    /// Describes a call as a noun phrase: `the read of 2`.
    fn noun(&self, effect: Effect) -> String;

    /// Describes a call as a short label for a diagram: `read 2`.
    fn label(&self, effect: Effect) -> String;

    /// Whether a call that can't be linearized is known to have read a state that the object had before it began.
    fn is_stale(&self, _: Call, _: &Calls) -> bool {
        false
    }

    /// Describes what would have been legal in any of these states: `its value could only be 1`.
    fn alternatives(&self, effect: Effect, states: &BTreeSet<State>) -> String;

    /// Why a call is not legal in a state: `it has read 2, and the value is 1`.
    fn conflict(&self, effect: Effect, state: State) -> String;

    /// Returns why the specification can't judge the calls that it was asked about, if it can't.
    fn error(&self) -> Option<CheckError> {
        None
    }
}

/// Formats alternatives: `1, 2 or 3`.
pub(super) fn one_of<T: fmt::Display>(alternatives: impl ExactSizeIterator<Item = T>) -> String {
    const MAX_LISTED: usize = 5;
    let further = alternatives.len().saturating_sub(MAX_LISTED);
    let mut listed: Vec<_> = alternatives.take(MAX_LISTED).map(|it| it.to_string()).collect();
    if further > 0 {
        listed.push(format!("one of {further} others"));
    }
    format::list(&listed, "or")
}
