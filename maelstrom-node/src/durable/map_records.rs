//! How a [`DurableMap`] is loaded, and how its changes become records.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    sync::Arc,
};

use serde::de::Error as _;

use super::{
    DurableMap,
    field::{Field, MapField, Storable},
    tag::Tag,
};
use crate::{
    error::{Error, Result},
    storage::{FieldRecords, Json, Key},
    wire::Pairs,
};

/// How a map may differ from its records.
pub(super) struct Changes<K> {
    tag: Tag,
    /// Each key as the map had it at its first touch. An equal key that replaces it may be written differently.
    touched: BTreeSet<K>,
    is_all_touched: bool,
    /// The places of the keys that another version of their type has written differently.
    old_places: BTreeMap<K, Arc<str>>,
}

impl<K> Changes<K> {
    pub(super) fn new(tag: Tag) -> Self {
        Self { tag, touched: BTreeSet::new(), is_all_touched: false, old_places: BTreeMap::new() }
    }

    pub(super) fn touch(&mut self, key: &K)
    where
        K: Ord + Clone,
    {
        if self.tag.touch() && !self.is_all_touched {
            self.touched.insert(key.clone());
        }
    }

    pub(super) fn touch_all(&mut self) {
        self.is_all_touched = self.tag.touch();
    }

    /// Stores an entry, and returns its place. If that is still its old place, it is remembered.
    fn put(
        &mut self,
        key: &K,
        value: &impl Storable,
        old_place: Option<&Arc<str>>,
        records: &FieldRecords<'_>,
    ) -> Result<Arc<str>>
    where
        K: Key,
    {
        let place = records.put_entry(key, value, old_place)?;

        if old_place == Some(&place) {
            self.old_places.insert(key.clone(), Arc::clone(&place));
        }
        Ok(place)
    }

    fn clear(&mut self) {
        self.touched.clear();
        self.is_all_touched = false;
        self.old_places.clear();
    }
}

impl<K: Key, V: Storable> DurableMap<K, V> {
    fn save_all(&mut self, records: &FieldRecords<'_>) -> Result<()> {
        let old_places = mem::take(&mut self.changes.old_places);
        self.changes.clear();

        let mut places = Vec::with_capacity(self.entries.len());
        for (key, value) in &self.entries {
            places.push(self.changes.put(key, value, old_places.get(key), records)?);
        }

        records.remove_entries_except(places);
        Ok(())
    }

    fn save_entry(&mut self, touched: &K, records: &FieldRecords<'_>) -> Result<()> {
        let entry = self.entries.get_key_value(touched);
        let old_place = self.changes.old_places.remove(touched);
        let place = entry
            .map(|(key, value)| self.changes.put(key, value, old_place.as_ref(), records))
            .transpose()?;

        let former_place = match (old_place, &place) {
            (Some(old_place), _) => Some(old_place),
            (None, Some(place)) if records.is_place_of(place, touched) => None,
            // A key that can have no place has no record either.
            (None, _) => records.place_of(touched).ok(),
        };

        if let Some(former_place) = former_place.filter(|former| Some(former) != place.as_ref()) {
            records.remove(&former_place);
        }
        Ok(())
    }

    /// If the type has lost a field, two keys may have become one. Neither entry may hide the other.
    fn add_loaded(&mut self, key: K, value: V) -> Result<()> {
        if self.entries.insert(key, value).is_some() {
            return Err(Error::from(serde_json::Error::custom("two stored keys are read as the same key")));
        }
        Ok(())
    }
}

impl<K: Key, V: Storable> Field for DurableMap<K, V> {
    fn tag(&mut self) -> &mut Tag {
        &mut self.changes.tag
    }

    fn load(&mut self, value: &Json, _: &FieldRecords<'_>) -> Result<()> {
        let entries: Pairs<Vec<(K, V)>> = value.read()?;

        self.begin_loading();
        entries.into_inner().into_iter().try_for_each(|(key, value)| self.add_loaded(key, value))
    }

    fn is_blank(&self) -> bool {
        self.entries.is_empty()
    }

    fn touch_all(&mut self) {
        self.changes.is_all_touched = true;
    }

    fn save(&mut self, records: &FieldRecords<'_>) -> Result<()> {
        if self.changes.is_all_touched {
            return self.save_all(records);
        }

        while let Some(key) = self.changes.touched.pop_first() {
            self.save_entry(&key, records)?;
        }
        Ok(())
    }

    fn as_map(&mut self) -> Option<&mut dyn MapField> {
        Some(self)
    }
}

impl<K: Key, V: Storable> MapField for DurableMap<K, V> {
    fn begin_loading(&mut self) {
        self.entries.clear();
        self.changes.clear();
    }

    fn load_entry(&mut self, place: &Arc<str>, value: &Json, records: &FieldRecords<'_>) -> Result<()> {
        let key: K = records.key_at(place)?;

        if records.is_place_of(place, &key) {
            return self.add_loaded(key, records.decode(place, place, value)?);
        }

        // A key that can't be written may still be read or removed.
        let own_place = records.place_of(&key).unwrap_or_default();
        self.changes.old_places.insert(key.clone(), Arc::clone(place));
        self.add_loaded(key, records.decode(place, &own_place, value)?)
    }
}
