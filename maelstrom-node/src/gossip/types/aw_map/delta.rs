//! [`AwMapDelta`], and the update that it carries.

use maelstrom::driver_api::RawJson;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::gossip::{
    merge::json::unordered_text,
    types::{
        dots::{Dot, DotRange},
        foreign::parse,
        nesting::Path,
        sealed::{NoRemovals, Sealed, Verbatim},
    },
};

/// A change of an [`AwMap`](super::AwMap) whose values have deltas of type `D`.
#[derive(Debug, Clone)]
pub struct AwMapDelta<K, D> {
    pub(super) update: Option<Update<K, D>>,
    pub(super) removed: Vec<DotRange>,
    /// The dot of a counter, and the additions under it that a removal has seen and undoes. It names no key, since the removing
    /// version may be able to read only a part of the key.
    pub(super) undone: Option<(Dot, Additions)>,
    /// An update that this version can't read. If there is one, the other fields are empty.
    pub(super) sealed: Option<Box<Sealed<Path>>>,

    // The rest is not serialized.
    /// The path that an edit removes, for use by an `AwMap` that contains this map.
    pub(super) removed_path: Option<Path>,
    pub(super) removed_keys: Vec<K>,
    pub(super) removed_within: Vec<(K, D)>,
}

/// One write to a leaf, or the additions of one replica to a counter.
#[derive(Debug, Clone)]
pub(super) struct Update<K, D> {
    pub(super) key: K,
    pub(super) dot: Dot,
    pub(super) delta: D,
    pub(super) tally: Option<Tally>,
    /// The whole delta as it was written, if this version reads only a part of it.
    pub(super) original: Option<Verbatim>,
}

/// The parts of an update that every version can read.
pub(super) struct Outline<'j> {
    pub(super) key: RawJson<'j>,
    pub(super) dot: Dot,
    pub(super) delta: RawJson<'j>,
    pub(super) tally: Option<Tally>,
}

/// The additions to a counter under one dot. A replica's additions share a dot, so a removal has to say how
/// many of them it has seen.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Tally {
    pub(super) added: Additions,
    /// The additions that the map knows to be undone by removals. Not serialized.
    pub(super) removed: Additions,
}

/// The count and the sum of the first additions that a replica has made to a counter under one dot.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Additions {
    count: u64,
    sum: i128,
}

impl<K, D> AwMapDelta<K, D> {
    /// Returns the key that this delta updates, and the delta of its value. For a counter, that is only the
    /// last of a replica's additions.
    pub fn updated(&self) -> Option<(&K, &D)> {
        self.update.as_ref().filter(|update| !update.is_spent()).map(|update| (&update.key, &update.delta))
    }

    /// Returns the keys that this delta has removed at this replica. They are known only in a delta that is
    /// passed to `on_change`.
    pub fn removed(&self) -> impl Iterator<Item = &K> {
        self.removed_keys.iter()
    }

    /// Returns the elements, counters and registers that this delta has removed from within values, at any
    /// depth. They are known only in a delta that is passed to `on_change`.
    ///
    /// Each removed item is identified by its key, and by a delta that had written it. For a set, that delta
    /// is the insertion of the element.
    pub fn removed_within(&self) -> impl Iterator<Item = (&K, &D)> {
        self.removed_within.iter().map(|(key, delta)| (key, delta))
    }

    pub(super) fn undoing(dot: &Dot, additions: Additions) -> Self {
        Self { undone: Some((dot.clone(), additions)), ..Self::new(None, Vec::new()) }
    }

    pub(super) fn removing(path: Path, removed: Vec<DotRange>) -> Self {
        Self { removed_path: Some(path), ..Self::new(None, removed) }
    }

    pub(super) fn sealed(sealed: Box<Sealed<Path>>) -> Self {
        Self { sealed: Some(sealed), ..Self::new(None, Vec::new()) }
    }

    pub(super) fn new(update: Option<Update<K, D>>, removed: Vec<DotRange>) -> Self {
        Self {
            update,
            removed,
            undone: None,
            sealed: None,
            removed_path: None,
            removed_keys: Vec::new(),
            removed_within: Vec::new(),
        }
    }
}

impl<'j> Outline<'j> {
    /// Parses the outline of a delta. Returns `None` unless the delta has an update and nothing else.
    pub(super) fn read(json: RawJson<'j>) -> Option<Self> {
        let ([], (key, dot, delta, tally), ()) = parse::<(NoRemovals, _, ())>(json)?;
        Some(Self { key, dot, delta, tally })
    }
}

impl<K, D> Update<K, D> {
    pub(super) fn new(key: K, dot: Dot, delta: D, tally: Option<Tally>) -> Self {
        Self { key, dot, delta, tally, original: None }
    }

    /// Returns whether all additions of this update are removed. Only its author knows that no more will
    /// follow.
    pub(super) fn is_spent(&self) -> bool {
        self.tally.is_some_and(|tally| tally.added.count <= tally.removed.count)
    }

    /// Returns the update's JSON, by which updates are compared, since deltas need not be `Eq` or `Ord`.
    pub(super) fn text(&self) -> String
    where
        D: Serialize,
    {
        unordered_text(&self.delta)
    }

    pub(super) fn amount(&self) -> i128 {
        self.tally.map_or(0, |tally| tally.added.sum.saturating_sub(tally.removed.sum))
    }
}

impl<K: Clone, D: Clone + Serialize> Update<K, D> {
    /// Returns whether this update replaces `known`, an update with the same dot.
    pub(super) fn is_later_than(&self, known: &Self) -> bool {
        let added = |update: &Self| update.tally.map(|tally| tally.added);
        added(self).cmp(&added(known)).then_with(|| self.text().cmp(&known.text())).is_gt()
    }

    pub(super) fn without(&self, removed: Additions) -> Self {
        Self { tally: self.tally.map(|tally| Tally { removed, ..tally }), ..self.clone() }
    }
}

impl Tally {
    pub(super) fn plus(mut self, amount: i128) -> Self {
        self.added.count = self.added.count.saturating_add(1);
        self.added.sum = self.added.sum.saturating_add(amount);
        self
    }
}

impl<K: Serialize, D: Serialize> Serialize for AwMapDelta<K, D> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Some(sealed) = &self.sealed {
            return sealed.delta.serialize(serializer);
        }
        if let Some(Update { original: Some(original), .. }) = &self.update {
            return original.serialize(serializer);
        }

        let update =
            self.update.as_ref().map(|Update { key, dot, delta, tally, .. }| (key, dot, delta, tally));

        // Not in the order of an `OrMapDelta`, so that neither map takes the other's removals for its own.
        (&self.removed, update, &self.undone).serialize(serializer)
    }
}

impl<'de, K: Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for AwMapDelta<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (removed, update, undone): (_, Option<_>, _) = Deserialize::deserialize(deserializer)?;
        let update = update.map(|(key, dot, delta, tally)| Update::new(key, dot, delta, tally));
        Ok(Self { undone, ..Self::new(update, removed) })
    }
}

impl Serialize for Tally {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.added.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Tally {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self { added: Additions::deserialize(deserializer)?, removed: Additions::default() })
    }
}

impl Serialize for Additions {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.count, self.sum).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Additions {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (count, sum) = Deserialize::deserialize(deserializer)?;
        Ok(Self { count, sum })
    }
}
