//! [`AwMap`], an add-wins map CRDT: an update wins over a concurrent removal.
//!
//! It is an observed-remove set of updates, with one set of dots for all depths (Almeida, Shoker and Baquero, 2018). `editing` makes
//! a `delta`, and `merging` keeps the values in step with the updates that remain.

mod delta;
mod editing;
mod merging;

use std::{
    borrow::Borrow,
    collections::BTreeMap,
    fmt,
    hash::{Hash, Hasher},
    ops::RangeBounds,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

pub use self::delta::AwMapDelta;
use self::delta::{Additions, Tally, Update};
use super::{
    dots::{Dot, Dots},
    nesting::Path,
};
use crate::gossip::Merge;

/// An add-wins map: a map of CRDTs whose keys can be removed. It serializes as a map of its keys and values.
///
/// A removal undoes the updates that its replica has seen, and no others. So **an update survives a concurrent removal**. This holds at
/// every depth, also in an [`OrMap`](super::OrMap) within it. A key exists while one of its updates remains. So it disappears when the last
/// element of its set is removed, but stays if its counter returns to zero.
///
/// | Value | What remains of the updates that the removing replica had not seen |
/// | --- | --- |
/// | a counter | the sum of the unseen additions, which can be negative |
/// | a set | the elements of the unseen insertions, also of repeated ones |
/// | a `Register` | the last of the unseen writes |
/// | `Max`, `Min` | the greatest or least unseen value; recording a value that does not change the result is not an update |
/// | a struct, a map | what remains of each field or key; **a field without an unseen update is empty** |
/// | your own [`Merge`] | the merge of the unseen deltas, each of them whole |
///
/// ```
/// use std::time::Duration;
///
/// use maelstrom::gossip::{AwMap, Counter, Edit, Merge, Replica};
///
/// let [mut here, mut there] = <[AwMap<u8, Counter>; 2]>::default();
/// let (mut additions, mut removals) = (Vec::new(), Vec::new());
///
/// let mut map = Edit::recording(&mut here, Replica::new("n1", 0), Duration::ZERO, &mut additions);
/// map.by_ref().entry(7).add(5);
/// map.entry(7).add(2);
///
/// there.merge(additions[0].clone());
/// Edit::recording(&mut there, Replica::new("n2", 0), Duration::ZERO, &mut removals).remove(&7);
/// there.merge(additions[1].clone());
/// assert_eq!(there.get(&7).unwrap().value(), 2);
/// ```
///
/// # Size
///
/// The map keeps only the updates that no later update has superseded. Of removed updates, it remembers
/// ranges of sequence numbers: about one range for each replica and each remaining update. A removed counter
/// also leaves a record for each other replica that had added to it, until that replica next updates any key.
/// A node that restarts becomes a new replica, so the records of its previous replica stay for good. `==`
/// compares these ranges and records too.
///
/// The map stores the updates itself. The values that it returns are only views for reading, and their own [`deltas`](Merge::deltas) do not
/// rebuild them.
///
/// # Upgrades
///
/// A removal also undoes the updates that its version can't read. Where such an update replaces a value, this version goes on showing
/// the last value that it could read.
///
/// # Your own types
///
/// For a type with your own `Merge`, each delta is kept until it is removed or a later one includes it, and
/// each update is compared with those that are kept. [`Edit::replica`](super::super::Edit::replica) is the
/// same after a removal. So don't use an `AwMap` for a type that numbers its changes by counting them, or
/// whose deltas depend on earlier deltas. Put such a type into an `OrMap` that is not nested in an `AwMap`.
#[doc(alias = "add-wins map")]
#[derive(Clone)]
pub struct AwMap<K, V: Merge> {
    /// The value of each key as the node reads it, computed from `leaves`.
    values: BTreeMap<K, V>,
    leaves: BTreeMap<Path, Leaf<K, V::Delta>>,
    spent: BTreeMap<(Dot, Path), Update<K, V::Delta>>,
    /// The undone additions to counters, for each dot that has not been removed entirely, or whose update has not arrived yet.
    undone: BTreeMap<Dot, Additions>,
    dots: Dots<Path>,
}

/// The updates that are in effect at a path, in the order of their dots. There is at least one, and seldom more.
type Leaf<K, D> = Vec<Update<K, D>>;

impl<K, V: Merge> AwMap<K, V> {
    /// Returns the value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Ord + Borrow<Q>,
    {
        self.values.get(key)
    }

    /// Returns whether the map contains a key.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Ord + Borrow<Q>,
    {
        self.values.contains_key(key)
    }

    /// Returns the keys in ascending order, with their values.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> + ExactSizeIterator {
        self.values.iter()
    }

    /// Returns the keys within a range, with their values, as [`BTreeMap::range`] does.
    pub fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(
        &self,
        range: R,
    ) -> impl DoubleEndedIterator<Item = (&K, &V)>
    where
        K: Ord + Borrow<Q>,
    {
        self.values.range(range)
    }

    /// Returns the number of keys.
    pub fn len(&self) -> usize {
        self.values.len()
    }

    /// Returns whether the map is empty.
    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    fn updates(&self) -> impl Iterator<Item = &Update<K, V::Delta>> {
        self.leaves.values().flatten().chain(self.spent.values())
    }

    /// Returns the updates that are in effect at or below a path.
    fn updates_at(&self, path: &[String]) -> impl Iterator<Item = &Update<K, V::Delta>> {
        let leaves = self.leaves.range(path.to_vec()..).take_while(move |(other, _)| other.starts_with(path));
        leaves.flat_map(|(_, leaf)| leaf)
    }

    /// Returns the paths of the sealed updates at or below a path.
    fn sealed_paths(&self, path: &[String]) -> impl Iterator<Item = &Path> {
        self.dots.sealed.keys_from(Some(path.to_vec())).take_while(move |other| other.starts_with(path))
    }

    /// Returns the updates in a form that has `Eq`, `Hash` and `Debug`, which a delta may lack.
    fn history(&self) -> Vec<(&K, &Dot, String, Option<Tally>)> {
        self.updates().map(|update| (&update.key, &update.dot, update.text(), update.tally)).collect()
    }
}

impl<K, V: Merge> Default for AwMap<K, V> {
    fn default() -> Self {
        Self {
            values: BTreeMap::new(),
            leaves: BTreeMap::new(),
            spent: BTreeMap::new(),
            undone: BTreeMap::new(),
            dots: Dots::default(),
        }
    }
}

impl<K: PartialEq, V: Merge + PartialEq> PartialEq for AwMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.values == other.values
            && self.dots == other.dots
            && self.undone == other.undone
            && self.history() == other.history()
    }
}

impl<K: Eq, V: Merge + Eq> Eq for AwMap<K, V> {}

impl<K: Hash, V: Merge + Hash> Hash for AwMap<K, V> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (&self.values, &self.dots, &self.undone, self.history()).hash(hasher);
    }
}

#[expect(clippy::missing_fields_in_debug, reason = "the history has them")]
impl<K: fmt::Debug, V: Merge + fmt::Debug> fmt::Debug for AwMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let removed: Vec<_> = self.dots.removed().collect();
        f.debug_struct("AwMap")
            .field("keys", &self.values)
            .field("updates", &self.history())
            .field("undone", &self.undone)
            .field("removed", &removed)
            .finish()
    }
}

impl<K: Serialize, V: Merge + Serialize> Serialize for AwMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.values.serialize(serializer)
    }
}

/// Reads a [copy of the content](Merge#copies-of-the-content).
impl<'de, K: Ord + Deserialize<'de>, V: Merge + Deserialize<'de>> Deserialize<'de> for AwMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self { values: BTreeMap::deserialize(deserializer)?, ..Self::default() })
    }
}
