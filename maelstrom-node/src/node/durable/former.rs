//! What a start does about the durable fields that only other versions of the node have.
//!
//! If the start removes all data of such a field, the field is marked as *moved*. A version that has the field then refuses to start,
//! because it would serve the field as empty. If the start leaves the data, it logs once that the data has no owner.

use super::{
    Registry,
    catalog::{CATALOGS, Catalog, Shape},
    version::program_versions,
};
use crate::{
    base::error::Result,
    node::part::Messages,
    shared_state::{
        Runtime,
        observed::notice::{DataName, Notice, Ownership},
    },
    storage::{FieldData, Storage},
};

/// The catalogs of the node and all its parts, present or not, before `#[init]`.
pub(crate) struct FoundFields(Vec<Catalog>);

impl FoundFields {
    pub(crate) fn read(runtime: &Runtime) -> Result<Self> {
        let store = &runtime.store;
        let parts = Storage::new(store).part(CATALOGS).keys();
        let catalogs: Vec<_> = parts.iter().map(|part| Catalog::read(store, part)).collect::<Result<_>>()?;

        if runtime.observed.has_notices {
            store.unread_fields.replace(catalogs.iter().flat_map(data_of_fields).collect());
        }
        Ok(Self(catalogs))
    }

    /// Updates the catalogs, once the node and all its parts have started.
    pub(crate) fn mark_former(self, node: &Messages, registry: &Registry, runtime: &Runtime) -> Result<()> {
        if runtime.observed.has_notices {
            self.notify_of_owners(node, registry, runtime);
        }

        for before in self.0 {
            let mut catalog = Catalog::read(&runtime.store, &before.part)?;

            mark_moved(registry, runtime, &before, &mut catalog);
            mark_ownerless(registry, runtime, &mut catalog);
            catalog.write(&runtime.store)?;
        }
        Ok(())
    }

    fn notify_of_owners(&self, node: &Messages, registry: &Registry, runtime: &Runtime) {
        let unread = runtime.store.unread_fields.take();
        let parts = program_versions(node);

        for name in registry.field_names() {
            runtime.notify(Notice::Data(name, Ownership::Declared));
        }

        // A part that is gone is reported as a whole.
        for before in self.0.iter().filter(|before| parts.contains_key(&before.part)) {
            let former =
                data_of_fields(before).filter(|field| registry.shape_of(&field.part, &field.name).is_none());

            for FieldData { part, name, .. } in former {
                let is_unread = unread.iter().any(|field| field.part == part && field.name == name);
                let is_removed = before.emptied(&runtime.store).any(|(emptied, _)| *emptied == name);

                let ownership = if is_removed || !is_unread {
                    Ownership::Claimed
                } else if node.has_durable_anywhere() || node.is_atomic {
                    Ownership::Unclaimed
                } else {
                    Ownership::Unknown
                };
                runtime.notify(Notice::Data(DataName::new(&part, Some(&name)), ownership));
            }
        }
    }
}

/// Leaves out the data that had no owner before this start.
fn data_of_fields(catalog: &Catalog) -> impl Iterator<Item = FieldData> {
    let owned = catalog.found.iter().filter(|(name, _)| catalog.names.contains(name));
    owned.map(|(name, shape)| FieldData {
        part: catalog.part.clone(),
        name: name.clone(),
        is_map: *shape == Shape::Map,
    })
}

fn mark_moved(registry: &Registry, runtime: &Runtime, before: &Catalog, catalog: &mut Catalog) {
    for (name, shape) in before.emptied(&runtime.store) {
        if registry.shape_of(&before.part, name) != Some(*shape) {
            catalog.ownerless.remove(name);
            catalog.moved(*shape).insert(name.clone());

            if !runtime.store.is_converting.get() {
                runtime.notify(Notice::MayHaveConverted);
            }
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
