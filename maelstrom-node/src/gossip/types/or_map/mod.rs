//! [`OrMap`], an observed-remove map of CRDTs.
//!
//! A removal wins over a concurrent update, so that the map need not store each update separately, as `AwMap` does. If
//! the update won without that, a counter would bring back the amount that was removed. A generation number for each
//! key would be simpler than dots. But the map would then have to keep every removed key, and would lose the writes of
//! a node that has restarted empty.

mod editing;

use std::{
    borrow::Borrow,
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::RangeBounds,
};

use maelstrom::driver_api::RawJson;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};

use super::{
    dots::{Dot, DotRange, Dots},
    foreign::{Foreign, parse, read_entry},
    nesting::{self, Claim, Effect, Nested, Nesting, Path},
    sealed::{NoRemovals, Sealed},
};
use crate::gossip::Merge;

/// An observed-remove map: a map of CRDTs whose keys can be removed. It serializes as a map of its keys and
/// values.
///
/// - An update of a key that its replica does not have *creates* an entry, which starts empty.
/// - A removal deletes the entries that its replica has seen, with all their updates. So **a removal wins
///   over a concurrent update of the same entry, and a creation wins over a concurrent removal.**
/// - If replicas create a key concurrently, it has several entries, and its value is their merge. A replica updates the one that it has
///   created, or else the first in the order of their creators.
/// - A change to something that already exists within the value, such as the removal of a set's element, goes to the entries that contain
///   it. Otherwise, removing the changed entry would bring the old content back. A subtraction goes to one entry that has the counter.
/// - In a nested [`AwMap`](crate::gossip::AwMap), the new value of an overwrite goes to one entry. A concurrent removal of that entry
///   leaves neither the old value nor the new one.
///
/// A counter in it is thus the sum of all that was added to the entries that remain. Removed keys and values
/// are not kept. The map only remembers which creations it has seen, as ranges of sequence numbers: about one
/// range for each replica and each remaining entry. `==` compares these ranges too.
///
/// In an [`AwMap`](super::AwMap), the concurrent update survives.
///
/// # Upgrades
///
/// If a newer version adds a field to the key type, an old version reads only part of such keys, and can't tell whether two keys are equal.
/// So it writes only to entries that it creates itself. It can remove such a key, but nothing within that key's value. If it tries, newer
/// versions keep the value, and gain the shortened key with an empty value. An `AwMap` has no such limit.
#[doc(alias = "observed-remove map")]
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct OrMap<K, V> {
    keys: BTreeMap<K, Entries<V>>,
    dots: Dots<K>,
}

/// A change of an [`OrMap`] whose values have deltas of type `D`.
#[derive(Debug, Clone)]
pub struct OrMapDelta<K, D> {
    updated: Option<(K, Dot, D)>,
    removed: Vec<DotRange>,
    /// The keys that the delta has removed, for `on_change`. Not serialized.
    removed_keys: Vec<K>,
    /// Whether the delta removes all keys, for use by an `AwMap` that contains this map. Not serialized.
    is_clearing: bool,
    /// An update that this version can't read. If there is one, the other fields are empty.
    sealed: Option<Box<Sealed<K>>>,
}

/// The entries of one key, by the dots that have created them.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Entries<V> {
    by_dot: BTreeMap<Dot, V>,
    /// The merge of the entries, if there are several. A view or a deserialized copy has only this value.
    merged: Option<V>,
}

impl<K, V> OrMap<K, V> {
    /// Returns the value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Ord + Borrow<Q>,
    {
        self.keys.get(key).map(Entries::value)
    }

    /// Returns whether the map contains a key.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Ord + Borrow<Q>,
    {
        self.keys.contains_key(key)
    }

    /// Returns the keys in ascending order, with their values.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> + ExactSizeIterator {
        self.keys.iter().map(|(key, entries)| (key, entries.value()))
    }

    /// Returns the keys within a range, with their values, as [`BTreeMap::range`] does.
    pub fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(
        &self,
        range: R,
    ) -> impl DoubleEndedIterator<Item = (&K, &V)>
    where
        K: Ord + Borrow<Q>,
    {
        self.keys.range(range).map(|(key, entries)| (key, entries.value()))
    }

    /// Returns the number of keys.
    pub fn len(&self) -> usize {
        self.keys.len()
    }

    /// Returns whether the map is empty.
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }
}

impl<K: Ord + Clone, V: Merge> OrMap<K, V> {
    fn merge_update(&mut self, key: K, dot: Dot, delta: V::Delta) -> bool {
        if let Some(entries) = self.keys.get_mut(&key)
            && let Some(value) = entries.by_dot.get_mut(&dot)
        {
            if let Some(merged) = &mut entries.merged {
                merged.merge(delta.clone());
            }
            return value.merge(delta);
        }

        // An empty value has no deltas, so no other replica would learn of its entry.
        let mut value = V::default();
        let is_created = value.merge(delta) && self.dots.insert(&dot, &key);
        if is_created {
            self.keys.entry(key).or_default().insert(dot, value);
        }
        is_created
    }

    fn merge_removal(&mut self, ranges: Vec<DotRange>) -> bool {
        let mut changed_keys = BTreeSet::new();
        let has_changed = self.dots.remove(ranges, |dot, key| {
            if let Some(entries) = self.keys.get_mut(&key) {
                entries.by_dot.remove(&dot);
            }
            changed_keys.insert(key);
        });

        // A merge can't be undone, so it is made anew of the entries that remain.
        for key in changed_keys {
            let remaining = self.keys.remove(&key).unwrap_or_default();
            for (dot, value) in remaining.by_dot {
                self.keys.entry(key.clone()).or_default().insert(dot, value);
            }
        }
        has_changed
    }
}

impl<K, V> Merge for OrMap<K, V>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    type Delta = OrMapDelta<K, V::Delta>;

    const NESTING: Nesting<Self> = nesting::of();

    fn merge(&mut self, delta: Self::Delta) -> bool {
        let has_removed = self.merge_removal(delta.removed);
        let has_updated = delta.updated.is_some_and(|(key, dot, delta)| self.merge_update(key, dot, delta));
        self.dots.keep(delta.sealed) || has_removed || has_updated
    }

    fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
        let removals = self.dots.removed().map(|range| OrMapDelta::new(None, vec![range]));
        let updates = self.keys.iter().flat_map(|(key, entries)| {
            entries.by_dot.deltas().map(move |(dot, delta)| OrMapDelta::update(key.clone(), dot, delta))
        });

        // In this order, a key that was created again never has its old and its new value at once.
        removals.chain(updates).chain(self.dots.sealed.all().map(OrMapDelta::sealed))
    }

    fn annotate(&self, delta: &mut Self::Delta) {
        delta.removed_keys = self.dots.keys_ended_by(&delta.removed, |key| self.keys[key].by_dot.len());

        if let Some((key, _, delta)) = &mut delta.updated
            && let Some(value) = self.get(key)
        {
            value.annotate(delta);
        }
    }
}

impl<K, V> Nested for OrMap<K, V>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    type Delta = <Self as Merge>::Delta;

    fn effect(delta: &Self::Delta) -> Effect {
        match delta.updated() {
            Some((key, delta)) => nesting::effect::<V>(delta).under(key),
            None if delta.is_clearing => Effect::Remove(Path::new()),
            None => Effect::removal_of(delta.removed().next()),
        }
    }

    fn show(&mut self, delta: Self::Delta, amount: i128) -> bool {
        delta.updated.is_some_and(|(key, _, delta)| {
            nesting::show(self.keys.entry(key).or_default().merged.get_or_insert_default(), delta, amount)
        })
    }

    fn hide(&mut self, delta: &Self::Delta, kept: usize) {
        let Some((key, delta)) = delta.updated() else { return };

        if kept == 0 {
            self.keys.remove(key);
        } else if let Some(Entries { merged: Some(value), .. }) = self.keys.get_mut(key) {
            nesting::hide(value, delta, kept - 1);
        }
    }

    fn claim(&self, delta: &mut Self::Delta) -> Claim<Self::Delta> {
        let is_updated = delta.updated.as_ref().is_some_and(|(_, dot, _)| self.dots.holds(dot));
        Claim::whole_if(is_updated || self.dots.held_in(&delta.removed).next().is_some())
    }

    fn read_foreign(json: RawJson<'_>) -> Foreign<Self::Delta> {
        let Some(((key, dot, delta), [])) = parse::<(_, NoRemovals)>(json) else { return Foreign::opaque() };
        let mut foreign = read_entry::<K, V>(key, delta);

        // A set or a map within the value keeps the update if it can, so that its own removals cover it too.
        let sealed = match foreign.sealed.take() {
            Some((key, delta)) => OrMapDelta::update(key, dot, delta),
            None => OrMapDelta::sealed(Sealed::boxed(parse(key), dot, json)),
        };
        foreign.sealed_as(Some(sealed))
    }

    fn overwritten(&self, delta: &Self::Delta) -> Vec<u64> {
        delta.updated().map_or_else(Vec::new, |(key, delta)| nesting::overwritten(self.get(key), delta))
    }

    fn fields() -> Vec<String> {
        nesting::fields::<V>()
    }
}

impl<K, V> Default for OrMap<K, V> {
    fn default() -> Self {
        Self { keys: BTreeMap::new(), dots: Dots::default() }
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for OrMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let removed: Vec<_> = self.dots.removed().collect();
        f.debug_struct("OrMap").field("keys", &self.keys).field("removed", &removed).finish()
    }
}

impl<K: Serialize, V: Serialize> Serialize for OrMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

/// Reads a [copy of the content](Merge#copies-of-the-content).
impl<'de, K: Ord + Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for OrMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let values = BTreeMap::<K, V>::deserialize(deserializer)?.into_iter();
        let keys = values.map(|(key, value)| (key, Entries { by_dot: BTreeMap::new(), merged: Some(value) }));
        Ok(Self { keys: keys.collect(), dots: Dots::default() })
    }
}

impl<K, D> OrMapDelta<K, D> {
    /// Returns the key that this delta updates, and the delta of its value.
    pub fn updated(&self) -> Option<(&K, &D)> {
        self.updated.as_ref().map(|(key, _, delta)| (key, delta))
    }

    /// Returns the keys that this delta has removed at this replica. They are known only in a delta that is
    /// passed to `on_change`. A removal within a value is an update, whose delta names what it removes.
    pub fn removed(&self) -> impl Iterator<Item = &K> {
        self.removed_keys.iter()
    }

    fn new(updated: Option<(K, Dot, D)>, removed: Vec<DotRange>) -> Self {
        Self { updated, removed, removed_keys: Vec::new(), is_clearing: false, sealed: None }
    }

    fn clearing(removed: Vec<DotRange>) -> Self {
        Self { is_clearing: true, ..Self::new(None, removed) }
    }

    fn sealed(sealed: Box<Sealed<K>>) -> Self {
        Self { sealed: Some(sealed), ..Self::new(None, Vec::new()) }
    }

    fn update(key: K, dot: Dot, delta: D) -> Self {
        Self::new(Some((key, dot, delta)), Vec::new())
    }
}

impl<K: Serialize, D: Serialize> Serialize for OrMapDelta<K, D> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Some(sealed) = &self.sealed {
            return sealed.delta.serialize(serializer);
        }
        (&self.updated, &self.removed).serialize(serializer)
    }
}

impl<'de, K: Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for OrMapDelta<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (updated, removed) = Deserialize::deserialize(deserializer)?;
        Ok(Self::new(updated, removed))
    }
}

impl<V> Entries<V> {
    fn value(&self) -> &V {
        self.merged.as_ref().or_else(|| self.by_dot.values().next()).expect("a key has an entry")
    }
}

impl<V: Merge> Entries<V> {
    fn insert(&mut self, dot: Dot, value: V) {
        let present =
            self.merged.take().or_else(|| Some(merge_into(V::default(), self.by_dot.values().next()?)));
        self.merged = present.map(|present| merge_into(present, &value));
        self.by_dot.insert(dot, value);
    }
}

/// Formats the entries without their merged value, which can be derived from them.
impl<V: fmt::Debug> fmt::Debug for Entries<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.by_dot.is_empty() { self.value().fmt(f) } else { self.by_dot.fmt(f) }
    }
}

fn merge_into<V: Merge>(mut merged: V, value: &V) -> V {
    for delta in value.deltas() {
        merged.merge(delta);
    }
    merged
}
