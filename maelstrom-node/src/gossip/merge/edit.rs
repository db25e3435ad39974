//! [`Edit`], through which a replica changes its state, or a piece of it.

use std::{any::type_name, fmt, time::Duration};

use crate::gossip::{Merge, Replica};

/// An editor of a CRDT value: a whole state, a field of a struct, or an entry of a map.
///
/// Each built-in type adds its own methods, such as `insert` and `add`. Each of them creates a delta, and
/// passes it to [`apply`](Self::apply).
pub struct Edit<'e, T: Merge>(Box<dyn Place<T> + 'e>);

/// The location of an edited value, and the destination of its deltas.
pub(crate) trait Place<T: Merge> {
    fn get(&self) -> Option<&T>;
    fn apply(&mut self, delta: T::Delta) -> bool;
    fn replica(&self) -> Replica;
    fn unix_time(&self) -> Duration;

    /// Panics if a write would be refused because it erases unknown data. The write is not applied.
    fn check_write(&self, _write: T::Delta) {}

    /// Returns whether this version reads only a part of some deltas, so that keys and elements that look equal may differ.
    fn is_partial(&self) -> bool {
        false
    }

    /// Returns the keys, as JSON, under which an `AwMap` around this map has updates that this version can't read.
    ///
    /// `removal` leads to the map in question. It is not applied.
    fn sealed_keys(&self, _removal: T::Delta) -> Vec<String> {
        Vec::new()
    }
}

/// A value within another one.
struct Within<'e, T: Merge, G, W> {
    outer: Edit<'e, T>,
    get: G,
    wrap: W,
}

impl<'e, T: Merge> Edit<'e, T> {
    pub(crate) fn new(place: impl Place<T> + 'e) -> Self {
        Self(Box::new(place))
    }

    /// Returns the value, or `None` for an entry of a map that has no value yet.
    pub fn get(&self) -> Option<&T> {
        self.0.get()
    }

    /// Merges a delta into this replica at once, and into the other replicas later. Returns whether the state
    /// has changed.
    pub fn apply(&mut self, delta: T::Delta) -> bool {
        self.0.apply(delta)
    }

    /// Returns the replica that makes the change.
    pub fn replica(&self) -> Replica {
        self.0.replica()
    }

    pub(crate) fn check_write(&self, write: T::Delta) {
        self.0.check_write(write);
    }

    pub(crate) fn is_partial(&self) -> bool {
        self.0.is_partial()
    }

    pub(crate) fn sealed_keys(&self, removal: T::Delta) -> Vec<String> {
        self.0.sealed_keys(removal)
    }

    /// Returns whether this version reads the keys and elements that a replica wrote without loss. Only then
    /// may a write replace or continue them.
    pub(crate) fn understands(&self, author: &Replica) -> bool {
        !self.is_partial() || *author == self.replica()
    }

    /// Returns the time of this replica's wall clock, since the Unix epoch.
    pub fn unix_time(&self) -> Duration {
        self.0.unix_time()
    }

    /// Borrows the editor, for a method that would otherwise consume it, such as `entry`.
    pub fn by_ref(&mut self) -> Edit<'_, T> {
        Edit::new(self)
    }

    /// Returns an editor of a value within this value. `get` finds the inner value, and `wrap` turns a delta of the inner value into a
    /// delta of this value.
    pub fn within<U, G, W>(self, get: G, wrap: W) -> Edit<'e, U>
    where
        U: Merge,
        G: Fn(&T) -> Option<&U> + 'e,
        W: Fn(U::Delta) -> T::Delta + 'e,
    {
        Edit::new(Within { outer: self, get, wrap })
    }
}

impl<T: Merge, U: Merge, G, W> Place<U> for Within<'_, T, G, W>
where
    G: Fn(&T) -> Option<&U>,
    W: Fn(U::Delta) -> T::Delta,
{
    fn get(&self) -> Option<&U> {
        self.outer.get().and_then(&self.get)
    }

    fn apply(&mut self, delta: U::Delta) -> bool {
        self.outer.apply((self.wrap)(delta))
    }

    fn check_write(&self, write: U::Delta) {
        self.outer.check_write((self.wrap)(write));
    }

    fn replica(&self) -> Replica {
        self.outer.replica()
    }

    fn is_partial(&self) -> bool {
        self.outer.is_partial()
    }

    fn sealed_keys(&self, removal: U::Delta) -> Vec<String> {
        self.outer.sealed_keys((self.wrap)(removal))
    }

    fn unix_time(&self) -> Duration {
        self.outer.unix_time()
    }
}

impl<T: Merge> Place<T> for &mut Edit<'_, T> {
    fn get(&self) -> Option<&T> {
        self.0.get()
    }

    fn apply(&mut self, delta: T::Delta) -> bool {
        self.0.apply(delta)
    }

    fn check_write(&self, write: T::Delta) {
        self.0.check_write(write);
    }

    fn replica(&self) -> Replica {
        self.0.replica()
    }

    fn is_partial(&self) -> bool {
        self.0.is_partial()
    }

    fn sealed_keys(&self, removal: T::Delta) -> Vec<String> {
        self.0.sealed_keys(removal)
    }

    fn unix_time(&self) -> Duration {
        self.0.unix_time()
    }
}

impl<T: Merge> fmt::Debug for Edit<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Edit<{}>", type_name::<T>())
    }
}
