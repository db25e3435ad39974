//! Connects [requests with an idempotency key](crate::delivery::idempotency) to a node's handlers and calls.
//!
//! The first attempt gets a [`Claim`] on its key, which goes wherever the right to reply goes. So the reply is stored at the
//! moment when it is sent, and in one batch with what the handler has written.
//!
//! The exception is a [`Refusal`]: error 11 from a handler that has not waited. If that handler has had no effect, nothing is
//! stored, and a retry runs it again.
//!
//! In an atomic node, a reply is [held](HeldReply) until its transaction has ended. A read there gets no claim, and an `async` handler
//! counts as begun only once it has had an effect.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    hash::{Hash, Hasher},
    rc::Rc,
    time::Duration,
};

use super::{
    Runtime,
    backlog::Backlog,
    observed::stable_hasher::hash,
    output::{Ids, complete_body},
    sending::WritePayload,
};
use crate::{
    base::{
        error::{Error, ErrorCode, Result},
        wire::{NodeId, OwnedJson, RawJson, RawPayload, to_json},
    },
    delivery::idempotency::{
        Digest, Entry, Found, KEYED, Key, KeyedRequest, Ledger, MAX_RETRIES_PER_KEY, Outcome, Place, Request,
        Sessions, is_unavailable,
    },
};

/// A node's in-memory state for idempotency keys.
#[derive(Default)]
pub(crate) struct Keys {
    pub(crate) ledger: Ledger,
    /// The keys that have a [`Claim`].
    running: RefCell<BTreeMap<Rc<str>, Running>>,
    /// The number and size of the retries that wait for a running handler, over all keys.
    retries: Backlog,
    seed: u64,
    /// The number of idempotency keys that the node has generated for its own calls.
    made: Cell<u64>,
    pub(crate) sessions: Sessions,
    /// An error 11 (`temporarily-unavailable`) that was sent in this step, while it is undecided whether to store it or to free
    /// its key. Always `None` between two steps.
    refusal: RefCell<Option<Refusal>>,
    pub(crate) noted_effects: Cell<u64>,
    /// The number of handlers that have begun.
    pub(crate) handler_runs: Cell<u64>,
    /// Whether the node has fields whose changes the runtime can't see.
    pub(crate) has_plain_fields: Cell<bool>,
    /// Whether the running handler is a read that takes the context, and has so far neither failed nor attempted a side effect.
    /// The reply of such a handler is not stored.
    pub(crate) is_reading: Cell<bool>,
}

/// An error 11 that was sent, and has to be stored if its handler turns out to have had an effect.
struct Refusal {
    key: Rc<str>,
    request: Request,
    reply: OwnedJson,
    first_record: u64,
}

/// The obligation to answer all attempts of a request with one idempotency key. If the claim is dropped without a reply, the key
/// still counts as used.
pub(crate) struct Claim {
    runtime: Rc<Runtime>,
    pub(crate) key: Rc<str>,
}

/// A reply that is neither stored nor sent yet, because its handler may still be undone.
pub(crate) struct HeldReply {
    claim: Rc<Claim>,
    first: Attempt,
    answer: Answer,
}

struct Running {
    request: Request,
    /// Where the key's `begun` entry is stored, if the handler has returned without a reply.
    begun: Option<Place>,
    /// The stored entries of earlier calls in the same session. They are kept until this call has an entry, so that late
    /// duplicates are refused.
    earlier: Vec<Place>,
    /// Whether the handler may run again after a restart.
    is_repeatable: bool,
    /// The number of the first record that the handler could write.
    first_record: u64,
    /// The value of [`Keys::handler_runs`] when the request arrived.
    handler_runs: u64,
    retries: Vec<Attempt>,
}

#[derive(Hash)]
pub(crate) struct Attempt {
    pub(crate) sender: NodeId,
    pub(crate) msg_id: u64,
}

/// The outcome for an attempt that is not refused.
pub(crate) enum Admission {
    First(Claim),
    /// The attempt is a retry. It has got the stored reply, or waits for the reply to the first attempt.
    Retry,
}

/// The payload of a handler's reply, without the ids of any attempt.
struct Answer {
    json: OwnedJson,
    is_unavailable: bool,
    /// Whether the reply is the error for an unknown message type or for wrong fields.
    is_not_understood: bool,
}

impl Keys {
    pub(crate) fn new(seed: u64) -> Self {
        Self { seed, ..Self::default() }
    }

    /// Hashes the state of idempotency keys that is not in the storage. For a node without keys it adds nothing, since saved
    /// traces rely on the hashes of such nodes.
    pub(crate) fn hash_pending(&self, hasher: &mut impl Hasher) {
        if self.made.get() > 0 {
            ("made keys", self.made.get()).hash(hasher);
        }
        for (key, running) in &*self.running.borrow() {
            (key, &running.retries).hash(hasher);
        }
    }

    fn wait(&self, running: &mut Running, retry: Attempt) -> Result<()> {
        // Not error 11, which would say that the request takes no effect.
        if running.retries.len() == MAX_RETRIES_PER_KEY || !self.retries.has_capacity(retry.sender.len()) {
            return Err(Error::timeout("the first attempt still runs, and too many retries wait"));
        }

        self.retries.add(retry.sender.len());
        running.retries.push(retry);
        Ok(())
    }

    fn release(&self, key: &str) -> Option<Running> {
        let running = self.running.borrow_mut().remove(key)?;

        for retry in &running.retries {
            self.retries.remove(retry.sender.len());
        }
        Some(running)
    }
}

impl Runtime {
    /// Counts an effect that shows neither in the output nor in a task, such as a timer or a change of a gossiped field.
    #[inline]
    pub(crate) fn note_effect(&self) {
        self.keys.noted_effects.update(|count| count + 1);
    }

    /// Notes that the runtime has returned an error to a handler, which `?` may turn into the handler's reply. In a node with
    /// plain fields, whose changes the runtime can't see, that counts as a side effect.
    ///
    /// A handler that creates error 11 itself thereby states that its plain fields are unchanged. A handler that only propagates
    /// the error makes no such statement, and the runtime can't check.
    pub(super) fn note_error_for_handler(&self) {
        if self.keys.has_plain_fields.get() {
            self.note_effect();
        }
    }

    /// Returns a key that no other call has, since each start of a node has another seed.
    pub(crate) fn make_key(&self) -> Rc<str> {
        // The clients of tests share a seed, but no name.
        let origin = hash(&(self.keys.seed, self.id()));
        let number = self.keys.made.replace(self.keys.made.get() + 1);

        self.mix((KEYED, number));
        format!("{origin:016x}-{number}").into()
    }

    /// Adds a key to a request, whose payload is [serialized](Self::serialize) already.
    pub(crate) fn with_key(&self, key: Key<'_>, prefix: &str, payload: &[u8]) -> Result<Rc<[u8]>> {
        key.check()?;

        let mut text = payload.to_vec();
        complete_body(&mut text, prefix, Ids { msg_id: None, in_reply_to: None })?;

        let keyed = KeyedRequest { key, request: serde_json::from_slice(&text)? };
        Ok(self.serialize(&keyed)?)
    }

    /// Turns the result of [`with_key`](Self::with_key) into a [follow-up](Key::FollowUp).
    pub(crate) fn follow_up_of(&self, keyed: &[u8]) -> Result<Rc<[u8]>> {
        let mut text = keyed.to_vec();
        complete_body(&mut text, "", Ids { msg_id: None, in_reply_to: None })?;

        let KeyedRequest { key, request } = KeyedRequest::read(&serde_json::from_slice(&text)?)?;
        let key = Key::FollowUp(key.plain_form().to_string().into());
        Ok(self.serialize(&KeyedRequest { key, request })?)
    }

    /// Returns the time that is used to expire idempotency keys. In the model checker it is always zero, since otherwise states
    /// would differ by their clocks.
    ///
    /// Simulated jumps of time are left out. A client's clock does not jump, so the client would retry with a key that has
    /// expired.
    pub(crate) fn time_of_keys(&self) -> Duration {
        if self.fingerprints().is_some() { Duration::ZERO } else { self.now().saturating_sub(self.jumped()) }
    }

    pub(crate) fn admit(
        self: &Rc<Self>,
        key: &Key<'_>,
        digest: Digest,
        attempt: Attempt,
    ) -> Result<Admission> {
        // The requests that have waited for `init` share a step, so it is not yet known what an earlier one has written.
        self.store_refusal();

        let ledger = &self.keys.ledger;
        ledger.open(self.storage())?;
        ledger.advance(self.storage(), self.time_of_keys());
        self.mix(KEYED);

        let name = key.plain_form();
        if let Some(running) = self.keys.running.borrow_mut().get_mut(&name) {
            require_same(&name, running.request.digest, digest)?;
            return self.keys.wait(running, attempt).map(|()| Admission::Retry);
        }

        let Entry { request: first, outcome } = match ledger.find(self.storage(), key)? {
            Found::Entry(entry) => entry,
            Found::LaterCall => {
                return Err(Error::crash(
                    "a later call of this session has arrived; the request does not run again",
                ));
            }
            Found::Nothing { .. } if matches!(key, Key::FollowUp(_)) => {
                return Err(Error::not_supported(
                    "the node does not know the call, and it is too late to begin it again",
                ));
            }
            Found::Nothing { earlier } => {
                let request = Request { digest, is_retained: ledger.retains(key) };

                ledger.ensure_capacity(self.storage(), request).inspect_err(|error| {
                    self.report_refused(KEYED, &attempt.sender, error.text());
                })?;
                return Ok(Admission::First(Claim::new(self, name, request, earlier)));
            }
        };
        require_same(&name, first, digest)?;

        match outcome {
            Outcome::Replied(reply) => {
                self.answer(&attempt, reply.as_raw());
                Ok(Admission::Retry)
            }
            Outcome::Begun => Err(Error::crash(
                "the first attempt was cut short by a crash, or ended without a reply; it may have taken effect, and \
                 does not run again",
            )),
            Outcome::TooLarge => Err(Error::crash(
                "the reply to the first attempt was too large to keep; the request does not run again",
            )),
        }
    }

    /// Frees the key of a request that was answered with error 11 in this step, so that a retry runs again. If the step has
    /// written something, it stores the error as the key's reply instead. The durable fields have to be saved first.
    #[inline]
    pub(crate) fn settle_refusal(&self) {
        let Some(first_record) = self.keys.refusal.borrow().as_ref().map(|refusal| refusal.first_record)
        else {
            return;
        };

        if self.store.next_record() == first_record || self.store.has_discarded() {
            self.keys.refusal.take();
        } else {
            self.store_refusal();
        }
    }

    /// Stores and sends the replies of a transaction that has ended, or its `failure` in their place. Returns whether there were any.
    #[inline]
    pub(crate) fn send_held_replies(&self, failure: Option<&Error>, has_effect: bool) -> bool {
        let mut held = self.transactions.held_replies.borrow_mut();
        if held.is_empty() {
            return false;
        }

        for HeldReply { claim, first, answer } in held.drain(..) {
            claim.complete(&first, &failure.map_or(answer, Answer::of_crash), has_effect);
        }
        true
    }

    pub(crate) fn store_refusal(&self) {
        if let Some(Refusal { key, request, reply, .. }) = self.keys.refusal.take() {
            self.keys.ledger.put_reply(self.storage(), &key, request, reply.as_raw());
        }
    }

    /// Stores a `begun` entry for a key, which records that its handler has started. Does nothing if the handler has replied or
    /// is repeatable.
    pub(crate) fn store_as_begun(&self, key: &str) {
        if let Some(Running { request, begun, earlier, is_repeatable: false, .. }) =
            self.keys.running.borrow_mut().get_mut(key)
        {
            begun.get_or_insert_with(|| self.keys.ledger.put_begun(self.storage(), key, *request));

            for place in earlier.drain(..) {
                self.keys.ledger.remove(self.storage(), place);
            }
        }
    }

    fn answer(&self, attempt: &Attempt, reply: RawJson<'_>) {
        self.reply(&self.identity().id, &attempt.sender, attempt.msg_id, &reply);
    }
}

impl Claim {
    fn new(runtime: &Rc<Runtime>, key: Rc<str>, request: Request, earlier: Vec<Place>) -> Self {
        let first_record = runtime.store.next_record();
        let running = Running {
            request,
            begun: None,
            earlier,
            is_repeatable: false,
            first_record,
            handler_runs: runtime.keys.handler_runs.get(),
            retries: Vec::new(),
        };

        runtime.keys.running.borrow_mut().insert(Rc::clone(&key), running);
        Self { runtime: Rc::clone(runtime), key }
    }

    /// Sets whether the handler has had no effect so far, and so may run again. While that holds, nothing is
    /// stored.
    pub(crate) fn set_repeatable(&self, is_repeatable: bool) {
        if let Some(running) = self.runtime.keys.running.borrow_mut().get_mut(&self.key) {
            running.is_repeatable = is_repeatable;
        }
        self.runtime.store_as_begun(&self.key);
    }

    /// Stores a reply, and sends it to the first attempt and to the retries that wait for it. The claim has to be dropped next.
    pub(crate) fn reply(self: Rc<Self>, sender: &NodeId, msg_id: u64, payload: WritePayload<'_>) {
        let runtime = &self.runtime;
        let first = Attempt { sender: sender.clone(), msg_id };
        let answer = Answer::of(payload).unwrap_or_else(|error| {
            Answer::of_crash(&runtime.report_unserializable_reply(sender, msg_id, &error))
        });

        if runtime.transactions.is_open.get() {
            runtime.transactions.held_replies.borrow_mut().push(HeldReply {
                claim: Rc::clone(&self),
                first,
                answer,
            });
        } else {
            self.complete(&first, &answer, false);
        }
    }

    fn complete(&self, first: &Attempt, answer: &Answer, has_committed: bool) {
        let Self { runtime, key } = self;
        let Running { mut request, begun, earlier, first_record, handler_runs, retries, .. } =
            runtime.keys.release(key).expect("a claim replies once");
        runtime.mix(KEYED);

        if let Some(collector) = runtime.collector() {
            collector.note_reply(key, answer.json.as_raw());
        }

        // After an upgrade, the same request may find its handler. Its key stays only among the recent ones, for as long as a copy could be
        // under way, which must not run after this definite error.
        if answer.is_not_understood && begun.is_none() && runtime.keys.handler_runs.get() == handler_runs {
            request.is_retained = false;
        }

        // A handler that has waited may have done half of its work, and then passed on the error 11 of a call.
        let is_refusal = answer.is_unavailable && begun.is_none() && !has_committed;
        let is_read = runtime.keys.is_reading.get();

        if !is_refusal && !is_read {
            // The reply may be in a later period than the entry `begun`.
            for place in earlier.into_iter().chain(begun) {
                runtime.keys.ledger.remove(runtime.storage(), place);
            }

            runtime.keys.ledger.advance(runtime.storage(), runtime.time_of_keys());
            runtime.keys.ledger.put_reply(runtime.storage(), key, request, answer.json.as_raw());
        } else if !runtime.transactions.are_enabled.get() {
            // Only a transaction knows already that its handler has had no effect.
            let refusal = Refusal { key: Rc::clone(key), request, reply: answer.json.clone(), first_record };
            runtime.keys.refusal.replace(Some(refusal));
        }

        runtime.answer(first, answer.json.as_raw());
        for retry in &retries {
            runtime.answer(retry, answer.json.as_raw());
        }
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        self.runtime.store_as_begun(&self.key);
        self.runtime.keys.release(&self.key);
    }
}

impl HeldReply {
    /// Whether this reply answers an earlier request than the one that is being handled.
    pub(crate) fn is_deferred(&self) -> bool {
        let keys = &self.claim.runtime.keys;
        keys.running
            .borrow()
            .get(&self.claim.key)
            .is_some_and(|running| running.handler_runs + 1 < keys.handler_runs.get())
    }

    pub(super) fn stored_bytes(&self) -> usize {
        self.claim.runtime.keys.ledger.record_bytes(&self.claim.key, self.answer.json.as_raw())
    }
}

impl Answer {
    fn of_crash(error: &Error) -> Self {
        Self {
            json: to_json(error).expect("an error reply can be serialized"),
            is_unavailable: false,
            is_not_understood: false,
        }
    }

    fn of(payload: WritePayload<'_>) -> serde_json::Result<Self> {
        let mut text = Vec::new();
        payload(&mut text)?;

        // Reading drops the `in_reply_to` that a handwritten reply may repeat.
        let payload: RawPayload<'_> = serde_json::from_slice(&text)?;
        let is_not_understood = payload.kind() == "error"
            && matches!(
                payload.field::<i64>("code").map(ErrorCode::from),
                Ok(ErrorCode::NotSupported | ErrorCode::MalformedRequest)
            );

        Ok(Self { json: to_json(&payload)?, is_not_understood, is_unavailable: is_unavailable(&payload) })
    }
}

fn require_same(key: &str, first: Digest, request: Digest) -> Result<()> {
    if first == request {
        return Ok(());
    }
    Err(Error::malformed_request(format_args!(
        "the idempotency key {key:?} belongs to another request: use a new key for each request"
    )))
}
