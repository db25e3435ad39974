//! Sending a request, with time-outs and retries.

use std::{
    fmt,
    pin::{Pin, pin},
    rc::Rc,
    time::Duration,
};

use futures_util::future::{Either, select};
use serde::Serialize;

use super::{Backoff, pending_calls::ReplyReceiver};
use crate::{
    context::Context,
    engine::Runtime,
    error::{Error, ErrorCode, Result},
    once::{REFUSALS, RETRY_TIME},
    participant::Participant,
    task::Sleep,
    wire::NodeId,
};

/// A request that has not been sent yet.
#[derive(Clone)]
pub(crate) struct Request {
    pub(super) runtime: Rc<Runtime>,
    /// What the type of the payload begins with, if the receiver is a part.
    prefix: Box<str>,
    /// Serialized at once, not when the call is awaited, so that it borrows nothing.
    payload: Result<Rc<[u8]>>,
    pub(super) timeout: Duration,
    pub(super) retries: u32,
    pub(super) backoff: Backoff,
    pub(super) deadline: Option<Duration>,
    pub(super) is_read_only: bool,
    pub(super) key: Option<Key>,
}

/// The idempotency key of a request.
#[derive(Clone)]
pub(super) enum Key {
    /// Made when the request is sent.
    New,
    /// The same, unless the call is declared read-only.
    ByDefault,
    Given(Rc<str>),
}

impl Request {
    pub(crate) fn new<P: Serialize + ?Sized>(runtime: &Rc<Runtime>, payload: &P) -> Self {
        let keyed_retries = runtime.keyed_retries.get();
        let (retries, backoff) = keyed_retries.unwrap_or_default();

        Self {
            runtime: Rc::clone(runtime),
            prefix: Box::default(),
            payload: runtime.serialize(payload).map_err(Error::crash),
            timeout: runtime.call_timeout,
            retries,
            backoff,
            deadline: None,
            is_read_only: false,
            key: keyed_retries.map(|_| Key::ByDefault),
        }
    }

    pub(super) fn prefix(self, prefix: &str) -> Self {
        Self { prefix: prefix.into(), ..self }
    }

    /// Asks for a new key, unless one was given.
    pub(super) fn require_key(&mut self) {
        if !matches!(self.key, Some(Key::Given(_))) {
            self.key = Some(Key::New);
        }
    }

    /// Sends the request, and returns the line of the reply.
    pub(super) async fn send(mut self, to: NodeId) -> Result<Box<str>> {
        self.add_key();

        match self.deadline {
            Some(limit) => {
                timeout(&self.runtime, limit, format_args!("no reply from {to}"), pin!(self.attempts(&to)))
                    .await
            }
            None => self.attempts(&to).await,
        }
    }

    /// Like [`send`](Self::send), with one attempt.
    pub(crate) async fn once(self, to: NodeId, timeout: Duration) -> Result<Box<str>> {
        Self { timeout, ..self }.attempt(&to).await
    }

    /// Puts the key into the payload, if there is one.
    fn add_key(&mut self) {
        self.key.take_if(|key| matches!(key, Key::ByDefault) && self.is_read_only);

        let (Some(key), Ok(payload)) = (&self.key, &self.payload) else { return };
        let key = match key {
            Key::New | Key::ByDefault => self.runtime.make_key(),
            Key::Given(key) => Rc::clone(key),
        };

        // It belongs to the type within.
        let prefix = std::mem::take(&mut self.prefix);
        self.payload = self.runtime.with_key(&key, &prefix, payload);
    }

    async fn attempts(&self, to: &NodeId) -> Result<Box<str>> {
        let mut retries = self.retries;
        let mut backoff = self.backoff;
        let mut may_have_happened = false;
        let began = self.runtime.time_of_keys();

        let last_error = loop {
            let error = match self.attempt(to).await {
                Ok(reply) => return Ok(reply),
                Err(error) => error,
            };

            if retries == 0 || !is_transient(&error) || self.runtime.calls.closed.get() {
                break error;
            }
            retries -= 1;
            may_have_happened |= !error.is_definite() && !self.is_read_only;

            backoff.pause(&self.runtime).await;

            // After the pause, which may have taken much longer than it should.
            if self.key.is_some() && self.runtime.time_of_keys() > began + RETRY_TIME {
                break error
                    .context(format_args!("a call with an idempotency key retries for only {RETRY_TIME:?}"));
            }
        };

        let holds_for_all = self.key.is_some() && !REFUSALS.contains(&last_error.code());
        Err(if may_have_happened && !holds_for_all { last_error.after_unknown_outcome() } else { last_error })
    }

    async fn attempt(&self, to: &NodeId) -> Result<Box<str>> {
        let runtime = &self.runtime;
        let payload = match &self.payload {
            Ok(payload) => payload,
            Err(error) => {
                // Callers often treat all errors like a time-out.
                runtime.warn(format_args!("could not send a request to {to}: {}", error.text()));
                return Err(error.clone().context(format_args!("serializing a request to {to}")));
            }
        };

        let msg_id = runtime.next_call_id(to, payload);
        let reply = ReplyReceiver::new(runtime, to, msg_id).receive();
        runtime.send_request(to, msg_id, &self.prefix, payload);

        timeout(runtime, self.timeout, format_args!("no reply from {to}"), pin!(reply)).await
    }
}

/// Gives each later call of this engine an idempotency key, and retries unless it sets its own.
pub fn retry_with_keys(ctx: &Context<Participant>, retries: u32, backoff: Backoff) {
    ctx.runtime().keyed_retries.set(Some((retries, backoff)));
}

fn is_transient(error: &Error) -> bool {
    matches!(error.code(), ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable)
}

/// Awaits a future for at most `limit`, then returns the error "`problem` within `limit`". While the
/// cluster is starting, the time counts from when requests can leave. The caller pins the future, or this one would hold it twice.
pub(crate) async fn timeout<T>(
    runtime: &Rc<Runtime>,
    limit: Duration,
    problem: impl fmt::Display,
    future: Pin<&mut impl Future<Output = Result<T>>>,
) -> Result<T> {
    match select(future, Sleep::new(runtime, limit.saturating_add(runtime.send_delay()))).await {
        Either::Left((result, _)) => result,
        Either::Right(((), _)) => Err(Error::timeout(format_args!("{problem} within {limit:?}"))),
    }
}
