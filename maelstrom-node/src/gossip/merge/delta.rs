//! [`Delta`], a change in JSON form, and the check whether this version of the node can read it without loss.
//!
//! A delta counts as understood if decoding and encoding it again loses nothing. This test needs no version numbers,
//! and also works for users' own types.

use std::{
    any::type_name,
    cmp::Ordering,
    error::Error as _,
    fmt,
    hash::{Hash, Hasher},
};

use maelstrom::{
    driver_api::{OwnedJson, RawJson, steps::refuse_reserved_key},
    storage::Json,
};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};

use super::json::is_preserved;

/// A delta as JSON. Two are equal if their texts are.
#[derive(Clone)]
pub(crate) struct Delta(OwnedJson);

/// How much of a delta survives when this version decodes it and encodes it again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Fidelity {
    Exact,
    /// Nothing is lost, but there are defaults for missing fields, or keys or elements have another order.
    Respelled,
    /// Something is lost or changed, or it can't be decoded at all.
    Lossy,
}

impl Delta {
    /// Encodes a new change, or tells why JSON can't carry it.
    pub(crate) fn checked<D: Serialize>(delta: &D) -> Result<Self, String> {
        write_delta(delta).map(Self)
    }

    /// Encodes a delta that has come from JSON.
    ///
    /// # Panics
    /// If the delta can't be written as JSON, such as a map with tuples as keys. That is a mistake in its
    /// type.
    pub(crate) fn encode<D: Serialize>(delta: &D) -> Self {
        match OwnedJson::of(delta) {
            Ok(json) => Self(json),
            Err(error) => panic!("a delta of type `{}` can't be written as JSON: {error}", type_name::<D>()),
        }
    }

    pub(crate) fn decode<D: DeserializeOwned>(&self) -> serde_json::Result<D> {
        serde_json::from_str(self.0.get())
    }

    pub(crate) fn json(&self) -> RawJson<'_> {
        self.0.as_raw()
    }

    /// Returns the delta's size in a message, including the comma.
    pub(crate) fn bytes(&self) -> usize {
        self.0.get().len() + 1
    }

    pub(crate) fn id(&self) -> u64 {
        stable_hash(self.0.get())
    }

    /// Compares the delta with the copy that this version has made by decoding and encoding it.
    pub(crate) fn fidelity(&self, copy: &Self) -> Fidelity {
        if self == copy {
            return Fidelity::Exact;
        }

        match (self.json().to_value(), copy.json().to_value()) {
            (Ok(original), Ok(copy)) if is_preserved(&original, &copy) => Fidelity::Respelled,
            _ => Fidelity::Lossy,
        }
    }
}

/// Returns the JSON of a delta, or why it has none. It refuses what messages and storage refuse, such as NaN.
pub(crate) fn write_delta<D: Serialize>(delta: &D) -> Result<OwnedJson, String> {
    let json = Json::of(delta).map_err(|error| error.source().unwrap_or(&error).to_string())?;

    refuse_reserved_key(delta, json.as_str().as_bytes())
        .and_then(|()| RawJson::parse(json.as_str()).map(OwnedJson::from))
        .map_err(|error| error.to_string())
}

pub(crate) fn total_bytes(deltas: &[Delta]) -> usize {
    deltas.iter().map(Delta::bytes).sum()
}

/// Returns a hash that is the same at all nodes.
pub(crate) fn stable_hash(text: &str) -> u64 {
    let mut hasher = stable_hasher();
    hasher.write(text.as_bytes());
    hasher.finish()
}

#[expect(deprecated, reason = "its successor may change with any release of Rust")]
pub(crate) fn stable_hasher() -> impl Hasher {
    std::hash::SipHasher::new()
}

impl PartialEq for Delta {
    fn eq(&self, other: &Self) -> bool {
        self.0.get() == other.0.get()
    }
}

impl Eq for Delta {}

impl PartialOrd for Delta {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Delta {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.get().cmp(other.0.get())
    }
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
        OwnedJson::deserialize(deserializer).map(Self)
    }
}
