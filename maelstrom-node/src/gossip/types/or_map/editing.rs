//! Turns edits of an [`OrMap`], or of a value in it, into deltas.

use std::{borrow::Borrow, time::Duration};

use serde::{Serialize, de::DeserializeOwned};

use super::{Entries, OrMap, OrMapDelta};
use crate::gossip::{
    Edit, Gossip, Merge, Replica,
    merge::edit::Place,
    types::{
        dots::{Dot, DotRange, Dots},
        nesting::{self, Claim, Effect},
        sealed::find_key,
    },
};

/// The target of an edit of the value under one key of an `OrMap`. `dot` identifies the entry of that key which the replica
/// updates.
struct InEntry<'e, M: Merge, K> {
    map: Edit<'e, M>,
    key: K,
    dot: Dot,
}

impl<'e, K, V> Edit<'e, OrMap<K, V>>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    /// Returns an editor of the value of a key. A missing key is created by the first change of its value.
    pub fn entry(self, key: K) -> Edit<'e, V> {
        let author = self.replica();
        let present = self.get().and_then(|map| map.keys.get(&key)?.entry_for(&author));
        let present = present.filter(|dot| self.understands(&dot.replica)).cloned();
        let dot = present.unwrap_or_else(|| Dots::next(self.get().map(|map| &map.dots), author.clone()));
        Edit::new(InEntry { map: self, key, dot })
    }

    /// Removes a key. Returns whether this replica had it; if not, nothing changes anywhere.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        let Some(key) = self.received_key(key) else { return false };

        let entries = self.get().and_then(|map| map.keys.get::<K>(&key));
        let live = entries.into_iter().flat_map(|entries| entries.by_dot.keys());
        let sealed = self.get().into_iter().flat_map(|map| map.dots.sealed.at(&key)).map(|(dot, _)| dot);
        let removed = DotRange::covering(live.chain(sealed).collect());

        self.apply(OrMapDelta { removed_keys: vec![key], ..OrMapDelta::new(None, removed) })
    }

    /// Removes the keys for which `keep` returns false.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &V) -> bool) {
        let present = self.get().into_iter().flat_map(OrMap::iter);
        let unwanted: Vec<_> =
            present.filter(|(key, value)| !keep(key, value)).map(|(key, _)| key.clone()).collect();

        for key in unwanted {
            self.remove(&key);
        }
    }

    /// Removes all keys that this replica has, also those that this version can't read.
    pub fn clear(&mut self) {
        self.retain(|_, _| false);

        let sealed = self.get().into_iter().flat_map(|map| map.dots.sealed.dots());
        self.apply(OrMapDelta::clearing(DotRange::covering(sealed.collect())));
    }

    /// Finds a key, even if this version can read nothing of its value.
    fn received_key<Q: Ord + ?Sized>(&self, wanted: &Q) -> Option<K>
    where
        K: Borrow<Q>,
    {
        let shown = self.get().and_then(|map| map.keys.get_key_value(wanted)).map(|(key, _)| key);
        let own =
            shown.or_else(|| self.get()?.dots.sealed.keys_from(None).find(|key| K::borrow(key) == wanted));

        own.cloned().or_else(|| find_key(&self.sealed_keys(OrMapDelta::clearing(Vec::new())), wanted))
    }
}

impl<K, V> Gossip<OrMap<K, V>>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    /// Returns an editor of the value of a key. A missing key is created by the first change of its value.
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

    /// Removes the keys for which `keep` returns false.
    #[track_caller]
    pub fn retain(&mut self, keep: impl FnMut(&K, &V) -> bool) {
        self.edit().retain(keep);
    }

    /// Removes all keys that this replica has, also those that this version can't read.
    #[track_caller]
    pub fn clear(&mut self) {
        self.edit().clear();
    }
}

impl<K, V> Place<V> for InEntry<'_, OrMap<K, V>, K>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    fn get(&self) -> Option<&V> {
        self.map.get()?.get(&self.key)
    }

    fn apply(&mut self, delta: V::Delta) -> bool {
        // The other entries may have keys that only look like this one.
        let stays_own =
            self.is_partial() && matches!(nesting::effect::<V>(&delta), Effect::Write(_) | Effect::Add(..));

        let filed = match self.map.get().and_then(|map| map.keys.get(&self.key)) {
            Some(entries) if entries.by_dot.keys().any(|dot| *dot != self.dot) && !stays_own => {
                entries.file(delta, &self.dot)
            }
            _ => vec![(self.dot.clone(), delta)],
        };

        let mut has_changed = false;
        for (dot, delta) in filed {
            has_changed |= self.map.apply(OrMapDelta::update(self.key.clone(), dot, delta));
        }
        has_changed
    }

    fn check_write(&self, write: V::Delta) {
        self.map.check_write(OrMapDelta::update(self.key.clone(), self.dot.clone(), write));
    }

    fn replica(&self) -> Replica {
        author_within(&self.dot, &self.map.replica())
    }

    fn is_partial(&self) -> bool {
        self.map.is_partial()
    }

    fn sealed_keys(&self, removal: V::Delta) -> Vec<String> {
        self.map.sealed_keys(OrMapDelta::update(self.key.clone(), self.dot.clone(), removal))
    }

    fn unix_time(&self) -> Duration {
        self.map.unix_time()
    }
}

impl<V: Merge> Entries<V> {
    /// Returns the entry that a replica updates.
    fn entry_for(&self, replica: &Replica) -> Option<&Dot> {
        let from_own = self.by_dot.range(Dot { replica: replica.clone(), number: 0 }..);
        let own = from_own.map(|(dot, _)| dot).next().filter(|dot| dot.replica == *replica);
        own.or_else(|| self.by_dot.keys().next())
    }

    /// Distributes a delta among the entries of a key. Returns the dot of each entry that receives something, with the delta for
    /// it. `own` is the entry that this replica updates.
    fn file(&self, mut delta: V::Delta, own: &Dot) -> Vec<(Dot, V::Delta)> {
        let own_claim =
            self.by_dot.get(own).map_or(Claim::None, |value| nesting::claim(value, &mut delta.clone()));
        let mut holders = if matches!(own_claim, Claim::None) { Vec::new() } else { vec![own] };
        let mut parts = Vec::new();

        for (dot, value) in self.by_dot.iter().filter(|(dot, _)| *dot != own) {
            match nesting::claim(value, &mut delta) {
                Claim::Whole => holders.push(dot),
                Claim::Once if holders.is_empty() => holders.push(dot),
                Claim::Part(part) => parts.push((dot.clone(), part)),
                Claim::Once | Claim::None => {}
            }
        }

        // A removal from other entries creates none.
        if holders.is_empty() && (parts.is_empty() || self.by_dot.contains_key(own)) {
            holders.push(own);
        }
        holders.into_iter().map(|dot| (dot.clone(), delta.clone())).chain(parts).collect()
    }
}

/// Returns the replica identity under which `replica` changes this entry.
///
/// A replica forgets a removed entry, as it would in a restart, while other replicas may still have that entry. So it uses a new
/// identity in each entry. Otherwise its counter sums and its dots in different entries would be mistaken for each other.
fn author_within(entry: &Dot, replica: &Replica) -> Replica {
    let creator = entry.replica.node().bytes().map(u64::from);
    let words = [replica.incarnation(), entry.replica.incarnation(), entry.number].into_iter().chain(creator);

    // An odd multiplier and a shift lose no bit, and spread each of them.
    let incarnation = words.fold(1, |hash: u64, word| {
        let product = (hash ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        product ^ (product >> 29)
    });
    Replica::new(replica.node(), incarnation)
}
