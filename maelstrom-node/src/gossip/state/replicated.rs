//! A type-erased view of the gossiped state, so that the protocol is compiled once for all state types.
//!
//! The protocol handles deltas only as JSON, because the macro does not know the type of the field. The JSON also gives
//! the exact size of each delta.

use std::any::Any;

use maelstrom::driver_api::steps::{RoundTrip, round_trip};

use crate::gossip::{
    Merge,
    merge::delta::{Delta, stable_hash},
    types::{
        foreign::Foreign,
        nesting::{self, Effect, Path},
    },
};

/// A [`Merge::Delta`] of the state's type.
pub(crate) type Decoded = Box<dyn Any>;

/// Identifies a write to a leaf within the whole state.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct WriteId(pub(crate) u64);

impl WriteId {
    pub(crate) fn new(path: &Path, id_in_leaf: u64) -> Self {
        Self(stable_hash(&path.join(",")) ^ id_in_leaf)
    }
}

/// A type-erased [`Merge`].
pub(crate) trait Replicated: Any {
    /// Returns a delta in this version's type, and as this version would write it.
    fn decode(&self, delta: &Delta) -> serde_json::Result<(Decoded, Delta)>;

    /// Merges a delta. If that changes the state, it adds the delta to `changes`, for `on_change`.
    fn merge_decoded(&mut self, delta: Decoded, changes: Option<&mut Vec<Decoded>>) -> bool;

    /// Merges a delta that was decoded before.
    fn merge_again(&mut self, delta: &Delta) -> bool;

    /// Decodes as much as possible of a delta that this version does not fully understand. A sealed delta in the result is paired
    /// with its JSON.
    fn read_foreign(&self, delta: &Delta) -> Foreign<(Decoded, Delta)>;

    /// Returns the writes that a delta would replace.
    fn overwritten(&self, delta: &Delta) -> Vec<WriteId>;

    /// Returns the stored names of the fields of all derived structs within the state's type.
    fn fields(&self) -> Vec<String>;

    /// Returns the function that decodes a delta and encodes it again.
    fn round_trip(&self) -> RoundTrip;

    fn to_deltas(&self) -> Vec<Delta>;

    /// Returns an empty state of the same type.
    fn empty(&self) -> Box<dyn Replicated>;

    fn duplicate(&self) -> Box<dyn Replicated>;
}

impl<T: Merge> Replicated for T {
    fn decode(&self, delta: &Delta) -> serde_json::Result<(Decoded, Delta)> {
        delta.decode().map(with_copy::<T>)
    }

    fn merge_decoded(&mut self, delta: Decoded, changes: Option<&mut Vec<Decoded>>) -> bool {
        let mut delta = typed::<T>(delta);
        let Some(changes) = changes else { return self.merge(delta) };

        self.annotate(&mut delta);
        let has_changed = self.merge(delta.clone());
        if has_changed {
            changes.push(Box::new(delta));
        }
        has_changed
    }

    fn merge_again(&mut self, delta: &Delta) -> bool {
        self.merge(delta.decode().expect("it was decoded before"))
    }

    fn read_foreign(&self, delta: &Delta) -> Foreign<(Decoded, Delta)> {
        nesting::read_foreign::<T>(delta.json()).map(with_copy::<T>)
    }

    fn overwritten(&self, delta: &Delta) -> Vec<WriteId> {
        let Ok(delta) = delta.decode() else { return Vec::new() };
        let Effect::Write(path) = nesting::effect::<T>(&delta) else { return Vec::new() };

        nesting::overwritten(Some(self), &delta)
            .into_iter()
            .map(|id_in_leaf| WriteId::new(&path, id_in_leaf))
            .collect()
    }

    fn fields(&self) -> Vec<String> {
        nesting::fields::<T>()
    }

    fn round_trip(&self) -> RoundTrip {
        round_trip::<T::Delta>
    }

    fn to_deltas(&self) -> Vec<Delta> {
        self.deltas().map(|delta| Delta::encode(&delta)).collect()
    }

    fn empty(&self) -> Box<dyn Replicated> {
        Box::new(T::default())
    }

    fn duplicate(&self) -> Box<dyn Replicated> {
        let mut copy = T::default();
        for delta in self.deltas() {
            copy.merge(delta);
        }
        Box::new(copy)
    }
}

pub(crate) fn typed<T: Merge>(delta: Decoded) -> T::Delta {
    *delta.downcast().expect("a state of this type has decoded it")
}

fn with_copy<T: Merge>(delta: T::Delta) -> (Decoded, Delta) {
    let copy = Delta::encode(&delta);
    (Box::new(delta), copy)
}
