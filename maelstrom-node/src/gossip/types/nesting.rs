//! What the maps with removal ask of their values, through the hidden methods of [`Merge`].
//!
//! A value is a tree of fields, keys and elements. Its *leaves* are elements, counters, and all types that keep the provided methods.
//!
//! An `AwMap` keeps the history of all leaves itself. Its values are *views*: they have content, but no dots and no shares.

use std::collections::BTreeMap;

use serde::Serialize;

use super::super::Merge;

/// The way from a value to something within it, as the JSON of each field, key and element.
pub(in super::super) type Path = Vec<String>;

/// What a delta does to a view.
#[derive(Debug)]
pub enum Effect {
    /// Nothing.
    None,
    /// It is merged into a leaf.
    Write(Path),
    /// It adds an amount to a counter.
    Add(Path, i128),
    /// It removes all that is at or below a path.
    Remove(Path),
}

/// How much of a delta belongs in one of several entries that a key of an `OrMap` has.
///
/// A change has to end together with what it changes. Otherwise the removal of one entry would undo it in another.
#[derive(Debug)]
pub enum Claim<D> {
    /// It changes nothing that this entry has.
    None,
    /// It belongs in each entry that says so.
    Whole,
    /// It belongs in one of the entries that say so.
    Once,
    /// This entry needs that delta, wherever the whole one goes.
    Part(D),
}

impl Effect {
    /// Returns the effect on the value that has this one under a field or a key.
    #[must_use]
    pub fn under(mut self, key: &impl Serialize) -> Self {
        if let Self::Write(path) | Self::Add(path, _) | Self::Remove(path) = &mut self {
            // A key without JSON is refused when its delta is written.
            path.insert(0, serde_json::to_string(key).unwrap_or_default());
        }
        self
    }

    pub(super) fn removal_of(key: Option<&impl Serialize>) -> Self {
        key.map_or(Self::None, |key| Self::Remove(Path::new()).under(key))
    }

    pub(super) fn addition(amount: i128) -> Self {
        if amount == 0 { Self::None } else { Self::Add(Path::new(), amount) }
    }
}

impl<D> Claim<D> {
    /// Returns the claim of the value that contains this one.
    pub fn map<E>(self, wrap: impl FnOnce(D) -> E) -> Claim<E> {
        match self {
            Self::None => Claim::None,
            Self::Whole => Claim::Whole,
            Self::Once => Claim::Once,
            Self::Part(part) => Claim::Part(wrap(part)),
        }
    }

    pub(in super::super) fn whole_if(is_changed: bool) -> Self {
        if is_changed { Self::Whole } else { Self::None }
    }
}

/// Returns whether a write leaves nothing of an earlier one to the same leaf.
pub(in super::super) fn supersedes<V: Merge>(later: &V::Delta, earlier: V::Delta) -> bool {
    let mut view = V::default();
    view.__show(later.clone(), 0);
    !view.__show(earlier, 0)
}

/// Is `Merge::__hide` for a map.
pub(super) fn hide_in<K: Ord, V: Merge>(map: &mut BTreeMap<K, V>, key: &K, delta: &V::Delta, kept: usize) {
    if kept == 0 {
        map.remove(key);
    } else if let Some(value) = map.get_mut(key) {
        value.__hide(delta, kept - 1);
    }
}
