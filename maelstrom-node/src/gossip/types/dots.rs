//! [`Dots`], the causal context of a set or a map, which distinguishes a removed insertion from one that has
//! not arrived yet.
//!
//! The dots are modelled on `Orswot` in the crate `crdts`, but ranges replace its version vector. A version vector
//! would drop an operation that arrives after a later operation of the same replica.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::sealed::{Sealed, SealedUpdates};
use crate::gossip::Replica;

/// The unique id of one insertion: the replica that made it, and its sequence number at that replica.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Dot {
    pub(super) replica: Replica,
    pub(super) number: u64,
}

/// Consecutive dots of one replica.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct DotRange {
    first: Dot,
    last_number: u64,
}

/// All dots that a replica knows. Each is live, with the key that it has inserted, or sealed, or removed for good.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Dots<K> {
    /// The live dots, each with the key that it has inserted. The key is always `Some`: `None` serves only as the bound of a
    /// search by dot.
    live: BTreeSet<(Dot, Option<K>)>,
    /// The removed dots as ranges, each stored as its first dot and its last number. No two ranges overlap or touch, so equal
    /// sets have the same representation.
    removed: BTreeMap<Dot, u64>,
    pub(super) sealed: SealedUpdates<K>,
}

impl<K> Dots<K> {
    pub(super) fn removed(&self) -> impl Iterator<Item = DotRange> {
        self.removed.iter().map(|(first, &last_number)| DotRange { first: first.clone(), last_number })
    }

    pub(super) fn is_removed(&self, dot: &Dot) -> bool {
        self.last_range_up_to(dot).is_some_and(|range| dot.number <= range.last_number)
    }

    /// Returns the last removed range of this dot's replica that does not begin after the dot.
    fn last_range_up_to(&self, dot: &Dot) -> Option<DotRange> {
        let (first, &last_number) = self.removed.range(dot.with_number(0)..=dot.clone()).next_back()?;
        Some(DotRange { first: first.clone(), last_number })
    }

    /// Adds a range to the removed dots, and coalesces it with the ranges that it overlaps or touches. Returns whether any of its
    /// dots is new.
    fn add_removed(&mut self, mut range: DotRange) -> bool {
        let is_known =
            self.last_range_up_to(&range.first).is_some_and(|known| range.last_number <= known.last_number);
        if is_known || range.last_number < range.first.number {
            return false;
        }

        let following = range.first.with_number(range.last_number.saturating_add(1));
        while let Some(known) = self.last_range_up_to(&following)
            && range.first.number <= known.last_number.saturating_add(1)
        {
            self.removed.remove(&known.first);
            range.first.number = range.first.number.min(known.first.number);
            range.last_number = range.last_number.max(known.last_number);
        }

        self.removed.insert(range.first, range.last_number);
        true
    }
}

impl<K: Ord + Clone> Dots<K> {
    /// Returns the next unused dot of a replica. A replica knows all of its own dots, since it is the first to merge them.
    pub(super) fn next(known: Option<&Self>, replica: Replica) -> Dot {
        let end = Dot { replica, number: u64::MAX };
        let own = (end.with_number(0), None)..(end.clone(), None);

        let last_live = known.and_then(|dots| dots.live.range(own).next_back()).map(|(dot, _)| dot.number);
        let last_removed = known.and_then(|dots| dots.last_range_up_to(&end)).map(|range| range.last_number);
        end.with_number(last_live.max(last_removed).unwrap_or(0).saturating_add(1))
    }

    /// Whether a dot is live or sealed.
    pub(super) fn holds(&self, dot: &Dot) -> bool {
        self.held_in(&[DotRange::of(dot)]).next().is_some()
    }

    /// Returns the live and the sealed dots within some ranges.
    pub(super) fn held_in(&self, ranges: &[DotRange]) -> impl Iterator<Item = &Dot> {
        let sealed = ranges.iter().flat_map(|range| self.sealed.within(range)).map(|(dot, _)| dot);
        self.live_in(ranges).map(|(dot, _)| dot).chain(sealed)
    }

    /// Returns the live dots within some ranges, with their keys.
    pub(super) fn live_in(&self, ranges: &[DotRange]) -> impl Iterator<Item = (&Dot, &K)> {
        let insertions = ranges.iter().flat_map(|range| {
            self.live.range((range.first.clone(), None)..).take_while(|(dot, _)| range.contains(dot))
        });
        insertions.filter_map(|(dot, key)| Some((dot, key.as_ref()?)))
    }

    /// Returns the keys that would lose all of their dots if these ranges were removed. `dots_of` returns the number of dots that
    /// a key has.
    pub(super) fn keys_ended_by(&self, ranges: &[DotRange], dots_of: impl Fn(&K) -> usize) -> Vec<K> {
        let mut ended = BTreeMap::<_, BTreeSet<_>>::new();
        for (dot, key) in self.live_in(ranges) {
            ended.entry(key).or_default().insert(dot);
        }

        ended.retain(|key, dots| dots.len() == dots_of(key));
        ended.into_keys().cloned().collect()
    }

    /// Records that `dot` has inserted `key`. Returns false if that is already known, or the dot was removed.
    pub(super) fn insert(&mut self, dot: &Dot, key: &K) -> bool {
        !self.is_removed(dot) && self.live.insert((dot.clone(), Some(key.clone())))
    }

    /// Stores a delta's sealed update, if it has one. Returns whether there is such an update that was neither known nor removed.
    pub(super) fn keep(&mut self, sealed: Option<Box<Sealed<K>>>) -> bool {
        sealed.is_some_and(|sealed| !self.is_removed(&sealed.dot) && self.sealed.insert(*sealed))
    }

    /// Removes ranges of dots, including dots that are yet to arrive, and calls `on_removal` for each live one. Returns whether
    /// anything has changed.
    pub(super) fn remove(&mut self, ranges: Vec<DotRange>, mut on_removal: impl FnMut(Dot, K)) -> bool {
        let mut has_changed = false;

        for range in ranges {
            let from_first = self.live.range((range.first.clone(), None)..);
            let ended: Vec<_> = from_first.take_while(|(dot, _)| range.contains(dot)).cloned().collect();

            for insertion in ended {
                if let Some((dot, Some(key))) = self.live.take(&insertion) {
                    on_removal(dot, key);
                }
            }

            self.sealed.remove(&range);
            has_changed |= self.add_removed(range);
        }
        has_changed
    }
}

impl<K> Default for Dots<K> {
    fn default() -> Self {
        Self { live: BTreeSet::new(), removed: BTreeMap::new(), sealed: SealedUpdates::default() }
    }
}

impl Dot {
    fn with_number(&self, number: u64) -> Self {
        Self { replica: self.replica.clone(), number }
    }
}

/// Formats it as `n1#7:3`.
impl fmt::Debug for Dot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}:{}", self.replica, self.number)
    }
}

impl Serialize for Dot {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&self.replica, self.number).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Dot {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (replica, number) = Deserialize::deserialize(deserializer)?;
        Ok(Self { replica, number })
    }
}

impl DotRange {
    pub(super) fn of(dot: &Dot) -> Self {
        Self { first: dot.clone(), last_number: dot.number }
    }

    /// Returns the fewest ranges that have just these dots.
    pub(super) fn covering(mut dots: Vec<&Dot>) -> Vec<Self> {
        dots.sort();

        let runs = dots.chunk_by(|dot, next| dot.replica == next.replica && next.number - dot.number <= 1);
        runs.map(|run| Self { first: run[0].clone(), last_number: run[run.len() - 1].number }).collect()
    }

    /// Removes the dots of this range from a map.
    pub(super) fn remove_from<V>(&self, map: &mut BTreeMap<Dot, V>) {
        let from_first = map.range(&self.first..).map(|(dot, _)| dot);
        let within: Vec<_> = from_first.take_while(|dot| self.contains(dot)).cloned().collect();

        for dot in within {
            map.remove(&dot);
        }
    }

    pub(super) fn first(&self) -> &Dot {
        &self.first
    }

    pub(super) fn contains(&self, dot: &Dot) -> bool {
        dot.replica == self.first.replica && (self.first.number..=self.last_number).contains(&dot.number)
    }
}

/// Formats it as `n1#7:3..=5`.
impl fmt::Debug for DotRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}..={}", self.first, self.last_number)
    }
}

impl Serialize for DotRange {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&self.first.replica, self.first.number, self.last_number).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for DotRange {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (replica, number, last_number) = Deserialize::deserialize(deserializer)?;
        Ok(Self { first: Dot { replica, number }, last_number })
    }
}
