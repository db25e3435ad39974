//! Requests of this node that have no reply yet.
//!
//! Every wait for a reply ends: with the reply, with the timeout, or with the end of the node's input.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    future::poll_fn,
    pin::Pin,
    rc::Rc,
    time::Duration,
};

use futures_channel::oneshot;
use rand::{Rng as _, SeedableRng, rngs::ChaCha8Rng};

use super::{Backoff, Runtime, dropped::Dropped};
use crate::base::{
    error::{Error, Result},
    wire::{NodeId, RawMessage},
};

/// Pending calls by the `msg_id` of their requests, and the defaults of new calls.
#[derive(Default)]
pub(crate) struct PendingCalls {
    calls: RefCell<BTreeMap<u64, PendingCall>>,
    /// Whether no reply can arrive any more.
    pub(crate) closed: Cell<bool>,
    next_id: Cell<u64>,
    pub(crate) timeout: Cell<Duration>,
    /// Whether a call whose timeout outlasts its key goes on with follow-ups. Only the client of a service loses attempts that early.
    pub(crate) follows_up: Cell<bool>,
    /// The retries that a call has by default, with a key. Only the client of a replicated service has any.
    pub(crate) keyed_retries: Cell<Option<(u32, Backoff)>>,
    /// The first end of the timeouts around the future that is being polled.
    present_deadline: Cell<Option<Duration>>,
}

struct PendingCall {
    to: NodeId,
    /// The first end of the timeouts within which the reply is awaited. It is noted only for a call to the node itself.
    deadline: Option<Duration>,
    /// Takes the line of the reply, or an error.
    reply: oneshot::Sender<Result<Box<str>>>,
}

/// Restores the deadline of the outer timeouts when it is dropped, also after a panic.
pub(crate) struct TimeoutScope<'c> {
    calls: &'c PendingCalls,
    outer: Option<Duration>,
}

impl Runtime {
    /// Returns an id for a request. Requests are numbered from a random start, so that a reply to one of the node's
    /// previous process is not taken for a reply to a new one.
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

    /// Completes the call that a message replies to. Late, duplicate and unknown replies are ignored. So is the reply of
    /// another node than the one that was called, for which the reason is returned.
    pub(crate) fn complete(&self, in_reply_to: u64, message: &RawMessage<'_>, line: &str) -> Option<Dropped> {
        if let Some(call) = self.calls.borrow().get(&in_reply_to).filter(|call| call.to != message.src) {
            return Some(Dropped::ReplyOfOtherNode { called: call.to.clone(), sender: message.src.clone() });
        }

        let call = self.calls.borrow_mut().remove(&in_reply_to)?;
        let reply = if message.kind() == "error" {
            Err(message.body.payload.parse().unwrap_or_else(unreadable_error))
        } else {
            Ok(line.into())
        };
        // The receiver may have been dropped.
        let _ = call.reply.send(reply);
        None
    }

    /// Fails all calls, because no reply can arrive any more. Later calls stay pending until the node is dropped: if
    /// they failed at once, a retry loop would never end.
    pub(crate) fn close(&self) {
        self.closed.set(true);
        for (_, call) in self.calls.take() {
            let _ = call.reply.send(Err(input_ended()));
        }
    }

    pub(crate) fn contains(&self, msg_id: u64) -> bool {
        self.calls.borrow().contains_key(&msg_id)
    }

    /// Notes that the replies which are polled within the returned scope are awaited only until this time.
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

    pub(crate) fn clear(&self) {
        // Not dropped while borrowed: that may wake a task that makes a call.
        drop(self.calls.take());
    }
}

impl Drop for TimeoutScope<'_> {
    #[inline]
    fn drop(&mut self) {
        self.calls.present_deadline.set(self.outer);
    }
}

/// An error reply that cannot be read does not tell whether the request was served.
fn unreadable_error(reason: Error) -> Error {
    Error::crash(format_args!("invalid error reply: {}", reason.text()))
}

fn input_ended() -> Error {
    Error::timeout("no reply can arrive: the input has ended")
}

/// Receives the reply of one call. Dropping it cancels the call.
pub(crate) struct ReplyReceiver {
    runtime: Rc<Runtime>,
    msg_id: u64,
    is_own_call: bool,
    reply: oneshot::Receiver<Result<Box<str>>>,
}

impl ReplyReceiver {
    /// Registers a call, whose request is then to be sent to this node with this id.
    pub(crate) fn new(runtime: &Rc<Runtime>, to: &NodeId, msg_id: u64) -> Self {
        let (sender, reply) = oneshot::channel();
        let call = PendingCall { to: to.clone(), deadline: None, reply: sender };

        runtime.calls.calls.borrow_mut().insert(msg_id, call);
        Self { runtime: Rc::clone(runtime), msg_id, is_own_call: runtime.id() == Some(to), reply }
    }

    /// Waits for the reply, and returns its line.
    pub(crate) async fn receive(mut self) -> Result<Box<str>> {
        let receiver = &mut self;
        let reply = poll_fn(move |cx| {
            if receiver.is_own_call {
                receiver.runtime.calls.note_deadline(receiver.msg_id);
            }
            Pin::new(&mut receiver.reply).poll(cx)
        });

        reply.await.unwrap_or_else(|_| Err(input_ended()))
    }
}

impl Drop for ReplyReceiver {
    fn drop(&mut self) {
        self.runtime.calls.calls.borrow_mut().remove(&self.msg_id);
    }
}
