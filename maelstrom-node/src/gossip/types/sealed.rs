//! [`Sealed`], an update written by another version, which a set or a map keeps verbatim until its dot is
//! removed.

use std::{
    borrow::Borrow,
    collections::{BTreeMap, BTreeSet},
};

use maelstrom::driver_api::RawJson;
use serde::{Serialize, Serializer, de::DeserializeOwned};

use super::dots::{Dot, DotRange};

/// An empty list of removed ranges. Only a delta without removals can be sealed, because its removals would be lost together with
/// its dot.
pub(super) type NoRemovals = [DotRange; 0];

#[derive(Debug, Clone)]
pub(super) struct Sealed<K> {
    /// The update's key, or `None` if this version can't read it.
    pub(super) key: Option<K>,
    pub(super) dot: Dot,
    pub(super) delta: Verbatim,
}

/// The JSON of a whole delta of the set or map. It serializes unchanged.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Verbatim(Box<str>);

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct SealedUpdates<K> {
    by_key: BTreeMap<Option<K>, BTreeSet<(Dot, Verbatim)>>,
    by_dot: BTreeSet<(Dot, Option<K>)>,
}

impl<K> Sealed<K> {
    /// Creates a sealed update. It is boxed, since few deltas have one.
    pub(super) fn boxed(key: Option<K>, dot: Dot, json: RawJson<'_>) -> Box<Self> {
        Box::new(Self { key, dot, delta: Verbatim::new(json) })
    }
}

impl Verbatim {
    pub(super) fn new(json: RawJson<'_>) -> Self {
        Self(json.get().into())
    }

    pub(super) fn json(&self) -> RawJson<'_> {
        RawJson::parse(&self.0).expect("it was JSON")
    }
}

impl Serialize for Verbatim {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.json().serialize(serializer)
    }
}

impl<K: Ord + Clone> SealedUpdates<K> {
    pub(super) fn all(&self) -> impl Iterator<Item = Box<Sealed<K>>> {
        self.by_key.iter().flat_map(|(key, updates)| {
            updates.iter().cloned().map(|(dot, delta)| Box::new(Sealed { key: key.clone(), dot, delta }))
        })
    }

    pub(super) fn dots(&self) -> impl Iterator<Item = &Dot> {
        self.by_dot.iter().map(|(dot, _)| dot)
    }

    /// Returns the keys that can be read, ascending from `first`.
    pub(super) fn keys_from(&self, first: Option<K>) -> impl Iterator<Item = &K> {
        self.by_key.range(first..).filter_map(|(key, _)| key.as_ref())
    }

    pub(super) fn at(&self, key: &K) -> impl Iterator<Item = &(Dot, Verbatim)> + use<'_, K> {
        self.by_key.get(&Some(key.clone())).into_iter().flatten()
    }

    /// Returns the dots within a range, with their keys.
    pub(super) fn within(&self, range: &DotRange) -> impl Iterator<Item = &(Dot, Option<K>)> {
        self.by_dot.range((range.first().clone(), None)..).take_while(|(dot, _)| range.contains(dot))
    }

    /// Adds a sealed update. Returns whether it is new.
    pub(super) fn insert(&mut self, Sealed { key, dot, delta }: Sealed<K>) -> bool {
        self.by_dot.insert((dot.clone(), key.clone()));
        self.by_key.entry(key).or_default().insert((dot, delta))
    }

    pub(super) fn remove(&mut self, range: &DotRange) {
        let ended: Vec<_> = self.within(range).cloned().collect();

        for entry in ended {
            self.by_dot.remove(&entry);
            self.remove_updates(entry);
        }
    }

    fn remove_updates(&mut self, (dot, key): (Dot, Option<K>)) {
        let updates = self.by_key.get_mut(&key).expect("both indices have each update");
        let first = (dot.clone(), Verbatim(Box::default()));

        while let Some(update) = updates.range(&first..).next().filter(|(other, _)| *other == dot).cloned() {
            updates.remove(&update);
        }
        if updates.is_empty() {
            self.by_key.remove(&key);
        }
    }
}

impl<K> Default for SealedUpdates<K> {
    fn default() -> Self {
        Self { by_key: BTreeMap::new(), by_dot: BTreeSet::new() }
    }
}

/// Finds a key among keys that are given as JSON. The wanted key is only borrowed, so it has no JSON to search for.
pub(super) fn find_key<K: DeserializeOwned + Borrow<Q>, Q: Ord + ?Sized>(
    keys: &[String],
    wanted: &Q,
) -> Option<K> {
    keys.iter().filter_map(|key| serde_json::from_str::<K>(key).ok()).find(|key| key.borrow() == wanted)
}
