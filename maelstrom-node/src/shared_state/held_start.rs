//! Buffers a node's writes during startup, for as long as the start may still be refused.
//!
//! A start is *held* if it migrates stored data, or could abandon some, as when it adds a field or a part. Its writes are stored together when it has succeeded.
//! An `async` `#[init]` may send messages before that, and no message may leave before the writes that precede it:
//!
//! - A migration gives the same result when it runs again, so no message has to wait for its writes.
//! - After any other write, one-way messages wait for the end of the start. The start can't depend on them, since it receives only replies.
//! - The start may wait for the reply to a request, so a request after such a write makes all writes durable. A migration then
//!   stores an [`UnfinishedStart`], so that the next start is checked as strictly as this one.

use std::{cell::Cell, collections::BTreeSet};

use super::{Runtime, output::Output};
use crate::{
    base::{error::Result, plain_struct::serde_for_struct, wire::RawMessage},
    delivery::reliable::BATCH,
    storage::{FieldData, Storage, Store},
};

/// The part of the storage that has the [`UnfinishedStart`], under an empty key.
const UNFINISHED: &str = "$durable/unfinished";

#[derive(Default)]
pub(crate) struct HeldStart {
    /// The number of the first record that has to be durable before a message is sent. `None` unless the writes of a start are
    /// being buffered.
    first_own_record: Cell<Option<u64>>,
    /// The version that the held start gives to older data.
    new_version: Cell<Option<u32>>,
}

/// The stored progress of a start whose migration became durable before the start had finished.
struct UnfinishedStart {
    version: u32,
    /// The data that this start had not read yet. The migration does not run again, so it can't read the other data again.
    unread_fields: Vec<FieldData>,
    unread_parts: BTreeSet<String>,
}

serde_for_struct!(UnfinishedStart { version, unread_fields, unread_parts });

impl HeldStart {
    /// Begins to buffer the writes of the running start. All of its writes so far come from migrations.
    pub(crate) fn begin(&self, store: &Store, new_version: Option<u32>) {
        self.first_own_record.set(Some(store.next_record()));
        self.new_version.set(new_version);
    }

    pub(crate) fn is_held(&self) -> bool {
        self.first_own_record.get().is_some()
    }

    /// Releases the held writes and messages into the next output.
    pub(crate) fn end(&self) {
        self.first_own_record.set(None);
    }
}

impl Runtime {
    /// Decides what the driver gets while the writes of a start are buffered. Once the start has written more than its
    /// migrations, one-way messages are kept back, and any other message releases the buffered writes with it.
    #[cold]
    pub(super) fn hold_or_release(&self, output: &mut Output) {
        let (store, start) = (&self.store, &self.held_start);

        if start.first_own_record.get() == Some(store.next_record()) {
            return;
        }
        if output.messages().all(|(_, line)| is_one_way(line)) {
            return self.output.borrow_mut().append(&output.split_off(0));
        }

        if let Some(version) = start.new_version.take() {
            let unfinished = UnfinishedStart {
                version,
                unread_fields: store.unread_fields.borrow().clone(),
                unread_parts: store.unread_parts.borrow().clone(),
            };
            Storage::new(store).part(UNFINISHED).put("", &unfinished).expect("it has only names and numbers");
        }

        start.first_own_record.set(Some(store.next_record()));
        output.writes = store.take_writes();
    }
}

/// Continues from an earlier start that stored its migration but did not succeed, if there was one, and returns the version that
/// it stored. The data which that start has read counts as read.
pub(crate) fn resume_unfinished_start(store: &Store) -> Result<Option<u32>> {
    let Some(start) = Storage::new(store).part(UNFINISHED).get::<UnfinishedStart>("")? else {
        return Ok(None);
    };

    store.unread_fields.borrow_mut().retain(|field| start.unread_fields.contains(field));
    store.unread_parts.borrow_mut().retain(|part| start.unread_parts.contains(part));
    Ok(Some(start.version))
}

/// Removes the [`UnfinishedStart`], if there is one.
pub(crate) fn finish_start(store: &Store) {
    Storage::new(store).part(UNFINISHED).remove("");
}

/// Whether nobody waits for this message, or for an answer to it.
fn is_one_way(line: &str) -> bool {
    RawMessage::from_line(line).is_ok_and(|RawMessage { body, .. }| {
        body.msg_id.is_none() && body.in_reply_to.is_none() && body.payload.kind() != BATCH
    })
}
