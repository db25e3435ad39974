//! The catalog: the stored list of the durable fields that a node or a part has had.
//!
//! The catalog distinguishes an emptied map from a new one, which gets its initial values, and from one whose
//! data another version has moved away.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::{
    base::error::{Error, Result},
    node::part::Messages,
    storage::{Batch, FieldHome, Record, Storage, Store},
};

/// The storage part that holds the catalogs, each under the name of the part that it describes.
pub(super) const CATALOGS: &str = "$durable";
/// The storage part that lists, for each other part, the removed fields whose data has no owner.
pub(super) const OWNERLESS: &str = "$durable/ownerless";

/// The JSON key of the list of fields, in a catalog that also lists moved fields. The next two constants are its other keys.
const FIELDS: &str = "fields";
const MOVED_VALUES: &str = "moved_values";
const MOVED_MAPS: &str = "moved_maps";

/// The catalog of a version above 0 is a string: this text, the version, a colon and the JSON. A release that knows no versions
/// expects a list, so it refuses to start and quotes the text.
pub(super) const NEEDS_VERSION: &str = "this data needs a program of version ";

/// The stored names of durable fields.
pub type Names = BTreeSet<String>;

pub(crate) struct Catalog {
    pub(super) part: String,
    pub(super) version: u32,
    pub(super) names: Names,
    /// Removed fields whose data is still stored, and has been reported in the log.
    pub(super) ownerless: Names,
    moved_values: Names,
    moved_maps: Names,
    /// The fields that had data when the catalog was read.
    pub(super) found: Vec<(String, Shape)>,
    /// The store's count of [additions](crate::storage::Store::additions) at the time when the catalog was read.
    pub(super) additions: u64,
}

/// How a field is stored. A value and a map of the same name have different records.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Shape {
    Value,
    Map,
}

impl Catalog {
    pub(crate) fn read(store: &Store, part: &str) -> Result<Self> {
        let storage = Storage::new(store);
        let (version, mut lists) = read_lists(storage.part(CATALOGS), part)?;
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
            version,
            names,
            ownerless,
            moved_values,
            moved_maps,
            found,
            additions: store.additions(),
        })
    }

    pub(super) fn write(&self, store: &Store) -> Result<()> {
        let storage = Storage::new(store);
        if self.ownerless.is_empty() {
            storage.part(OWNERLESS).remove(&self.part);
        } else {
            storage.part(OWNERLESS).put(&self.part, &self.ownerless)?;
        }

        let lists = if self.moved_values.is_empty() && self.moved_maps.is_empty() {
            json!(self.names)
        } else {
            // A release that knows nothing of moved fields can't read this form, so it does not start either.
            json!({FIELDS: self.names, MOVED_MAPS: self.moved_maps, MOVED_VALUES: self.moved_values})
        };

        match self.version {
            0 => storage.part(CATALOGS).put(&self.part, &lists),
            version => storage.part(CATALOGS).put(&self.part, &format!("{NEEDS_VERSION}{version}: {lists}")),
        }
    }

    /// Whether a field had data when the catalog was read.
    pub(super) fn has_found(&self, name: &str) -> bool {
        self.found.iter().any(|(found, _)| found == name)
    }

    /// Whether the previous start had all the fields that this node has.
    pub(crate) fn lists_all(&self, node: &Messages) -> bool {
        node.durable.iter().all(|listed| self.names.contains(listed.name))
    }

    /// Whether a field is listed in the catalog, and had no data when that was read. A field whose data
    /// `#[init]` has removed does not count, since `#[init]` may have made the initial values from that data.
    pub(super) fn is_stored_empty(&self, name: &str) -> bool {
        self.names.contains(name) && !self.has_found(name)
    }

    /// Returns the fields that have lost all their data since the catalog was read.
    pub(super) fn emptied(&self, store: &Store) -> impl Iterator<Item = &(String, Shape)> {
        self.found.iter().filter(|(name, shape)| !shape.has_data(Storage::new(store).part(&self.part), name))
    }

    pub(super) fn is_moved(&self, name: &str) -> bool {
        self.moved_values.contains(name) || self.moved_maps.contains(name)
    }

    pub(super) fn moved(&mut self, shape: Shape) -> &mut Names {
        match shape {
            Shape::Value => &mut self.moved_values,
            Shape::Map => &mut self.moved_maps,
        }
    }
}

/// Returns the version in a part's catalog.
pub(super) fn version_in(catalogs: Storage<'_>, part: &str) -> u32 {
    read_versioned(catalogs, part).map_or(0, |(version, _)| version)
}

/// Returns the version of a node's data, if this record stores it.
pub fn version_set_by(record: &Record) -> Option<u32> {
    version_of_catalog(record).filter(|(part, _)| part.is_empty()).map(|(_, version)| version)
}

/// Returns the versions that a batch stores, by the names of their parts.
pub fn versions_set_by(batch: &Batch) -> BTreeMap<String, u32> {
    let versions = batch.records().iter().filter_map(version_of_catalog);

    versions.map(|(part, version)| (part.to_owned(), version)).collect()
}

fn version_of_catalog(record: &Record) -> Option<(&str, u32)> {
    if let Record::Part { name, record } = record
        && &**name == CATALOGS
        && let Record::Put { key: part, value } = &**record
    {
        return value.read().and_then(split_version).ok().map(|(version, _)| (&**part, version));
    }
    None
}

fn read_lists(catalogs: Storage<'_>, part: &str) -> Result<(u32, BTreeMap<String, Names>)> {
    let (version, stored) = read_versioned(catalogs, part)?;
    let stored = if stored.is_array() { json!({FIELDS: stored}) } else { stored };

    let lists = serde_json::from_value(stored)
        .map_err(|error| Error::from(error).context("reading the stored list of durable fields"))?;
    Ok((version, lists))
}

fn read_versioned(catalogs: Storage<'_>, part: &str) -> Result<(u32, Value)> {
    split_version(catalogs.get(part)?.unwrap_or_else(|| json!([])))
}

fn split_version(stored: Value) -> Result<(u32, Value)> {
    match stored.as_str().and_then(|text| text.strip_prefix(NEEDS_VERSION)?.split_once(':')) {
        Some((version, lists)) => Ok((serde_json::from_str(version)?, serde_json::from_str(lists)?)),
        None => Ok((0, stored)),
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
