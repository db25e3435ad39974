//! Sends a request, with timeouts and retries.

use std::{
    fmt,
    future::poll_fn,
    pin::{Pin, pin},
    rc::Rc,
    task::Poll,
    time::Duration,
};

use futures_util::{FutureExt, StreamExt, future::LocalBoxFuture, stream::FuturesUnordered};
use serde::Serialize;
use smol_str::{SmolStr, format_smolstr};

use super::unsent::{Subject, Unsent};
use crate::{
    base::{
        error::{Error, ErrorCode, Result},
        error_origin::Origin,
        wire::{NodeId, read_body},
    },
    delivery::idempotency::{self, KEYED, KeyedRequest, REFUSALS, RETRY_TIME, Session},
    node::{context::Caller, part::Messages},
    shared_state::{
        Backoff, Runtime, Sleep,
        dropped::Dropped,
        observed::notice::Notice,
        pending_calls::{CallOutcome, ReplyReceiver},
        tasks::BoxFuture,
        undelivered::is_undelivered,
    },
};

/// The time for which an [adaptive](Request::is_adaptive) call begins new attempts.
const ADAPTIVE_RETRY_TIME: Duration = Duration::from_secs(30);
/// The maximum time between two attempts of an adaptive call.
const MAX_ADAPTIVE_TIMEOUT: Duration = Duration::from_secs(8);

/// The attempts of a call that have had no reply.
type OpenAttempts = FuturesUnordered<BoxFuture<CallOutcome>>;

/// A request that has not been sent yet.
#[derive(Clone)]
pub(crate) struct Request {
    pub(super) runtime: Rc<Runtime>,
    pub(super) caller: Caller,
    /// What the type of the payload begins with, if the receiver is a part.
    prefix: Box<str>,
    /// The payload. It is serialized at once, rather than when the call is awaited, so that the call borrows
    /// nothing.
    payload: Result<Rc<[u8]>>,
    pub(super) timeout: Duration,
    pub(super) retries: u32,
    /// Whether the request uses the `keyed_retries` of `set_call_defaults`. If so, its retries are limited by time, a late reply
    /// to an earlier attempt is accepted, and the timeout grows so that a slow service gets few duplicates.
    is_adaptive: bool,
    pub(super) backoff: Backoff,
    pub(super) deadline: Option<Duration>,
    pub(super) is_read_only: bool,
    pub(super) key: Option<Key>,
    /// Whether the receiver is known to have an `idempotency_ttl`. Only then is a generated key marked as such on the wire, since
    /// saved traces contain the exact bytes of the other requests.
    pub(super) is_for_retaining_node: bool,
}

/// The idempotency key of a request.
#[derive(Clone)]
pub(super) enum Key {
    /// A key is generated when the request is sent.
    New,
    /// A key is generated when the request is sent, unless the call is declared read-only.
    ByDefault,
    Given(Rc<str>),
}

/// The state that a call with a numbered key needs in order to fall back to the key's plain form.
struct Numbering {
    session: Session,
    prefix: Box<str>,
    payload: Rc<[u8]>,
}

impl Request {
    pub(crate) fn new<P: Serialize + ?Sized>(runtime: &Rc<Runtime>, payload: &P) -> Self {
        let keyed_retries = runtime.calls.keyed_retries.get();
        let (retries, backoff) = keyed_retries.unwrap_or_default();

        Self {
            runtime: Rc::clone(runtime),
            caller: Caller::default(),
            prefix: Box::default(),
            payload: runtime.serialize(payload).map_err(Error::crash),
            timeout: runtime.calls.timeout.get(),
            retries,
            is_adaptive: keyed_retries.is_some(),
            backoff,
            deadline: None,
            is_read_only: false,
            key: keyed_retries.map(|_| Key::ByDefault),
            is_for_retaining_node: false,
        }
    }

    pub(crate) fn made_by(self, caller: Caller) -> Self {
        Self { caller, ..self }
    }

    pub(super) fn prefix(self, prefix: &str) -> Self {
        Self { prefix: prefix.into(), ..self }
    }

    /// Returns the guard that reports this request if its call is dropped without being sent.
    pub(super) fn unsent(&self) -> Unsent {
        let subject =
            self.payload.clone().map_or(Subject::Name("an unserializable request"), Subject::Payload);
        Unsent::new(&self.runtime, subject)
    }

    pub(super) fn set_timeout(&mut self, time: Duration) {
        self.timeout = time;
        self.is_adaptive = false;
    }

    pub(super) fn set_retries(&mut self, times: u32) {
        self.retries = times;
        self.is_adaptive = false;
    }

    /// Asks for a new key, unless one was given.
    pub(super) fn require_key(&mut self) {
        if !matches!(self.key, Some(Key::Given(_))) {
            self.key = Some(Key::New);
        }
    }

    /// Marks the request as read-only if `receiver` has a read-only handler for its type. `prefix` is prepended to the type for
    /// the look-up.
    pub(super) fn mark_if_read(&mut self, receiver: &Messages, prefix: &str) {
        self.is_read_only =
            self.kind().is_some_and(|kind| receiver.is_read(&format_smolstr!("{prefix}{kind}")));

        // A default key stays, since another version of the handler may write. A node that only reads ignores the key.
        if self.is_read_only && self.key.is_some() {
            self.require_key();
        }
    }

    /// Returns the type, with which every generated payload begins.
    fn kind(&self) -> Option<&str> {
        let rest = self.payload.as_ref().ok()?.strip_prefix(br#"{"type":"#)?;
        serde_json::Deserializer::from_slice(rest).into_iter().next()?.ok()
    }

    /// Sends the request, and returns the reply.
    pub(super) async fn send(mut self, to: NodeId) -> CallOutcome {
        let numbering = self.add_key();

        let outcome = match self.deadline {
            Some(limit) => {
                let runtime = Rc::clone(&self.runtime);
                timeout(
                    &runtime,
                    limit,
                    format_args!("no reply from {to}"),
                    pin!(self.attempts(&to, numbering)),
                )
                .await
            }
            None => self.attempts(&to, numbering).await,
        };
        outcome.map_err(|error| error.with_origin(self.origin(to)))
    }

    /// Returns the request's type and receiver, to attach to its error. The type is looked up only once a call has failed.
    #[cold]
    fn origin(&self, to: NodeId) -> Option<Origin> {
        let kind = match self.kind() {
            Some(kind) if kind != KEYED => format_smolstr!("{}{kind}", self.prefix),
            _ => self.parse_kind()?,
        };
        Some(Origin::Request { kind, to })
    }

    /// Returns the type of a payload that is handwritten, or has an idempotency key.
    fn parse_kind(&self) -> Option<SmolStr> {
        let mut payload = read_body(self.payload.as_ref().ok()?).ok()?.payload;

        if payload.kind() == KEYED {
            payload = KeyedRequest::read(&payload).ok()?.request;
        }
        Some(format_smolstr!("{}{}", self.prefix, payload.kind()))
    }

    /// Like [`send`](Self::send), with one attempt.
    pub(crate) async fn once(self, to: NodeId, timeout: Duration) -> CallOutcome {
        Self { timeout, ..self }.attempt(&to).await
    }

    /// Puts the key into the payload, if there is one.
    fn add_key(&mut self) -> Option<Box<Numbering>> {
        self.key.take_if(|key| matches!(key, Key::ByDefault) && self.is_read_only);

        let (Some(key), Ok(payload)) = (&self.key, self.payload.clone()) else { return None };
        let runtime = &self.runtime;
        // The part's prefix belongs to the type of the wrapped request, not to that of the keyed envelope.
        let prefix = std::mem::take(&mut self.prefix);

        // Only a client of one service numbers its keys. A node's calls go to many receivers, and saved runs have their keys.
        if !matches!(key, Key::Given(_))
            && runtime.calls.keyed_retries.get().is_some()
            && let Some(session) = runtime.keys.sessions.take(runtime.now(), || runtime.make_key())
        {
            self.payload = runtime.with_key(session.key(), &prefix, &payload);
            return Some(Box::new(Numbering { session, prefix, payload }));
        }

        let key = match key {
            Key::New | Key::ByDefault => runtime.make_key(),
            Key::Given(key) => Rc::clone(key),
        };
        self.set_plain_key(&key, &prefix, &payload);
        None
    }

    fn set_plain_key(&mut self, key: &str, prefix: &str, payload: &[u8]) {
        let is_marked = self.is_for_retaining_node && !matches!(self.key, Some(Key::Given(_)));
        let key = if is_marked {
            idempotency::Key::Generated(key.into())
        } else {
            idempotency::Key::Plain(key.into())
        };

        self.payload = self.runtime.with_key(key, prefix, payload);
    }

    async fn attempts(&mut self, to: &NodeId, mut numbering: Option<Box<Numbering>>) -> CallOutcome {
        let mut retries = self.retries;
        let mut backoff = self.backoff;
        let mut may_have_happened = false;
        let began = self.runtime.time_of_keys();
        let was_numbered = numbering.is_some();
        let mut open = None;

        let outcome = loop {
            let outcome = if self.is_adaptive {
                self.adaptive_attempt(to, open.get_or_insert_default()).await
            } else {
                self.attempt(to).await
            };
            let Err(error) = outcome else { break outcome };

            // A node that knows only plain keys refuses the pair like this. If the error is the handler's, the plain form gets it again.
            if let Some(refused) = numbering.take_if(|_| error.code() == ErrorCode::MalformedRequest) {
                self.set_plain_key(&refused.session.key().plain_form(), &refused.prefix, &refused.payload);
                open = None;
            } else {
                let is_last = if self.is_adaptive {
                    self.runtime.time_of_keys() >= began + ADAPTIVE_RETRY_TIME
                } else {
                    retries == 0
                };
                if is_last || !is_transient(&error) || self.runtime.calls.closed.get() {
                    break Err(error);
                }
                retries = retries.saturating_sub(1);
                may_have_happened |= !error.is_definite() && !self.is_read_only;

                backoff.pause(&self.runtime).await;
            }

            // After the pause, which may have taken much longer than it should.
            if self.key.is_some() && self.runtime.time_of_keys() > began + RETRY_TIME {
                let is_awaited =
                    may_have_happened && self.runtime.time_of_keys() < began.saturating_add(self.timeout);
                if !(is_awaited && self.runtime.calls.follows_up.get()) {
                    break Err(error.context(format_args!(
                        "a call with an idempotency key retries for only {RETRY_TIME:?}"
                    )));
                }

                self.payload = self.payload.clone().and_then(|keyed| self.runtime.follow_up_of(&keyed));
            }
        };

        if was_numbered {
            let session = numbering.map(|numbering| numbering.session);
            self.runtime.keys.sessions.end_call(self.runtime.now(), session, outcome.as_ref().err());
        }

        outcome.map_err(|error| {
            let holds_for_all = self.key.is_some() && !REFUSALS.contains(&error.code());
            if may_have_happened && !holds_for_all { error.after_unknown_outcome() } else { error }
        })
    }

    async fn attempt(&self, to: &NodeId) -> CallOutcome {
        let reply = self.send_attempt(to)?;
        let undelivered_writes = self.runtime.transactions.undelivered_writes.borrow().clone();
        let outcome = timeout(&self.runtime, self.timeout, NoReply { request: self, to }, pin!(reply)).await;

        if let (Err(error), Some(count)) = (&outcome, undelivered_writes)
            && !self.is_read_only
            && is_undelivered(error, to)
        {
            count.update(|count| count + 1);
        }
        outcome
    }

    /// Sends another attempt of an adaptive call, unless a reply has already arrived, and returns the next reply to any attempt.
    /// The attempts in `open` have timed out before, so if there are any, the call already counts as indefinite.
    fn adaptive_attempt<'a>(
        &'a self,
        to: &'a NodeId,
        open: &'a mut OpenAttempts,
    ) -> LocalBoxFuture<'a, CallOutcome> {
        // Boxed, so that other calls don't grow by its size.
        Box::pin(async move {
            if let Some(Some(reply)) = open.next().now_or_never() {
                return reply;
            }

            // The first two are short, since a failover loses about that many.
            let limit = (1..open.len()).fold(self.timeout, |time, _| (time * 2).min(MAX_ADAPTIVE_TIMEOUT));
            open.push(Box::pin(self.send_attempt(to)?));

            timeout(&self.runtime, limit, NoReply { request: self, to }, pin!(open.select_next_some())).await
        })
    }

    fn send_attempt(&self, to: &NodeId) -> Result<ReplyReceiver> {
        let runtime = &self.runtime;
        let payload = match &self.payload {
            Ok(payload) => payload,
            Err(error) => {
                // Callers often treat all errors like a timeout.
                let cause = error.text().to_owned();
                runtime.report_dropped(Dropped::UnserializableRequest { to: to.clone(), cause });
                return Err(error.clone().context(format_args!("serializing a request to {to}")));
            }
        };

        let msg_id = runtime.next_call_id(to, payload);
        let reply = ReplyReceiver::new(runtime, to, msg_id);
        runtime.send_request(to, msg_id, &self.prefix, payload);

        let transactions = &runtime.transactions;
        if transactions.is_open.get() {
            let sent = if self.is_read_only { &transactions.sent_reads } else { &transactions.sent_writes };
            sent.update(|count| count + 1);
        }
        Ok(reply)
    }
}

fn is_transient(error: &Error) -> bool {
    matches!(error.code(), ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable)
}

/// Awaits a future for at most `limit`, then returns the error "`problem` within `limit`". While the cluster is starting, the
/// time counts from when requests can be sent. The caller pins the future, since this function's own future would otherwise store
/// it twice.
pub(crate) async fn timeout<T>(
    runtime: &Rc<Runtime>,
    limit: Duration,
    problem: impl fmt::Display,
    mut future: Pin<&mut impl Future<Output = Result<T>>>,
) -> Result<T> {
    let mut sleep = Sleep::new(runtime, limit.saturating_add(runtime.send_delay()));

    let result = poll_fn(move |cx| {
        let _scope = runtime.calls.enter_timeout(sleep.deadline());

        match future.as_mut().poll(cx) {
            Poll::Ready(result) => Poll::Ready(Some(result)),
            Poll::Pending => sleep.poll_unpin(cx).map(|()| None),
        }
    });

    result.await.unwrap_or_else(|| Err(timed_out(runtime, &problem, limit)))
}

#[cold]
fn timed_out(runtime: &Runtime, problem: &dyn fmt::Display, limit: Duration) -> Error {
    if runtime.fingerprints().is_some() {
        runtime.notify(Notice::TimedOut(format!("{problem:#} within {limit:?}")));
    }
    Error::timeout(format_args!("{problem} within {limit:?}"))
}

/// The error text of a call that times out. The alternate form also names the request.
struct NoReply<'r> {
    request: &'r Request,
    to: &'r NodeId,
}

impl fmt::Display for NoReply<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "no reply from {}", self.to)?;

        let kind = f.alternate().then(|| self.request.kind()).flatten();
        kind.map_or(Ok(()), |kind| write!(f, " to `{kind}`"))
    }
}
