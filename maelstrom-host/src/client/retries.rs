//! The gateway's retry policy for requests with an idempotency key: when to retry, and when to give up.
//!
//! The gateway can't distinguish a long poll from a request that was lost without a sign. So it repeats each
//! request from time to time, and its earlier attempts stay open. Once the key could expire on the way, it
//! sends only [follow-ups](maelstrom::driver_api::once::Key::FollowUp).
//!
//! A typed call does not use these rules: the runtime retries it with its caller's timeout and backoff, as in a simulation.

use std::time::Duration;

use maelstrom::{
    Error, ErrorCode, Result,
    driver_api::{
        once::{MAX_RETRIES_PER_KEY, REFUSALS},
        wrapper::FROM_HANDLER,
    },
};

/// The lower bound of the wait for a reply before the next attempt. Between this and `LONGEST_WAIT`, the next attempt comes when
/// the age of the call has doubled.
const SHORTEST_WAIT: Duration = Duration::from_secs(3);
pub(super) const LONGEST_WAIT: Duration = Duration::from_secs(8);
/// The bounds of the pause before the next attempt, after an error.
const SHORTEST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_millis(250);
/// The maximum number of attempts. With their pauses, they outlast the longest startup wait.
const MAX_ATTEMPTS: usize = 160;

/// The retry state of one call with an idempotency key. All times are measured from the start of the call.
pub(super) struct Retries {
    /// The time of the next attempt, if there is one.
    pub(super) due: Option<Duration>,
    /// Only attempts before this time may start the handler.
    start_time: Duration,
    /// Whether a follow-up asks the node about an unanswered attempt before that attempt is repeated.
    asks_first: bool,
    /// Whether the node has answered a follow-up by saying that it does not know the key.
    is_key_unknown: bool,
    sent: usize,
    /// The number of unanswered attempts. Follow-ups are not counted, since they have no effect.
    open: usize,
    /// Whether an attempt has ended with an indefinite error, so that it may have taken effect.
    may_have_happened: bool,
    last_error: Option<Error>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Purpose {
    Start,
    FollowUp,
}

impl Retries {
    pub(super) fn new(start_time: Duration) -> Self {
        Self {
            due: Some(Duration::ZERO),
            start_time,
            asks_first: false,
            is_key_unknown: false,
            sent: 0,
            open: 0,
            may_have_happened: false,
            last_error: None,
        }
    }

    /// Configures the retries for a single node: an unanswered attempt is followed up before it is repeated. A host restarts a
    /// stalled member, but not a single node, so a repetition could wait in that node's input until its idempotency key has
    /// expired.
    pub(super) fn at_single_node(self) -> Self {
        Self { asks_first: true, ..self }
    }

    /// Begins the attempt that is due, and returns whether it may start the handler or is a follow-up. An `Err` ends the call.
    pub(super) fn begin(&mut self, now: Duration) -> Result<Purpose> {
        let must_ask = self.asks_first && self.open > 0 && !self.is_key_unknown;
        let purpose = if now < self.start_time && !must_ask { Purpose::Start } else { Purpose::FollowUp };
        self.is_key_unknown = false;

        if purpose == Purpose::FollowUp
            && !self.is_uncertain()
            && let Some(error) = self.last_error.take()
        {
            return Err(error);
        }

        self.sent += 1;
        self.open += usize::from(purpose == Purpose::Start);
        self.due = (self.sent < MAX_ATTEMPTS).then(|| now + now.clamp(SHORTEST_WAIT, LONGEST_WAIT));
        Ok(purpose)
    }

    /// Records that an attempt has failed with `error`. Returns `Err` if the call has to end.
    pub(super) fn fail(
        &mut self,
        now: Duration,
        purpose: Purpose,
        error: Error,
        is_outage_long: bool,
    ) -> Result<()> {
        self.open -= usize::from(purpose == Purpose::Start);
        self.may_have_happened |= !error.is_definite();
        let is_from_handler = error.fields().contains_key(FROM_HANDLER);

        match error.code() {
            // After more attempts, the error may only mean that the node has no capacity for another waiting
            // attempt.
            ErrorCode::Timeout if is_from_handler && self.sent <= MAX_RETRIES_PER_KEY => return Err(error),
            ErrorCode::TemporarilyUnavailable if is_from_handler => {
                return self.await_others(now, purpose, error);
            }
            ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable if is_outage_long => {
                return Err(self.for_all_attempts(error));
            }
            ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable => {
                self.hasten(now + now.clamp(SHORTEST_PAUSE, LONGEST_PAUSE));
            }
            ErrorCode::NotSupported if purpose == Purpose::FollowUp && now < self.start_time => {
                self.is_key_unknown = true;
                self.hasten(now);
            }
            // A node that knows only plain keys refuses a follow-up, but still answers the open attempts.
            ErrorCode::MalformedRequest if purpose == Purpose::FollowUp => self.due = None,
            code if REFUSALS.contains(&code) => return self.await_others(now, purpose, error),
            _ => return Err(error),
        }

        if self.open == 0 && self.due.is_none() {
            return Err(self.for_all_attempts(error));
        }
        self.last_error = Some(error);
        Ok(())
    }

    /// Records that an attempt was refused only because of its form, and makes the next attempt due at once.
    pub(super) fn replace(&mut self, now: Duration, error: Error) {
        self.open -= 1;
        self.due = Some(now);
        self.last_error = Some(error);
    }

    /// Handles a refusal by the handler: ends the call, or first waits for the other open attempts. A refusal is definite only if
    /// all attempts are refused, which they are if they have waited for the same run of the handler.
    fn await_others(&mut self, now: Duration, purpose: Purpose, error: Error) -> Result<()> {
        // The node answers in order, so those before a follow-up are lost.
        if self.open == 0 || purpose == Purpose::FollowUp {
            return Err(self.for_all_attempts(error));
        }

        self.start_time = Duration::ZERO;
        self.hasten(now + LONGEST_PAUSE);
        self.last_error = Some(error);
        Ok(())
    }

    fn hasten(&mut self, time: Duration) {
        self.due = self.due.map(|due| due.min(time));
    }

    fn is_uncertain(&self) -> bool {
        self.may_have_happened || self.open > 0
    }

    fn for_all_attempts(&self, error: Error) -> Error {
        if self.is_uncertain() { error.after_unknown_outcome() } else { error }
    }
}
