//! The indexes of a [`DurableMap`].
//!
//! They are a cache within the map, and each look-up brings the function that defines its index. So a map from anywhere has either no
//! index yet, or one that knows which keys were touched since.

mod cache;
mod defined;
mod secondary;

pub(super) use self::cache::Cache;
use self::defined::Defined;
pub use self::secondary::SecondaryIndex;
use super::DurableMap;
use crate::storage::Key;

/// Gives a [`DurableMap`] the method `by`. No other type can implement it.
pub trait Indexed<K, V>: sealed::Sealed {
    /// Returns the secondary [index](crate::index) that the function `terms` defines. The index lists each
    /// entry under every term that the function returns for that entry.
    fn by<F, R>(&self, terms: F) -> &SecondaryIndex<R::Item, K>
    where
        F: Fn(&K, &V) -> R + Copy + 'static,
        R: IntoIterator<Item: Ord + Clone + 'static>;
}

mod sealed {
    pub trait Sealed {}

    impl<K, V> Sealed for super::DurableMap<K, V> {}
}

impl<K: Key, V: 'static> Indexed<K, V> for DurableMap<K, V> {
    fn by<F, R>(&self, terms: F) -> &SecondaryIndex<R::Item, K>
    where
        F: Fn(&K, &V) -> R + Copy + 'static,
        R: IntoIterator<Item: Ord + Clone + 'static>,
    {
        // An index is found by the type of its function, so that type must have only one value.
        const {
            assert!(
                size_of::<F>() == 0,
                "an index needs the name of a function, not a pointer or captured values"
            );
        };

        &self.changes.indexes.find_or_add(self, || Defined::build(terms, self)).index
    }
}
