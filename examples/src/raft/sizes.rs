//! Limits on the size of messages. The paper has none, but every transport does, and a message that is too large is lost
//! however often it is retried. With these, no message between nodes has much more than 4 MiB.

use std::io;

use maelstrom::{Error, Result};
use serde::{Serialize, de::DeserializeOwned};

use super::{Entry, Request};

/// The maximum size of a request and of an answer, in bytes of JSON.
const MAX_COMMAND_BYTES: usize = 4 << 20;
/// The maximum size of the entries in one message, unless it is a single entry.
const MAX_BATCH_BYTES: usize = 512 << 10;
/// The same without exception, for a follower that has not replied lately. Heartbeats repeat its entries, which must not
/// flood the network while it is down, nor pile up while it is slow.
const MAX_PROBE_BYTES: usize = 64 << 10;
/// The maximum number of entries in one message.
const MAX_ENTRIES: usize = 1_000;

/// The bytes that are left in a message. Writing more fails, so that finding an entry too large takes little time.
struct Room(usize);

impl io::Write for Room {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 = self.0.checked_sub(bytes.len()).ok_or(io::ErrorKind::WriteZero)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Returns the first entries, as many as fit in one message.
pub(super) fn batch<C: Serialize>(entries: &[Entry<C>], is_responsive: bool) -> &[Entry<C>] {
    let (max_bytes, min_entries) = if is_responsive { (MAX_BATCH_BYTES, 1) } else { (MAX_PROBE_BYTES, 0) };

    let mut room = Room(max_bytes);
    let fits = |entry: &&Entry<C>| serde_json::to_writer(&mut room, entry).is_ok();
    let fitting = entries.iter().take(MAX_ENTRIES).take_while(fits).count();

    &entries[..fitting.max(min_entries).min(entries.len())]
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
fn json_len(value: &impl Serialize) -> usize {
    serde_json::to_vec(value).map_or(0, |text| text.len())
}

fn too_large(what: &str, bytes: usize) -> String {
    format!("the {what} has {bytes} bytes; the limit is {MAX_COMMAND_BYTES}")
}
