//! Checks that a node's stored data belongs to the current set of members.
//!
//! A majority of other members need not overlap with the one that has committed an entry, so its leader could erase that entry (§6).

use std::collections::BTreeSet;

use maelstrom::{Error, NodeId, Result, storage::Storage};

use super::state::VOTE;

/// The storage key of the list of members.
const MEMBERS: &str = "members";

/// Fails if the stored data belongs to other members. Their order does not matter.
pub(super) fn check(storage: &Storage<'_>, node_ids: &[NodeId]) -> Result<()> {
    // A stored vote may lack the members.
    if storage.contains(VOTE) {
        remember(storage, node_ids)?;
    }

    let Some(stored) = storage.get::<Vec<NodeId>>(MEMBERS)? else { return Ok(()) };
    if BTreeSet::from_iter(&stored) == BTreeSet::from_iter(node_ids) {
        return Ok(());
    }

    Err(Error::crash(format_args!(
        "the stored data belongs to a cluster of {}, but `node_ids` has {}; this Raft can't change its members: start the node \
         with those of its data, or start all nodes without data",
        list(&stored),
        list(node_ids),
    )))
}

/// Stores the members, unless the data has some.
pub(super) fn remember(storage: &Storage<'_>, node_ids: &[NodeId]) -> Result<()> {
    if storage.contains(MEMBERS) { Ok(()) } else { storage.put(MEMBERS, &node_ids) }
}

fn list(names: &[NodeId]) -> String {
    names.iter().map(NodeId::as_str).collect::<Vec<_>>().join(", ")
}
