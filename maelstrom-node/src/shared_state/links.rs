//! Connects the [protocol of reliable messages](crate::delivery::reliable) to a node's storage, clock and output.
//!
//! It belongs to the runtime, and is no part: a node's messages have one order, whichever of its parts sends them, and a node
//! that only sends them declares nothing.
//!
//! Reliable messages are always written to the node's storage. Making that optional would create two sets of
//! guarantees. A node without a disk follows the same protocol, and just forgets its messages when it restarts.
//!
//! The model checker has to see all state of the protocol. So all of it is in the storage or in `Links::hash_pending`. The
//! measured round-trip times are in neither, and an engine with fingerprints therefore does not measure them.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    hash::{Hash, Hasher},
    time::Duration,
};

use super::{
    Runtime,
    dropped::Dropped,
    output::{Ids, complete_body},
};
use crate::{
    base::{
        error::{Error, ErrorCode, Result},
        limits::shortened,
        wire::{Body, NodeId, OwnedJson, RawJson, RawMessage},
    },
    delivery::reliable::{ACKNOWLEDGEMENT, BATCH, Batch, Cursor, Inbox, Outbox, RoundTrips},
};

/// A node's ends of its reliable links.
pub(crate) struct Links {
    outbox: RefCell<Outbox>,
    inbox: RefCell<Inbox>,
    timeouts: RefCell<Timeouts>,
    /// The round-trip estimators, by receiver. Empty in an engine with fingerprints.
    round_trips: RefCell<BTreeMap<NodeId, RoundTrips>>,
    /// The error code of the last message whose handler has failed. A panic counts as `crash`.
    pub(crate) last_failure: Cell<Option<ErrorCode>>,
}

/// What a node has done with a reliable message.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Delivery {
    /// The message is acknowledged.
    Taken,
    /// The handler has asked for a retry, so the sender's next batch delivers the message again.
    Retry,
    /// This program can't handle the message, so it stays unacknowledged and blocks the link until another program can.
    Held,
}

/// A function that passes a reliable message to the node, with the length of the message's text and the link's cursor just before
/// it.
type Deliver<'d> = &'d mut dyn FnMut(&mut RawMessage<'_>, usize, Cursor) -> Delivery;

/// When the batch to each receiver times out.
#[derive(Default)]
struct Timeouts {
    by_receiver: BTreeMap<NodeId, Duration>,
    by_time: BTreeSet<(Duration, NodeId)>,
}

impl Links {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            outbox: RefCell::new(Outbox::new(seed)),
            inbox: RefCell::default(),
            timeouts: RefCell::default(),
            round_trips: RefCell::default(),
            last_failure: Cell::new(None),
        }
    }

    /// Returns whether messages of this type belong to the protocol.
    #[inline]
    pub(crate) fn handles(kind: &str) -> bool {
        kind == BATCH || kind == ACKNOWLEDGEMENT
    }

    #[inline]
    pub(crate) fn deadline(&self, now: Duration) -> Option<Duration> {
        // A test can send between two steps.
        if self.outbox.borrow().is_ready() {
            return Some(now);
        }
        self.timeouts.borrow().by_time.first().map(|(due, _)| *due)
    }

    pub(crate) fn list_deadlines(&self, deadlines: &mut Vec<Duration>) {
        deadlines.extend(self.timeouts.borrow().by_receiver.values());
    }

    /// Hashes what is not in the storage, with times counted from `now`.
    pub(crate) fn hash_pending(&self, now: Duration, hasher: &mut impl Hasher) {
        self.outbox.borrow().hash_volatile(hasher);
        self.inbox.borrow().hash_volatile(hasher);

        for (receiver, due) in &self.timeouts.borrow().by_receiver {
            (receiver, due.saturating_sub(now)).hash(hasher);
        }
    }
}

impl Runtime {
    /// Restores the inbox and the outbox of reliable messages that the node's earlier incarnations have stored.
    pub(crate) fn restore_links(&self) -> Result<()> {
        self.links.inbox.replace(Inbox::restore(self.storage()));
        self.store.refused_writes.watch(Inbox::held_values(self.storage()));

        let mut outbox = self.links.outbox.borrow_mut();
        outbox
            .restore(self.storage())
            .map_err(|error| error.context("restoring the queues of reliable messages"))
    }

    /// Queues a message, whose payload is [serialized](Self::serialize) already.
    pub(crate) fn send_reliably(&self, to: &[NodeId], prefix: &str, payload: &[u8]) -> Result<()> {
        if self.transactions.are_enabled.get() {
            let refusal =
                "an `atomic` node can't send reliable messages: call an `#[rpc]` with `at_most_once`";
            self.warn(refusal);
            return Err(Error::crash(refusal));
        }

        let mut text = payload.to_vec();
        complete_body(&mut text, prefix, Ids { msg_id: None, in_reply_to: None })?;
        let body: OwnedJson = serde_json::from_slice(&text)?;

        // A node takes no batch from a client, such as the `Participant` of a test.
        if self.identity().is_client(&self.identity().id) {
            self.send(to, "", &body);
            return Ok(());
        }

        let queued = self.links.outbox.borrow_mut().push(self.storage(), to, &body);
        queued.inspect_err(|_| self.note_error_for_handler())
    }

    /// See [`Context::cancel_reliable`](crate::Context::cancel_reliable).
    pub(crate) fn cancel_reliable(&self, receiver: &NodeId) -> usize {
        let count = self.links.outbox.borrow().queued(receiver);
        if count > 0 {
            self.note_effect();
        }

        // An atomic node may have the queues of an earlier version.
        let receiver = receiver.clone();
        self.on_commit(move |runtime| {
            runtime.clear_timeout(&receiver);
            runtime.links.outbox.borrow_mut().cancel(runtime.storage(), &receiver);
        });
        count
    }

    /// Handles a batch of reliable messages or an acknowledgement, and refuses either from a client. `handle` gets each new
    /// message of a batch.
    pub(crate) fn receive_on_link(&self, message: &RawMessage<'_>, handle: Deliver<'_>) {
        if self.identity().is_client(&message.src) {
            return self.refuse_client(message);
        }

        let result = match message.kind() {
            BATCH => self.receive_batch(message, handle),
            _ => self.receive_acknowledgement(message),
        };

        if let Err(error) = result {
            self.warn(format_args!(
                "failed while handling `{}` from {}: {error}",
                message.kind(),
                message.src
            ));
        }
    }

    /// Marks the batches whose acknowledgement is overdue as ready to be sent again.
    #[inline]
    pub(crate) fn time_out_batches(&self) {
        while let Some(receiver) = self.first_timed_out() {
            self.clear_timeout(&receiver);
            self.links.outbox.borrow_mut().time_out(&receiver);
        }
    }

    /// Sends the batches of reliable messages that are ready. At the end of a step, they include all messages that the step has
    /// queued.
    #[inline]
    pub(crate) fn send_batches(&self) {
        if self.links.outbox.borrow().is_ready() {
            self.send_ready_batches();
        }
    }

    // Out of line, so that the check before it is inlined into each step.
    #[inline(never)]
    fn send_ready_batches(&self) {
        let mut outbox = self.links.outbox.borrow_mut();

        while let Some((receiver, batch, pause)) = outbox.take_ready() {
            self.send_reserved(&receiver, &batch);

            let ack_timeout = self.begin_round_trip(&receiver, &batch);
            self.set_timeout(receiver, pause.max(ack_timeout) + self.send_delay());
        }
    }

    /// Starts measuring the round trip of a batch that is sent now, and returns the minimum time to wait for its acknowledgement.
    fn begin_round_trip(&self, receiver: &NodeId, batch: &Batch<'_>) -> Duration {
        // The model checker has no latency to measure: it tries a timeout both before and after the acknowledgement.
        if self.fingerprints().is_some() {
            return Duration::ZERO;
        }

        let mut round_trips = self.links.round_trips.borrow_mut();
        round_trips.entry(receiver.clone()).or_default().depart(batch, self.now() + self.send_delay())
    }

    fn receive_batch(&self, message: &RawMessage<'_>, handle: Deliver<'_>) -> Result<()> {
        let (sender, members) = (&message.src, &self.identity().node_ids);
        let batch = Batch::read(&message.body.payload)?;

        let is_unwritable = |value| self.store.refused_writes.is_confirmed(value);
        if self.links.inbox.borrow_mut().resume_hold(self.storage(), sender, &batch, &is_unwritable) {
            self.warn(format_args!(
                "a reliable message from {sender} has stopped this node before, since its change would erase a stored field"
            ));
            self.warn_of_hold(sender);
        }
        if self.links.inbox.borrow().is_held(sender, &batch) {
            return Ok(());
        }

        let admission = self.links.inbox.borrow_mut().admit(self.storage(), members, sender, batch)?;

        if let Some(anomaly) = admission.anomaly {
            self.warn(format_args!("reliable messages from {sender}: {anomaly}"));
        }

        let mut acknowledgement = admission.acknowledgement;
        for (index, body) in admission.messages.iter().enumerate() {
            let cursor = admission.cursor_before(index);

            match self.offer(message, *body, cursor, handle) {
                Delivery::Taken => continue,
                Delivery::Retry => {}
                Delivery::Held => {
                    self.links.inbox.borrow_mut().hold(sender, cursor);
                    self.warn_of_hold(sender);
                }
            }

            Inbox::rewind(self.storage(), sender, cursor)?;
            acknowledgement = cursor;
            break;
        }

        self.send_reserved(sender, &acknowledgement);
        Ok(())
    }

    /// Passes a message of a batch to the node.
    fn offer(
        &self,
        batch: &RawMessage<'_>,
        body: RawJson<'_>,
        cursor: Cursor,
        handle: Deliver<'_>,
    ) -> Delivery {
        match unpack(batch, body) {
            Ok(mut message) => {
                self.links.outbox.borrow_mut().answered = Some(batch.src.clone());
                let delivery = handle(&mut message, body.get().len(), cursor);

                self.links.outbox.borrow_mut().answered = None;
                delivery
            }
            Err(error) => {
                let (sender, cause) = (batch.src.clone(), error.to_string());
                self.report_dropped(Dropped::UnreadableReliable { sender, cause });
                Delivery::Held
            }
        }
    }

    /// Logs that the reliable messages from `sender` are blocked, because this program can't handle the next one. The previous
    /// line of the log has the cause.
    fn warn_of_hold(&self, sender: &NodeId) {
        self.warn(format_args!(
            "reliable messages from {sender} wait, because this program can't take the next one: start a program that \
             can, or let {sender} call `cancel_reliable`"
        ));
    }

    fn receive_acknowledgement(&self, message: &RawMessage<'_>) -> Result<()> {
        let cursor = Cursor::read(&message.body.payload)?;
        if let Some(round_trips) = self.links.round_trips.borrow_mut().get_mut(&message.src) {
            round_trips.answer(cursor, self.now());
        }

        let mut outbox = self.links.outbox.borrow_mut();
        outbox.acknowledge(self.storage(), &message.src, cursor);

        if !outbox.waits_for(&message.src) {
            self.clear_timeout(&message.src);
        }
        Ok(())
    }

    #[inline]
    fn first_timed_out(&self) -> Option<NodeId> {
        let timeouts = self.links.timeouts.borrow();
        let (due, receiver) = timeouts.by_time.first()?;
        (*due <= self.now()).then(|| receiver.clone())
    }

    fn set_timeout(&self, receiver: NodeId, delay: Duration) {
        self.clear_timeout(&receiver);
        let due = self.deadline_after(delay);

        let mut timeouts = self.links.timeouts.borrow_mut();
        timeouts.by_receiver.insert(receiver.clone(), due);
        timeouts.by_time.insert((due, receiver));
    }

    fn clear_timeout(&self, receiver: &NodeId) {
        let mut timeouts = self.links.timeouts.borrow_mut();
        let Some(due) = timeouts.by_receiver.remove(receiver) else { return };

        timeouts.by_time.remove(&(due, receiver.clone()));
        self.deadline_cancelled(due);
    }
}

/// Returns a message of a batch as if it had come alone, without ids.
fn unpack<'m>(batch: &RawMessage<'_>, body: RawJson<'m>) -> Result<RawMessage<'m>> {
    let payload = serde_json::from_str(body.get());
    let payload = payload.map_err(|error| Error::malformed_request(shortened(&error.to_string())))?;

    let body = Body { msg_id: None, in_reply_to: None, payload };
    Ok(RawMessage { src: batch.src.clone(), dest: batch.dest.clone(), body })
}
