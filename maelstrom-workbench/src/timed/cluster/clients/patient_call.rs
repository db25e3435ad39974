//! The calls of a load that have options: a timeout, a deadline, or retries.

use std::time::Duration;

use maelstrom::{__private::Patience, ErrorCode};

use crate::{
    base::{
        history::{History, NO_REPLY, Operation, OperationError},
        random::Streams,
    },
    harness::workload::Op,
    timed::config::RunConfig,
};

/// A call, with what is left of its patience when its current attempt begins.
#[derive(Debug)]
pub(crate) struct PatientCall {
    op: Op,
    patience: Patience,
}

impl PatientCall {
    pub(crate) fn new(op: Op, patience: Patience) -> Self {
        Self { op, patience }
    }

    pub(crate) fn op(&self) -> &Op {
        &self.op
    }

    /// Returns how long the current attempt waits, given how long a call without options does.
    pub(super) fn timeout(&self, usual: Duration) -> Duration {
        let timeout = self.patience.timeout.unwrap_or(usual);
        self.patience.deadline.map_or(timeout, |left| left.min(timeout))
    }

    /// Charges the attempt that has just completed, and the pause after it, to the call.
    pub(super) fn pause_before_retry(
        &mut self,
        elapsed: Duration,
        history: &History,
        config: &RunConfig,
    ) -> Option<Duration> {
        let completion = history.last().filter(|completion| is_transient(completion))?;
        let invocation = &history.outline().operations()[history.other_half(history.len() - 1)?];

        let mut random = Streams::new(config.seed).stream("retries");
        random.seek(0, completion.index as u64);
        let pause = self.patience.retry(random.rng())?;

        if let Some(left) = &mut self.patience.deadline {
            let spent = Duration::from_nanos(completion.time - invocation.time).saturating_add(pause);
            *left = left.checked_sub(spent).filter(|left| !left.is_zero())?;
        }

        // Faults last until all workers are free, so retries have to end by themselves.
        (elapsed.saturating_add(pause) < config.time_limit).then_some(pause)
    }
}

/// Whether a call retries after this completion.
fn is_transient(completion: &Operation) -> bool {
    let transient = [NO_REPLY, ErrorCode::Timeout.name(), ErrorCode::TemporarilyUnavailable.name()];
    completion.error.is_some() && transient.contains(&&*OperationError::of(completion).name)
}
