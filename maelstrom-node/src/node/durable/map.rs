//! [`DurableMap`] and its public methods.

use std::{
    borrow::Borrow,
    cmp::Ordering,
    collections::{
        BTreeMap,
        btree_map::{self, Entry, OccupiedEntry},
    },
    fmt,
    hash::{Hash, Hasher},
    mem,
    ops::{Deref, RangeBounds},
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{map_records::Changes, tag::Tag};

/// A [`BTreeMap`] that survives a restart. It is a durable field, with the rules of [`Durable`](crate::Durable), but a change stores
/// only the entries that it has touched.
///
/// ```
/// use maelstrom::{DurableMap, testing::TestNode};
///
/// #[derive(Default)]
/// struct Shop {
///     stock: DurableMap<String, u64>,
/// }
///
/// #[maelstrom::node(atomic, durable(stock))]
/// impl Shop {
///     #[rpc]
///     fn restock(&mut self, item: String, count: u64) {
///         *self.stock.entry(item).or_default() += count;
///     }
/// }
///
/// let mut node = TestNode::<Shop>::new("n1", ["n1"]);
/// node.run(async |shop| shop.restock("tea".into(), 3).await)?;
/// node.restart();
/// assert_eq!(node.state().stock["tea"], 3);
/// # Ok::<(), maelstrom::Error>(())
/// ```
///
/// It dereferences to a `BTreeMap`, which has `get`, `range` and the other methods for reading. Keys can have any type that is a
/// [`Key`](crate::storage::Key). To find entries by their values, give it an [index](crate::index).
///
/// An entry counts as *touched* when you borrow it mutably. After the handler, each touched entry is encoded,
/// and written if it has changed. So [`retain`](Self::retain) or an assignment to the whole field encodes
/// every entry. To remove entries from a large map, use [`remove_where`](Self::remove_where).
// See `Messages::has_unlisted_field`.
#[repr(align(16))]
pub struct DurableMap<K, V> {
    pub(super) entries: BTreeMap<K, V>,
    pub(super) changes: Changes<K>,
}

impl<K, V> DurableMap<K, V> {
    /// Returns an empty map.
    pub fn new() -> Self {
        Self::from(BTreeMap::new())
    }

    /// Returns the plain map.
    pub fn into_inner(self) -> BTreeMap<K, V> {
        self.entries
    }

    /// Returns the keys, in order.
    pub fn into_keys(self) -> btree_map::IntoKeys<K, V> {
        self.entries.into_keys()
    }

    /// Returns the values, in the order of their keys.
    pub fn into_values(self) -> btree_map::IntoValues<K, V> {
        self.entries.into_values()
    }

    /// Removes all entries.
    pub fn clear(&mut self) {
        self.all_mut().clear();
    }

    fn all_mut(&mut self) -> &mut BTreeMap<K, V> {
        self.changes.touch_all();
        &mut self.entries
    }
}

impl<K: Ord + Clone, V> DurableMap<K, V> {
    /// Sets the value of a key, and returns its previous value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.entry(key) {
            Entry::Occupied(mut entry) => Some(entry.insert(value)),
            Entry::Vacant(entry) => {
                entry.insert(value);
                None
            }
        }
    }

    /// Returns the entry of a key, to insert, change or remove it.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        let entry = self.entries.entry(key);

        self.changes.touch(entry.key());
        entry
    }

    /// Returns a mutable reference to the value of a key.
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let (own_key, _) = self.entries.get_key_value(key)?;

        self.changes.touch(own_key);
        self.entries.get_mut(key)
    }

    /// Removes a key, and returns its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.remove_entry(key).map(|(_, value)| value)
    }

    /// Removes a key, and returns it with its value.
    pub fn remove_entry<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<(K, V)>
    where
        K: Borrow<Q>,
    {
        self.entries.remove_entry(key).inspect(|(key, _)| self.changes.touch(key))
    }

    /// Returns the entry with the least key.
    pub fn first_entry(&mut self) -> Option<OccupiedEntry<'_, K, V>> {
        self.entries.first_entry().inspect(|entry| self.changes.touch(entry.key()))
    }

    /// Returns the entry with the greatest key.
    pub fn last_entry(&mut self) -> Option<OccupiedEntry<'_, K, V>> {
        self.entries.last_entry().inspect(|entry| self.changes.touch(entry.key()))
    }

    /// Removes and returns the entry with the least key.
    pub fn pop_first(&mut self) -> Option<(K, V)> {
        self.first_entry().map(OccupiedEntry::remove_entry)
    }

    /// Removes and returns the entry with the greatest key.
    pub fn pop_last(&mut self) -> Option<(K, V)> {
        self.last_entry().map(OccupiedEntry::remove_entry)
    }

    /// Removes the entries that meet a condition. The other entries are only read, and not encoded.
    #[doc(alias = "extract_if", alias = "remove_if")]
    pub fn remove_where(&mut self, mut condition: impl FnMut(&K, &V) -> bool) {
        self.entries.retain(|key, value| {
            let is_removed = condition(key, value);

            if is_removed {
                self.changes.touch(key);
            }
            !is_removed
        });
    }

    /// Keeps only the entries for which `keep` returns true. If that changes no value, [`remove_where`](Self::remove_where) is much faster.
    ///
    /// This touches every entry, and the time to undo a failed `atomic` handler grows with the number of entries that it has touched.
    pub fn retain(&mut self, keep: impl FnMut(&K, &mut V) -> bool) {
        self.all_mut().retain(keep);
    }

    /// Removes the entries from a key on, and returns them as a plain map.
    pub fn split_off<Q: Ord + ?Sized>(&mut self, key: &Q) -> BTreeMap<K, V>
    where
        K: Borrow<Q>,
    {
        let removed = self.entries.split_off(key);

        for key in removed.keys() {
            self.changes.touch(key);
        }
        removed
    }

    /// Moves all entries of a plain map into this one.
    pub fn append(&mut self, other: &mut BTreeMap<K, V>) {
        self.extend(mem::take(other));
    }

    /// Returns the entries in order, with mutable values.
    pub fn iter_mut(&mut self) -> impl DoubleEndedIterator<Item = (&K, &mut V)> + ExactSizeIterator {
        self.entries.iter_mut().inspect(|(key, _)| self.changes.touch(key))
    }

    /// Returns mutable references to the values, in the order of their keys.
    pub fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> + ExactSizeIterator {
        self.iter_mut().map(|(_, value)| value)
    }

    /// Returns the entries in a range of keys, with mutable values.
    ///
    /// # Panics
    /// Like [`BTreeMap::range_mut`], if the range ends before its start.
    pub fn range_mut<Q: Ord + ?Sized, R: RangeBounds<Q>>(
        &mut self,
        keys: R,
    ) -> impl DoubleEndedIterator<Item = (&K, &mut V)>
    where
        K: Borrow<Q>,
    {
        self.entries.range_mut(keys).inspect(|(key, _)| self.changes.touch(key))
    }
}

impl<K, V> Deref for DurableMap<K, V> {
    type Target = BTreeMap<K, V>;

    fn deref(&self) -> &BTreeMap<K, V> {
        &self.entries
    }
}

impl<K, V> From<BTreeMap<K, V>> for DurableMap<K, V> {
    fn from(entries: BTreeMap<K, V>) -> Self {
        Self { entries, changes: Changes::new(Tag::new::<Self>()) }
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for DurableMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        Self::from_iter(entries)
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for DurableMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        Self::from(BTreeMap::from_iter(entries))
    }
}

impl<K: Ord + Clone, V> Extend<(K, V)> for DurableMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<K, V> IntoIterator for DurableMap<K, V> {
    type Item = (K, V);
    type IntoIter = btree_map::IntoIter<K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.entries.into_iter()
    }
}

impl<'m, K, V> IntoIterator for &'m DurableMap<K, V> {
    type Item = (&'m K, &'m V);
    type IntoIter = btree_map::Iter<'m, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.entries.iter()
    }
}

impl<'m, K, V> IntoIterator for &'m mut DurableMap<K, V> {
    type Item = (&'m K, &'m mut V);
    type IntoIter = btree_map::IterMut<'m, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.all_mut().iter_mut()
    }
}

impl<K, V> Default for DurableMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: Clone, V: Clone> Clone for DurableMap<K, V> {
    fn clone(&self) -> Self {
        Self { entries: self.entries.clone(), changes: Changes::new(self.changes.tag.of_clone()) }
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for DurableMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.entries.fmt(f)
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for DurableMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.entries == other.entries
    }
}

impl<K: Eq, V: Eq> Eq for DurableMap<K, V> {}

impl<K: PartialOrd, V: PartialOrd> PartialOrd for DurableMap<K, V> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.entries.partial_cmp(&other.entries)
    }
}

impl<K: Ord, V: Ord> Ord for DurableMap<K, V> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.entries.cmp(&other.entries)
    }
}

impl<K: Hash, V: Hash> Hash for DurableMap<K, V> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.entries.hash(hasher);
    }
}

impl<K: Serialize, V: Serialize> Serialize for DurableMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.entries.serialize(serializer)
    }
}

impl<'de, K: Ord + Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for DurableMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self {
            entries: BTreeMap::deserialize(deserializer)?,
            changes: Changes::new(Tag::of_decoded::<Self>()),
        })
    }
}
