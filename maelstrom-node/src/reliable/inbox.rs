//! [`Inbox`], the receiver's side of all streams.
//!
//! A reliable handler can't be `async`. Either its message would be acknowledged before its work is stored, or the code
//! before an `.await` would run again after a crash. A message counts as handled even if its handler fails, because
//! retrying it could block the link forever.

use maelstrom::{Error, NodeId, Result, storage::Storage};
use serde_json::value::RawValue;

use super::wire::{Batch, Cursor};

/// The part of the storage that maps each sender to its cursor.
const CURSORS: &str = "$reliable/from";

/// The maximum length of the names of all senders, beyond which only those in the node's `init` are added.
const MAX_NAMES_BYTES: usize = 1 << 20;

/// Decides which messages of a batch are new. The cursors are in the storage only.
#[derive(Debug, Default)]
pub(crate) struct Inbox {
    /// The length of the names of all senders.
    names_bytes: usize,
}

impl Inbox {
    pub(crate) fn restore(storage: Storage<'_>) -> Self {
        Self { names_bytes: storage.part(CURSORS).keys().iter().map(String::len).sum() }
    }

    /// Moves the sender's cursor behind a batch. Returns the messages that it has passed, and the cursor. The caller has to
    /// handle those and send that in the same step.
    pub(crate) fn admit<'m>(
        &mut self,
        storage: Storage<'_>,
        members: &[NodeId],
        sender: &NodeId,
        batch: Batch<'m>,
    ) -> Result<(Vec<&'m RawValue>, Cursor)> {
        let cursors = storage.part(CURSORS);
        let stored = cursors.get(sender)?.map(|(stream, next)| Cursor { stream, next });

        let next = match stored {
            Some(cursor) if cursor.stream == batch.stream => cursor.next,
            Some(cursor) if Some(cursor.stream) == batch.replaces => batch.first,
            Some(cursor) => return Ok((Vec::new(), cursor)),
            None => {
                self.add_sender(members, sender)?;
                batch.first
            }
        };

        let cursor = Cursor { stream: batch.stream, next: next.max(batch.end()) };
        cursors.put(sender, &(cursor.stream, cursor.next))?;

        // A gap before the batch was handled in an earlier life of this node, or the sender has cancelled it.
        let handled = usize::try_from(next.saturating_sub(batch.first)).unwrap_or(usize::MAX);
        Ok((batch.messages.into_iter().skip(handled).collect(), cursor))
    }

    fn add_sender(&mut self, members: &[NodeId], sender: &NodeId) -> Result<()> {
        if self.names_bytes + sender.len() > MAX_NAMES_BYTES && !members.contains(sender) {
            return Err(Error::temporarily_unavailable(format_args!(
                "the names of the senders of reliable messages have {} bytes; the limit is {MAX_NAMES_BYTES}",
                self.names_bytes
            )));
        }

        self.names_bytes += sender.len();
        Ok(())
    }
}
