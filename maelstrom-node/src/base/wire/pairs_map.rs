//! [`Pairs`], a map with keys of any type.

use std::{
    fmt,
    ops::{Deref, DerefMut},
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::pairs;

/// A map that is written as a list of `[key, value]`, so that its keys can be tuples, structs or enums. The keys of a JSON
/// object can only be strings.
///
/// It dereferences to the map, and works wherever a value is serialized: in parameters, replies, errors,
/// storage, services and deltas. A nested map needs a `Pairs` of its own. For a parameter or a field,
/// [`with = maelstrom::pairs`](pairs) does the same without changing the type.
///
/// Without either, a map with such keys compiles, but fails with `key must be a string` once it has an entry.
///
/// ```
/// use std::collections::BTreeMap;
/// use maelstrom::{Pairs, testing::{TestNode, json}};
///
/// type Cells = Pairs<BTreeMap<(u8, u8), char>>;
///
/// #[derive(Default)]
/// struct Board { cells: Cells }
///
/// #[maelstrom::node]
/// impl Board {
///     #[rpc(reply(cells))]
///     fn place(&mut self, cells: Cells) -> &Cells {
///         self.cells.extend(cells);
///         &self.cells
///     }
/// }
///
/// let mut node = TestNode::<Board>::new("n1", ["n1"]);
/// let reply = node.request(json!({"type": "place", "cells": [[[4, 0], "K"]]}))?;
/// assert_eq!(reply["cells"], json!([[[4, 0], "K"]]));
/// assert_eq!(node.state().cells[&(4, 0)], 'K');
/// # Ok::<(), maelstrom::Error>(())
/// ```
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Pairs<M>(M);

impl<M> Pairs<M> {
    /// Wraps a map. To serialize a map, wrapping a reference is enough:
    /// `storage.put("cells", &Pairs::new(&cells))`.
    pub const fn new(map: M) -> Self {
        Self(map)
    }

    /// Returns the map.
    pub fn into_inner(self) -> M {
        self.0
    }
}

impl<M> From<M> for Pairs<M> {
    fn from(map: M) -> Self {
        Self(map)
    }
}

impl<M> Deref for Pairs<M> {
    type Target = M;

    fn deref(&self) -> &M {
        &self.0
    }
}

impl<M> DerefMut for Pairs<M> {
    fn deref_mut(&mut self) -> &mut M {
        &mut self.0
    }
}

impl<M: FromIterator<P>, P> FromIterator<P> for Pairs<M> {
    fn from_iter<I: IntoIterator<Item = P>>(pairs: I) -> Self {
        Self(M::from_iter(pairs))
    }
}

// There is none for `&Pairs<M>`. Its bound `&M: IntoIterator` would send type inference in other crates into endless recursion.
impl<M: IntoIterator> IntoIterator for Pairs<M> {
    type Item = M::Item;
    type IntoIter = M::IntoIter;

    fn into_iter(self) -> M::IntoIter {
        self.0.into_iter()
    }
}

impl<M: fmt::Debug> fmt::Debug for Pairs<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<M: Serialize> Serialize for Pairs<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        pairs::serialize(&self.0, serializer)
    }
}

impl<'de, M, K, V> Deserialize<'de> for Pairs<M>
where
    M: IntoIterator<Item = (K, V)> + FromIterator<(K, V)>,
    K: Deserialize<'de>,
    V: Deserialize<'de>,
{
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        pairs::deserialize(deserializer).map(Self)
    }
}
