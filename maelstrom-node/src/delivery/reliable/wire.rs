//! The wire format of reliable messages: a batch and its acknowledgement.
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
//! | `stream` | a random number below 2⁴⁸, drawn by the incarnation of the sender that has queued the messages |
//! | `first` | the number of the first message, from 0 for each receiver and across streams; the sender has no earlier ones |
//! | `messages` | bodies without ids, oldest first: up to 64 KiB, or one longer message; may be empty |
//! | `replaces` | optional: the other stream that the receiver named in its acknowledgement, or else `follows` |
//! | `follows` | optional: the stream of the message before `first`, if that is another |
//! | `next` | the number of the message that the receiver expects |
//!
//! # The receiver
//!
//! It stores one `stream` and `next` for each sender, and answers a well-formed batch with them. It also
//! remembers the `next` of the last 1,024 streams that were replaced.
//!
//! - For the stored stream, it handles the messages from `next` on, or from `first` if that is higher.
//! - For a sender's first stream, or one that `replaces` the stored one, it stores the stream and handles all messages.
//! - If it remembers that stream, it handles only those from its `next` on. If there are none, it keeps the stored stream,
//!   and answers with the remembered one.
//! - For any other stream it handles nothing, since the batch may be a late one of an earlier incarnation of the sender.
//!
//! It stops before a message that its program can't take, and answers with that message's number. Until its next start, it answers no
//! batch whose `first` is that number. So the sender treats it like a node that is down. It also stops before a message whose handler
//! returns error 11, but offers that message to the handler again with the next batch.
//!
//! It logs when it has no record of the message before `first`, and when a stream may be one that it has forgotten.
//!
//! # The sender
//!
//! It has one batch in flight to each receiver. Without an acknowledgement it retries after 0.3 s, 0.5 s and 1 s, and
//! then every 2 s. From the third retry on, a batch has at most 256 bytes of messages. If an acknowledgement names
//! another stream, the sender retries at once with `replaces`.
//!
//! After a restart, stored messages keep their streams, and new ones get a new stream. A batch has messages of one stream,
//! and an acknowledgement counts only for those of the stream that it names.
//!
//! On a slow link it waits longer: 1.5 times the slowest of the last seven round trips, or three times their median if
//! that is less. It waits at most 8 s for the first retry, and 2 s for each further one. In the model checker, which
//! has no latency, the pauses are fixed.

use maelstrom::{Error, PayloadSerializer, RawPayload, Result};
use serde::{Serialize, Serializer};

use crate::base::wire::RawJson;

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
    /// The stream that this batch's stream replaces: the one for which the receiver is thought to have a cursor.
    pub(super) replaces: Option<u64>,
    /// The stream of the message that precedes the batch, if it differs from the batch's stream.
    pub(super) follows: Option<u64>,
    /// The number of the first message. The sender has no earlier ones.
    pub(super) first: u64,
    pub(super) messages: Vec<RawJson<'m>>,
}

/// How far a receiver has handled the messages of a sender.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cursor {
    pub(super) stream: u64,
    /// The number of the next message that the receiver expects.
    pub(super) next: u64,
}

impl<'m> Batch<'m> {
    pub(crate) fn read(payload: &RawPayload<'m>) -> Result<Self> {
        let bytes = payload.text("messages").map_or(0, str::len);
        if bytes > MAX_LIST_BYTES {
            return Err(Error::malformed_request(format_args!(
                "`{BATCH}`: the field `messages`: it has {bytes} bytes; the limit is {MAX_LIST_BYTES}"
            )));
        }

        Ok(Self {
            stream: payload.field("stream")?,
            replaces: payload.field("replaces")?,
            follows: payload.field("follows")?,
            first: payload.field("first")?,
            messages: payload.field("messages")?,
        })
    }

    /// Returns the number that follows the batch's last message.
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
        if let Some(followed) = &self.follows {
            payload = payload.field("follows", followed);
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
