//! [`Outbox`], the sender's side of all streams.
//!
//! Only one batch is in flight to each receiver. So batches grow by themselves under load, a lone message leaves at
//! once, and the receiver needs no buffer. In return, a link carries only one batch per round trip, and a message may
//! have to wait for a round trip.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    hash::{Hash, Hasher},
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    Error, NodeId, Result,
    rand::{Rng, SeedableRng, rngs::ChaCha8Rng},
    storage::Storage,
};
use serde_json::value::RawValue;

use super::wire::{Batch, Cursor, MAX_MESSAGE_BYTES};

/// The part of the storage that maps each receiver to its stream. The queue is the log of a part below it.
const STREAMS: &str = "$reliable/to";

/// The maximum length of all messages to one receiver that are not acknowledged.
const MAX_QUEUE_BYTES: usize = 4 << 20;
/// The maximum length of the messages in a batch, unless it has only one.
const MAX_BATCH_BYTES: usize = 64 << 10;
/// The same for a receiver that seems to be away. Such a batch may be empty, and still gets an acknowledgement.
const MAX_PROBE_BYTES: usize = 256;

/// The least wait for an acknowledgement, by the number of waits in vain. With the last, the receiver seems to be away.
/// They have no jitter, which the model checker could only sample.
const PAUSES: [Duration; 4] =
    [Duration::from_millis(300), Duration::from_millis(500), Duration::from_secs(1), AWAY_PAUSE];
pub(super) const AWAY_PAUSE: Duration = Duration::from_secs(2);

/// The queues of a node. Its owner sends each [batch that is ready](Self::take_ready), and has a timer for each receiver that
/// it [waits for](Self::waits_for).
#[derive(Debug)]
pub(crate) struct Outbox {
    /// Differs in each life of the node.
    seed: u64,
    queues: BTreeMap<NodeId, Queue>,
    /// The receivers to which a batch is to be sent.
    ready: BTreeSet<NodeId>,
}

/// The messages to one receiver. All but `attempt` follows from the storage.
#[derive(Debug, Default)]
struct Queue {
    stream: u64,
    /// The number of the first message.
    first: u64,
    messages: VecDeque<Rc<RawValue>>,
    bytes: usize,
    attempt: Attempt,
}

/// The progress of sending the first messages of a queue.
#[derive(Debug, Default, Hash)]
struct Attempt {
    /// The end of the latest batch.
    sent_until: u64,
    /// An index of [`PAUSES`].
    timeouts: usize,
    replaces: Option<u64>,
}

impl Outbox {
    pub(crate) fn new(seed: u64) -> Self {
        Self { seed, queues: BTreeMap::new(), ready: BTreeSet::new() }
    }

    /// Reads the queues of the node's earlier lives.
    pub(crate) fn restore(&mut self, storage: Storage<'_>) -> Result<()> {
        for receiver in storage.part(STREAMS).keys() {
            let stream = storage.part(STREAMS).get(&receiver)?.unwrap_or_default();
            let name = log_name(&receiver);
            let log = storage.part(&name);

            let mut queue = Queue { stream, first: log.first_index(), ..Queue::default() };
            for message in log.entries::<Box<RawValue>>(..)? {
                queue.push(message.into());
            }

            self.queues.insert(receiver.as_str().into(), queue);
            self.begin_attempt(&receiver.into(), None);
        }
        Ok(())
    }

    /// Queues the body of a message for all receivers, or for none.
    pub(crate) fn push(&mut self, storage: Storage<'_>, to: &[NodeId], message: Box<RawValue>) -> Result<()> {
        self.check_room(to, message.get().len())?;
        let message = Rc::<RawValue>::from(message);

        for receiver in to {
            if !self.queues.contains_key(receiver) {
                let stream = stream_after(self.seed, 0);
                storage.part(STREAMS).put(receiver, &stream)?;
                self.queues.insert(receiver.clone(), Queue { stream, ..Queue::default() });
            }
            if !self.waits_for(receiver) {
                self.ready.insert(receiver.clone());
            }

            storage.part(&log_name(receiver)).append(&*message)?;
            self.queues.get_mut(receiver).expect("it was added").push(Rc::clone(&message));
        }
        Ok(())
    }

    /// Handles an acknowledgement, which may be late or a duplicate.
    pub(crate) fn acknowledge(
        &mut self,
        storage: Storage<'_>,
        receiver: &NodeId,
        cursor: Cursor,
    ) -> Result<()> {
        let Some(queue) = self.queues.get_mut(receiver) else { return Ok(()) };

        // The receiver knows more of the stream than this node, whose storage is thus an old copy.
        if cursor.stream == queue.stream && cursor.next > queue.end() {
            queue.stream = stream_after(self.seed, queue.stream);
            storage.part(STREAMS).put(receiver, &queue.stream)?;
        }

        if cursor.stream != queue.stream {
            if queue.attempt.replaces != Some(cursor.stream) {
                self.begin_attempt(receiver, Some(cursor.stream));
            }
            return Ok(());
        }

        queue.drop_before(storage, receiver, cursor.next);

        // If each acknowledgement were answered, a batch that was sent twice would double all later ones.
        if cursor.next >= queue.attempt.sent_until {
            self.begin_attempt(receiver, None);
        }
        Ok(())
    }

    /// Notes that the pause after a batch has passed.
    pub(crate) fn time_out(&mut self, receiver: &NodeId) {
        let Some(queue) = self.queues.get_mut(receiver) else { return };

        queue.attempt.timeouts = (queue.attempt.timeouts + 1).min(PAUSES.len() - 1);
        self.ready.insert(receiver.clone());
    }

    /// Drops the messages to a receiver, and returns their number.
    pub(crate) fn cancel(&mut self, storage: Storage<'_>, receiver: &NodeId) -> usize {
        let Some(queue) = self.queues.get_mut(receiver) else { return 0 };
        let count = queue.messages.len();

        queue.drop_before(storage, receiver, queue.end());
        self.begin_attempt(receiver, None);
        count
    }

    /// Returns whether a receiver has messages to acknowledge.
    pub(crate) fn waits_for(&self, receiver: &NodeId) -> bool {
        self.queues.get(receiver).is_some_and(|queue| !queue.messages.is_empty())
    }

    #[inline]
    pub(crate) fn is_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    /// Returns a batch to send, with its receiver, and the pause after which it [times out](Self::time_out).
    pub(crate) fn take_ready(&mut self) -> Option<(NodeId, Batch<'_>, Duration)> {
        let receiver = self.ready.pop_first()?;
        let queue = self.queues.get_mut(&receiver).expect("a receiver that is ready has a queue");

        let count = queue.batch_len();
        queue.attempt.sent_until = queue.first + count as u64;

        let Queue { stream, first, ref messages, ref attempt, .. } = *queue;
        let messages = messages.iter().take(count).map(|message| &**message).collect();
        let batch = Batch { stream, replaces: attempt.replaces, first, messages };
        Some((receiver, batch, PAUSES[attempt.timeouts]))
    }

    /// Hashes what is not in the storage. That is nothing once all is acknowledged.
    pub(crate) fn hash_volatile(&self, hasher: &mut impl Hasher) {
        for (receiver, queue) in self.queues.iter().filter(|(_, queue)| !queue.messages.is_empty()) {
            (receiver, &queue.attempt, self.ready.contains(receiver)).hash(hasher);
        }
    }

    /// Sends a batch at once, if there are messages, and ends the backoff.
    fn begin_attempt(&mut self, receiver: &NodeId, replaces: Option<u64>) {
        let queue = self.queues.get_mut(receiver).expect("the caller has found the queue");

        if queue.messages.is_empty() {
            queue.attempt = Attempt::default();
            self.ready.remove(receiver);
        } else {
            queue.attempt = Attempt { replaces, ..Attempt::default() };
            self.ready.insert(receiver.clone());
        }
    }

    fn check_room(&self, to: &[NodeId], bytes: usize) -> Result<()> {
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

            let queued = self.queues.get(receiver).map_or(0, |queue| queue.bytes);
            if queued + *added > MAX_QUEUE_BYTES {
                return Err(Error::temporarily_unavailable(format_args!(
                    "the queue of reliable messages to {receiver} is full: {queued} bytes are not acknowledged, and \
                     the limit is {MAX_QUEUE_BYTES}"
                )));
            }
        }
        Ok(())
    }
}

impl Queue {
    fn end(&self) -> u64 {
        self.first + self.messages.len() as u64
    }

    fn push(&mut self, message: Rc<RawValue>) {
        self.bytes += message.get().len();
        self.messages.push_back(message);
    }

    fn drop_before(&mut self, storage: Storage<'_>, receiver: &NodeId, number: u64) {
        while self.first < number
            && let Some(message) = self.messages.pop_front()
        {
            self.first += 1;
            self.bytes -= message.get().len();
        }

        self.messages.shrink_to(4 * self.messages.len());
        storage.part(&log_name(receiver)).drop_prefix(self.first);
    }

    /// Returns the number of messages in the next batch.
    fn batch_len(&self) -> usize {
        let is_away = self.attempt.timeouts == PAUSES.len() - 1;
        let limit = if is_away { MAX_PROBE_BYTES } else { MAX_BATCH_BYTES };

        let mut bytes = 0;
        let fitting = self.messages.iter().take_while(|message| {
            bytes += message.get().len();
            bytes <= limit
        });
        if is_away { fitting.count() } else { fitting.count().max(1) }
    }
}

fn log_name(receiver: &str) -> String {
    format!("{STREAMS}/{receiver}")
}

/// Returns the id of a stream, which any JSON library reads exactly. It is not drawn from the node's generator, whose numbers
/// must not depend on whether messages are reliable.
fn stream_after(seed: u64, previous: u64) -> u64 {
    let mut generator = ChaCha8Rng::seed_from_u64(seed);
    generator.set_stream(!previous);
    generator.next_u64() >> 16
}
