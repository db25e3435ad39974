//! The state and its deltas as the protocol sees them: without their types.
//!
//! So one copy of the protocol serves all types, and it knows the size of each delta.

use std::{
    any::{Any, type_name},
    error::Error as _,
    fmt,
    hash::{Hash, Hasher},
    rc::Rc,
};

use maelstrom::storage::Json;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};
use serde_json::value::{RawValue, to_raw_value};

use super::Merge;

/// A delta as JSON.
#[derive(Clone)]
pub struct Delta(Rc<RawValue>);

/// Any [`Merge`].
pub(super) trait Replicated: Any {
    fn merge_json(&mut self, delta: &Delta) -> serde_json::Result<bool>;

    fn to_deltas(&self) -> Vec<Delta>;

    /// Returns deltas with the same effect as these, without those that others supersede.
    fn join(&self, deltas: &[Delta]) -> Vec<Delta>;
}

impl<T: Merge> Replicated for T {
    fn merge_json(&mut self, delta: &Delta) -> serde_json::Result<bool> {
        Ok(self.merge(delta.read()?))
    }

    fn to_deltas(&self) -> Vec<Delta> {
        self.deltas().map(|delta| Delta::of(&delta)).collect()
    }

    fn join(&self, deltas: &[Delta]) -> Vec<Delta> {
        let mut joined = T::default();
        for delta in deltas {
            joined.merge(delta.read_again());
        }
        joined.to_deltas()
    }
}

impl Delta {
    /// # Panics
    /// If it is no JSON, such as a map with tuples as keys. That is a mistake in its type.
    pub(super) fn of<D: Serialize>(delta: &D) -> Self {
        match write_delta(delta) {
            Ok(json) => Self(json.into()),
            Err(error) => panic!("a delta of type `{}` can't be written as JSON: {error}", type_name::<D>()),
        }
    }

    fn read<D: DeserializeOwned>(&self) -> serde_json::Result<D> {
        serde_json::from_str(self.0.get())
    }

    /// Reads a delta that was merged.
    pub(super) fn read_again<D: DeserializeOwned>(&self) -> D {
        self.read().expect("it was read before")
    }

    /// Returns its size in a message, with the comma.
    pub(super) fn bytes(&self) -> usize {
        self.0.get().len() + 1
    }
}

/// Returns the JSON of a delta, or why it has none.
pub(super) fn write_delta<D: Serialize>(delta: &D) -> Result<Box<RawValue>, String> {
    to_raw_value(delta).map_err(|error| {
        // The runtime's serializer names the remedy. It also refuses more, so it only explains.
        let explained = Json::of(delta).err();
        explained.as_ref().and_then(|explained| explained.source()).unwrap_or(&error).to_string()
    })
}

pub(super) fn bytes_of(deltas: &[Delta]) -> usize {
    deltas.iter().map(Delta::bytes).sum()
}

impl fmt::Debug for Delta {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.get().fmt(f)
    }
}

impl Hash for Delta {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.get().hash(hasher);
    }
}

impl Serialize for Delta {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Delta {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Box::<RawValue>::deserialize(deserializer).map(|json| Self(json.into()))
    }
}
