//! The versions of a node's stored data, and the start that raises them.
//!
//! The node and each part have their version in their [`Catalog`]. A start that finds a lower one is a *conversion*. Its writes are
//! held back until it has ended, so the disk gets the converted data together with the new versions, or nothing.
//!
//! All that a conversion touches is stored in the new form, even if its value is equal, because the next version may read only that form.

use std::collections::BTreeMap;

use super::{
    catalog::{CATALOGS, Catalog, NEEDS_VERSION, version_in},
    unversioned::pretended_version,
};
use crate::{
    base::error::{Error, Result},
    node::{
        context::Context,
        definition::Node,
        part::{Location, Messages},
    },
    shared_state::{Runtime, observed::notice::Notice},
    storage::{Snapshot, Storage, Store},
};

/// The version of a node and of each part, by the name of its storage.
pub type Versions = BTreeMap<String, u32>;

/// The versions that a start has to store at its end.
pub(crate) struct Conversion(Versions);

impl<N: Node> Context<N> {
    /// Returns the `version` of the program that has stored this node's data, so that `#[loaded]` can convert the data.
    ///
    /// A node without that option has version 0, and each part has a version of its own. Without stored data, and once the node has started, this
    /// returns the present version.
    ///
    /// ```
    /// use maelstrom::{Context, Durable, Result};
    ///
    /// #[derive(Default)]
    /// struct Till {
    ///     /// Version 0 had `euros: Durable<u64>`.
    ///     cents: Durable<u64>,
    /// }
    ///
    /// #[maelstrom::node(version = 1, durable(cents))]
    /// impl Till {
    ///     #[loaded]
    ///     fn convert(&mut self, ctx: &Context<Self>) -> Result<()> {
    ///         if ctx.stored_version() < 1 {
    ///             *self.cents = 100 * ctx.storage().get::<u64>("euros")?.unwrap_or(0);
    ///             ctx.storage().remove("euros");
    ///         }
    ///         Ok(())
    ///     }
    /// #   #[rpc]
    /// #   fn read() {}
    /// }
    /// ```
    ///
    #[doc = include_str!("../../../docs/version.md")]
    pub fn stored_version(&self) -> u32 {
        stored_version(self.runtime(), self.any.storage_name())
    }
}

impl Conversion {
    /// Refuses the data of a later version.
    pub(crate) fn begin(store: &Store, node: &Messages) -> Result<Self> {
        let mut raised = Versions::new();
        let mut new = Versions::new();

        for (part, version) in program_versions(node) {
            let stored = version_in(Storage::new(store).part(CATALOGS), &part);

            if stored > version {
                let owner =
                    if part.is_empty() { format!("`{}`", node.name) } else { format!("the part `{part}`") };
                return Err(Error::crash(format_args!(
                    "{NEEDS_VERSION}{stored}, and {owner} has version {version}: run the newer program, or restore a backup"
                )));
            }
            if stored < version {
                let list = if has_data(store, &part) { &mut raised } else { &mut new };
                list.insert(part, version);
            }
        }

        if !raised.is_empty() {
            store.hold_writes();
            store.is_converting.set(true);
        }

        // Otherwise the first values of a start that is killed halfway would pass for data of version 0.
        write_versions(store, &new)?;
        Ok(Self(raised))
    }

    pub(crate) fn finish(self, runtime: &Runtime) -> Result<()> {
        if runtime.observed.version_readers.take().iter().any(|part| !self.0.contains_key(part)) {
            runtime.notify(Notice::MayHaveConverted);
        }

        write_versions(&runtime.store, &self.0)?;
        runtime.store.release_writes();
        Ok(())
    }
}

/// Returns the versions that the annotations of a node and its parts declare.
pub fn program_versions(node: &Messages) -> Versions {
    fn of(node: &Messages, location: Location) -> Versions {
        let parts = node.parts.iter().filter(|part| part.kind.is_node());
        let mut versions: Versions =
            parts.flat_map(|part| of(part.messages, location.of_part(part))).collect();

        versions.insert(location.storage, node.version);
        versions
    }

    of(node, Location::of_node(node))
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

fn stored_version(runtime: &Runtime, part: &str) -> u32 {
    runtime.store.make_hold_firm();
    let version = version_in(runtime.storage().part(CATALOGS), part);
    if !runtime.observed.has_notices {
        return version;
    }

    runtime.observed.version_readers.borrow_mut().insert(part.to_owned());
    pretended_version(runtime.storage(), part).unwrap_or(version)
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
    for (part, version) in versions {
        let mut catalog = Catalog::read(store, part)?;

        catalog.version = *version;
        catalog.write(store)?;
    }
    Ok(())
}
