//! The interface through which `AwMap` and `OrMap` look into nested CRDTs, exposed as [`Merge::NESTING`].
//!
//! A value is a tree of fields, keys and elements. Its *leaves* are elements, counters, and all types that keep the provided constant.
//!
//! An `AwMap` keeps the history of all leaves itself. Its values are *views*: they have content, but no dots and no shares.

use std::{collections::BTreeMap, fmt};

use maelstrom::driver_api::RawJson;
use serde::Serialize;

use super::foreign::{Foreign, leaf_id, read_leaf};
use crate::gossip::Merge;

/// The path from a value to something within it, as the JSON of each field, key and element.
pub(crate) type Path = Vec<String>;

/// The structure of a value, as a map with removal needs to know it: the type of [`Merge::NESTING`].
///
/// The structure covers the fields, keys and elements of the built-in types and of derived structs. The
/// deltas of any other type are kept and removed whole.
pub struct Nesting<T: Merge> {
    effect: fn(&T::Delta) -> Effect,
    show: fn(&mut T, T::Delta, i128) -> bool,
    hide: fn(&mut T, &T::Delta, usize),
    claim: fn(&T, &mut T::Delta) -> Claim<T::Delta>,
    read_foreign: fn(RawJson<'_>) -> Foreign<T::Delta>,
    overwritten: fn(&T, &T::Delta) -> Vec<u64>,
    fields: fn() -> Vec<String>,
}

/// A type that the maps can look into.
pub trait Nested {
    /// The type's [`Merge::Delta`]. It is repeated here because, with `Merge` as a supertrait, rustc would
    /// report a missing `Default` twice.
    type Delta;

    /// Returns the effect of a delta that was made by editing a view.
    fn effect(delta: &Self::Delta) -> Effect;

    /// Applies a write to this view, or adds `amount` to the counter that the delta addresses. Returns whether the leaf has
    /// changed.
    fn show(&mut self, delta: Self::Delta, amount: i128) -> bool;

    /// Removes the leaf that `delta` addresses from this view. It also removes the keys on the path to that leaf, except for the
    /// first `kept` steps.
    fn hide(&mut self, delta: &Self::Delta, kept: usize);

    /// Returns how much of a delta belongs in this entry of an `OrMap`. It may remove from `delta` the parts that no other entry
    /// should get.
    fn claim(&self, delta: &mut Self::Delta) -> Claim<Self::Delta>;

    /// Reads what it can of a delta that this version does not fully understand.
    fn read_foreign(_json: RawJson<'_>) -> Foreign<Self::Delta> {
        Foreign::opaque()
    }

    /// Returns the ids of the writes that a delta would replace in its leaf.
    fn overwritten(&self, _delta: &Self::Delta) -> Vec<u64> {
        Vec::new()
    }

    /// Returns the stored names of the fields of all derived structs within this type, as `outer.inner`.
    fn fields() -> Vec<String> {
        Vec::new()
    }
}

/// What a delta does to a view.
#[derive(Debug)]
pub enum Effect {
    /// The delta changes nothing.
    None,
    /// The delta is merged into the leaf at this path.
    Write(Path),
    /// The delta adds an amount to the counter at this path.
    Add(Path, i128),
    /// The delta removes everything at or below this path.
    Remove(Path),
}

/// How much of a delta belongs in one of several entries that a key of an `OrMap` has.
///
/// A change has to end together with what it changes. Otherwise the removal of one entry would undo it in another.
#[derive(Debug)]
pub enum Claim<D> {
    /// The delta changes nothing that this entry has.
    None,
    /// The delta goes to every entry that returns `Whole`.
    Whole,
    /// The delta goes to exactly one of the entries that return `Once`.
    Once,
    /// This entry needs the given partial delta, whichever entry gets the whole delta.
    Part(D),
}

impl<T: Merge> Nesting<T> {
    pub(crate) const LEAF: Self = Self {
        effect: |_| Effect::Write(Path::new()),
        show: |view, delta, _| view.merge(delta),
        hide: |view, _, _| *view = T::default(),
        claim: |value, delta| Claim::whole_if(value.deltas().any(|earlier| supersedes::<T>(delta, earlier))),
        read_foreign: read_leaf::<T::Delta>,
        overwritten: overwritten_in_leaf,
        fields: Vec::new,
    };
}

impl<T: Merge> fmt::Debug for Nesting<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Nesting").finish_non_exhaustive()
    }
}

impl Effect {
    /// Prefixes the effect's path with a field or a key, which gives the effect on the containing value.
    #[must_use]
    pub fn under(mut self, key: &impl Serialize) -> Self {
        if let Self::Write(path) | Self::Add(path, _) | Self::Remove(path) = &mut self {
            path.reserve_exact(1);
            path.insert(0, path_step(key));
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

    pub(crate) fn whole_if(is_changed: bool) -> Self {
        if is_changed { Self::Whole } else { Self::None }
    }
}

/// Returns the [`Merge::NESTING`] of a type that the maps can look into.
pub const fn of<T: Merge + Nested<Delta = <T as Merge>::Delta>>() -> Nesting<T> {
    Nesting {
        effect: T::effect,
        show: T::show,
        hide: T::hide,
        claim: T::claim,
        read_foreign: T::read_foreign,
        overwritten: T::overwritten,
        fields: T::fields,
    }
}

/// Calls [`Nested::effect`] for any type.
pub fn effect<T: Merge>(delta: &T::Delta) -> Effect {
    (T::NESTING.effect)(delta)
}

/// Calls [`Nested::show`] for any type.
pub fn show<T: Merge>(view: &mut T, delta: T::Delta, amount: i128) -> bool {
    (T::NESTING.show)(view, delta, amount)
}

/// Calls [`Nested::hide`] for any type.
pub fn hide<T: Merge>(view: &mut T, delta: &T::Delta, kept: usize) {
    (T::NESTING.hide)(view, delta, kept);
}

/// Calls [`Nested::claim`] for any type.
pub fn claim<T: Merge>(value: &T, delta: &mut T::Delta) -> Claim<T::Delta> {
    (T::NESTING.claim)(value, delta)
}

/// Calls [`Nested::read_foreign`] for any type.
pub fn read_foreign<T: Merge>(json: RawJson<'_>) -> Foreign<T::Delta> {
    (T::NESTING.read_foreign)(json)
}

/// Calls [`Nested::overwritten`] for any type, and for a value that may be missing.
pub fn overwritten<T: Merge>(value: Option<&T>, delta: &T::Delta) -> Vec<u64> {
    value.map_or_else(Vec::new, |value| (T::NESTING.overwritten)(value, delta))
}

/// Calls [`Nested::fields`] for any type.
pub fn fields<T: Merge>() -> Vec<String> {
    (T::NESTING.fields)()
}

/// Implements [`Nested::fields`] for a struct, given the name of each field and the fields within it.
pub fn fields_of_struct(fields: &[(&str, Vec<String>)]) -> Vec<String> {
    let mut names = Vec::new();

    for (name, within) in fields {
        names.push((*name).to_owned());
        names.extend(within.iter().map(|inner| format!("{name}.{inner}")));
    }
    names
}

/// Returns a field, a key or an element as a step of a path.
pub(super) fn path_step(key: &impl Serialize) -> String {
    // A key without JSON is refused when its delta is written.
    let mut step = serde_json::to_string(key).unwrap_or_default();

    // A map keeps the path of each leaf.
    step.shrink_to_fit();
    step
}

/// Returns whether the write `later` completely overwrites `earlier`, a write to the same leaf.
pub(crate) fn supersedes<V: Merge>(later: &V::Delta, earlier: V::Delta) -> bool {
    let mut view = V::default();
    show(&mut view, later.clone(), 0);
    !show(&mut view, earlier, 0)
}

/// Implements [`Nested::hide`] for a map.
pub(super) fn hide_in<K: Ord, V: Merge>(map: &mut BTreeMap<K, V>, key: &K, delta: &V::Delta, kept: usize) {
    if kept == 0 {
        map.remove(key);
    } else if let Some(value) = map.get_mut(key) {
        hide(value, delta, kept - 1);
    }
}

fn overwritten_in_leaf<T: Merge>(leaf: &T, delta: &T::Delta) -> Vec<u64> {
    let is_beaten = |earlier: &T::Delta| {
        supersedes::<T>(delta, earlier.clone()) && !supersedes::<T>(earlier, delta.clone())
    };
    leaf.deltas().filter(is_beaten).map(|earlier| leaf_id(&earlier)).collect()
}
