//! [`Queue`], the stored messages to one receiver, and the streams that they belong to.
//!
//! A node can't tell whether its storage is an old copy, whose next numbers an earlier incarnation has used already. So each adds
//! messages only to a stream that it has begun itself. A stored message keeps its stream and its number, by which its
//! receiver recognizes it.

use std::collections::VecDeque;

use maelstrom::{
    NodeId, Result,
    rand::{Rng, SeedableRng, rngs::ChaCha8Rng},
    storage::Storage,
};

use crate::base::wire::{OwnedJson, RawJson};

/// The part of the storage that maps each receiver to the stream that is being sent. The messages are the log of a part below it.
pub(crate) const STREAMS: &str = "$reliable/to";
/// The storage part for the [`Start`]s of the queues. It has a nested part for each queue, whose log holds them.
const STARTS: &str = "$reliable/starts";

/// The messages that a receiver has not acknowledged. All fields except `is_inherited` are also in the storage.
#[derive(Debug)]
pub(super) struct Queue {
    receiver: NodeId,
    /// The stream of the first message, or the last stream if the queue is empty.
    stream: u64,
    /// The number of the first message.
    first: u64,
    messages: VecDeque<OwnedJson>,
    bytes: usize,
    /// The positions at which a new stream starts. There is at most one for each message.
    starts: VecDeque<Start>,
    /// Whether the last stream of the queue was begun before the node's latest restart.
    is_inherited: bool,
}

/// The position in a queue at which one stream ends and the next begins.
#[derive(Clone, Copy, Debug)]
struct Start {
    stream: u64,
    /// The number of its first message.
    first: u64,
    follows: u64,
}

impl Queue {
    /// Creates an empty queue for a new receiver, and stores the id of its first stream.
    pub(super) fn create(storage: Storage<'_>, receiver: &NodeId, seed: u64) -> Self {
        let mut queue = Self::empty(receiver);
        queue.set_stream(storage, stream_after(seed, 0));
        queue
    }

    /// Reads the queue of an earlier incarnation.
    pub(super) fn restore(storage: Storage<'_>, receiver: &NodeId) -> Result<Self> {
        let mut queue = Self::empty(receiver);
        queue.is_inherited = true;
        queue.stream = storage.part(STREAMS).get(receiver)?.unwrap_or_default();
        queue.first = storage.part(&queue.messages_part()).first_index();

        for message in storage.part(&queue.messages_part()).entries::<OwnedJson>(..)? {
            queue.bytes += message.get().len();
            queue.messages.push_back(message);
        }
        for (stream, first, follows) in storage.part(&queue.starts_part()).entries(..)? {
            queue.starts.push_back(Start { stream, first, follows });
        }

        if queue.has_outdated_starts() {
            queue.drop_starts(storage, queue.starts.len());
        }
        Ok(queue)
    }

    /// Adds a message to a stream of this incarnation.
    pub(super) fn push(&mut self, storage: Storage<'_>, seed: u64, message: OwnedJson) -> Result<()> {
        if self.is_inherited {
            self.begin_stream(storage, seed)?;
        }

        storage.part(&self.messages_part()).append_verbatim(&message)?;
        self.bytes += message.get().len();
        self.messages.push_back(message);
        Ok(())
    }

    /// Drops the messages before this number, whichever stream they belong to.
    pub(super) fn drop_before(&mut self, storage: Storage<'_>, number: u64) {
        while self.first < number
            && let Some(message) = self.messages.pop_front()
        {
            self.first += 1;
            self.bytes -= message.get().len();
        }

        self.messages.shrink_to(4 * self.messages.len());
        storage.part(&self.messages_part()).drop_prefix(self.first);
        self.pass_starts(storage);
    }

    /// Moves the messages of this incarnation to a new stream if the receiver has acknowledged more messages than their stream
    /// has. That means that an earlier incarnation has used the same stream id, which requires the same seed, as in a test.
    pub(super) fn avoid_collision(&mut self, storage: Storage<'_>, seed: u64, acknowledged: u64) {
        let is_own_stream = !self.is_inherited && self.stream == self.last_stream();

        if is_own_stream && acknowledged > self.end() {
            self.drop_starts(storage, self.starts.len());
            self.set_stream(storage, stream_after(seed, self.stream));
        }
    }

    /// Returns the stream that is being sent.
    pub(super) fn stream(&self) -> u64 {
        self.stream
    }

    /// Returns the stream that precedes the one being sent, until the first message of the latter is dropped.
    pub(super) fn follows(&self) -> Option<u64> {
        self.starts.front().filter(|start| start.first == self.first).map(|start| start.follows)
    }

    /// Returns the messages of the stream that is being sent.
    pub(super) fn stream_messages(&self) -> impl Iterator<Item = RawJson<'_>> {
        (self.first..self.stream_end()).zip(&self.messages).map(|(_, message)| message.as_raw())
    }

    /// Returns the number after the last message of the stream that is being sent.
    pub(super) fn stream_end(&self) -> u64 {
        let next_start = self.starts.iter().find(|start| start.first > self.first);
        next_start.map_or(self.end(), |start| start.first)
    }

    pub(super) fn first(&self) -> u64 {
        self.first
    }

    pub(super) fn end(&self) -> u64 {
        self.first + self.messages.len() as u64
    }

    pub(super) fn len(&self) -> usize {
        self.messages.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn is_inherited(&self) -> bool {
        self.is_inherited
    }

    fn empty(receiver: &NodeId) -> Self {
        Self {
            receiver: receiver.clone(),
            stream: 0,
            first: 0,
            messages: VecDeque::new(),
            bytes: 0,
            starts: VecDeque::new(),
            is_inherited: false,
        }
    }

    fn begin_stream(&mut self, storage: Storage<'_>, seed: u64) -> Result<()> {
        let follows = self.last_stream();
        let start = Start { stream: stream_after(seed, follows), first: self.end(), follows };

        storage.part(&self.starts_part()).append(&(start.stream, start.first, start.follows))?;
        self.starts.push_back(start);
        self.is_inherited = false;

        self.pass_starts(storage);
        Ok(())
    }

    /// Makes the stream of the first queued message the current one, and drops the stream starts that precede that message.
    fn pass_starts(&mut self, storage: Storage<'_>) {
        if let Some(reached) = self.starts.iter().take_while(|start| start.first <= self.first).last() {
            self.set_stream(storage, reached.stream);
        }

        let passed = self.starts.partition_point(|start| start.first < self.first);
        self.drop_starts(storage, passed);
    }

    /// Returns whether the stored stream starts no longer match the queue, because a program that does not store them has
    /// advanced it. That program has sent all messages as one stream, so they have to stay in that stream.
    fn has_outdated_starts(&self) -> bool {
        self.starts.front().is_some_and(|start| {
            let expected = if start.first == self.first { start.stream } else { start.follows };
            start.first < self.first || self.stream != expected
        })
    }

    fn drop_starts(&mut self, storage: Storage<'_>, count: usize) {
        if count == 0 {
            return;
        }

        let name = self.starts_part();
        let log = storage.part(&name);
        log.drop_prefix(log.first_index() + count as u64);
        self.starts.drain(..count);
    }

    fn set_stream(&mut self, storage: Storage<'_>, stream: u64) {
        storage.part(STREAMS).put(&self.receiver, &stream).expect("a number is JSON");
        self.stream = stream;
    }

    fn last_stream(&self) -> u64 {
        self.starts.back().map_or(self.stream, |start| start.stream)
    }

    fn messages_part(&self) -> String {
        format!("{STREAMS}/{}", self.receiver)
    }

    fn starts_part(&self) -> String {
        format!("{STARTS}/{}", self.receiver)
    }
}

/// Returns the id of a stream, which any JSON library reads exactly. It is not drawn from the node's generator, whose numbers
/// must not depend on whether messages are reliable.
fn stream_after(seed: u64, previous: u64) -> u64 {
    let mut generator = ChaCha8Rng::seed_from_u64(seed);
    generator.set_stream(!previous);
    generator.next_u64() >> 16
}
