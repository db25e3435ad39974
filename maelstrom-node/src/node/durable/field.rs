//! The type-erased interface through which the runtime loads, saves and reverts a durable field.

use std::sync::Arc;

use serde::{Serialize, de::DeserializeOwned};

use super::{tag::Tag, timers::TimerField};
use crate::{
    base::error::Result,
    storage::{FieldRecords, Json},
};

/// What a durable field can hold. `Sync` rules out cells, and `PartialEq` locks and atomics: no change through a shared reference
/// could be tracked.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be kept in a durable field",
    label = "its content needs `Serialize`, `Deserialize`, `PartialEq` and `Sync`",
    note = "give a type parameter the bounds `serde::Serialize + serde::de::DeserializeOwned + PartialEq + Sync`, not the private `Storable`",
    note = "add `#[derive(PartialEq, serde::Serialize, serde::Deserialize)]` to your types within it",
    note = "it must not contain a `Cell`, `RefCell`, `Rc`, lock or atomic, whose changes cannot be tracked, or another durable value"
)]
pub trait Storable: Serialize + DeserializeOwned + PartialEq + Sync + 'static {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned + PartialEq + Sync + 'static> Storable for T {}

/// A [`Durable`](super::Durable), a [`DurableMap`](super::DurableMap) or a [`DurableTimers`](super::DurableTimers).
pub trait Field {
    fn tag(&mut self) -> &mut Tag;

    /// Replaces the field's content with one stored value.
    fn load(&mut self, value: &Json, records: &FieldRecords<'_>) -> Result<()>;

    /// Whether the field is empty or zero, and so can't hold data taken from another field.
    fn is_blank(&self) -> bool;

    /// Marks the whole field as changed, so that the next [`save`](Self::save) assumes nothing about the
    /// storage.
    fn touch_all(&mut self);

    /// Stores the entries that were touched. Those that it fails to store stay touched.
    fn save(&mut self, records: &FieldRecords<'_>) -> Result<()>;

    /// Rolls the field back to what is stored. Reloads the touched entries, and the entries under the storage keys in `saved`,
    /// whose writes have been undone.
    fn revert(&mut self, saved: &[&str], records: &FieldRecords<'_>) -> Result<()>;

    /// Decodes two of the field's records, and compares their values. Returns `None` if one can't be decoded.
    fn are_equal(&self, _texts: [&str; 2]) -> Option<bool> {
        None
    }

    /// Tells the value the name of the field that now holds it, for the errors of its indexes.
    fn set_owner(&mut self, _field: &'static str, _is_under_test: bool) {}

    fn as_timers(&mut self) -> Option<&mut dyn TimerField> {
        None
    }

    fn as_map(&mut self) -> Option<&mut dyn MapField> {
        None
    }
}

/// A field with a record for each entry.
pub trait MapField {
    /// Removes the map's initial values, since the storage has its contents.
    fn begin_loading(&mut self);

    fn load_entry(&mut self, place: &Arc<str>, value: &Json, records: &FieldRecords<'_>) -> Result<()>;

    /// Lets the next look-ups add only this many entries to each index.
    fn begin_index_slice(&mut self, _entries: usize) {}

    /// Removes the limit that `begin_index_slice` has set. Returns whether an index is still incomplete.
    fn end_index_slice(&mut self) -> bool {
        false
    }
}

pub(super) fn are_equal<V: Storable>(texts: [&str; 2]) -> Option<bool> {
    let [one, other] = texts.map(|text| serde_json::from_str::<V>(text).ok());
    Some(one? == other?)
}
