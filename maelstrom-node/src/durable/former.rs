//! What a start does about the durable fields that only other versions of the node have.
//!
//! If the start removes all data of such a field, the field is marked as *moved*. A version that has the field then refuses to start,
//! because it would serve the field as empty. If the start leaves the data, it logs once that the data has no owner.

use super::{
    Registry,
    catalog::{CATALOGS, Catalog},
};
use crate::{
    error::Result,
    runtime::Runtime,
    storage::{Storage, Store},
};

/// The catalogs of the node and all its parts, present or not, before `#[init]`.
pub(crate) struct FoundFields(Vec<Catalog>);

impl FoundFields {
    pub(crate) fn read(store: &Store) -> Result<Self> {
        let parts = Storage::new(store).part(CATALOGS).keys();

        parts.iter().map(|part| Catalog::read(store, part)).collect::<Result<_>>().map(Self)
    }

    /// Updates the catalogs, once the node and all its parts have started.
    pub(crate) fn mark_former(self, registry: &Registry, runtime: &Runtime) -> Result<()> {
        for before in self.0 {
            let mut catalog = Catalog::read(&runtime.store, &before.part)?;

            mark_moved(registry, &runtime.store, &before, &mut catalog);
            mark_ownerless(registry, runtime, &mut catalog);
            catalog.write(&runtime.store)?;
        }
        Ok(())
    }
}

fn mark_moved(registry: &Registry, store: &Store, before: &Catalog, catalog: &mut Catalog) {
    for (name, shape) in before.emptied(store) {
        if registry.shape_of(&before.part, name) != Some(*shape) {
            catalog.ownerless.remove(name);
            catalog.moved(*shape).insert(name.clone());
        }
    }
}

fn mark_ownerless(registry: &Registry, runtime: &Runtime, catalog: &mut Catalog) {
    // A node without durable fields may use all these names through `ctx.storage()`.
    let Some(node) = registry.node_of(&catalog.part) else { return };

    for name in catalog.names.clone() {
        if catalog.has_found(&name) && registry.shape_of(&catalog.part, &name).is_none() {
            runtime.log(format_args!(
                "stored data has no owner: `{node}` no longer has the durable field `{name}`. If you have renamed it, write \
                 `durable(new_name(rename = {name:?}))`. The data is kept"
            ));

            // Any other node may do so too, so this is said once.
            catalog.names.remove(&name);
            catalog.ownerless.insert(name);
        }
    }
}
