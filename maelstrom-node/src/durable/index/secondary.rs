//! [`SecondaryIndex`], as its user sees it.

use std::{
    borrow::Borrow,
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    ops::RangeBounds,
};

/// The keys `K` of a map, by the terms `T` of their entries. [`by`](super::Indexed::by) returns it.
#[derive(Debug)]
pub struct SecondaryIndex<T, K> {
    keys: BTreeMap<T, BTreeSet<K>>,
    /// By the time of an update, the entry's old value is gone.
    terms: BTreeMap<K, Box<[T]>>,
}

impl<T: Ord + Clone, K: Ord + Clone> SecondaryIndex<T, K> {
    /// Returns the keys with a term, in order. Their `len()` takes constant time.
    pub fn get<'i, Q: Ord + ?Sized>(
        &'i self,
        term: &Q,
    ) -> impl DoubleEndedIterator<Item = &'i K> + ExactSizeIterator + Clone + use<'i, Q, T, K>
    where
        T: Borrow<Q>,
    {
        self.keys.get(term).map(BTreeSet::iter).unwrap_or_default()
    }

    /// Returns the least key with a term.
    pub fn first<Q: Ord + ?Sized>(&self, term: &Q) -> Option<&K>
    where
        T: Borrow<Q>,
    {
        self.get(term).next()
    }

    /// Returns the terms in a range with their keys, ordered by term and then by key.
    ///
    /// # Panics
    /// Like [`BTreeMap::range`], if the range ends before its start.
    pub fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(
        &self,
        terms: R,
    ) -> impl DoubleEndedIterator<Item = (&T, &K)>
    where
        T: Borrow<Q>,
    {
        self.keys.range(terms).flat_map(|(term, keys)| keys.iter().map(move |key| (term, key)))
    }

    /// Returns all terms in order, each with the number of its entries.
    pub fn counts(&self) -> impl DoubleEndedIterator<Item = (&T, usize)> + ExactSizeIterator {
        self.keys.iter().map(|(term, keys)| (term, keys.len()))
    }

    /// Returns whether no two entries share a term. It reads all terms, and is meant for an `#[invariant]`.
    pub fn is_unique(&self) -> bool {
        self.counts().all(|(_, count)| count == 1)
    }

    pub(super) fn new() -> Self {
        Self { keys: BTreeMap::new(), terms: BTreeMap::new() }
    }

    pub(super) fn terms_of(&self, key: &K) -> &[T] {
        self.terms.get(key).map_or(&[], |terms| terms)
    }

    pub(super) fn add(&mut self, key: &K, terms: Box<[T]>) {
        for term in &terms {
            self.keys.entry(term.clone()).or_default().insert(key.clone());
        }
        if !terms.is_empty() {
            self.terms.insert(key.clone(), terms);
        }
    }

    pub(super) fn remove(&mut self, key: &K) {
        for term in self.terms.remove(key).unwrap_or_default() {
            let Entry::Occupied(mut keys) = self.keys.entry(term) else { continue };

            keys.get_mut().remove(key);
            if keys.get().is_empty() {
                keys.remove();
            }
        }
    }
}
