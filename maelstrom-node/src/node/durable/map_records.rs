//! Loads a [`DurableMap`] from its records, and turns its changes into records.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde::de::Error as _;

use super::{
    DurableMap,
    field::{Field, MapField, Storable, are_equal},
    index::Cache,
    tag::Tag,
};
use crate::{
    base::{
        error::{Error, Result},
        wire::Pairs,
    },
    storage::{FieldRecords, Json, Key},
};

/// The changes of a map that are not saved yet.
pub(super) struct Changes<K> {
    pub(super) tag: Tag,
    /// Each key as the map had it at its first touch. An equal key that replaces it may be written differently.
    touched: BTreeSet<K>,
    is_all_touched: bool,
    /// The storage keys of the entries whose map keys were serialized differently by another version of the key type.
    old_places: BTreeMap<K, Arc<str>>,
    /// The cache of the map's indexes. The box fits into the padding of the map.
    pub(super) indexes: Box<Cache<K>>,
}

impl<K> Changes<K> {
    pub(super) fn new(tag: Tag) -> Self {
        Self {
            tag,
            touched: BTreeSet::new(),
            is_all_touched: false,
            old_places: BTreeMap::new(),
            indexes: Box::new(Cache::new()),
        }
    }

    pub(super) fn touch(&mut self, key: &K)
    where
        K: Ord + Clone,
    {
        self.indexes.touch(key);
        if self.tag.touch() && !self.is_all_touched {
            self.touched.insert(key.clone());
        }
    }

    pub(super) fn touch_all(&mut self) {
        self.indexes.clear();
        self.is_all_touched = self.tag.touch();
    }

    /// Returns the keys that may have changed since the last save, or `None` if the whole map is marked as changed.
    pub(super) fn touched_keys(&self) -> Option<Vec<K>>
    where
        K: Clone,
    {
        (!self.is_all_touched).then(|| self.touched.iter().cloned().collect())
    }

    fn clear(&mut self) {
        self.touched.clear();
        self.is_all_touched = false;
        self.old_places.clear();
    }
}

impl<K: Key, V: Storable> DurableMap<K, V> {
    fn save_all(&mut self, records: &FieldRecords<'_>) -> Result<()> {
        let mut kept_old_places = BTreeMap::new();
        let mut places = Vec::with_capacity(self.entries.len());

        for (key, value) in &self.entries {
            let old_place = self.changes.old_places.get(key);
            let place = records.put_entry(key, value, old_place)?;

            if old_place == Some(&place) {
                kept_old_places.insert(key.clone(), Arc::clone(&place));
            }
            places.push(place);
        }

        records.remove_entries_except(places);
        self.changes.clear();
        self.changes.old_places = kept_old_places;
        Ok(())
    }

    /// Stores one touched entry. Returns whether the entry has moved away from its previous place.
    fn save_entry(&self, touched: &K, records: &FieldRecords<'_>) -> Result<bool> {
        let entry = self.entries.get_key_value(touched);
        let old_place = self.changes.old_places.get(touched);
        let place = entry.map(|(key, value)| records.put_entry(key, value, old_place)).transpose()?;

        let former_place = match (old_place, &place) {
            (Some(old_place), _) => Some(Arc::clone(old_place)),
            (None, Some(place)) if records.is_place_of(place, touched) => None,
            // A key that can have no place has no record either.
            (None, _) => records.place_of(touched).ok(),
        };

        let Some(left) = former_place.filter(|former| Some(former) != place.as_ref()) else {
            return Ok(false);
        };
        records.remove(&left);
        Ok(true)
    }

    fn unload(&mut self, key: &K) {
        self.changes.indexes.touch(key);
        self.entries.remove(key);
    }

    /// Inserts a loaded entry, and fails if its key is a duplicate. If the key type has lost a field, two
    /// stored keys may have become equal, and neither entry may hide the other.
    fn add_loaded(&mut self, key: K, value: V) -> Result<()> {
        self.changes.indexes.touch(&key);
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

    fn load(&mut self, value: &Json, records: &FieldRecords<'_>) -> Result<()> {
        let entries: Pairs<Vec<(K, V)>> = value.read()?;

        // The start replaces that value by its entries.
        records.refuse_unknown::<Pairs<BTreeMap<K, V>>>(value)?;

        self.begin_loading();
        entries.into_inner().into_iter().try_for_each(|(key, value)| self.add_loaded(key, value))
    }

    fn are_equal(&self, texts: [&str; 2]) -> Option<bool> {
        are_equal::<V>(texts)
    }

    fn set_owner(&mut self, field: &'static str, is_under_test: bool) {
        self.changes.indexes.field = Some(field);
        self.changes.indexes.is_under_test = is_under_test;
    }

    fn is_blank(&self) -> bool {
        self.entries.is_empty()
    }

    fn touch_all(&mut self) {
        self.changes.is_all_touched = true;
    }

    fn save(&mut self, records: &FieldRecords<'_>) -> Result<()> {
        if !self.changes.indexes.is_empty() {
            self.changes.indexes.prepare_save(self)?;
        }
        if self.changes.is_all_touched {
            return self.save_all(records);
        }

        while let Some(key) = self.changes.touched.first() {
            if self.save_entry(key, records)? {
                self.changes.old_places.remove(key);
            }
            self.changes.touched.pop_first();
        }
        Ok(())
    }

    fn revert(&mut self, saved: &[&str], records: &FieldRecords<'_>) -> Result<()> {
        if self.changes.is_all_touched {
            self.begin_loading();

            let stored = records.entries();
            return stored.iter().try_for_each(|(place, value)| self.load_entry(place, value, records));
        }

        // Two places may have equal keys, so all are removed before any is loaded.
        let mut places = Vec::new();
        for place in saved {
            self.unload(&records.key_at::<K>(place)?);
            places.push(Arc::from(*place));
        }
        while let Some(key) = self.changes.touched.pop_first() {
            self.unload(&key);
            places.extend(self.changes.old_places.remove(&key).or_else(|| records.place_of(&key).ok()));
        }

        places.sort_unstable();
        places.dedup();
        for place in &places {
            if let Some(value) = records.entry(place) {
                self.load_entry(place, &value, records)?;
            }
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
        self.changes.indexes.clear();
        self.changes.clear();
    }

    fn load_entry(&mut self, place: &Arc<str>, value: &Json, records: &FieldRecords<'_>) -> Result<()> {
        let key: K = records.key_at(place)?;

        if records.is_place_of(place, &key) {
            return self.add_loaded(key, records.decode(place, place, value, false)?);
        }

        // A key that can't be written may still be read or removed.
        let own_place = records.place_of(&key).unwrap_or_default();
        let has_unknown_key = records.note_own_place::<K>(place, &own_place);
        self.changes.old_places.insert(key.clone(), Arc::clone(place));
        self.add_loaded(key, records.decode(place, &own_place, value, has_unknown_key)?)
    }

    fn begin_index_slice(&mut self, entries: usize) {
        self.changes.indexes.begin_slice(entries);
    }

    fn end_index_slice(&mut self) -> bool {
        self.changes.indexes.end_slice()
    }
}
