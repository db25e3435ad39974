//! [`SecondaryIndex`], the public type for look-ups in an index.

use std::{
    borrow::Borrow,
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    ops::RangeBounds,
};

/// An index, which finds the keys `K` of a map's entries by their terms `T`. [`by`](super::Indexed::by) returns it.
#[derive(Debug)]
pub struct SecondaryIndex<T, K> {
    /// The keys of the entries with each term. Equal terms can differ in form, like 1.0 and 1.00. Each is
    /// kept as in the entry with the least key, so that the order of writes has no visible effect.
    keys: BTreeMap<T, BTreeSet<K>>,
    /// The terms of each entry. They are kept because the entry's old value is gone by the time of an update.
    terms: BTreeMap<K, Box<[T]>>,
}

impl<T: Ord + Clone, K: Ord + Clone> SecondaryIndex<T, K> {
    /// Returns the keys of the entries that have this term, in order. Their `len()` takes constant time.
    pub fn get<'i, Q: Ord + ?Sized>(
        &'i self,
        term: &Q,
    ) -> impl DoubleEndedIterator<Item = &'i K> + ExactSizeIterator + Clone + use<'i, Q, T, K>
    where
        T: Borrow<Q>,
    {
        self.keys.get(term).map_or_default(BTreeSet::iter)
    }

    /// Returns the least key among the entries that have this term.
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

    /// Adds an entry to the index. `terms` must be sorted.
    pub(super) fn add(&mut self, key: &K, terms: Box<[T]>) {
        for term in &terms {
            let keys = self.keys.entry(term.clone()).or_default();
            let is_new_least = keys.first().is_some_and(|least| key < least);

            keys.insert(key.clone());
            if is_new_least {
                self.respell(term.clone());
            }
        }
        if !terms.is_empty() {
            self.terms.insert(key.clone(), terms);
        }
    }

    pub(super) fn remove(&mut self, key: &K) {
        for term in self.terms.remove(key).unwrap_or_default() {
            let Entry::Occupied(mut keys) = self.keys.entry(term) else { continue };

            if !keys.get_mut().remove(key) {
                continue;
            }

            match keys.get().first() {
                None => drop(keys.remove()),
                Some(least) if key < least => {
                    let terms = self.terms.get(least).map_or(&[][..], |terms| terms);

                    if let Some(spelling) = terms.get(terms.partition_point(|term| term < keys.key())) {
                        self.respell(spelling.clone());
                    }
                }
                Some(_) => {}
            }
        }
    }

    /// Replaces the index's term that equals `term` with `term` itself. Equal terms can differ in form, like 1.0 and 1.00.
    fn respell(&mut self, term: T) {
        if let Some(keys) = self.keys.remove(&term) {
            self.keys.insert(term, keys);
        }
    }
}
