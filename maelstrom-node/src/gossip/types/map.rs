//! `BTreeMap` as a grow-only map of CRDTs.

use std::collections::{BTreeMap, btree_map::Entry};

use maelstrom::driver_api::RawJson;
use serde::{Serialize, de::DeserializeOwned};

use super::{
    foreign::{Foreign, parse, read_entry},
    nesting::{self, Claim, Effect, Nested, Nesting, hide_in},
};
use crate::gossip::{Edit, Gossip, Merge};

/// A grow-only map, whose values are merged key by key. A delta is a key and a delta of its value. A key
/// appears with the first change of its value.
impl<K, V> Merge for BTreeMap<K, V>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    type Delta = (K, V::Delta);

    const NESTING: Nesting<Self> = nesting::of();

    fn merge(&mut self, (key, delta): Self::Delta) -> bool {
        match self.entry(key) {
            Entry::Occupied(entry) => entry.into_mut().merge(delta),
            Entry::Vacant(entry) => {
                let mut value = V::default();
                let has_changed = value.merge(delta);

                // An empty value has no deltas, so no other replica would learn of its key.
                if has_changed {
                    entry.insert(value);
                }
                has_changed
            }
        }
    }

    fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
        self.iter().flat_map(|(key, value)| value.deltas().map(move |delta| (key.clone(), delta)))
    }

    fn annotate(&self, (key, delta): &mut Self::Delta) {
        if let Some(value) = self.get(key) {
            value.annotate(delta);
        }
    }
}

impl<K, V> Nested for BTreeMap<K, V>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    type Delta = <Self as Merge>::Delta;

    fn effect((key, delta): &Self::Delta) -> Effect {
        nesting::effect::<V>(delta).under(key)
    }

    fn show(&mut self, (key, delta): Self::Delta, amount: i128) -> bool {
        nesting::show(self.entry(key).or_default(), delta, amount)
    }

    fn hide(&mut self, (key, delta): &Self::Delta, kept: usize) {
        hide_in(self, key, delta, kept);
    }

    fn claim(&self, (key, delta): &mut Self::Delta) -> Claim<Self::Delta> {
        self.get(key)
            .map_or(Claim::None, |value| nesting::claim(value, delta))
            .map(|part| (key.clone(), part))
    }

    fn read_foreign(json: RawJson<'_>) -> Foreign<Self::Delta> {
        parse(json).map_or_else(Foreign::opaque, |(key, delta)| read_entry::<K, V>(key, delta))
    }

    fn overwritten(&self, (key, delta): &Self::Delta) -> Vec<u64> {
        nesting::overwritten(self.get(key), delta)
    }

    fn fields() -> Vec<String> {
        nesting::fields::<V>()
    }
}

impl<'e, K, V> Edit<'e, BTreeMap<K, V>>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    /// Returns an editor of the value of a key, which starts empty.
    pub fn entry(self, key: K) -> Edit<'e, V> {
        let wanted = key.clone();
        self.within(move |map| map.get(&wanted), move |delta| (key.clone(), delta))
    }
}

impl<K, V> Gossip<BTreeMap<K, V>>
where
    K: Ord + Clone + Serialize + DeserializeOwned + 'static,
    V: Merge,
{
    /// Returns an editor of the value of a key, which starts empty.
    #[track_caller]
    pub fn entry(&mut self, key: K) -> Edit<'_, V> {
        self.edit().entry(key)
    }
}
