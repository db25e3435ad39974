//! The calls of a load that have options: a timeout, a deadline, retries, or a key.

use std::time::Duration;

use maelstrom::driver_api::{Patience, once::RETRY_TIME};

use crate::{
    base::{
        history::{is_transient, nanos::nanos},
        random::Streams,
    },
    harness::{attempts::Ending, operation::Completion, workload::Op},
    timed::{cluster::recording::Recording, config::ClusterOptions},
};

/// A call, with the retries and the time that remain of its options when its current attempt begins.
#[derive(Debug)]
pub(crate) struct CallWithOptions {
    op: Op,
    call_options: Patience,
    /// When its current operation began, and its current attempt.
    invoked_at: Duration,
    attempted_at: Duration,
    /// The unknown outcome of an earlier attempt with an idempotency key. It becomes the operation's completion unless a retry
    /// learns more.
    doubt: Option<Completion>,
}

/// What follows an attempt.
pub(super) struct AttemptEnd {
    /// The completion of the operation, or `None` if the operation goes on.
    pub(super) completion: Option<Completion>,
    /// The pause before a retry. Without one, the call is over.
    pub(super) pause: Option<Duration>,
}

impl CallWithOptions {
    pub(crate) fn new(op: Op, call_options: Patience) -> Self {
        Self { op, call_options, invoked_at: Duration::ZERO, attempted_at: Duration::ZERO, doubt: None }
    }

    pub(crate) fn op(&self) -> &Op {
        &self.op
    }

    /// Returns how long the current attempt waits, given how long a call without options does.
    pub(super) fn timeout(&self, usual: Duration) -> Duration {
        let timeout = self.call_options.timeout.unwrap_or(usual);
        self.call_options.deadline.map_or(timeout, |left| left.min(timeout))
    }

    pub(super) fn has_key(&self) -> bool {
        self.call_options.has_key
    }

    /// Notes the beginning of an attempt. Returns whether it continues the operation of the one before.
    pub(super) fn begin_attempt(&mut self, now: Duration) -> bool {
        self.attempted_at = now;
        if self.doubt.is_none() {
            self.invoked_at = now;
        }

        self.doubt.is_some()
    }

    /// Ends an attempt, before the history has its completion. `elapsed` is the time of the main phase.
    pub(super) fn end_attempt(
        &mut self,
        completion: Completion,
        elapsed: Duration,
        config: &ClusterOptions,
        recording: &Recording,
    ) -> AttemptEnd {
        let may_retry = completion.error_name().is_some_and(is_transient);
        let pause = may_retry.then(|| self.pause_before_retry(elapsed, config, recording)).flatten();

        match Ending::of(&completion) {
            Ending::Unknown if self.has_key() => self.doubt = Some(completion),
            Ending::Refused if self.doubt.is_some() => {}
            _ => return AttemptEnd { completion: Some(completion), pause },
        }
        AttemptEnd { completion: self.doubt.take_if(|_| pause.is_none()), pause }
    }

    /// Returns the pause before the next retry, or `None` if there is no retry. Deducts the last attempt and the pause from the
    /// call's deadline.
    fn pause_before_retry(
        &mut self,
        elapsed: Duration,
        config: &ClusterOptions,
        recording: &Recording,
    ) -> Option<Duration> {
        let now = recording.now;

        // Attempts with a key may add nothing to the history, so only their times distinguish them.
        let sub_stream = if self.has_key() { nanos(now) } else { 0 };
        let mut random = Streams::new(config.seed).stream("retries");
        random.seek(sub_stream, recording.run.history.len() as u64);
        let pause = self.call_options.retry(random.rng())?;

        let due = now.saturating_add(pause);
        if self.has_key() && due > self.invoked_at + RETRY_TIME {
            return None;
        }
        if let Some(left) = &mut self.call_options.deadline {
            *left = left.checked_sub(due.saturating_sub(self.attempted_at)).filter(|left| !left.is_zero())?;
        }

        // Faults last until all workers are free, so retries have to end by themselves.
        (elapsed.saturating_add(pause) < config.time_limit).then_some(pause)
    }
}
