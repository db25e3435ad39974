//! Offline access to the catalogs in stored data: an export reads them, and an import completes them.

#![allow(clippy::missing_errors_doc, reason = "only our own crates use it")]

use std::time::Duration;

use super::{
    catalog::{CATALOGS, Catalog, OWNERLESS},
    timers::read_running_time,
    version::{Versions, has_data, stored_versions, write_versions},
};
use crate::{
    base::error::Result,
    storage::{Batch, Record, Snapshot, Storage, Store},
};

/// A durable field that a catalog lists.
#[derive(Debug)]
pub struct StoredField {
    /// The storage name of the field's part, which is empty for the node itself.
    pub part: String,
    /// The field's name in the storage.
    pub name: String,
    /// Whether the last program has left its data without an owner, or has moved it away.
    pub is_former: bool,
}

/// Whether [`stored_fields`] needs this record.
pub fn is_of_catalog(record: &Record) -> bool {
    matches!(record, Record::Part { name, .. } if [CATALOGS, OWNERLESS].contains(&&**name))
}

/// Returns the fields that the catalogs list. A catalog that can't be read is left out, since it fails the
/// start anyway.
pub fn stored_fields(data: &Snapshot) -> Vec<StoredField> {
    let store = Store::new(data.clone(), None);
    let mut fields = Vec::new();

    for part in Storage::new(&store).part(CATALOGS).keys() {
        let Ok(catalog) = Catalog::read(&store, &part) else { continue };

        for name in &catalog.names | &catalog.ownerless {
            let is_former = catalog.is_moved(&name) || !catalog.names.contains(&name);

            fields.push(StoredField { part: part.clone(), name, is_former });
        }
    }
    fields
}

/// Returns whether a program with these versions migrates any part of the data at its start.
#[doc(alias = "needs_migration")]
pub fn needs_conversion(data: &Snapshot, program: &Versions) -> bool {
    let store = Store::new(data.clone(), None);
    let stored = stored_versions(data);

    program.iter().any(|(part, version)| version > stored.get(part).unwrap_or(&0) && has_data(&store, part))
}

/// Returns the time for which the service of this data has run. A `running` timer up to that time is due.
pub fn running_time(data: &Snapshot) -> Duration {
    read_running_time(&Store::new(data.clone(), None))
}

/// Returns the records to apply to `data` before the contents of `fields` are added to it. Each field is a pair of a part and a
/// name.
///
/// A part without data gets the program's version, or else its new contents would be migrated. And each field
/// is listed, or else an empty map would get its initial values.
pub fn declare_fields(data: &Snapshot, program: &Versions, fields: &[(&str, &str)]) -> Result<Batch> {
    let store = Store::new(data.clone(), None);

    let mut new = program.clone();
    new.retain(|part, version| *version > 0 && !has_data(&store, part));
    write_versions(&store, &new)?;

    for (part, name) in fields {
        let mut catalog = Catalog::read(&store, part)?;

        if catalog.names.insert((*name).to_owned()) {
            catalog.write(&store)?;
        }
    }
    Ok(store.take_writes())
}
