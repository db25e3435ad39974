//! The two messages of the protocol. `docs/wire.md` describes them.

use maelstrom::{Error, PayloadSerializer, RawPayload, Result};
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

/// The type of a [`Batch`].
pub(crate) const BATCH: &str = "$reliable";
/// The type of a [`Cursor`].
pub(crate) const ACKNOWLEDGEMENT: &str = "$reliable_ack";

/// The maximum length of the body of a reliable message.
pub(super) const MAX_MESSAGE_BYTES: usize = 1 << 20;
/// The maximum length of the list in a batch that is read. In memory, a list of digits takes eight times as much.
const MAX_LIST_BYTES: usize = 2 * MAX_MESSAGE_BYTES;

/// The oldest messages of a stream that are not acknowledged.
pub(crate) struct Batch<'m> {
    pub(super) stream: u64,
    /// The stream that the receiver was found to follow instead.
    pub(super) replaces: Option<u64>,
    /// The number of the first message. The sender has no earlier ones.
    pub(super) first: u64,
    pub(super) messages: Vec<&'m RawValue>,
}

/// How far a receiver has handled the messages of a sender.
#[derive(Clone, Copy)]
pub(crate) struct Cursor {
    pub(super) stream: u64,
    /// The number of the message that it waits for.
    pub(super) next: u64,
}

impl<'m> Batch<'m> {
    pub(crate) fn read(payload: &RawPayload<'m>) -> Result<Self> {
        let bytes = payload.get("messages").map_or(0, |list| list.get().len());
        if bytes > MAX_LIST_BYTES {
            return Err(Error::malformed_request(format_args!(
                "`{BATCH}`: the field `messages`: it has {bytes} bytes; the limit is {MAX_LIST_BYTES}"
            )));
        }

        Ok(Self {
            stream: payload.field("stream")?,
            replaces: payload.field("replaces")?,
            first: payload.field("first")?,
            messages: payload.field("messages")?,
        })
    }

    /// Returns the number after that of its last message.
    pub(super) fn end(&self) -> u64 {
        self.first.saturating_add(self.messages.len() as u64)
    }
}

impl Serialize for Batch<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut payload = PayloadSerializer::new(serializer, BATCH).field("stream", &self.stream);
        if let Some(replaced) = &self.replaces {
            payload = payload.field("replaces", replaced);
        }

        payload.field("first", &self.first).field("messages", &self.messages).end()
    }
}

impl Cursor {
    pub(crate) fn read(payload: &RawPayload<'_>) -> Result<Self> {
        Ok(Self { stream: payload.field("stream")?, next: payload.field("next")? })
    }
}

impl Serialize for Cursor {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let payload = PayloadSerializer::new(serializer, ACKNOWLEDGEMENT);
        payload.field("stream", &self.stream).field("next", &self.next).end()
    }
}
