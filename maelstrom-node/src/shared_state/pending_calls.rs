//! Requests of this node that have no reply yet.
//!
//! Every wait for a reply ends: with the reply, with the timeout, or with the end of the node's input.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, Waker},
    time::Duration,
};

use rand::{Rng as _, SeedableRng, rngs::ChaCha8Rng};

use super::{Backoff, Runtime, dropped::Dropped};
use crate::base::{
    error::{Error, Result},
    wire::{NodeId, OwnedMessage, RawMessage},
};

/// The reply to a call, or its error.
pub(crate) type CallOutcome = Result<OwnedMessage>;

/// Pending calls by the `msg_id` of their requests, and the defaults of new calls.
#[derive(Default)]
pub(crate) struct PendingCalls {
    calls: RefCell<BTreeMap<u64, PendingCall>>,
    /// Whether no reply can arrive any more.
    pub(crate) closed: Cell<bool>,
    next_id: Cell<u64>,
    pub(crate) timeout: Cell<Duration>,
    /// Whether a call continues with follow-up requests if its timeout is longer than the time for which its idempotency key may
    /// be retried. Only the client of a service sets this, since only it loses attempts that early.
    pub(crate) follows_up: Cell<bool>,
    /// The default number of retries of a call, and their backoff. These retries use an idempotency key. Only the client of a
    /// replicated service has any.
    pub(crate) keyed_retries: Cell<Option<(u32, Backoff)>>,
    /// The earliest deadline of the timeouts around the future that is being polled.
    present_deadline: Cell<Option<Duration>>,
}

struct PendingCall {
    to: NodeId,
    /// The earliest deadline of the timeouts within which the reply is awaited. It is recorded only for a
    /// call to the node itself.
    deadline: Option<Duration>,
    slot: Rc<Cell<ReplySlot>>,
}

/// The state that a pending call shares with its [`ReplyReceiver`]. A oneshot channel would need atomic operations for each call.
#[derive(Default)]
enum ReplySlot {
    #[default]
    Empty,
    Awaited(Waker),
    Filled(CallOutcome),
}

impl PendingCall {
    /// Passes the outcome to the receiver, and wakes its task.
    fn finish(self, outcome: CallOutcome) {
        if let ReplySlot::Awaited(waker) = self.slot.replace(ReplySlot::Filled(outcome)) {
            waker.wake();
        }
    }
}

/// Restores the deadline of the outer timeouts when it is dropped, also after a panic.
pub(crate) struct TimeoutScope<'c> {
    calls: &'c PendingCalls,
    outer: Option<Duration>,
}

impl Runtime {
    /// Returns an id for a request. Requests are numbered from a random start, so that a reply to one of the
    /// node's previous process is not mistaken for a reply to a new one.
    pub(crate) fn next_call_id(&self, to: &NodeId, payload: &[u8]) -> u64 {
        if let Some(fingerprints) = self.fingerprints() {
            return fingerprints.request_id(self.calls.next_id.get(), to, &String::from_utf8_lossy(payload));
        }
        self.calls.next_id.replace(self.calls.next_id.get() + 1)
    }
}

impl PendingCalls {
    pub(crate) fn new(seed: u64, timeout: Duration) -> Self {
        // One of 65,536 numbers, 2^20 apart: short, and rarely the same in two processes of a node. It is not drawn from the
        // node's generator, whose numbers must not depend on whether the node makes requests.
        let start = ChaCha8Rng::seed_from_u64(!seed).next_u32() >> 16;
        Self { next_id: Cell::new(u64::from(start) << 20), timeout: Cell::new(timeout), ..Self::default() }
    }

    /// Completes the call that a message replies to. Late, duplicate and unknown replies are ignored. A reply from a node other
    /// than the one that was called is dropped too, and the reason is then returned.
    pub(crate) fn complete(&self, in_reply_to: u64, message: &RawMessage<'_>, line: &str) -> Option<Dropped> {
        let call = match self.calls.borrow_mut().entry(in_reply_to) {
            Entry::Occupied(call) if call.get().to == message.src => call.remove(),
            Entry::Occupied(call) => {
                return Some(Dropped::ReplyOfOtherNode {
                    called: call.get().to.clone(),
                    sender: message.src.clone(),
                });
            }
            Entry::Vacant(_) => return None,
        };

        call.finish(if message.kind() == "error" {
            Err(message.body.payload.parse().unwrap_or_else(unreadable_error))
        } else {
            Ok(OwnedMessage::new(line, message))
        });
        None
    }

    /// Fails all calls, because no reply can arrive any more. Later calls stay pending until the node is dropped: if
    /// they failed at once, a retry loop would never end.
    pub(crate) fn close(&self) {
        self.closed.set(true);
        self.clear();
    }

    pub(crate) fn contains(&self, msg_id: u64) -> bool {
        self.calls.borrow().contains_key(&msg_id)
    }

    /// Enters the scope of a timeout: replies that are polled before the returned guard is dropped are awaited only until
    /// `deadline`.
    #[inline]
    pub(crate) fn enter_timeout(&self, deadline: Duration) -> TimeoutScope<'_> {
        let outer = self.present_deadline.get();

        self.present_deadline.set(Some(outer.map_or(deadline, |outer| outer.min(deadline))));
        TimeoutScope { calls: self, outer }
    }

    /// Returns when a pending call to the node itself times out.
    pub(crate) fn deadline_of_own(&self, msg_id: u64) -> Option<Duration> {
        self.calls.borrow().get(&msg_id)?.deadline
    }

    #[cold]
    fn note_deadline(&self, msg_id: u64) {
        if let Some(call) = self.calls.borrow_mut().get_mut(&msg_id) {
            call.deadline = call.deadline.into_iter().chain(self.present_deadline.get()).min();
        }
    }

    /// Returns the nodes whose replies are awaited.
    pub(crate) fn receivers(&self) -> BTreeSet<NodeId> {
        self.calls.borrow().values().map(|call| call.to.clone()).collect()
    }

    pub(crate) fn ids(&self) -> Vec<u64> {
        self.calls.borrow().keys().copied().collect()
    }

    pub(crate) fn len(&self) -> usize {
        self.calls.borrow().len()
    }

    /// Fails all pending calls.
    pub(crate) fn clear(&self) {
        for call in self.calls.take().into_values() {
            call.finish(Err(input_ended()));
        }
    }
}

impl Drop for TimeoutScope<'_> {
    #[inline]
    fn drop(&mut self) {
        self.calls.present_deadline.set(self.outer);
    }
}

/// Returns the error for an error reply that can't be read. It is indefinite, since such a reply does not
/// show whether the request was served.
fn unreadable_error(reason: Error) -> Error {
    Error::crash(format_args!("invalid error reply: {}", reason.text()))
}

fn input_ended() -> Error {
    Error::timeout("no reply can arrive: the input has ended")
}

/// The future of the reply to one call. Dropping it cancels the call.
pub(crate) struct ReplyReceiver {
    runtime: Rc<Runtime>,
    msg_id: u64,
    is_own_call: bool,
    slot: Rc<Cell<ReplySlot>>,
}

impl ReplyReceiver {
    /// Registers a pending call. The caller then has to send the request to `to`, with this `msg_id`.
    pub(crate) fn new(runtime: &Rc<Runtime>, to: &NodeId, msg_id: u64) -> Self {
        let slot = Rc::default();
        let call = PendingCall { to: to.clone(), deadline: None, slot: Rc::clone(&slot) };

        runtime.calls.calls.borrow_mut().insert(msg_id, call);
        Self { runtime: Rc::clone(runtime), msg_id, is_own_call: runtime.id() == Some(to), slot }
    }
}

impl Future for ReplyReceiver {
    type Output = CallOutcome;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<CallOutcome> {
        if self.is_own_call {
            self.runtime.calls.note_deadline(self.msg_id);
        }

        match self.slot.take() {
            ReplySlot::Filled(outcome) => Poll::Ready(outcome),
            ReplySlot::Empty | ReplySlot::Awaited(_) => {
                self.slot.set(ReplySlot::Awaited(cx.waker().clone()));
                Poll::Pending
            }
        }
    }
}

impl Drop for ReplyReceiver {
    fn drop(&mut self) {
        // Once the call has left the table, a model check may give its id to another call.
        let is_pending = Rc::strong_count(&self.slot) > 1;

        if is_pending {
            self.runtime.calls.calls.borrow_mut().remove(&self.msg_id);
        }

        // Cancelling a call polls its task once more. Saved traces depend on that poll, since it is part of the task's fingerprint.
        if let ReplySlot::Awaited(waker) = self.slot.take() {
            waker.wake();
        }
    }
}
