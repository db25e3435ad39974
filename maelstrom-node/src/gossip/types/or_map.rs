//! [`OrMap`], a map of mergeable values with removal.

use std::{
    borrow::Borrow,
    collections::{BTreeMap, BTreeSet},
    fmt,
    time::Duration,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};

use super::{
    super::{Edit, Gossip, Merge, Replica, edit::Place},
    dots::{Dot, DotRange, Dots},
};

/// A map of mergeable values with removal: an observed-remove map. It serializes as a map of its keys and values.
///
/// - An update of a key that its replica does not have *creates* an entry, which starts empty.
/// - A removal ends the entries that its replica has seen, with all their updates. So **a removal wins over a concurrent update of the
///   same entry, and a creation wins over a concurrent removal.**
/// - If replicas create a key concurrently, it has several entries, and its value is their merge. A replica updates the one that it has
///   created, or else the first in the order of their creators.
///
/// A counter in it is thus the sum of all that was added to the entries that remain. Removed keys and values are not kept. What remains
/// of them is ranges of numbers: about one for each replica and each present entry. `==` compares these too.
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
}

/// The entries of one key, by the dots that have created them.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Entries<V> {
    by_dot: BTreeMap<Dot, V>,
    /// Their merge, if there are several.
    merged: Option<V>,
}

/// The value of a key, for a replica that updates one of its entries.
struct InEntry<'e, V: Merge> {
    value: Edit<'e, V>,
    replica: Replica,
    author: Replica,
}

impl<K, V> OrMap<K, V> {
    /// Returns the value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Ord + Borrow<Q>,
    {
        self.keys.get(key).map(Entries::value)
    }

    /// Returns whether it has a key.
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

    /// Returns the number of keys.
    pub fn len(&self) -> usize {
        self.keys.len()
    }

    /// Returns whether it has no keys.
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

    fn merge(&mut self, delta: Self::Delta) -> bool {
        let has_removed = self.merge_removal(delta.removed);
        let has_updated = delta.updated.is_some_and(|(key, dot, delta)| self.merge_update(key, dot, delta));
        has_removed || has_updated
    }

    fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
        let removals = self.dots.removed().map(|range| OrMapDelta { updated: None, removed: vec![range] });
        let updates = self.keys.iter().flat_map(|(key, entries)| {
            entries.by_dot.deltas().map(move |(dot, delta)| OrMapDelta::update(key.clone(), dot, delta))
        });

        // In this order, a key that was created again never has its old and its new value at once.
        removals.chain(updates)
    }

    fn annotate(&self, delta: &mut Self::Delta) {
        if let Some((key, _, delta)) = &mut delta.updated
            && let Some(value) = self.get(key)
        {
            value.annotate(delta);
        }
    }
}

impl<'e, K, V> Edit<'e, OrMap<K, V>>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    /// Narrows it to the value of a key. A missing key is created by the first change of its value.
    pub fn entry(self, key: K) -> Edit<'e, V> {
        let author = self.author();
        let present = self.get().and_then(|map| map.keys.get(&key)?.entry_for(&author)).cloned();
        let dot = present.unwrap_or_else(|| Dots::next(self.get().map(|map| &map.dots), author.clone()));
        let replica = author_within(&dot, &self.replica());
        let author = author_within(&dot, &author);

        let wanted = key.clone();
        let wrap = move |delta| OrMapDelta::update(key.clone(), dot.clone(), delta);
        Edit::new(InEntry { value: self.within(move |map| map.get(&wanted), wrap), replica, author })
    }

    /// Removes a key. Returns whether this replica had it; if not, nothing changes anywhere.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        let entries = self.get().and_then(|map| map.keys.get(key));
        let removed = entries.iter().flat_map(|entries| entries.by_dot.keys()).map(DotRange::of).collect();
        self.apply(OrMapDelta { updated: None, removed })
    }
}

impl<K, V> Gossip<OrMap<K, V>>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    /// Returns the right to change the value of a key. A missing key is created by the first change of its value.
    #[track_caller]
    pub fn entry(&mut self, key: K) -> Edit<'_, V> {
        self.edit().entry(key)
    }

    /// Removes a key. Returns whether this replica had it; if not, nothing changes anywhere.
    #[track_caller]
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.edit().remove(key)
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

impl<K, D> OrMapDelta<K, D> {
    /// Returns the key that it updates, and the delta of its value. A removal does not name its key.
    pub fn updated(&self) -> Option<(&K, &D)> {
        self.updated.as_ref().map(|(key, _, delta)| (key, delta))
    }

    fn update(key: K, dot: Dot, delta: D) -> Self {
        Self { updated: Some((key, dot, delta)), removed: Vec::new() }
    }
}

impl<K: Serialize, D: Serialize> Serialize for OrMapDelta<K, D> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (&self.updated, &self.removed).serialize(serializer)
    }
}

impl<'de, K: Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for OrMapDelta<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (updated, removed) = Deserialize::deserialize(deserializer)?;
        Ok(Self { updated, removed })
    }
}

impl<V> Entries<V> {
    fn value(&self) -> &V {
        self.merged.as_ref().or_else(|| self.by_dot.values().next()).expect("a key has an entry")
    }

    /// Returns the entry that a replica updates.
    fn entry_for(&self, replica: &Replica) -> Option<&Dot> {
        let from_own = self.by_dot.range(Dot { replica: replica.clone(), number: 0 }..);
        let own = from_own.map(|(dot, _)| dot).next().filter(|dot| dot.replica == *replica);
        own.or_else(|| self.by_dot.keys().next())
    }
}

impl<V: Merge> Entries<V> {
    fn insert(&mut self, dot: Dot, value: V) {
        if let Some(first) = self.by_dot.values().next() {
            let merged = self.merged.take().unwrap_or_else(|| merge_into(V::default(), first));
            self.merged = Some(merge_into(merged, &value));
        }
        self.by_dot.insert(dot, value);
    }
}

/// Leaves out the merge, which follows from the entries.
impl<V: fmt::Debug> fmt::Debug for Entries<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.by_dot.fmt(f)
    }
}

impl<V: Merge> Place<V> for InEntry<'_, V> {
    fn get(&self) -> Option<&V> {
        self.value.get()
    }

    fn apply(&mut self, delta: V::Delta) -> bool {
        self.value.apply(delta)
    }

    fn replica(&self) -> Replica {
        self.replica.clone()
    }

    fn author(&self) -> Replica {
        self.author.clone()
    }

    fn unix_time(&self) -> Duration {
        self.value.unix_time()
    }
}

fn merge_into<V: Merge>(mut merged: V, value: &V) -> V {
    for delta in value.deltas() {
        merged.merge(delta);
    }
    merged
}

/// Returns the name under which a replica changes an entry.
///
/// It forgets a removed entry as it does in a restart, while others may still have it. So it is a new replica in each entry, or its
/// shares of counters and its dots there would be taken for each other.
fn author_within(entry: &Dot, replica: &Replica) -> Replica {
    let creator = entry.replica.node().bytes().map(u64::from);
    let words = [replica.life(), entry.replica.life(), entry.number].into_iter().chain(creator);

    // An odd multiplier and a shift lose no bit, and spread each of them.
    let life = words.fold(1, |hash: u64, word| {
        let product = (hash ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        product ^ (product >> 29)
    });
    Replica::new(replica.node(), life)
}
