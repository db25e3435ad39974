//! [`Foreign`], the readable parts of a delta that another version wrote, and that this version can't fully
//! decode.
//!
//! The keys and dots around an unknown field or variant can still be read. So a set or a map can store the
//! delta under the right key.

use std::collections::BTreeMap;

use maelstrom::driver_api::RawJson;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::nesting::{self, Path, path_step};
use crate::gossip::{
    Merge,
    merge::{
        delta::{Delta, stable_hash},
        json::{is_preserved, unordered_text},
    },
};

/// The parts of another version's delta that this version can read.
#[derive(Debug)]
pub struct Foreign<D> {
    /// The path to the delta's leaf, as far as it can be read.
    pub(crate) path: Path,
    /// The delta in a sealed form, which serializes without any loss. It exists only if a type with removal can read the dot
    /// under which to keep it.
    pub(crate) sealed: Option<D>,
    /// The [`leaf_id`] and the text of the delta's write, if this version can decode that write.
    pub(crate) write: Option<(u64, Box<str>)>,
    /// The field of a derived struct that the delta changes, as `outer.inner`, if this version lacks that field.
    pub(crate) unknown_field: Option<String>,
}

impl<D> Foreign<D> {
    /// Returns the result for a delta of which nothing can be read.
    pub fn opaque() -> Self {
        Self { path: Path::new(), sealed: None, write: None, unknown_field: None }
    }

    /// Reads the delta of a struct, which changes one field. `read` gets the name and the delta of that field, and returns `None`
    /// if the field is unknown.
    pub fn in_field(json: RawJson<'_>, read: fn(&str, RawJson<'_>) -> Option<Self>) -> Self {
        let fields = parse::<BTreeMap<String, RawJson<'_>>>(json).filter(|fields| fields.len() == 1);
        let Some((field, delta)) = fields.and_then(|mut fields| fields.pop_first()) else {
            return Self::opaque();
        };

        let Some(inner) = read(&field, delta) else {
            return Self { unknown_field: Some(field.clone()), ..Self::opaque() }.under(&field);
        };

        let unknown_field = inner.unknown_field.map(|name| format!("{field}.{name}"));
        Self { unknown_field, ..inner }.under(&field)
    }

    /// Returns the corresponding result for the value that contains this one.
    pub fn map<E>(mut self, wrap: impl FnOnce(D) -> E) -> Foreign<E> {
        let sealed = self.sealed.take().map(wrap);
        self.sealed_as(sealed)
    }

    pub(super) fn sealed_as<E>(self, sealed: Option<E>) -> Foreign<E> {
        let Self { path, write, unknown_field, .. } = self;
        Foreign { path, sealed, write, unknown_field }
    }

    fn under(mut self, key: &impl Serialize) -> Self {
        self.path.insert(0, path_step(key));
        self
    }
}

pub(super) fn read_leaf<D: Serialize + DeserializeOwned>(json: RawJson<'_>) -> Foreign<D> {
    let write = parse::<D>(json).map(|delta| (leaf_id(&delta), json.get().into()));
    Foreign { write, ..Foreign::opaque() }
}

/// Reads the key of a map, and the delta of its value.
pub(super) fn read_entry<K: Serialize + DeserializeOwned, V: Merge>(
    written_key: RawJson<'_>,
    delta: RawJson<'_>,
) -> Foreign<(K, V::Delta)> {
    let Some(key) = parse::<K>(written_key) else { return Foreign::opaque() };
    let foreign = nesting::read_foreign::<V>(delta).under(&key);

    // The key is encoded again around the sealed delta.
    if is_read_in_full(written_key, &key) {
        foreign.map(|delta| (key, delta))
    } else {
        foreign.sealed_as(None)
    }
}

/// Identifies a write among those to its leaf.
pub(super) fn leaf_id(delta: &impl Serialize) -> u64 {
    stable_hash(&unordered_text(delta))
}

pub(super) fn parse<'j, T: Deserialize<'j>>(json: RawJson<'j>) -> Option<T> {
    serde_json::from_str(json.get()).ok()
}

/// Whether a value that was deserialized from this JSON has kept all of its data.
fn is_read_in_full(original: RawJson<'_>, copy: &impl Serialize) -> bool {
    // `to_value` would widen an `f32` to other digits.
    let copy = Delta::encode(copy).json().to_value().ok();
    original.to_value().ok().zip(copy).is_some_and(|(original, copy)| is_preserved(&original, &copy))
}
