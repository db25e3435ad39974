//! The protocol of `#[message(reliable)]`: ordered, exactly-once delivery with sequence numbers,
//! acknowledgements and retransmission. It consists of state machines without a clock, which
//! `shared_state/links.rs` connects to a node.
//!
//! The messages that a node queues for another in one *incarnation*, from a start to the next, are a *stream*. The sender's [`Outbox`]
//! numbers and stores them, and sends one [`Batch`] at a time. The receiver's [`Inbox`] stores a [`Cursor`] behind the last one
//! that was handled, which is also its acknowledgement. A step's writes are atomic and durable before its messages leave, so no
//! crash separates a message from the handler that has sent it, or a cursor from the handlers that have moved it.
//!
//! No incarnation adds to the stream of another. So a stream and a number stand for one message, whether the sender has started with
//! its latest storage, with an old copy, or with none. It sends the streams that it has found before its own.
//!
//! The ids of streams are random, so a receiver can't distinguish a new stream from a late batch of an old
//! one. It answers with its cursor, and changes to the other stream only when a batch names the one that it
//! *replaces*. Whoever could learn that id has lived after the stream began, so only a sender with an old
//! copy of its storage can ask for an older one. For that case the receiver remembers how far it has got in
//! the streams that were replaced.
//!
//! A batch is sent again after fixed pauses, which [`RoundTrips`] lengthens on a slow link.
//!
//! These files use only the public API of the crate. The workbench's test `reliable` compiles copies of them with mistakes.

mod inbox;
mod outbox;
mod queue;
mod round_trips;
mod wire;

pub(crate) use self::{
    inbox::Inbox,
    outbox::Outbox,
    queue::STREAMS,
    round_trips::RoundTrips,
    wire::{ACKNOWLEDGEMENT, BATCH, Batch, Cursor},
};
