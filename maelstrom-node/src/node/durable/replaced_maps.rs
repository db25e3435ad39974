//! Tracks the empty maps that an upgrade has dropped while it added fields, since that may be a forgotten
//! `rename`.
//!
//! Such a start loses nothing, so it is allowed, and the map stays in the catalog, so the rollback is allowed too. But the old program may
//! then fill the map, as an old leader does during a rolling upgrade. This list lets the added fields still count as new against that
//! map, so the new program is refused, as it would have been if the map had had entries at its first start.

use std::collections::BTreeMap;

use super::Registry;
use crate::{
    base::error::Result,
    shared_state::observed::notice::DataName,
    storage::{FieldData, Storage, Store},
};

/// The storage part that holds a [`List`] of replaced maps for each other part, under that part's name.
const REPLACED: &str = "$durable/replaced";

/// For each map that an upgrade has dropped, the part and the name of each field that the same upgrade has added.
type List = BTreeMap<String, Vec<(String, String)>>;

/// Returns whether any map has been replaced.
pub(super) fn exist(store: &Store) -> bool {
    !Storage::new(store).part(REPLACED).keys().is_empty()
}

/// Returns a field of this program that was added by the upgrade which dropped `map`, and so may be that map under a new name.
pub(super) fn replacement_of(map: &FieldData, registry: &Registry, store: &Store) -> Option<DataName> {
    let list: List = Storage::new(store).part(REPLACED).get(&map.part).ok()??;
    first_declared(list.get(&map.name)?, registry)
}

/// Updates the list of a part, after a start that was not refused.
pub(super) fn update(
    part: &str,
    dropped_maps: impl Iterator<Item = String>,
    new_fields: &[&DataName],
    registry: &Registry,
    store: &Store,
) -> Result<()> {
    let storage = Storage::new(store).part(REPLACED);
    let mut list: List = storage.get(part)?.unwrap_or_default();

    // A program that has both the map and its replacement shows that neither is a name of the other.
    list.retain(|map, added| {
        registry.shape_of(part, map).is_none() || first_declared(added, registry).is_none()
    });

    for map in dropped_maps {
        for DataName { part, field } in new_fields {
            list.entry(map.clone()).or_default().extend(field.clone().map(|field| (part.clone(), field)));
        }
    }

    if list.is_empty() {
        storage.remove(part);
        return Ok(());
    }
    storage.put(part, &list)
}

fn first_declared(fields: &[(String, String)], registry: &Registry) -> Option<DataName> {
    let (part, name) = fields.iter().find(|(part, name)| registry.shape_of(part, name).is_some())?;
    Some(DataName::new(part, Some(name)))
}
