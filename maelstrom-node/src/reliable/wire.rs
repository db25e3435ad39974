//! The two messages of the protocol.
//!
//! The runtime handles both itself, so no `#[fallback]` gets them.
//!
//! ```text
//! {"type":"$reliable","stream":80712,"first":4,"messages":[{"type":"credit","amount":5}]}
//! {"type":"$reliable_ack","stream":80712,"next":5}
//! ```
//!
//! | Field | Meaning |
//! | --- | --- |
//! | `stream` | a random number below 2⁴⁸, which the sender keeps as long as it keeps its storage |
//! | `first` | the number of the first message, from 0 for each receiver; the sender has no earlier ones |
//! | `messages` | bodies without ids, oldest first: up to 64 KiB, or one longer message; may be empty |
//! | `replaces` | optional: the other stream that the receiver named in its acknowledgement |
//! | `next` | the number of the message that the receiver expects |
//!
//! # The receiver
//!
//! It stores one `stream` and `next` for each sender, and answers every well-formed batch with them.
//!
//! - For the stored stream, it handles the messages from `next` on, or from `first` if that is higher.
//! - For a sender's first stream, or one that `replaces` the stored one, it stores the stream and handles all messages.
//! - For any other stream it handles nothing, since the batch may date from before the sender lost its storage.
//!
//! # The sender
//!
//! It has one batch in flight to each receiver. Without an acknowledgement it retries after 0.3 s, 0.5 s and 1 s, and
//! then every 2 s. From the third retry on, a batch has at most 256 bytes of messages. If an acknowledgement names
//! another stream, the sender retries at once with `replaces`. If `next` is beyond all that it has sent, it starts a
//! new stream.
//!
//! On a slow link it waits longer: 1.5 times the slowest of the last seven round trips, or three times their median if
//! that is less. It waits at most 8 s for the first retry, and 2 s for each further one. In the model checker, which
//! has no latency, the pauses are fixed.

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
