//! The stored list of a node's parts. At startup it shows which parts are new, and which data belonged to a
//! part.
//!
//! The list also has the fields of the `Merge` structs in each durable gossiped field, as `part.outer.inner`.
//!
//! A node that stores nothing has no list either: the list comes with the first record.

use std::collections::{BTreeMap, BTreeSet};

use super::{Location, Messages, PartKind, PartMessages};
use crate::{
    base::error::Result,
    storage::{Json, Record, Snapshot, Storage, Store},
};

/// The storage part that holds the list of the node's parts, under an empty key.
const PARTS: &str = "$durable/parts";

/// The status in the stored list of a name that belongs to a current part.
const PART: &str = "part";
const GOSSIP: &str = "gossip";
const MERGE_FIELD: &str = "field";
/// The status in the stored list of a name that the program no longer had at a later successful start.
const FORMER: &str = "former";

struct Declared {
    storage: String,
    listing: &'static str,
    is_durable_gossip: bool,
}

/// The fields of the `Merge` structs in one durable gossiped field, as `outer.inner`.
pub(crate) struct MergeFields {
    pub(crate) part: String,
    pub(crate) declared: Vec<String>,
    /// The fields that have stored deltas, and that this program lacks.
    pub(crate) unknown: BTreeSet<String>,
}

pub(crate) struct PartList {
    /// The stored list, which maps each name to its status. `None` if no program with parts has run on this data, or only
    /// programs that do not store the list.
    stored: Option<BTreeMap<String, String>>,
    declared: Vec<Declared>,
    /// The fields of the `Merge` structs in the durable gossiped fields. Empty until those have started, since only they know
    /// their types.
    pub(crate) merge_fields: Vec<MergeFields>,
}

impl PartList {
    pub(crate) fn read(store: &Store, node: &Messages) -> Result<Self> {
        let stored = Storage::new(store).part(PARTS).get("")?;
        let mut declared = Vec::new();
        declare(node, &Location::of_node(node), None, &mut declared);

        let list = Self { stored, declared, merge_fields: Vec::new() };
        if store.snapshot().is_empty() {
            list.write(store)?;
        }
        Ok(list)
    }

    /// Whether the stored list has a field of a `Merge` struct.
    pub(crate) fn lists_merge_fields(&self) -> bool {
        self.stored.iter().flatten().any(|(_, listing)| listing == MERGE_FIELD)
    }

    /// Returns the parts that no earlier start has had, each with whether it is a durable gossiped field.
    pub(crate) fn new_parts(&self) -> impl Iterator<Item = (&str, bool)> {
        let is_new = |part: &&Declared| match &self.stored {
            Some(stored) => !stored.contains_key(&part.storage),
            None => part.is_durable_gossip,
        };
        self.declared.iter().filter(is_new).map(|part| (part.storage.as_str(), part.is_durable_gossip))
    }

    /// Whether the data stored under `name` belonged to a part or a durable gossiped field at the previous start.
    pub(crate) fn was_in_use(&self, name: &str, data: &Snapshot, begins_gossip: bool) -> bool {
        // A gossiped field keeps its state in a log. Any other data only names its peers.
        let has_log = !data.log().is_empty();

        match self.stored.as_ref().map(|stored| stored.get(name).map(String::as_str)) {
            Some(Some(PART)) => true,
            Some(Some(GOSSIP)) => has_log,
            Some(_) => false,
            // Without a list, a log may also be one that handlers keep.
            None => has_log && begins_gossip,
        }
    }

    /// Returns the part and the name of a `Merge` field that is new at this start. If the stored list has no fields of a part,
    /// none of that part's fields counts as new.
    pub(crate) fn new_merge_field(&self) -> Option<(&str, &str)> {
        self.merge_fields.iter().filter(|fields| self.has_fields_of(&fields.part)).find_map(|fields| {
            let name = fields.declared.iter().find(|name| self.listing_of(&fields.part, name).is_none())?;
            Some((fields.part.as_str(), name.as_str()))
        })
    }

    /// Returns the part and the name of a `Merge` field that has stored data and existed at the previous start, but that this
    /// program lacks.
    pub(crate) fn abandoned_merge_field(&self) -> Option<(&str, &str)> {
        self.merge_fields.iter().find_map(|MergeFields { part, unknown, .. }| {
            let name = unknown.iter().find(|name| self.listing_of(part, name) == Some(MERGE_FIELD))?;
            Some((part.as_str(), name.as_str()))
        })
    }

    /// Stores the updated list of parts. If the storage is empty, defers the write until the node stores its first record.
    pub(crate) fn write(&self, store: &Store) -> Result<()> {
        let list = self.updated();
        if list.is_empty() {
            return Ok(());
        }
        if !store.snapshot().is_empty() {
            return Storage::new(store).part(PARTS).put("", &list);
        }

        let record = Box::new(Record::Put { key: "".into(), value: Json::of(&list)? });
        store.first_record.replace(Some(Record::Part { name: PARTS.into(), record }));
        Ok(())
    }

    fn updated(&self) -> BTreeMap<String, &str> {
        let mut list: BTreeMap<_, _> =
            self.stored.iter().flatten().map(|(name, _)| (name.clone(), FORMER)).collect();
        list.extend(self.declared.iter().map(|part| (part.storage.clone(), part.listing)));

        for MergeFields { part, declared, unknown } in &self.merge_fields {
            // A program that has kept no list may have had these, and a rollback may bring it back.
            if !self.has_fields_of(part) {
                list.extend(unknown.iter().map(|name| (format!("{part}.{name}"), FORMER)));
            }
            list.extend(declared.iter().map(|name| (format!("{part}.{name}"), MERGE_FIELD)));
        }
        list
    }

    fn has_fields_of(&self, part: &str) -> bool {
        let prefix = format!("{part}.");
        self.stored.iter().flatten().any(|(name, _)| name.starts_with(&prefix))
    }

    fn listing_of(&self, part: &str, field: &str) -> Option<&str> {
        self.stored.as_ref()?.get(&format!("{part}.{field}")).map(String::as_str)
    }
}

/// Appends the storage names of a node and its parts to `declared`. Skips the unnamed top-level storage, which is never new and
/// never abandoned.
fn declare(
    node: &Messages,
    location: &Location,
    listed: Option<&PartMessages>,
    declared: &mut Vec<Declared>,
) {
    if !location.storage.is_empty() {
        let is_gossip = listed.is_some_and(|part| part.kind == PartKind::Gossip);

        declared.push(Declared {
            storage: location.storage.clone(),
            listing: if is_gossip { GOSSIP } else { PART },
            is_durable_gossip: listed.is_some_and(|part| part.is_durable_gossip),
        });
    }

    for part in node.parts.iter().filter(|part| part.kind.is_node()) {
        declare(part.messages, &location.of_part(part), Some(part), declared);
    }
}
