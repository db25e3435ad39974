//! Startup checks for the stored data of durable fields that this version of the node has removed or renamed.
//!
//! If the start removes all data of such a field, the field is marked as *moved*. A version that has the field then refuses to start,
//! because it would serve the field as empty. If the start leaves the data, it logs once that the data has no owner.
//!
//! A start *abandons* that data if it does not read it either. **Such a start is refused if it also adds a
//! field or raises a version,** because that looks like a forgotten `rename`, or like the program of another
//! service. A rollback does neither. Nor does a rollback add a part, which is checked in the same way against
//! the abandoned data of another part. The catalogs change only at the end of a start, so a field still
//! counts as new after a refusal.
//!
//! The fields of a `Merge` struct in a durable gossiped field count like durable fields.

use std::collections::BTreeSet;

use super::{
    Registry,
    catalog::{CATALOGS, Catalog, Shape},
    replaced_maps,
    version::{program_versions, storages},
};
use crate::{
    base::error::{Error, Result},
    node::part::{FoundData, Location, Messages, PartList},
    shared_state::{
        Runtime,
        observed::notice::{DataName, Notice, Ownership},
    },
    storage::{FieldData, FieldHome, Storage, Store},
};

/// The catalogs of the node and all its parts, current or removed, before the migration and `#[init]`.
pub(crate) struct FoundFields {
    catalogs: Vec<Catalog>,
    parts: FoundData,
    part_list: PartList,
}

impl FoundFields {
    /// Reads the catalogs, and begins to track which fields' data the start reads.
    pub(crate) fn read(runtime: &Runtime, node: &Messages) -> Result<Self> {
        let store = &runtime.store;
        let parts = Storage::new(store).part(CATALOGS).keys();
        let catalogs: Vec<_> = parts.iter().map(|part| Catalog::read(store, part)).collect::<Result<_>>()?;

        let fields = catalogs.iter().flat_map(|catalog| data_of_fields(catalog).chain(empty_maps(catalog)));
        store.unread_fields.replace(fields.collect());
        Ok(Self { catalogs, parts: FoundData::watch(store), part_list: PartList::read(store, node)? })
    }

    /// Whether [`settle`](Self::settle) could refuse this start even if it raises no version. This is a conservative estimate: a
    /// renamed field of a `Merge` struct, or new data in a map that an upgrade had replaced, is detected only at the end of the
    /// start.
    pub(crate) fn may_be_refused(&self, node: &Messages, store: &Store) -> bool {
        self.lacks_field_or_part_of(node)
            || self.part_list.lists_merge_fields()
            || replaced_maps::exist(store)
    }

    /// Whether this program adds a durable field or a part to the data of another program.
    fn lacks_field_or_part_of(&self, node: &Messages) -> bool {
        let has_new_field = |(part, node): &(String, &Messages)| {
            node.durable.iter().any(|field| !self.has(&DataName::new(part, Some(field.name))))
        };
        let has_data = !self.catalogs.is_empty() || !self.parts.is_empty();

        has_data
            && (self.part_list.new_parts().next().is_some()
                || storages(node, &Location::of_node(node)).iter().any(has_new_field))
    }

    /// Updates the catalogs, once the node and all its parts have started.
    pub(crate) fn settle(
        mut self,
        node: &Messages,
        new_version: Option<u32>,
        registry: &Registry,
        runtime: &Runtime,
    ) -> Result<()> {
        let unread = runtime.store.unread_fields.take();
        let ownerless_parts = self.parts.ownerless(node, runtime);
        let fields = registry.field_names();

        self.part_list.merge_fields = registry.merge_fields.take();

        let new_fields: Vec<_> = fields.iter().filter(|name| !self.has(name)).collect();
        let new_field = new_fields.first().map(ToString::to_string);
        let begun = new_field.or(new_version.map(|version| format!("version {version}")));
        self.refuse_abandoned(begun.as_deref(), &unread, &ownerless_parts, registry, runtime)?;

        if runtime.observed.has_notices {
            self.notify_of_owners(node, &unread, registry, runtime);
        }

        let present_parts = program_versions(node);
        let parts = fields.iter().map(|name| &name.part).chain(self.catalogs.iter().map(|it| &it.part));

        for part in parts.collect::<BTreeSet<_>>() {
            let mut catalog = Catalog::read(&runtime.store, part)?;

            if let Some(before) = self.catalog_of(part) {
                mark_moved(registry, runtime, before, &mut catalog);

                let is_dropped =
                    |map: &FieldData| unread.contains(map) && registry.shape_of(part, &map.name).is_none();
                let dropped = empty_maps(before).filter(is_dropped).map(|map| map.name);
                replaced_maps::update(part, dropped, &new_fields, registry, &runtime.store)?;
            }

            mark_listed(registry, &mut catalog);
            mark_ownerless(registry, runtime, present_parts.contains_key(part), &mut catalog);
            catalog.write(&runtime.store)?;
        }

        self.parts.warn_of_ownerless(node, &ownerless_parts, runtime);
        self.part_list.write(&runtime.store)
    }

    /// Fails if the start has abandoned stored data. `begun` names a new durable field or version.
    fn refuse_abandoned(
        &self,
        begun: Option<&str>,
        unread: &[FieldData],
        ownerless_parts: &BTreeSet<String>,
        registry: &Registry,
        runtime: &Runtime,
    ) -> Result<()> {
        let new_part = |must_gossip: bool| {
            let mut empty = self.part_list.new_parts().filter(|(name, _)| !self.parts.has_data_within(name));
            let (name, _) = empty.find(|(_, is_gossip)| *is_gossip || !must_gossip)?;

            Some(DataName::new(name, None).to_string())
        };
        let new_gossip = new_part(true);

        let is_abandoned = |FieldData { part, name, .. }: &&FieldData| {
            registry.shape_of(part, name).is_none()
                && FieldHome::new(name, false).records(runtime.storage().part(part)).has_data()
        };
        let was_in_use = |part: &&String| {
            self.part_list.was_in_use(part, runtime.store.snapshot().part(part), new_gossip.is_some())
        };
        let field = unread.iter().find(is_abandoned).map(|it| DataName::new(&it.part, Some(&it.name)));
        let part = ownerless_parts.iter().find(was_in_use).map(|part| DataName::new(part, None));

        let replaced = unread.iter().filter(is_abandoned).find_map(|map| {
            let replacement = replaced_maps::replacement_of(map, registry, &runtime.store)?;
            Some((DataName::new(&map.part, Some(&map.name)), replacement.to_string()))
        });

        let new_merge_field = self.part_list.new_merge_field().map(merge_field_name);
        let begun = begun.map(str::to_owned).or(new_gossip).or(new_merge_field);

        let of_part = part.zip(begun.clone().or(new_part(false)));
        if let Some((abandoned, begun)) = field.zip(begun.clone()).or(replaced).or(of_part) {
            return Err(refusal(&abandoned.to_string(), &begun, &abandoned.remedy()));
        }

        let Some(((part, field), begun)) = self.part_list.abandoned_merge_field().zip(begun) else {
            return Ok(());
        };
        let remedy = format!(
            "If you have renamed it, write `#[merge(rename = {:?})]` on the new field. To drop it, first release a program that \
             drops it and adds nothing",
            field.rsplit_once('.').map_or(field, |(_, name)| name)
        );
        Err(refusal(&merge_field_name((part, field)), &begun, &remedy))
    }

    fn catalog_of(&self, part: &str) -> Option<&Catalog> {
        self.catalogs.iter().find(|catalog| catalog.part == part)
    }

    /// Whether an earlier start has had this field.
    fn has(&self, DataName { part, field }: &DataName) -> bool {
        let Some((catalog, name)) = self.catalog_of(part).zip(field.as_ref()) else { return false };

        catalog.names.contains(name) || catalog.ownerless.contains(name)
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

fn refusal(abandoned: &str, begun: &str, remedy: &str) -> Error {
    Error::crash(format_args!(
        "this program abandons the stored data of {abandoned}, and begins {begun}. {remedy}"
    ))
}

fn merge_field_name((part, field): (&str, &str)) -> String {
    format!("the field `{field}` of the gossiped field `{part}`")
}

/// Returns the stored data of a catalog's fields, except the data that already had no owner before this
/// start.
fn data_of_fields(catalog: &Catalog) -> impl Iterator<Item = FieldData> {
    let owned = catalog.found.iter().filter(|(name, _)| catalog.names.contains(name));
    owned.map(|(name, shape)| FieldData {
        part: catalog.part.clone(),
        name: name.clone(),
        is_map: *shape == Shape::Map,
    })
}

/// Returns the maps of a catalog that are empty. A single value always has data, unless it was moved.
fn empty_maps(catalog: &Catalog) -> impl Iterator<Item = FieldData> {
    let names = catalog.names.iter().filter(|name| catalog.is_stored_empty(name) && !catalog.is_moved(name));
    names.map(|name| FieldData { part: catalog.part.clone(), name: name.clone(), is_map: true })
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

fn mark_ownerless(registry: &Registry, runtime: &Runtime, has_part: bool, catalog: &mut Catalog) {
    // A node without durable fields may use all these names through `ctx.storage()`.
    let node = registry.node_of(&catalog.part);
    if has_part && node.is_none() {
        return;
    }

    for name in catalog.names.clone() {
        if !catalog.has_found(&name) || registry.shape_of(&catalog.part, &name).is_some() {
            continue;
        }

        // A part that is gone is logged as a whole.
        if let Some(node) = node {
            runtime.log(format_args!(
                "stored data has no owner: `{node}` no longer has the durable field `{name}`. The data is kept"
            ));
        }

        // Any other node may use these names too, so this is logged only once.
        catalog.names.remove(&name);
        catalog.ownerless.insert(name);
    }
}
