//! [`OrSet`], an observed-remove set CRDT.

use std::{
    borrow::Borrow,
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    fmt,
    ops::RangeBounds,
    slice,
};

use maelstrom::driver_api::RawJson;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};

use super::{
    dots::{Dot, DotRange, Dots},
    foreign::{Foreign, parse},
    nesting::{self, Claim, Effect, Nested, Nesting, Path},
    sealed::{NoRemovals, Sealed},
};
use crate::gossip::{Edit, Gossip, Merge};

/// An observed-remove set (OR-set): a set CRDT whose elements can be removed. It serializes as the list of
/// its elements.
///
/// A removal undoes the insertions that its replica has seen. So **an insertion wins over a concurrent removal**, also if the element was
/// there already.
///
/// Removed elements are not kept. The set only remembers which insertions it has seen, as ranges of sequence
/// numbers: about one range for each replica and each remaining element. `==` compares these ranges too.
#[doc(alias = "ORSWOT", alias = "observed-remove set")]
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct OrSet<T> {
    elements: BTreeMap<T, BTreeSet<Dot>>,
    dots: Dots<T>,
}

/// A change of an [`OrSet`].
#[derive(Debug, Clone)]
pub struct OrSetDelta<T> {
    inserted: Option<(T, Dot)>,
    removed: Vec<DotRange>,
    /// The elements that the delta has removed, for `on_change`. Not serialized.
    removed_elements: Vec<T>,
    /// Whether the delta removes only dots that an insertion has replaced. Not serialized.
    is_replacement: bool,
    /// Whether the delta removes all elements, for use by an `AwMap` that contains the set. Not serialized.
    is_clearing: bool,
    /// An update that this version can't read. If there is one, the other fields are empty.
    sealed: Option<Box<Sealed<T>>>,
}

impl<T> OrSet<T> {
    /// Returns whether the set contains an element.
    pub fn contains<Q: Ord + ?Sized>(&self, element: &Q) -> bool
    where
        T: Ord + Borrow<Q>,
    {
        self.elements.contains_key(element)
    }

    /// Returns the elements, in ascending order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &T> + ExactSizeIterator {
        self.elements.keys()
    }

    /// Returns the elements within a range, as [`BTreeSet::range`] does.
    pub fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(&self, range: R) -> impl DoubleEndedIterator<Item = &T>
    where
        T: Ord + Borrow<Q>,
    {
        self.elements.range(range).map(|(element, _)| element)
    }

    /// Returns the number of elements.
    pub fn len(&self) -> usize {
        self.elements.len()
    }

    /// Returns whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.elements.is_empty()
    }
}

impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Merge for OrSet<T> {
    type Delta = OrSetDelta<T>;

    const NESTING: Nesting<Self> = nesting::of();

    fn merge(&mut self, delta: Self::Delta) -> bool {
        let has_removed = self.dots.remove(delta.removed, |dot, element| {
            if let Entry::Occupied(mut entry) = self.elements.entry(element) {
                entry.get_mut().remove(&dot);
                if entry.get().is_empty() {
                    entry.remove();
                }
            }
        });

        match delta.inserted {
            Some((element, dot)) if self.dots.insert(&dot, &element) => {
                self.elements.entry(element).or_default().insert(dot)
            }
            _ => self.dots.keep(delta.sealed) || has_removed,
        }
    }

    fn deltas(&self) -> impl Iterator<Item = Self::Delta> {
        let insertions = self.elements.iter().flat_map(|(element, dots)| {
            dots.iter().map(|dot| OrSetDelta::new(Some((element.clone(), dot.clone())), Vec::new()))
        });
        let removals = self.dots.removed().map(|range| OrSetDelta::new(None, vec![range]));

        // In this order, an element that was inserted again is never missing in between.
        insertions.chain(self.dots.sealed.all().map(OrSetDelta::sealed)).chain(removals)
    }

    fn annotate(&self, delta: &mut Self::Delta) {
        delta.removed_elements =
            self.dots.keys_ended_by(&delta.removed, |element| self.elements[element].len());

        if let Some((inserted, dot)) = &delta.inserted
            && !self.dots.is_removed(dot)
        {
            delta.removed_elements.retain(|element| element != inserted);
        }
    }
}

impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Nested for OrSet<T> {
    type Delta = <Self as Merge>::Delta;

    fn effect(delta: &Self::Delta) -> Effect {
        match delta.inserted() {
            Some(element) => Effect::Write(Path::new()).under(element),
            None if delta.is_clearing => Effect::Remove(Path::new()),
            None => Effect::removal_of(delta.removed().next()),
        }
    }

    fn show(&mut self, delta: Self::Delta, _amount: i128) -> bool {
        delta.inserted.is_some_and(|(element, _)| self.elements.insert(element, BTreeSet::new()).is_none())
    }

    fn hide(&mut self, delta: &Self::Delta, _kept: usize) {
        if let Some(element) = delta.inserted() {
            self.elements.remove(element);
        }
    }

    fn claim(&self, delta: &mut Self::Delta) -> Claim<Self::Delta> {
        let is_here = |range: &DotRange| self.dots.held_in(slice::from_ref(range)).next().is_some();
        if delta.inserted.is_none() && !delta.is_replacement {
            return Claim::whole_if(delta.removed.iter().any(is_here));
        }

        // The new insertion may go to another entry of the key. If it replaced this entry's insertions of the element, removing that
        // other entry would take the element out of this one too. So they stay.
        delta.removed.retain(|range| !is_here(range));
        Claim::None
    }

    fn read_foreign(json: RawJson<'_>) -> Foreign<Self::Delta> {
        let insertion = parse::<((RawJson<'_>, Dot), NoRemovals)>(json);
        let sealed = insertion.map(|((_, dot), [])| OrSetDelta::sealed(Sealed::boxed(None, dot, json)));

        Foreign { sealed, ..Foreign::opaque() }
    }
}

impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Edit<'_, OrSet<T>> {
    /// Adds an element. Returns whether it is new to this replica.
    pub fn insert(&mut self, element: T) -> bool {
        // The new insertion replaces the element's earlier insertions, which would otherwise accumulate.
        let earlier = self.insertions_of(&element).filter(|dot| self.understands(&dot.replica));
        let replaced: Vec<_> = earlier.map(DotRange::of).collect();
        let is_new = !self.get().is_some_and(|set| set.contains(&element));

        let dot = Dots::next(self.get().map(|set| &set.dots), self.replica());
        self.apply(OrSetDelta::new(Some((element, dot)), Vec::new()));

        // Apart, as in `deltas`, so that another version finds the text of the insertion again. Both travel in one group.
        if !replaced.is_empty() {
            self.apply(OrSetDelta { is_replacement: true, ..OrSetDelta::new(None, replaced) });
        }
        is_new
    }

    /// Adds elements.
    pub fn extend(&mut self, elements: impl IntoIterator<Item = T>) {
        for element in elements {
            self.insert(element);
        }
    }

    /// Removes an element. Returns whether this replica had it; if not, nothing changes anywhere.
    pub fn remove<Q: Ord + ?Sized>(&mut self, element: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        let removed = self.insertions_of(element).map(DotRange::of).collect();
        let present = self.get().and_then(|set| set.elements.get_key_value(element));
        let removed_elements = present.into_iter().map(|(element, _)| element.clone()).collect();
        self.apply(OrSetDelta { removed_elements, ..OrSetDelta::new(None, removed) })
    }

    /// Removes the elements for which `keep` returns false.
    pub fn retain(&mut self, mut keep: impl FnMut(&T) -> bool) {
        let present = self.get().into_iter().flat_map(OrSet::iter);
        let unwanted: Vec<_> = present.filter(|element| !keep(element)).cloned().collect();

        for element in unwanted {
            self.remove(&element);
        }
    }

    /// Removes all elements that this replica has, also those that this version can't read.
    pub fn clear(&mut self) {
        self.retain(|_| false);

        let sealed = self.get().into_iter().flat_map(|set| set.dots.sealed.dots());
        let removed = DotRange::covering(sealed.collect());
        self.apply(OrSetDelta { is_clearing: true, ..OrSetDelta::new(None, removed) });
    }

    fn insertions_of<Q: Ord + ?Sized>(&self, element: &Q) -> impl Iterator<Item = &Dot>
    where
        T: Borrow<Q>,
    {
        let dots = self.get().and_then(|set| set.elements.get(element));
        dots.into_iter().flatten()
    }
}

impl<T: Ord + Clone + Serialize + DeserializeOwned + 'static> Gossip<OrSet<T>> {
    /// Adds an element. Returns whether it is new to this replica.
    #[track_caller]
    pub fn insert(&mut self, element: T) -> bool {
        self.edit().insert(element)
    }

    /// Adds elements.
    #[track_caller]
    pub fn extend(&mut self, elements: impl IntoIterator<Item = T>) {
        self.edit().extend(elements);
    }

    /// Removes an element. Returns whether this replica had it; if not, nothing changes anywhere.
    #[track_caller]
    pub fn remove<Q: Ord + ?Sized>(&mut self, element: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.edit().remove(element)
    }

    /// Removes the elements for which `keep` returns false.
    #[track_caller]
    pub fn retain(&mut self, keep: impl FnMut(&T) -> bool) {
        self.edit().retain(keep);
    }

    /// Removes all elements that this replica has, also those that this version can't read.
    #[track_caller]
    pub fn clear(&mut self) {
        self.edit().clear();
    }
}

impl<T> Default for OrSet<T> {
    fn default() -> Self {
        Self { elements: BTreeMap::new(), dots: Dots::default() }
    }
}

impl<T: fmt::Debug> fmt::Debug for OrSet<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let removed: Vec<_> = self.dots.removed().collect();
        f.debug_struct("OrSet").field("elements", &self.elements).field("removed", &removed).finish()
    }
}

impl<T: Serialize> Serialize for OrSet<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}

/// Reads a [copy of the content](Merge#copies-of-the-content).
impl<'de, T: Ord + Deserialize<'de>> Deserialize<'de> for OrSet<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let elements = Vec::deserialize(deserializer)?.into_iter().map(|element| (element, BTreeSet::new()));
        Ok(Self { elements: elements.collect(), dots: Dots::default() })
    }
}

impl<T> OrSetDelta<T> {
    /// Returns the element that this delta inserts.
    pub fn inserted(&self) -> Option<&T> {
        self.inserted.as_ref().map(|(element, _)| element)
    }

    /// Returns the elements that this delta has removed at this replica. They are known only in a delta that
    /// is passed to `on_change`.
    pub fn removed(&self) -> impl Iterator<Item = &T> {
        self.removed_elements.iter()
    }

    fn new(inserted: Option<(T, Dot)>, removed: Vec<DotRange>) -> Self {
        Self {
            inserted,
            removed,
            removed_elements: Vec::new(),
            is_replacement: false,
            is_clearing: false,
            sealed: None,
        }
    }

    fn sealed(sealed: Box<Sealed<T>>) -> Self {
        Self { sealed: Some(sealed), ..Self::new(None, Vec::new()) }
    }
}

impl<T: Serialize> Serialize for OrSetDelta<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Some(sealed) = &self.sealed {
            return sealed.delta.serialize(serializer);
        }
        (&self.inserted, &self.removed).serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for OrSetDelta<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (inserted, removed) = Deserialize::deserialize(deserializer)?;
        Ok(Self::new(inserted, removed))
    }
}
