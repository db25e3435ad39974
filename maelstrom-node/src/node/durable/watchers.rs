//! Tracks which waiting tasks watch which entry of a durable map.
//!
//! They belong to the field's slot, since its value may be replaced. Keys are compared as values, since equal ones may be written
//! differently.

use std::{
    any::Any,
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use super::{DurableMap, Registry, registry::part_and_key};
use crate::{
    shared_state::{
        Runtime,
        waiters::{Waiters, WatchedEntry},
    },
    storage::{FieldRecords, Key},
};

/// The [`Watchers`] of a map with any type of keys.
pub(super) trait AnyWatchers: Any {
    fn note_written(&self, place: &str, records: &FieldRecords<'_>, waiters: &Waiters);
}

struct Watchers<K>(RefCell<BTreeMap<K, BTreeSet<u64>>>);

struct Entry<K> {
    watchers: Rc<Watchers<K>>,
    key: K,
}

impl Registry {
    /// Returns a handle with which a waiting handler can watch the entry `key` of a durable map for writes. Returns `None` if the
    /// map was in no field at the last save.
    pub(crate) fn watched_entry<K: Key, V>(
        &self,
        map: &DurableMap<K, V>,
        key: K,
    ) -> Option<Box<dyn WatchedEntry>> {
        let groups = self.groups.borrow();
        let slot =
            groups.iter().flat_map(|group| &group.slots).find(|slot| map.changes.tag.is(&slot.value))?;

        let watchers = slot.watchers.get_or_init(|| Rc::new(Watchers::<K>(RefCell::default())));
        let watchers = (Rc::clone(watchers) as Rc<dyn Any>).downcast().expect("a field has one type of keys");
        Some(Box::new(Entry { watchers, key }))
    }

    /// Marks the waiters for re-evaluation whose entries were written since the last call.
    #[inline]
    pub(crate) fn note_written_entries(&self, runtime: &Runtime) {
        let first = self.first_unwatched.replace(runtime.store.next_record());

        if runtime.waiters.watch_entries() {
            self.note_records(runtime, first);
        }
    }

    // Out of line, so that the check before it is inlined into each step.
    #[inline(never)]
    fn note_records(&self, runtime: &Runtime, first: u64) {
        let groups = self.groups.borrow();

        for (part, place) in runtime.store.records_from(first).iter().filter_map(part_and_key) {
            if let Some(slot) = groups.iter().find_map(|group| group.slot_of(part, place))
                && let Some(watchers) = slot.watchers.get()
            {
                watchers.note_written(
                    place,
                    &slot.home.records(runtime.storage().part(part)),
                    &runtime.waiters,
                );
            }
        }
    }
}

impl<K: Key> AnyWatchers for Watchers<K> {
    fn note_written(&self, place: &str, records: &FieldRecords<'_>, waiters: &Waiters) {
        if let Ok(key) = records.key_at::<K>(place)
            && let Some(ids) = self.0.borrow().get(&key)
        {
            waiters.note_written(ids);
        }
    }
}

impl<K: Key> WatchedEntry for Entry<K> {
    fn add(&self, id: u64) {
        self.watchers.0.borrow_mut().entry(self.key.clone()).or_default().insert(id);
    }

    fn remove(&self, id: u64) {
        let mut by_key = self.watchers.0.borrow_mut();
        let Some(ids) = by_key.get_mut(&self.key) else { return };

        ids.remove(&id);
        if ids.is_empty() {
            by_key.remove(&self.key);
        }
    }
}
