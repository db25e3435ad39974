//! The migration of storage that Raft wrote as a whole node, rather than as a part of one.

use maelstrom::{Result, storage::Storage};
use serde_json::Value;

use super::{Entry, state::VOTE};

/// Moves the vote and the log from a node's own storage to that of its part, unless that has some already.
/// `convert` turns a stored command, which is a client's payload, into today's. Call it in `#[init]`: a crash
/// keeps all writes of a handler, or none.
pub fn migrate_to_part(node: Storage<'_>, part: &str, convert: fn(Value) -> Value) -> Result<()> {
    let part = node.part(part);
    let Some(vote) = node.get::<Value>(VOTE)? else { return Ok(()) };
    if part.contains(VOTE) {
        return Ok(());
    }

    for mut entry in node.entries::<Entry<Value>>(..)? {
        if let Some(request) = &mut entry.request {
            request.command = convert(request.command.take());
        }
        part.append(&entry)?;
    }
    part.put(VOTE, &vote)?;

    node.remove(VOTE);
    node.truncate(0);
    Ok(())
}
