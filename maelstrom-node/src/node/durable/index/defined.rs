//! An index together with the function that defines it.

use std::{
    any::{Any, type_name},
    cell::Cell,
    marker::PhantomData,
    ops::Bound,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
};

use super::{SecondaryIndex, cache::AnyIndex};
use crate::{
    base::{
        error::{Error, Result},
        limits::shortened,
    },
    node::durable::DurableMap,
    shared_state::log::panic_text,
    storage::Key,
};

/// The number of entries that one purity check examines. Checking all would make a test's time quadratic.
const CHECKED_ENTRIES: usize = 4;

pub(super) struct Defined<F, T, K, V> {
    function: F,
    pub(super) index: SecondaryIndex<T, K>,
    /// The lower bound of the keys that the initial build of the index has not reached yet. `None` once the build is complete.
    unbuilt: Option<Bound<K>>,
    /// The key after which the next check for purity goes on.
    last_checked: Cell<Option<K>>,
    values: PhantomData<V>,
}

impl<F, R, T, K, V> Defined<F, T, K, V>
where
    F: Fn(&K, &V) -> R,
    R: IntoIterator<Item = T>,
    T: Ord + Clone,
    K: Key,
{
    pub(super) fn build(function: F, map: &DurableMap<K, V>) -> Self {
        let mut defined = Self {
            function,
            index: SecondaryIndex::new(),
            unbuilt: Some(Bound::Unbounded),
            last_checked: Cell::new(None),
            values: PhantomData,
        };

        defined.continue_build(map);
        defined
    }

    fn continue_build(&mut self, map: &DurableMap<K, V>) {
        let Some(start) = self.unbuilt.clone() else { return };
        let mut entries = map.range((start, Bound::Unbounded));

        for (key, value) in entries.by_ref().take(map.changes.indexes.slice_entries) {
            // The entry may have been touched since the last slice.
            self.index.remove(key);
            self.index.add(key, self.terms(map, key, value));
        }
        self.unbuilt = entries.next().map(|(key, _)| Bound::Included(key.clone()));
    }

    /// Returns the terms of an entry, sorted, since the function may return a `HashSet`.
    fn terms(&self, map: &DurableMap<K, V>, key: &K, value: &V) -> Box<[T]> {
        let outcome = catch_unwind(AssertUnwindSafe(|| Box::from_iter((self.function)(key, value))));

        let mut terms = outcome.unwrap_or_else(|panic| {
            let field = map.changes.indexes.field.map_or_default(|field| format!(" of `{field}`"));
            let text = format!(
                "the index `{}`{field} panics at the key {}: {}",
                type_name::<F>(),
                shown(key),
                panic_text(&*panic)
            );
            resume_unwind(Box::new(text))
        });
        terms.sort_unstable();
        terms
    }
}

impl<F, R, T, K, V> AnyIndex for Defined<F, T, K, V>
where
    F: Fn(&K, &V) -> R + 'static,
    R: IntoIterator<Item = T>,
    T: Ord + Clone + 'static,
    K: Key,
    V: 'static,
{
    fn update(&mut self, map: &dyn Any) {
        let map = typed::<K, V>(map);

        for key in &map.changes.indexes.touched {
            self.index.remove(key);
            if let Some((key, value)) = map.get_key_value(key) {
                self.index.add(key, self.terms(map, key, value));
            }
        }
        self.continue_build(map);
    }

    fn is_built(&self) -> bool {
        self.unbuilt.is_none()
    }

    fn check_purity(&self, map: &dyn Any) -> Result<()> {
        let map = typed::<K, V>(map);
        let start = self.last_checked.take().map_or(Bound::Unbounded, Bound::Excluded);
        let entries = map.range((start, Bound::Unbounded)).chain(map);

        for (key, value) in entries.take(CHECKED_ENTRIES.min(map.len())) {
            self.last_checked.set(Some(key.clone()));

            if (*self.terms(map, key, value)).cmp(self.index.terms_of(key)).is_ne() {
                return Err(Error::crash(format_args!(
                    "the index `{}` returns other terms than before at the key {}: it must depend only on the key and the value",
                    type_name::<F>(),
                    shown(key)
                )));
            }
        }
        Ok(())
    }
}

fn typed<K: 'static, V: 'static>(map: &dyn Any) -> &DurableMap<K, V> {
    map.downcast_ref().expect("an index stays in its map")
}

fn shown(key: &impl Key) -> String {
    shortened(&serde_json::to_string(key).unwrap_or_default())
}
