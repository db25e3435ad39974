//! [`Outbox`], the sender's side of all streams.
//!
//! Only one batch is in flight to each receiver. So batches grow by themselves under load, a lone message leaves at
//! once, and the receiver needs no buffer. In return, a link carries only one batch per round trip, and a message may
//! have to wait for a round trip.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{Hash, Hasher},
    time::Duration,
};

use maelstrom::{Error, NodeId, Result, storage::Storage};

use super::{
    queue::{Queue, STREAMS},
    wire::{Batch, Cursor, MAX_MESSAGE_BYTES},
};
use crate::base::wire::OwnedJson;

/// The maximum length of all messages to one receiver that are not acknowledged.
const MAX_QUEUE_BYTES: usize = 4 << 20;
/// The higher limit for a message that answers one from its receiver. Two nodes with full queues could otherwise never take each other's messages.
const MAX_QUEUE_BYTES_FOR_ANSWERS: usize = 2 * MAX_QUEUE_BYTES;
/// The maximum length of the messages in a batch, unless it has only one.
const MAX_BATCH_BYTES: usize = 64 << 10;
/// The maximum length of the messages in a batch to a receiver that is suspected to be down. Such a batch may
/// be empty, and still gets an acknowledgement.
const MAX_PROBE_BYTES: usize = 256;

/// The minimum acknowledgement timeout, indexed by the number of timeouts so far. At the last entry, the
/// receiver is suspected to be down. The timeouts have no jitter, because the model checker could only sample
/// it.
const PAUSES: [Duration; 4] =
    [Duration::from_millis(300), Duration::from_millis(500), Duration::from_secs(1), SUSPECTED_PAUSE];
pub(super) const SUSPECTED_PAUSE: Duration = Duration::from_secs(2);

/// A node's queues of outgoing reliable messages, one for each receiver. The outbox's owner sends each [batch that is
/// ready](Self::take_ready), and keeps a timer for each receiver that the outbox [waits for](Self::waits_for).
#[derive(Debug)]
pub(crate) struct Outbox {
    /// The seed of stream ids, which differs in each incarnation of the node.
    seed: u64,
    links: BTreeMap<NodeId, Link>,
    /// The receivers to which a batch is to be sent.
    ready: BTreeSet<NodeId>,
    /// The sender of the reliable message whose handler is running.
    pub(crate) answered: Option<NodeId>,
}

/// The sender's state for one receiver.
#[derive(Debug)]
struct Link {
    queue: Queue,
    attempt: Attempt,
}

/// The progress of sending the first messages of a queue.
#[derive(Debug, Default, Hash)]
struct Attempt {
    /// The number that follows the last message of the latest batch.
    sent_until: u64,
    /// The number of timeouts of this attempt, as an index into [`PAUSES`].
    timeouts: usize,
    /// The stream that the receiver has named in its acknowledgement, if it differs from the one being sent.
    replaces: Option<u64>,
}

impl Outbox {
    pub(crate) fn new(seed: u64) -> Self {
        Self { seed, links: BTreeMap::new(), ready: BTreeSet::new(), answered: None }
    }

    /// Reads the queues of the node's earlier incarnations.
    pub(crate) fn restore(&mut self, storage: Storage<'_>) -> Result<()> {
        for receiver in storage.part(STREAMS).keys() {
            let receiver = NodeId::from(receiver);
            let queue = Queue::restore(storage, &receiver)?;

            self.links.insert(receiver.clone(), Link::new(queue));
            self.begin_attempt(&receiver, None);
        }
        Ok(())
    }

    /// Queues the body of a message for all receivers, or for none.
    pub(crate) fn push(&mut self, storage: Storage<'_>, to: &[NodeId], message: &OwnedJson) -> Result<()> {
        self.check_capacity(to, message.get().len())?;

        for receiver in to {
            if !self.waits_for(receiver) {
                self.ready.insert(receiver.clone());
            }

            let create = || Link::new(Queue::create(storage, receiver, self.seed));
            let link = self.links.entry(receiver.clone()).or_insert_with(create);
            link.queue.push(storage, self.seed, message.clone())?;
        }
        Ok(())
    }

    /// Handles an acknowledgement, which may be late or a duplicate.
    pub(crate) fn acknowledge(&mut self, storage: Storage<'_>, receiver: &NodeId, cursor: Cursor) {
        let Some(link) = self.links.get_mut(receiver) else { return };

        if cursor.stream == link.queue.stream() {
            link.queue.avoid_collision(storage, self.seed, cursor.next);
        }

        if cursor.stream != link.queue.stream() {
            if link.replaces() != Some(cursor.stream) {
                self.begin_attempt(receiver, Some(cursor.stream));
            }
            return;
        }

        // If the storage is an old copy, the stream may have gone on, with other messages than those that follow here.
        let acknowledged = cursor.next.min(link.queue.stream_end());
        link.queue.drop_before(storage, acknowledged);

        // If each acknowledgement were answered, a batch that was sent twice would double all later ones.
        if cursor.next >= link.attempt.sent_until {
            self.begin_attempt(receiver, None);
        }
    }

    /// Notes that the acknowledgement of a receiver's batch has timed out.
    pub(crate) fn time_out(&mut self, receiver: &NodeId) {
        let Some(Link { attempt, .. }) = self.links.get_mut(receiver) else { return };

        attempt.timeouts = (attempt.timeouts + 1).min(PAUSES.len() - 1);
        self.ready.insert(receiver.clone());
    }

    /// Drops the messages to a receiver, and returns their number.
    pub(crate) fn cancel(&mut self, storage: Storage<'_>, receiver: &NodeId) -> usize {
        let Some(Link { queue, .. }) = self.links.get_mut(receiver) else { return 0 };
        let count = queue.len();

        queue.drop_before(storage, queue.end());
        self.begin_attempt(receiver, None);
        count
    }

    /// Returns whether a receiver has messages to acknowledge.
    pub(crate) fn waits_for(&self, receiver: &NodeId) -> bool {
        self.queued(receiver) > 0
    }

    /// Returns the number of messages that a receiver has not acknowledged.
    pub(crate) fn queued(&self, receiver: &NodeId) -> usize {
        self.links.get(receiver).map_or(0, |link| link.queue.len())
    }

    #[inline]
    pub(crate) fn is_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    /// Returns a batch to send, with its receiver, and the pause after which it [times out](Self::time_out).
    pub(crate) fn take_ready(&mut self) -> Option<(NodeId, Batch<'_>, Duration)> {
        let receiver = self.ready.pop_first()?;
        let link = self.links.get_mut(&receiver).expect("a receiver that is ready has a queue");

        let count = link.batch_len();
        link.attempt.sent_until = link.queue.first() + count as u64;

        let batch = Batch {
            stream: link.queue.stream(),
            replaces: link.replaces(),
            follows: link.queue.follows(),
            first: link.queue.first(),
            messages: link.queue.stream_messages().take(count).collect(),
        };
        Some((receiver, batch, PAUSES[link.attempt.timeouts]))
    }

    /// Hashes what is not in the storage, except the seed: the model checker counts a node's incarnations itself.
    pub(crate) fn hash_volatile(&self, hasher: &mut impl Hasher) {
        for (receiver, Link { queue, attempt }) in &self.links {
            (receiver, queue.is_inherited(), attempt, self.ready.contains(receiver)).hash(hasher);
        }
    }

    /// Sends a batch at once, if there are messages, and ends the backoff.
    fn begin_attempt(&mut self, receiver: &NodeId, replaces: Option<u64>) {
        let link = self.links.get_mut(receiver).expect("the caller has found the queue");

        if link.queue.is_empty() {
            link.attempt = Attempt::default();
            self.ready.remove(receiver);
        } else {
            link.attempt = Attempt { replaces, ..Attempt::default() };
            self.ready.insert(receiver.clone());
        }
    }

    fn check_capacity(&self, to: &[NodeId], bytes: usize) -> Result<()> {
        if bytes > MAX_MESSAGE_BYTES {
            return Err(Error::abort(format_args!(
                "a reliable message has {bytes} bytes; the limit is {MAX_MESSAGE_BYTES}: send it in pieces"
            )));
        }

        // A receiver may be named twice.
        let mut added = BTreeMap::<&NodeId, usize>::new();
        for receiver in to {
            let added = added.entry(receiver).or_default();
            *added += bytes;

            let queued = self.links.get(receiver).map_or(0, |link| link.queue.bytes());
            let is_answer = self.answered.as_ref() == Some(receiver);
            let limit = if is_answer { MAX_QUEUE_BYTES_FOR_ANSWERS } else { MAX_QUEUE_BYTES };

            if queued + *added > limit {
                return Err(Error::temporarily_unavailable(format_args!(
                    "the queue of reliable messages to {receiver} is full: {queued} bytes are not acknowledged, and \
                     the limit is {limit}"
                )));
            }
        }
        Ok(())
    }
}

impl Link {
    fn new(queue: Queue) -> Self {
        Self { queue, attempt: Attempt::default() }
    }

    /// Returns the value of a batch's `replaces` field: the stream that the receiver is thought to have a cursor for, if it is
    /// not the one being sent. Guessing it saves a round trip after a restart.
    fn replaces(&self) -> Option<u64> {
        self.attempt.replaces.or(self.queue.follows())
    }

    /// Returns the number of messages in the next batch.
    fn batch_len(&self) -> usize {
        let is_suspected = self.attempt.timeouts == PAUSES.len() - 1;
        let limit = if is_suspected { MAX_PROBE_BYTES } else { MAX_BATCH_BYTES };

        let mut bytes = 0;
        let fitting = self.queue.stream_messages().take_while(|message| {
            bytes += message.get().len();
            bytes <= limit
        });
        if is_suspected { fitting.count() } else { fitting.count().max(1) }
    }
}
