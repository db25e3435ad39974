//! The stored names of the durable fields that a node or a part has had.
//!
//! They tell an emptied map from a new one, which gets its first values, and they reveal a field that has lost its name.

use std::collections::BTreeSet;

use crate::{engine::Runtime, error::Result, part::Messages, storage::FieldHome};

/// The part of the storage that has a catalog under the name of each other part.
pub(super) const CATALOGS: &str = "$durable";

pub(super) struct Catalog(BTreeSet<String>);

impl Catalog {
    pub(super) fn read(runtime: &Runtime, part: &str) -> Result<Self> {
        Ok(Self(runtime.storage().part(CATALOGS).get(part)?.unwrap_or_default()))
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains(name)
    }

    /// Stores it with the present fields, and logs those that are gone although they have data.
    pub(super) fn update(mut self, runtime: &Runtime, part: &str, node: &Messages) -> Result<()> {
        let is_ownerless = |name: &str| {
            let home = FieldHome::new(name, false);
            let records = home.records(runtime.storage().part(part));
            let has_data = records.value().is_some() || records.has_entries();

            has_data && node.durable.iter().all(|listed| listed.name != name)
        };

        let ownerless: Vec<String> = self.0.iter().filter(|name| is_ownerless(name)).cloned().collect();
        for name in ownerless {
            runtime.log(format_args!(
                "stored data has no owner: `{}` no longer has the durable field `{name}`. If you have renamed it, write \
                 `durable(new_name(rename = {name:?}))`. The data is kept",
                node.name
            ));

            // The node may now use the name through `ctx.storage()`, so this is said once.
            self.0.remove(&name);
        }

        self.0.extend(node.durable.iter().map(|listed| listed.name.to_owned()));
        runtime.storage().part(CATALOGS).put(part, &self.0)
    }
}
