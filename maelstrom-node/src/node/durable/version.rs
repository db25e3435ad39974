//! Schema versions of a node's stored data, and the migrations that raise them at startup.
//!
//! The node and each part have their version in their [`Catalog`]. A start that finds a lower one is a
//! *migration*. Before any `#[init]`, it calls the functions in `convert(…)` and writes the new versions, so
//! all of that is in one batch. The batch is [held back](crate::shared_state::held_start) while the start may
//! still fail.

use std::collections::BTreeMap;

use super::catalog::{CATALOGS, Catalog, NEEDS_VERSION, version_in};
use crate::{
    base::error::{Error, Result},
    node::part::{Location, Messages},
    storage::{Snapshot, Storage, Store},
};

/// The version of a node and of each part, by the name of its storage.
pub type Versions = BTreeMap<String, u32>;

/// An entry of `convert(…)`.
#[derive(Debug)]
pub struct Migration {
    /// The version of the data after the function has run.
    pub version: u32,
    /// The user's function. It gets neither the node nor a context, so it can keep data nowhere but in the storage.
    pub run: fn(Storage<'_>) -> Result<()>,
}

/// The versions that a start has to store, and the parts that it has to migrate.
pub(crate) struct MigrationPlan {
    /// The versions of the parts that have no stored data yet.
    new: Versions,
    raised: Vec<Raised>,
}

struct Raised {
    part: String,
    stored_version: u32,
    node: &'static Messages,
}

impl MigrationPlan {
    /// Compares the stored versions with the program's. Fails if the data has a later version.
    pub(crate) fn plan(store: &Store, node: &'static Messages) -> Result<Self> {
        let mut plan = Self { new: Versions::new(), raised: Vec::new() };

        for (part, node) in storages(node, &Location::of_node(node)) {
            let (stored_version, version) =
                (version_in(Storage::new(store).part(CATALOGS), &part), node.version);

            if stored_version > version {
                let owner =
                    if part.is_empty() { format!("`{}`", node.name) } else { format!("the part `{part}`") };
                return Err(Error::crash(format_args!(
                    "{NEEDS_VERSION}{stored_version}, and {owner} has version {version}: run the newer program, or restore a backup"
                )));
            }

            if stored_version < version && has_data(store, &part) {
                plan.raised.push(Raised { part, stored_version, node });
            } else if stored_version < version {
                plan.new.insert(part, version);
            }
        }
        Ok(plan)
    }

    /// Returns the highest version to which this plan migrates older data.
    pub(crate) fn new_version(&self) -> Option<u32> {
        self.raised.iter().map(|raised| raised.node.version).max()
    }

    /// Migrates the older data, and writes all versions. The start has to [release](super::release_start)
    /// these writes at its end.
    pub(crate) fn run(&self, store: &Store) -> Result<()> {
        write_versions(store, &self.new)?;

        // A part comes before its owner, which then finds that part's data in its current form.
        for Raised { part, stored_version, node } in self.raised.iter().rev() {
            for Migration { version, run } in node.migrations.iter().filter(|it| it.version > *stored_version)
            {
                store.is_converting.set(true);
                let result = run(Storage::new(store).part(part));
                store.is_converting.set(false);

                result.map_err(|error| {
                    error.context(format_args!("migrating the data of `{}` to version {version}", node.name))
                })?;
            }
            write_version(store, part, node.version)?;
        }
        Ok(())
    }
}

/// Returns the versions that the annotations of a node and its parts declare.
pub fn program_versions(node: &Messages) -> Versions {
    storages(node, &Location::of_node(node)).into_iter().map(|(part, node)| (part, node.version)).collect()
}

/// Returns a node and then its parts, each with the name of its storage.
pub(super) fn storages<'m>(node: &'m Messages, location: &Location) -> Vec<(String, &'m Messages)> {
    let parts = node.parts.iter().filter(|part| part.kind.is_node());
    let of_parts = parts.flat_map(|part| storages(part.messages, &location.of_part(part)));

    [(location.storage.clone(), node)].into_iter().chain(of_parts).collect()
}

/// Returns the version of one part of the [`Nested`](crate::storage::nested::Nested) storage with this name.
pub fn nested_version(storage: Storage<'_>, name: &str, part: &str) -> u32 {
    version_in(storage.part(&format!("{name}/{CATALOGS}")), part)
}

/// Returns the versions above 0 that stored data has.
pub fn stored_versions(stored: &Snapshot) -> Versions {
    let catalogs = stored.part(CATALOGS);
    let store = Store::new(catalogs.clone(), None);

    let versions = catalogs.keys().map(|part| (part.to_owned(), version_in(Storage::new(&store), part)));
    versions.filter(|(_, version)| *version > 0).collect()
}

pub(super) fn has_data(store: &Store, part: &str) -> bool {
    let stored = store.snapshot();
    if part.is_empty() {
        return !stored.is_empty();
    }

    Storage::new(store).part(CATALOGS).contains(part)
        || !stored.part(part).is_empty()
        || stored.parts_within(part).any(|(_, inner)| !inner.is_empty())
}

pub(super) fn write_versions(store: &Store, versions: &Versions) -> Result<()> {
    versions.iter().try_for_each(|(part, version)| write_version(store, part, *version))
}

fn write_version(store: &Store, part: &str, version: u32) -> Result<()> {
    let mut catalog = Catalog::read(store, part)?;

    catalog.version = version;
    catalog.write(store)
}
