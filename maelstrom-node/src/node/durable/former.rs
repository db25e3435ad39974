//! What a start does about the durable fields that only other versions of the node have.
//!
//! If the start removes all data of such a field, the field is marked as *moved*. A version that has the field then refuses to start,
//! because it would serve the field as empty. If the start leaves the data, it logs once that the data has no owner.
//!
//! A start *abandons* that data if it does not read it either. **It is refused if it also begins a field or a version,** because that is how
//! a forgotten `rename` looks, or the program of another service. A rollback begins neither. The catalogs change only at the end of a start,
//! so one that is refused is refused again.

use std::collections::BTreeSet;

use super::{
    Registry,
    catalog::{CATALOGS, Catalog, Shape},
    version::program_versions,
};
use crate::{
    base::error::{Error, Result},
    node::part::{FoundData, Location, Messages},
    shared_state::{
        Runtime,
        observed::notice::{DataName, Notice, Ownership},
    },
    storage::{FieldData, FieldHome, Storage},
};

/// The catalogs of the node and all its parts, present or not, before the conversion and `#[init]`.
pub(crate) struct FoundFields {
    catalogs: Vec<Catalog>,
    parts: FoundData,
}

impl FoundFields {
    /// From now on, the storage crosses off what is read.
    pub(crate) fn read(runtime: &Runtime) -> Result<Self> {
        let store = &runtime.store;
        let parts = Storage::new(store).part(CATALOGS).keys();
        let catalogs: Vec<_> = parts.iter().map(|part| Catalog::read(store, part)).collect::<Result<_>>()?;

        store.unread_fields.replace(catalogs.iter().flat_map(data_of_fields).collect());
        Ok(Self { catalogs, parts: FoundData::watch(store) })
    }

    /// Updates the catalogs, once the node and all its parts have started.
    pub(crate) fn settle(
        self,
        node: &Messages,
        new_version: Option<u32>,
        registry: &Registry,
        runtime: &Runtime,
    ) -> Result<()> {
        let unread = runtime.store.unread_fields.take();
        let ownerless_parts = self.parts.ownerless(node, runtime);
        let fields = registry.field_names();
        let gossiped = durable_gossip(node, &Location::of_node(node));

        if let Some(abandoned) = first_abandoned(&unread, &ownerless_parts, registry, runtime) {
            let new_field = fields.iter().chain(&gossiped).find(|name| !self.has(name));
            let begun = new_field
                .map(DataName::to_string)
                .or(new_version.map(|version| format!("version {version}")));

            if let Some(begun) = begun {
                return Err(Error::crash(format_args!(
                    "this program abandons the stored data of {abandoned}, and begins {begun}. {}",
                    abandoned.remedy()
                )));
            }
        }

        if runtime.observed.has_notices {
            self.notify_of_owners(node, &unread, registry, runtime);
        }

        // A gossiped field has no data until its first change, so only a catalog tells a rollback that it is not new. A sole field
        // leaves nothing that a rollback could abandon, so its node starts without a write.
        let listed = gossiped.iter().filter(|_| fields.len() + gossiped.len() > 1).chain(&fields);
        let parts = listed.map(|name| &name.part).chain(self.catalogs.iter().map(|before| &before.part));

        for part in parts.collect::<BTreeSet<_>>() {
            let mut catalog = Catalog::read(&runtime.store, part)?;

            mark_listed(registry, &mut catalog);
            if let Some(before) = self.catalog_of(part) {
                mark_moved(registry, runtime, before, &mut catalog);
            }
            mark_ownerless(registry, runtime, &mut catalog);
            catalog.write(&runtime.store)?;
        }

        self.parts.warn_of_ownerless(node, &ownerless_parts, runtime);
        Ok(())
    }

    fn catalog_of(&self, part: &str) -> Option<&Catalog> {
        self.catalogs.iter().find(|catalog| catalog.part == part)
    }

    /// Whether an earlier start has had this field.
    fn has(&self, DataName { part, field }: &DataName) -> bool {
        let catalog = self.catalog_of(part);

        match field {
            Some(name) => catalog.is_some_and(|it| it.names.contains(name) || it.ownerless.contains(name)),
            None => catalog.is_some() || self.parts.has_data_within(part),
        }
    }

    fn notify_of_owners(
        &self,
        node: &Messages,
        unread: &[FieldData],
        registry: &Registry,
        runtime: &Runtime,
    ) {
        let parts = program_versions(node);

        for name in registry.field_names() {
            runtime.notify(Notice::Data(name, Ownership::Declared));
        }

        // A part that is gone is reported as a whole.
        for before in self.catalogs.iter().filter(|before| parts.contains_key(&before.part)) {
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

/// Returns the fields of a node and its parts that gossip and are always durable. Each is stored as a part.
fn durable_gossip(node: &Messages, location: &Location) -> Vec<DataName> {
    let mut fields = Vec::new();

    for part in node.parts.iter().filter(|part| part.kind.is_node()) {
        let inner = location.of_part(part);

        fields.extend(part.is_durable_gossip.then(|| DataName::new(&inner.storage, None)));
        fields.extend(durable_gossip(part.messages, &inner));
    }
    fields
}

fn first_abandoned(
    unread: &[FieldData],
    ownerless_parts: &BTreeSet<String>,
    registry: &Registry,
    runtime: &Runtime,
) -> Option<DataName> {
    let is_abandoned = |FieldData { part, name, .. }: &&FieldData| {
        registry.shape_of(part, name).is_none()
            && FieldHome::new(name, false).records(runtime.storage().part(part)).has_data()
    };
    let field = unread.iter().find(is_abandoned).map(|field| DataName::new(&field.part, Some(&field.name)));

    // The data of a gossiped field is a log.
    let has_log = |part: &&String| !runtime.store.snapshot().part(part).log().is_empty();
    field.or_else(|| ownerless_parts.iter().find(has_log).map(|part| DataName::new(part, None)))
}

fn mark_listed(registry: &Registry, catalog: &mut Catalog) {
    let groups = registry.groups.borrow();
    let Some(group) = groups.iter().find(|group| group.part == catalog.part) else { return };

    for slot in &group.slots {
        let name = slot.listed.name;

        catalog.moved(slot.shape).remove(name);
        catalog.ownerless.remove(name);
        catalog.names.insert(name.to_owned());
    }
}

fn mark_moved(registry: &Registry, runtime: &Runtime, before: &Catalog, catalog: &mut Catalog) {
    for (name, shape) in before.emptied(&runtime.store) {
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
