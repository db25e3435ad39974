//! The stored list of a node's parts. It tells a start which parts are new, and which data has been a part's.
//!
//! A node that stores nothing has no list either: the list comes with the first record.

use std::collections::BTreeMap;

use super::{Location, Messages, PartKind, PartMessages};
use crate::{
    base::error::Result,
    storage::{Json, Record, Snapshot, Storage, Store},
};

/// The part of the storage that has the list, under an empty key.
const PARTS: &str = "$durable/parts";

/// What the list says of a name.
const PART: &str = "part";
const GOSSIP: &str = "gossip";
/// A start has gone without it, and was not refused.
const FORMER: &str = "former";

struct Declared {
    storage: String,
    listing: &'static str,
    is_durable_gossip: bool,
}

pub(crate) struct PartList {
    /// `None` if no program with parts has run, or none that keeps this list.
    stored: Option<BTreeMap<String, String>>,
    declared: Vec<Declared>,
}

impl PartList {
    pub(crate) fn read(store: &Store, node: &Messages) -> Result<Self> {
        let stored = Storage::new(store).part(PARTS).get("")?;
        let mut declared = Vec::new();
        declare(node, &Location::of_node(node), None, &mut declared);

        let list = Self { stored, declared };
        if !list.declared.is_empty() && store.snapshot().is_empty() {
            let record = Box::new(Record::Put { key: "".into(), value: Json::of(&list.updated())? });
            store.first_record.replace(Some(Record::Part { name: PARTS.into(), record }));
        }
        Ok(list)
    }

    /// Returns the parts that no earlier start has had, each with whether it is a durable gossiped field.
    pub(crate) fn new_parts(&self) -> impl Iterator<Item = (&str, bool)> {
        let is_new = |part: &&Declared| match &self.stored {
            Some(stored) => !stored.contains_key(&part.storage),
            None => part.is_durable_gossip,
        };
        self.declared.iter().filter(is_new).map(|part| (part.storage.as_str(), part.is_durable_gossip))
    }

    /// Whether this data is that of a part or a durable gossiped field, which the last start has had.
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

    /// Follows a start that was not refused.
    pub(crate) fn write(&self, store: &Store) -> Result<()> {
        let list = self.updated();
        if list.is_empty() || store.snapshot().is_empty() {
            return Ok(());
        }

        Storage::new(store).part(PARTS).put("", &list)
    }

    fn updated(&self) -> BTreeMap<&str, &str> {
        let former = self.stored.iter().flatten().map(|(name, _)| (name.as_str(), FORMER));
        former.chain(self.declared.iter().map(|part| (part.storage.as_str(), part.listing))).collect()
    }
}

/// Adds a node and its parts. The storage without a name is never new, and never left behind.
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
