//! [`Range`], the iterator over the entries of a typed map.

use std::{
    fmt,
    iter::FusedIterator,
    ops::{Bound, RangeBounds},
    sync::Arc,
};

use serde::de::DeserializeOwned;

use super::{Key, Map};
use crate::base::error::Result;

/// The entries of a [`Map`] in a range of keys, from either end. Made by [`Map::range`].
///
/// Each call of `next` looks up and decodes one entry, so the map may change in between. An entry that can't
/// be read is an `Err`.
#[must_use = "a range reads nothing until it is iterated"]
pub struct Range<'c, K, V> {
    map: Map<'c, K, V>,
    /// The keys that are left. `None` after the end.
    left: Option<Bounds<K>>,
}

type Bounds<K> = (Bound<K>, Bound<K>);

#[derive(Clone, Copy)]
enum End {
    Front,
    Back,
}

impl<'c, K, V> Range<'c, K, V> {
    pub(super) fn new(map: Map<'c, K, V>, keys: Bounds<K>) -> Self {
        Self { map, left: Some(keys) }
    }
}

impl<K: Key, V: DeserializeOwned> Range<'_, K, V> {
    fn next_at(&mut self, end: End) -> Option<Result<(K, V)>> {
        let found = self.pass_key(end).transpose()?;
        Some(found.and_then(|(key, place)| Ok((key, self.map.value_at(&place)?))))
    }

    /// Returns the next key at one end, with its place. If there is none, or the keys can't be read, the range is over.
    fn pass_key(&mut self, end: End) -> Result<Option<(K, Arc<str>)>> {
        let Some(mut left) = self.left.take() else { return Ok(None) };

        let nearest = match end {
            End::Front => self.map.first_from(left.start_bound())?,
            End::Back => self.map.last_until(left.end_bound())?,
        };
        let Some((key, place)) = nearest.filter(|(key, _)| left.contains(key)) else { return Ok(None) };

        match end {
            End::Front => left.0 = Bound::Excluded(key.clone()),
            End::Back => left.1 = Bound::Excluded(key.clone()),
        }
        self.left = Some(left);
        Ok(Some((key, place)))
    }
}

impl<K: Key, V: DeserializeOwned> Iterator for Range<'_, K, V> {
    type Item = Result<(K, V)>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_at(End::Front)
    }

    fn last(mut self) -> Option<Self::Item> {
        self.next_back()
    }
}

impl<K: Key, V: DeserializeOwned> DoubleEndedIterator for Range<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.next_at(End::Back)
    }
}

impl<K: Key, V: DeserializeOwned> FusedIterator for Range<'_, K, V> {}

impl<K: fmt::Debug, V> fmt::Debug for Range<'_, K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Range").field("map", &self.map).field("left", &self.left).finish()
    }
}
