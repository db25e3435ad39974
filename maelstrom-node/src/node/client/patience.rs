//! The timeout and retry options of a call, for a host that sends the request itself.

use std::time::Duration;

use rand::Rng;

use super::{Call, request::Key};
use crate::shared_state::Backoff;

/// The timeout and retry options of a call.
#[doc(alias = "CallOptions", alias = "RetryPolicy")]
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Patience {
    /// The time for each attempt, unless it is the engine's default.
    pub timeout: Option<Duration>,
    /// The time for all attempts together.
    pub deadline: Option<Duration>,
    /// The number of further attempts.
    pub retries: u32,
    /// The first pause between attempts.
    pub pause: Duration,
    /// The longest pause, before its jitter.
    pub max_pause: Duration,
    /// By how much each pause grows.
    pub factor: f64,
    /// The fraction by which a pause varies.
    pub jitter: f64,
    /// Whether all attempts carry one idempotency key.
    pub has_key: bool,
}

impl Patience {
    /// Returns the options of a call, unless it has been sent.
    pub fn of<T: ?Sized, S, E>(call: &Call<T, S, E>) -> Option<Self> {
        let request = call.request.as_ref()?;
        let timeout = Some(request.timeout).filter(|timeout| *timeout != request.runtime.calls.timeout.get());

        let patience = Self::new(timeout, request.deadline, request.retries, request.backoff);
        Some(Self { has_key: request.key.is_some(), ..patience })
    }

    /// Whether the caller has chosen the key of a call, which these options can't hold.
    pub fn is_key_given<T: ?Sized, S, E>(call: &Call<T, S, E>) -> bool {
        call.request.as_ref().is_some_and(|request| matches!(request.key, Some(Key::Given(_))))
    }

    /// Uses up a retry, if one is left. Returns the pause before it.
    pub fn retry(&mut self, rng: &mut impl Rng) -> Option<Duration> {
        self.retries = self.retries.checked_sub(1)?;

        let mut backoff =
            Backoff { pause: self.pause, max: self.max_pause, factor: self.factor, jitter: self.jitter };
        let pause = backoff.next_pause(rng);

        self.pause = backoff.pause;
        Some(pause)
    }

    fn new(timeout: Option<Duration>, deadline: Option<Duration>, retries: u32, backoff: Backoff) -> Self {
        let Backoff { pause, max, factor, jitter } = backoff;
        Self { timeout, deadline, retries, pause, max_pause: max, factor, jitter, has_key: false }
    }
}

/// The settings of a call without options.
impl Default for Patience {
    fn default() -> Self {
        Self::new(None, None, 0, Backoff::default())
    }
}
