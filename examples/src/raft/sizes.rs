//! Limits on the size of messages. The paper has none, but every transport does, and a message that is too large is lost
//! however often it is retried. With these, no message between nodes has much more than 4 MiB.

use maelstrom::{Error, Result};
use serde::{Serialize, de::DeserializeOwned};

use super::Request;

/// The maximum size of a request and of an answer, in bytes of JSON.
const MAX_COMMAND_BYTES: usize = 4 << 20;
/// The maximum size of the entries in one message, unless it is a single entry.
const MAX_BATCH_BYTES: usize = 512 << 10;
/// The strict maximum size of the entries in one message to a follower that has not replied lately. Heartbeats repeat these
/// entries, which must not flood the network while the follower is down, nor pile up while it is slow.
const MAX_PROBE_BYTES: usize = 64 << 10;
/// The maximum number of entries in one message.
const MAX_ENTRIES: usize = 1_000;

/// Returns how many of the first entries fit in one message, given the sizes of all.
pub(super) fn batch_len(sizes: impl ExactSizeIterator<Item = usize>, is_responsive: bool) -> usize {
    let (max_bytes, min_entries) = if is_responsive { (MAX_BATCH_BYTES, 1) } else { (MAX_PROBE_BYTES, 0) };
    let min_entries = sizes.len().min(min_entries);

    let mut bytes = 0;
    let fits = |size: &usize| {
        bytes += size;
        bytes <= max_bytes
    };
    sizes.take(MAX_ENTRIES).take_while(fits).count().max(min_entries)
}

/// Refuses a request that followers could not receive. In the log, it would block all later ones for ever.
pub(super) fn check_request<C: Serialize + DeserializeOwned>(request: &Request<C>) -> Result<()> {
    // As deeply nested as in `append_entries`, since a parser limits that, too.
    let text = serde_json::to_vec(&[[request]])?;
    if text.len() > MAX_COMMAND_BYTES {
        return Err(Error::malformed_request(too_large("command", text.len())));
    }

    serde_json::from_slice::<[[Request<C>; 1]; 1]>(&text)
        .map(drop)
        .map_err(|error| Error::malformed_request(format_args!("the command cannot be replicated: {error}")))
}

/// Replaces an answer that could not be forwarded by an error, which is definite only if the command has changed nothing.
pub(super) fn check_answer<A: Serialize>(answer: Result<A>, is_read_only: bool) -> Result<A> {
    match answer.as_ref().map_or_else(json_len, json_len) {
        0..=MAX_COMMAND_BYTES => answer,
        bytes if is_read_only => Err(Error::abort(too_large("answer", bytes))),
        bytes => Err(Error::crash(too_large("answer", bytes)).context("the command was executed")),
    }
}

/// A value that cannot be serialized counts as empty. Sending it will report that.
pub(super) fn json_len(value: &impl Serialize) -> usize {
    serde_json::to_vec(value).map_or(0, |text| text.len())
}

fn too_large(what: &str, bytes: usize) -> String {
    format!("the {what} has {bytes} bytes; the limit is {MAX_COMMAND_BYTES}")
}
