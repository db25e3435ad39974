//! `BTreeSet` as a grow-only set CRDT.

use std::collections::BTreeSet;

use serde::{Serialize, de::DeserializeOwned};

use super::nesting::{self, Claim, Effect, Nested, Nesting, Path};
use crate::gossip::{Edit, Gossip, Merge};

/// A grow-only set (G-set). A delta is one element.
impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Merge for BTreeSet<T> {
    type Delta = T;

    const NESTING: Nesting<Self> = nesting::of();

    fn merge(&mut self, element: T) -> bool {
        self.insert(element)
    }

    fn deltas(&self) -> impl Iterator<Item = T> {
        self.iter().cloned()
    }
}

impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Nested for BTreeSet<T> {
    type Delta = <Self as Merge>::Delta;

    fn effect(element: &Self::Delta) -> Effect {
        Effect::Write(Path::new()).under(element)
    }

    fn show(&mut self, element: T, _amount: i128) -> bool {
        self.insert(element)
    }

    fn hide(&mut self, element: &Self::Delta, _kept: usize) {
        self.remove(element);
    }

    fn claim(&self, _element: &mut Self::Delta) -> Claim<Self::Delta> {
        Claim::None
    }
}

impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Edit<'_, BTreeSet<T>> {
    /// Adds an element. Returns whether it is new to this replica.
    pub fn insert(&mut self, element: T) -> bool {
        self.apply(element)
    }

    /// Adds elements.
    pub fn extend(&mut self, elements: impl IntoIterator<Item = T>) {
        for element in elements {
            self.insert(element);
        }
    }
}

impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Gossip<BTreeSet<T>> {
    /// Adds an element. Returns whether it is new to this replica.
    #[track_caller]
    pub fn insert(&mut self, element: T) -> bool {
        self.edit().insert(element)
    }

    /// Adds elements.
    #[track_caller]
    pub fn extend(&mut self, elements: impl IntoIterator<Item = T>) {
        self.edit().extend(elements);
    }
}
