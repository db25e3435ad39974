//! The stored names of the durable fields that a node or a part has had.
//!
//! They tell an emptied map from a new one, which gets its first values, and from one whose data another version has moved away.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    engine::Runtime,
    error::Result,
    storage::{FieldHome, Storage},
};

/// The part of the storage that has a catalog under the name of each other part.
pub(super) const CATALOGS: &str = "$durable";
/// The same for the names whose data has no owner.
const OWNERLESS: &str = "$durable/ownerless";

/// The keys of a catalog with moved fields.
const FIELDS: &str = "fields";
const MOVED_VALUES: &str = "moved_values";
const MOVED_MAPS: &str = "moved_maps";

type Names = BTreeSet<String>;

pub(crate) struct Catalog {
    pub(super) part: String,
    pub(super) names: Names,
    /// Former fields whose data is still there, which has been logged.
    pub(super) ownerless: Names,
    moved_values: Names,
    moved_maps: Names,
    /// The fields that had data when it was read.
    found: Vec<(String, Shape)>,
    /// The [additions](crate::storage::Store::additions) until then.
    pub(super) additions: u64,
}

/// How a field is stored. A value and a map of the same name have different records.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Shape {
    Value,
    Map,
}

impl Catalog {
    pub(crate) fn read(runtime: &Runtime, part: &str) -> Result<Self> {
        let storage = runtime.storage();
        let mut lists: BTreeMap<String, Names> = match storage.part(CATALOGS).get(part) {
            Ok(names) => [(FIELDS.to_owned(), names.unwrap_or_default())].into(),
            Err(_) => storage.part(CATALOGS).get(part)?.unwrap_or_default(),
        };
        let mut list = |key| lists.remove(key).unwrap_or_default();

        let names = list(FIELDS);
        let ownerless: Names = storage.part(OWNERLESS).get(part)?.unwrap_or_default();
        let found = names
            .union(&ownerless)
            .flat_map(|name| [(name.clone(), Shape::Value), (name.clone(), Shape::Map)])
            .filter(|(name, shape)| shape.has_data(storage.part(part), name))
            .collect();

        let (moved_values, moved_maps) = (list(MOVED_VALUES), list(MOVED_MAPS));
        Ok(Self {
            part: part.to_owned(),
            names,
            ownerless,
            moved_values,
            moved_maps,
            found,
            additions: runtime.store.additions(),
        })
    }

    pub(super) fn write(&self, runtime: &Runtime) -> Result<()> {
        let storage = runtime.storage();
        if self.ownerless.is_empty() {
            storage.part(OWNERLESS).remove(&self.part);
        } else {
            storage.part(OWNERLESS).put(&self.part, &self.ownerless)?;
        }

        if self.moved_values.is_empty() && self.moved_maps.is_empty() {
            return storage.part(CATALOGS).put(&self.part, &self.names);
        }

        // A release that knows nothing of moved fields can't read this form, so it does not start either.
        let lists =
            [(FIELDS, &self.names), (MOVED_VALUES, &self.moved_values), (MOVED_MAPS, &self.moved_maps)];
        storage.part(CATALOGS).put(&self.part, &BTreeMap::from(lists))
    }

    /// Whether a field had data when the catalog was read.
    pub(super) fn has_found(&self, name: &str) -> bool {
        self.found.iter().any(|(found, _)| found == name)
    }

    /// Not so if `#[init]` has removed the field's data, since it may have made the first values of it.
    pub(super) fn is_stored_empty(&self, name: &str) -> bool {
        self.names.contains(name) && !self.has_found(name)
    }

    /// Returns the fields that have lost all their data since the catalog was read.
    pub(super) fn emptied(&self, runtime: &Runtime) -> impl Iterator<Item = &(String, Shape)> {
        self.found.iter().filter(|(name, shape)| !shape.has_data(runtime.storage().part(&self.part), name))
    }

    pub(super) fn moved(&mut self, shape: Shape) -> &mut Names {
        match shape {
            Shape::Value => &mut self.moved_values,
            Shape::Map => &mut self.moved_maps,
        }
    }
}

impl Shape {
    fn has_data(self, storage: Storage<'_>, name: &str) -> bool {
        let home = FieldHome::new(name, false);
        let records = home.records(storage);

        match self {
            Self::Value => records.value().is_some(),
            Self::Map => records.has_entries(),
        }
    }
}
