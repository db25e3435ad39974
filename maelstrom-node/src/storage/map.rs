//! [`Map`], a typed map in the storage.

use std::{
    any::type_name,
    borrow::Borrow,
    fmt,
    marker::PhantomData,
    ops::{Bound, RangeBounds},
    sync::Arc,
};

use serde::{Serialize, de::DeserializeOwned};

use super::{
    Json, Range, Record, Storage,
    map_index::{Entry, Index, Prefix},
};
use crate::base::{
    error::{Error, Result},
    limits::shortened,
};

/// A map in the storage, with keys of any type, in the order of their [`Ord`]. Made by [`Storage::map`].
///
/// Changing an entry writes only that entry. The map's first use after a start reads all its keys, and from then on an operation
/// takes logarithmic time. A value is decoded each time that it is read. You may change the map while you iterate
/// over a [`range`](Self::range).
///
/// ```
/// use maelstrom::{Context, Result, testing::{TestNode, json}};
///
/// #[derive(Default)]
/// struct Versions;
///
/// #[maelstrom::node]
/// impl Versions {
///     #[rpc]
///     fn write(&self, ctx: &Context<Self>, key: u32, time: u64, value: String) -> Result<()> {
///         ctx.storage().map::<(u32, u64), String>("versions").put(&(key, time), &value)
///     }
///
///     /// Returns the last value up to a time.
///     #[rpc(reply(value))]
///     fn read(&self, ctx: &Context<Self>, key: u32, time: u64) -> Result<Option<String>> {
///         let versions = ctx.storage().map::<(u32, u64), String>("versions");
///         let last = versions.range((key, 0)..=(key, time)).next_back().transpose()?;
///         Ok(last.map(|(_, value)| value))
///     }
/// }
///
/// let mut node = TestNode::<Versions>::new("n1", ["n1"]);
/// node.request(json!({"type": "write", "key": 1, "time": 9, "value": "old"}))?;
/// node.request(json!({"type": "write", "key": 1, "time": 10, "value": "new"}))?;
/// node.restart();
/// assert_eq!(node.request(json!({"type": "read", "key": 1, "time": 20}))?["value"], "new");
/// # Ok::<(), maelstrom::Error>(())
/// ```
///
/// # Errors
/// Every operation fails if a stored key can't be deserialized as a `K`, or if two of them are equal as `K`s.
pub struct Map<'c, K, V> {
    storage: Storage<'c>,
    prefix: Prefix,
    types: PhantomData<fn() -> (K, V)>,
}

/// A type that can be the key of a [`Map`]. It is implemented for all types with these traits.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the key of a stored map",
    note = "add `#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]` to the type",
    note = "a key owns its data, and is `Send` and `Sync`: use `String` in place of `&str` or `Rc<str>`"
)]
pub trait Key: Ord + Clone + Serialize + DeserializeOwned + Send + Sync + 'static {}

#[diagnostic::do_not_recommend]
impl<K: Ord + Clone + Serialize + DeserializeOwned + Send + Sync + 'static> Key for K {}

impl<'c, K: Key, V> Map<'c, K, V> {
    pub(super) fn new(storage: Storage<'c>, name: &str) -> Self {
        Self { storage, prefix: Prefix::of(name), types: PhantomData }
    }

    /// Sets the value of a key.
    ///
    /// # Errors
    /// If the key or the value could not be [read back](Storage#values-that-are-refused), or a new key would be read back as a different key. Then nothing is written.
    pub fn put<Q>(&self, key: &Q, value: &V) -> Result<()>
    where
        K: Borrow<Q>,
        Q: Ord + Serialize + ?Sized,
        V: Serialize,
    {
        let storing =
            |error: Error| error.context(format_args!("storing an entry of {}", self.prefix.name()));
        let value = Json::readable(value).map_err(storing)?;

        self.with_index(|index| {
            // Outside of a migration, an equal key keeps its place, even if its type is now written
            // differently.
            let place = match index.get(key).cloned() {
                Some(place) if !self.storage.store.is_converting.get() => place,
                old_place => {
                    let place = self.add_key(index, key).map_err(storing)?;

                    if let Some(left) = old_place.filter(|old_place| *old_place != place) {
                        self.storage.remove(&left);
                    }
                    place
                }
            };

            if self.storage.snapshot().get(&place) != Some(&value) {
                self.storage.write(Record::Put { key: place, value });
            }
            Ok(())
        })?
    }

    /// Returns the value of a key, or `None` if it does not exist.
    ///
    /// # Errors
    /// If the value cannot be deserialized as a `V`.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Result<Option<V>>
    where
        K: Borrow<Q>,
        V: DeserializeOwned,
    {
        let place = self.with_index(|index| index.get(key).cloned())?;
        place.map(|place| self.value_at(&place)).transpose()
    }

    /// Removes a key. Returns whether it existed.
    ///
    /// # Errors
    /// If the map's [stored keys can't be read](Self#errors).
    pub fn remove<Q: Ord + ?Sized>(&self, key: &Q) -> Result<bool>
    where
        K: Borrow<Q>,
    {
        self.with_index(|index| index.remove(key).is_some_and(|place| self.storage.remove(&place)))
    }

    /// Returns whether the map contains this key.
    ///
    /// # Errors
    /// If the map's [stored keys can't be read](Self#errors).
    pub fn contains<Q: Ord + ?Sized>(&self, key: &Q) -> Result<bool>
    where
        K: Borrow<Q>,
    {
        self.with_index(|index| index.contains_key(key))
    }

    /// Returns the number of entries.
    ///
    /// # Errors
    /// If the map's [stored keys can't be read](Self#errors).
    pub fn len(&self) -> Result<usize> {
        self.with_index(|index| index.len())
    }

    /// Returns whether the map is empty.
    ///
    /// # Errors
    /// If the map's [stored keys can't be read](Self#errors).
    pub fn is_empty(&self) -> Result<bool> {
        Ok(self.len()? == 0)
    }

    /// Returns the entries whose keys are in a range, in order: `range(..)` returns all entries. A range that
    /// ends before its start is empty.
    pub fn range(&self, keys: impl RangeBounds<K>) -> Range<'c, K, V> {
        Range::new(self.clone(), (keys.start_bound().cloned(), keys.end_bound().cloned()))
    }

    /// Returns the first key from a bound on, with its place.
    pub(super) fn first_from(&self, start: Bound<&K>) -> Result<Option<(K, Arc<str>)>> {
        self.with_index(|index| index.range((start, Bound::Unbounded)).next().map(cloned))
    }

    /// Returns the last key up to a bound, with its place.
    pub(super) fn last_until(&self, end: Bound<&K>) -> Result<Option<(K, Arc<str>)>> {
        self.with_index(|index| index.range((Bound::Unbounded, end)).next_back().map(cloned))
    }

    pub(super) fn value_at(&self, place: &str) -> Result<V>
    where
        V: DeserializeOwned,
    {
        let value = self.storage.snapshot().get(place).cloned().expect("the index has only existing places");
        let entry = Entry { prefix: &self.prefix, place };

        self.storage.read(&value, format_args!("{entry}"))
    }

    /// Adds a new key to the index, and returns its storage key. The index gets the key as it is deserialized from the storage
    /// key, so that a restart changes nothing.
    fn add_key<Q>(&self, index: &mut Index<K>, key: &Q) -> Result<Arc<str>>
    where
        K: Borrow<Q>,
        Q: Ord + Serialize + ?Sized,
    {
        let json = Json::of(key).map_err(|error| error.context("the key"))?;
        let place = self.prefix.place(&json);

        let read: K = self.prefix.key(&place)?;
        if read.borrow().cmp(key).is_ne() {
            let json = shortened(json.as_str());
            return Err(Error::crash(format_args!(
                "the key is written as {json}, which is read as another `{}`: serialize all that it compares",
                type_name::<K>()
            )));
        }

        index.insert(read, Arc::clone(&place));
        Ok(place)
    }

    /// Lends the index to an operation, which keeps it in step with its writes. Meanwhile the snapshot does not have it, so a panic
    /// leaves no index that is half changed.
    fn with_index<T>(&self, operation: impl FnOnce(&mut Index<K>) -> T) -> Result<T> {
        let kept = self.storage.indexes().and_then(|mut indexes| indexes.take(&self.prefix));
        let mut index = match kept {
            Some(index) => index,
            None => Box::new(self.read_keys()?),
        };

        let result = operation(&mut index);

        // Names may come from input, so a map without entries leaves nothing behind.
        if !index.is_empty()
            && let Some(mut indexes) = self.storage.indexes()
        {
            indexes.keep(&self.prefix, index);
        }
        Ok(result)
    }

    fn read_keys(&self) -> Result<Index<K>> {
        let prefix = &self.prefix;
        let places: Vec<_> =
            self.storage.snapshot().places(prefix).map(|(place, _)| Arc::clone(place)).collect();

        let mut index = Index::new();
        for place in &places {
            let entry = Entry { prefix, place };
            let unreadable = |error| self.storage.unreadable(error, format_args!("{entry}"));

            prefix.add_stored(&mut index, place).map_err(unreadable)?;
        }
        Ok(index)
    }
}

fn cloned<K: Clone>((key, place): (&K, &Arc<str>)) -> (K, Arc<str>) {
    (key.clone(), Arc::clone(place))
}

impl<K, V> Clone for Map<'_, K, V> {
    fn clone(&self) -> Self {
        Self { storage: self.storage, prefix: self.prefix.clone(), types: PhantomData }
    }
}

impl<K, V> fmt::Debug for Map<'_, K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.storage.snapshot().places(&self.prefix)).finish()
    }
}
