//! [`Inbox`], the receiver's side of all streams.
//!
//! A reliable handler can't be `async`. Either its message would be acknowledged before its work is stored, or the code
//! before an `.await` would run again after a crash. A message counts as handled even if its handler fails, because
//! retrying it could block the link forever. The exception is error 11, which asks for a retry: the cursor stays before the message,
//! so its sender keeps it and all later ones, and sends them again after its usual timeout.
//!
//! The cursor also stays before a message that only another program could take. Such a message is *held*, which means that it is not
//! tried again before the next start. If its refused write has stopped the node, the hold is stored, and outlasts each start of a
//! program that would refuse that write too.

use std::{
    collections::BTreeMap,
    fmt,
    hash::{Hash, Hasher},
};

use maelstrom::{Error, NodeId, Result, storage::Storage};

use super::wire::{Batch, Cursor};
use crate::base::wire::RawJson;

/// The part of the storage that maps each sender to its cursor.
const CURSORS: &str = "$reliable/from";
/// The storage part for the cursors of replaced streams. It has a nested part for each sender, whose log holds those cursors.
const REPLACED: &str = "$reliable/replaced";
/// The storage part that records, for each sender, a message that is not retried because its handler writes a value that this
/// program may not change. An entry has the message's stream and number, and the id of that value.
const HELD: &str = "$reliable/held";

/// The maximum total length of the names of all known senders. Beyond it, a new sender is accepted only if the node's `init`
/// lists it.
const MAX_NAMES_BYTES: usize = 1 << 20;
/// The maximum number of replaced streams that are remembered for one sender.
const MAX_REPLACED: u64 = 1 << 10;
/// The maximum number of replaced streams that are remembered for all senders together. Beyond it, only the
/// senders listed in the node's `init` get more.
const MAX_REPLACED_OF_ALL: u64 = 1 << 15;

/// Decides which messages of a batch are new. The cursors are in the storage only.
#[derive(Debug, Default)]
pub(crate) struct Inbox {
    /// The length of the names of all senders.
    names_bytes: usize,
    /// The number of the replaced streams of all senders.
    replaced: u64,
    /// For each known sender, the position of the latest message since the node's start that this program could not handle. Such
    /// a message is *held*: it is not tried again before the node restarts.
    held: BTreeMap<NodeId, Cursor>,
}

/// The actions that a receiver must take for a batch, all in the same step.
pub(crate) struct Admission<'m> {
    /// The new messages to handle.
    pub(crate) messages: Vec<RawJson<'m>>,
    /// The acknowledgement to send.
    pub(crate) acknowledgement: Cursor,
    /// The anomaly to log, if any.
    pub(crate) anomaly: Option<StreamAnomaly>,
}

/// A possible gap or duplicate in a stream, which the receiver logs. It handles the batch anyway, since the
/// sender knows no more than it does.
#[derive(Clone, Copy)]
pub(crate) enum StreamAnomaly {
    /// The receiver has no record of the messages just before this number.
    Gap { before: u64 },
    /// Like `Gap`, and the stream may also be one that the receiver has handled before and forgotten.
    Forgotten { first: u64 },
}

impl Inbox {
    pub(crate) fn restore(storage: Storage<'_>) -> Self {
        let senders = storage.part(CURSORS).keys();

        Self {
            names_bytes: senders.iter().map(String::len).sum(),
            replaced: senders.iter().map(|sender| entry_count(storage.part(&replaced_part(sender)))).sum(),
            held: BTreeMap::new(),
        }
    }

    /// Returns whether a batch begins with a held message. Such a batch gets no acknowledgement, since that
    /// would reset its sender's backoff.
    pub(crate) fn is_held(&self, sender: &NodeId, batch: &Batch<'_>) -> bool {
        self.position_of_held(sender, batch) == Some(0)
    }

    /// Moves a sender's stored cursor back to a message that was admitted but not handled, so that the sender resends it.
    pub(crate) fn rewind(storage: Storage<'_>, sender: &NodeId, cursor: Cursor) -> Result<()> {
        storage.part(CURSORS).put(sender, &cursor.to_stored())
    }

    /// Marks the message at `cursor` as held, so that it is not tried again before the node restarts.
    pub(crate) fn hold(&mut self, sender: &NodeId, cursor: Cursor) {
        self.held.insert(sender.clone(), cursor);
    }

    /// Stores that the message at `cursor` must not be retried, even after a restart, for as long as the program may not change
    /// the stored value whose id is `value`.
    pub(crate) fn store_hold(storage: Storage<'_>, sender: &NodeId, cursor: Cursor, value: u64) {
        storage.part(HELD).put(sender, &[cursor.stream, cursor.next, value]).expect("numbers are JSON");
    }

    /// Returns the ids of the unwritable values that block reliable messages, as `store_hold` has recorded them.
    pub(crate) fn held_values(storage: Storage<'_>) -> impl Iterator<Item = u64> {
        let senders = storage.part(HELD).keys().into_iter();
        senders.filter_map(move |sender| stored_hold(storage, &sender)).map(|(_, value)| value)
    }

    /// Checks whether the storage marks a message of this batch's stream as held, that is, not to be retried. If so, holds it
    /// again, or removes the mark if its value has become writable or its sender has cancelled it. Returns whether a message has
    /// newly become held.
    pub(crate) fn resume_hold(
        &mut self,
        storage: Storage<'_>,
        sender: &NodeId,
        batch: &Batch<'_>,
        is_unwritable: &dyn Fn(u64) -> bool,
    ) -> bool {
        let hold = stored_hold(storage, sender).filter(|(held, _)| held.stream == batch.stream);
        let Some((cursor, value)) = hold else { return false };

        // A batch begins after the message once its sender has cancelled it.
        if batch.first > cursor.next || !is_unwritable(value) {
            storage.part(HELD).remove(sender);
            return false;
        }

        let is_new = self.position_of_held(sender, batch).is_none();
        if is_new {
            self.hold(sender, cursor);
        }
        is_new
    }

    /// Hashes what is not in the storage. Usually that is nothing.
    pub(crate) fn hash_volatile(&self, hasher: &mut impl Hasher) {
        for (sender, cursor) in &self.held {
            (sender, cursor.to_stored()).hash(hasher);
        }
    }

    /// Advances the sender's cursor past a batch, unless the batch may be a delayed one from another stream.
    pub(crate) fn admit<'m>(
        &mut self,
        storage: Storage<'_>,
        members: &[NodeId],
        sender: &NodeId,
        mut batch: Batch<'m>,
    ) -> Result<Admission<'m>> {
        if let Some(position) = self.position_of_held(sender, &batch) {
            batch.messages.truncate(position);
        }

        let cursors = storage.part(CURSORS);

        match cursors.get(sender)?.map(Cursor::from_stored) {
            Some(cursor) if cursor.stream == batch.stream => pass(storage, sender, batch, cursor.next),
            Some(cursor) if Some(cursor.stream) == batch.replaces => {
                self.replace(storage, members, sender, batch, cursor)
            }
            Some(cursor) => Ok(Admission::nothing(cursor)),
            None => {
                self.add_sender(members, sender)?;
                pass(storage, sender, batch, 0)
            }
        }
    }

    /// Returns the index, relative to the batch's first message, of the message that is held (not retried until a restart).
    /// Returns `None` if no message of the batch's stream is held, or if the batch begins after it.
    fn position_of_held(&self, sender: &NodeId, batch: &Batch<'_>) -> Option<usize> {
        let held = self.held.get(sender).filter(|held| held.stream == batch.stream)?;
        held.next.checked_sub(batch.first)?.try_into().ok()
    }

    /// Admits a batch that replaces the stream of the `current` cursor.
    fn replace<'m>(
        &mut self,
        storage: Storage<'_>,
        members: &[NodeId],
        sender: &NodeId,
        batch: Batch<'m>,
        current: Cursor,
    ) -> Result<Admission<'m>> {
        let name = replaced_part(sender);
        let log = storage.part(&name);
        let has_forgotten = log.first_index() > 0;

        let known: Vec<Cursor> =
            log.entries(..)?.into_iter().map(Cursor::from_stored).chain([current]).collect();
        let cursor_of = |stream| known.iter().copied().rfind(|cursor| cursor.stream == stream);

        // A sender that was restored from a backup sends its old queue again.
        if let Some(earlier) = cursor_of(batch.stream) {
            // Going back to that stream would let its late batches in, so it takes a message that is still missing.
            if batch.end() <= earlier.next {
                return Ok(Admission::nothing(earlier));
            }

            self.remember(log, current, members.contains(sender))?;
            return pass(storage, sender, batch, earlier.next);
        }

        // Where the stream before this one has got further, its numbers stood for other messages.
        let first = batch.first;
        let before = batch.follows.and_then(cursor_of);
        let next = before.map_or(0, |before| before.next.min(first));

        self.remember(log, current, members.contains(sender))?;
        let mut admission = pass(storage, sender, batch, next)?;

        // The oldest streams are forgotten first, so one that follows a known stream is taken to be new.
        if has_forgotten && before.is_none() {
            admission.anomaly = Some(StreamAnomaly::Forgotten { first });
        }
        Ok(admission)
    }

    /// Adds the cursor of a replaced stream to its sender's log. If the log is full, the oldest cursor is
    /// forgotten.
    fn remember(&mut self, log: Storage<'_>, cursor: Cursor, is_member: bool) -> Result<()> {
        let has_capacity =
            entry_count(log) < MAX_REPLACED && (is_member || self.replaced < MAX_REPLACED_OF_ALL);
        log.append(&cursor.to_stored())?;

        if has_capacity {
            self.replaced += 1;
        } else {
            log.drop_prefix(log.first_index() + 1);
        }
        Ok(())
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

impl Admission<'_> {
    /// Returns the cursor before the message with this index.
    pub(crate) fn cursor_before(&self, index: usize) -> Cursor {
        let Cursor { stream, next } = self.acknowledgement;
        Cursor { stream, next: next - (self.messages.len() - index) as u64 }
    }

    fn nothing(acknowledgement: Cursor) -> Self {
        Self { messages: Vec::new(), acknowledgement, anomaly: None }
    }
}

impl fmt::Display for StreamAnomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Gap { before } => write!(
                f,
                "some before number {before} are missing here, and will not be sent again: either this node's \
                 storage was lost or restored from a backup, or the sender has cancelled them"
            ),
            Self::Forgotten { first } => write!(
                f,
                "they continue at number {first} of a stream that this node has no record of: if the sender was \
                 restored from a backup, some may be handled again, and if this node was, some may be missing"
            ),
        }
    }
}

impl Cursor {
    fn from_stored([stream, next]: [u64; 2]) -> Self {
        Self { stream, next }
    }

    fn to_stored(self) -> [u64; 2] {
        [self.stream, self.next]
    }
}

/// Stores the cursor that follows a batch, and admits the batch's messages from the number `next` on.
fn pass<'m>(storage: Storage<'_>, sender: &NodeId, batch: Batch<'m>, next: u64) -> Result<Admission<'m>> {
    let acknowledgement = Cursor { stream: batch.stream, next: next.max(batch.end()) };
    storage.part(CURSORS).put(sender, &acknowledgement.to_stored())?;

    let anomaly = (next < batch.first).then_some(StreamAnomaly::Gap { before: batch.first });
    let handled = usize::try_from(next.saturating_sub(batch.first)).unwrap_or(usize::MAX);
    let messages = batch.messages.into_iter().skip(handled).collect();
    Ok(Admission { messages, acknowledgement, anomaly })
}

fn stored_hold(storage: Storage<'_>, sender: &str) -> Option<(Cursor, u64)> {
    let [stream, next, value] = storage.part(HELD).get(sender).ok()??;
    Some((Cursor { stream, next }, value))
}

fn replaced_part(sender: &str) -> String {
    format!("{REPLACED}/{sender}")
}

fn entry_count(log: Storage<'_>) -> u64 {
    log.log_len() - log.first_index()
}
