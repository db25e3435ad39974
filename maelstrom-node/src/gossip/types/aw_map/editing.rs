//! Turns edits of an [`AwMap`], or of a value in it, into deltas.

use std::{borrow::Borrow, collections::BTreeMap, time::Duration};

use serde::{Serialize, de::DeserializeOwned};

use super::{
    AwMap,
    delta::{Additions, AwMapDelta, Outline, Update},
};
use crate::gossip::{
    Edit, Gossip, Merge, Replica,
    merge::edit::Place,
    types::{
        dots::{Dot, DotRange, Dots},
        nesting::{self, Effect, Path, path_step, supersedes},
        sealed::find_key,
    },
};

/// The target of an edit of the value under one key of an `AwMap`.
struct AtKey<'e, M: Merge, K> {
    map: Edit<'e, M>,
    key: K,
}

impl<'e, K, V> Edit<'e, AwMap<K, V>>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    /// Returns an editor of the value of a key. A missing key is created by the first change of its value.
    pub fn entry(self, key: K) -> Edit<'e, V> {
        Edit::new(AtKey { map: self, key })
    }

    /// Removes a key. Returns whether this replica had it; if not, nothing changes anywhere.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        let shown = self.get().and_then(|map| map.values.get_key_value(key)).map(|(key, _)| key.clone());
        let received = shown.or_else(|| find_key(&self.sealed_keys_at(&Path::new()), key));

        received.is_some_and(|key| self.remove_at(vec![path_step(&key)]))
    }

    /// Removes the keys for which `keep` returns false.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &V) -> bool) {
        let present = self.get().into_iter().flat_map(AwMap::iter);
        let unwanted: Vec<_> =
            present.filter(|(key, value)| !keep(key, value)).map(|(key, _)| key.clone()).collect();

        for key in unwanted {
            self.remove(&key);
        }
    }

    /// Removes all keys that this replica has, also those that this version can't read.
    pub fn clear(&mut self) {
        self.retain(|_, _| false);
        self.remove_at(Path::new());
    }

    fn remove_at(&mut self, path: Path) -> bool {
        let author = self.replica();
        let mut deltas = Vec::new();
        let mut removed = Vec::new();

        for (dot, additions) in self.received_at(&path) {
            match additions {
                // The replica that owns this dot may have added more in the meantime, so only the additions
                // seen here are undone.
                Some(additions) if dot.replica != author => deltas.push(AwMapDelta::undoing(dot, additions)),
                _ => removed.push(dot),
            }
        }
        deltas.push(AwMapDelta::removing(path.clone(), DotRange::covering(removed)));

        let mut has_changed = false;
        for delta in deltas {
            has_changed |= self.apply(delta);
        }
        has_changed
    }

    /// Returns the dots of the updates at or below a path, including updates that this version can't read. The dot of a counter
    /// is paired with its additions.
    fn received_at<'s>(&'s self, path: &'s Path) -> BTreeMap<&'s Dot, Option<Additions>> {
        let mut received = BTreeMap::new();
        let Some(map) = self.get() else { return received };

        let readable = map.updates_at(path).map(|update| (&update.dot, update.tally));
        let sealed = map.sealed_paths(path).flat_map(|path| map.dots.sealed.at(path));
        let sealed = sealed.filter_map(|(dot, delta)| Some((dot, Outline::read(delta.json())?.tally)));

        for (dot, tally) in readable.chain(sealed) {
            let additions = received.entry(dot).or_default();
            *additions = tally.map(|tally| tally.added).max(*additions);
        }
        received
    }

    /// Returns the keys with sealed updates of the map at a path. The outermost `AwMap` has them all.
    fn sealed_keys_at(&self, path: &Path) -> Vec<String> {
        let mut keys = self.sealed_keys(AwMapDelta::removing(path.clone(), Vec::new()));

        let own = self.get().into_iter().flat_map(|map| map.sealed_paths(path));
        keys.extend(own.filter_map(|sealed| sealed.get(path.len())).cloned());
        keys
    }

    /// Writes `delta` to the leaf at `path`, and removes the earlier writes that it supersedes. Returns whether the value has
    /// changed.
    fn write_at(&mut self, path: &Path, key: K, delta: V::Delta) -> bool {
        // Other replicas have dropped a stand-in, so no write may lose against it.
        let counts = |dot: &Dot| self.understands(&dot.replica) && !self.is_removed(dot);
        let understood = || self.updates_at(path).filter(|update| counts(&update.dot));
        let superseded = understood().filter(|update| supersedes::<V>(&delta, update.delta.clone()));
        let superseded: Vec<_> = superseded.map(|update| update.dot.clone()).collect();

        // A repeated write gets a new dot, to survive a removal. Writes that have lost already would pile up.
        let is_new = Self::adds_to(self.updates_at(path), &delta);
        if !is_new && superseded.is_empty() && !Self::adds_to(understood(), &delta) {
            return false;
        }

        let update = Update::new(key, self.next_dot(), delta, None);
        self.publish(update, superseded) && is_new
    }

    /// Returns whether `delta` would change the leaf value that results from merging `updates`.
    fn adds_to<'u>(updates: impl Iterator<Item = &'u Update<K, V::Delta>>, delta: &V::Delta) -> bool {
        let mut leaf = V::default();
        for update in updates {
            nesting::show(&mut leaf, update.delta.clone(), 0);
        }
        nesting::show(&mut leaf, delta.clone(), 0)
    }

    fn add_at(&mut self, path: &Path, key: K, delta: V::Delta, amount: i128) -> bool {
        let author = self.replica();
        let own = self.updates_at(path).find(|update| update.dot.replica == author);

        let dot = own.map_or_else(|| self.next_dot(), |update| update.dot.clone());
        let tally = own.and_then(|update| update.tally).unwrap_or_default().plus(amount);
        self.publish(Update::new(key, dot, delta, Some(tally)), Vec::new())
    }

    /// Applies an update, and then removes the `superseded` dots and this replica's spent dots, under which it adds nothing more.
    /// Returns whether the update has changed the state.
    fn publish(&mut self, update: Update<K, V::Delta>, superseded: Vec<Dot>) -> bool {
        let author = &update.dot.replica;
        let first = (Dot { replica: author.clone(), number: 0 }, Path::new());
        let from_first = self.get().into_iter().flat_map(|map| map.spent.range(&first..));
        let spent = from_first.map(|((dot, _), _)| dot).take_while(|dot| dot.replica == *author);

        let removed = DotRange::covering(spent.chain(&superseded).collect());
        let has_changed = self.apply(AwMapDelta::new(Some(update), Vec::new()));

        // Apart, as in `deltas`, so that another version finds the text of the update again. Both travel in one group.
        if !removed.is_empty() {
            self.apply(AwMapDelta::new(None, removed));
        }
        has_changed
    }

    fn updates_at<'s>(&'s self, path: &'s Path) -> impl Iterator<Item = &'s Update<K, V::Delta>> {
        self.get().into_iter().flat_map(|map| map.updates_at(path))
    }

    fn is_removed(&self, dot: &Dot) -> bool {
        self.get().is_some_and(|map| map.dots.is_removed(dot))
    }

    fn next_dot(&self) -> Dot {
        Dots::next(self.get().map(|map| &map.dots), self.replica())
    }
}

impl<K, V> Gossip<AwMap<K, V>>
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

impl<K, V> Place<V> for AtKey<'_, AwMap<K, V>, K>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    fn get(&self) -> Option<&V> {
        self.map.get()?.get(&self.key)
    }

    fn apply(&mut self, delta: V::Delta) -> bool {
        match nesting::effect::<V>(&delta).under(&self.key) {
            Effect::None => false,
            Effect::Write(path) => self.map.write_at(&path, self.key.clone(), delta),
            Effect::Add(path, amount) => self.map.add_at(&path, self.key.clone(), delta, amount),
            Effect::Remove(path) => self.map.remove_at(path),
        }
    }

    fn check_write(&self, write: V::Delta) {
        let update = Update::new(self.key.clone(), self.map.next_dot(), write, None);
        self.map.check_write(AwMapDelta::new(Some(update), Vec::new()));
    }

    fn replica(&self) -> Replica {
        self.map.replica()
    }

    fn is_partial(&self) -> bool {
        self.map.is_partial()
    }

    fn sealed_keys(&self, removal: V::Delta) -> Vec<String> {
        match nesting::effect::<V>(&removal).under(&self.key) {
            Effect::Remove(path) => self.map.sealed_keys_at(&path),
            _ => Vec::new(),
        }
    }

    fn unix_time(&self) -> Duration {
        self.map.unix_time()
    }
}
