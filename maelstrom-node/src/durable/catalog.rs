//! The stored names of the durable fields that a node or a part has had.
//!
//! They tell an emptied map from a new one, which gets its first values, and they reveal a field that has lost its name.

use std::collections::BTreeSet;

use crate::{engine::Runtime, error::Result, part::Messages, storage::FieldHome};

/// The part of the storage that has a catalog under the name of each other part.
pub(super) const CATALOGS: &str = "$durable";

pub(crate) struct Catalog {
    names: BTreeSet<String>,
    /// Those that had no data before `#[init]`. If `#[init]` removes a field's data, it may have made the first values of it.
    empty: BTreeSet<String>,
}

impl Catalog {
    pub(crate) fn read(runtime: &Runtime, part: &str) -> Result<Self> {
        let names: BTreeSet<String> = runtime.storage().part(CATALOGS).get(part)?.unwrap_or_default();
        let empty = names.iter().filter(|name| !has_data(runtime, part, name)).cloned().collect();

        Ok(Self { names, empty })
    }

    pub(super) fn is_stored_empty(&self, name: &str) -> bool {
        self.empty.contains(name)
    }

    /// Stores it with the present fields, and logs those that are gone although they have data.
    pub(super) fn update(mut self, runtime: &Runtime, part: &str, node: &Messages) -> Result<()> {
        let is_ownerless = |name: &str| {
            has_data(runtime, part, name) && node.durable.iter().all(|listed| listed.name != name)
        };

        let ownerless: Vec<String> = self.names.iter().filter(|name| is_ownerless(name)).cloned().collect();
        for name in ownerless {
            runtime.log(format_args!(
                "stored data has no owner: `{}` no longer has the durable field `{name}`. If you have renamed it, write \
                 `durable(new_name(rename = {name:?}))`. The data is kept",
                node.name
            ));

            // The node may now use the name through `ctx.storage()`, so this is said once.
            self.names.remove(&name);
        }

        self.names.extend(node.durable.iter().map(|listed| listed.name.to_owned()));
        runtime.storage().part(CATALOGS).put(part, &self.names)
    }
}

fn has_data(runtime: &Runtime, part: &str, name: &str) -> bool {
    let home = FieldHome::new(name, false);
    let records = home.records(runtime.storage().part(part));

    records.value().is_some() || records.has_entries()
}
