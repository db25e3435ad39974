//! The calls of a load that have options: a timeout, a deadline, or retries.

use std::time::Duration;

use maelstrom::{__private::Patience, ErrorCode};

use super::Cluster;
use crate::{
    base::{
        history::{NO_REPLY, Operation, OperationError},
        random::Streams,
    },
    harness::workload::Op,
};

/// A call, with what is left of its patience when its current attempt begins.
#[derive(Debug)]
pub(super) struct PatientCall {
    op: Op,
    patience: Patience,
}

impl PatientCall {
    pub(super) fn new(op: Op, patience: Patience) -> Self {
        Self { op, patience }
    }

    /// Returns how long the current attempt waits, given how long a call without options does.
    pub(super) fn timeout(&self, usual: Duration) -> Duration {
        let timeout = self.patience.timeout.unwrap_or(usual);
        self.patience.deadline.map_or(timeout, |left| left.min(timeout))
    }
}

impl Cluster<'_> {
    /// Plans another attempt after the one that a worker has just completed, if its call wants one. Returns whether it does.
    pub(super) fn plan_retry(&mut self, worker: usize) -> bool {
        let Some(mut call) = self.workers[worker].call.take() else { return false };
        let Some(pause) = self.pause_before_retry(&mut call.patience) else { return false };

        self.workers[worker].call = Some(call);
        self.requests.retries.insert((self.now + pause, worker));
        true
    }

    /// Returns whether any retry was due.
    pub(super) fn make_due_retries(&mut self) -> bool {
        let mut any = false;

        while let Some(&(due, worker)) = self.requests.retries.first()
            && due <= self.now
        {
            self.requests.retries.pop_first();
            let call = self.workers[worker].call.take().expect("it is kept for its retry");
            self.attempt(worker, call.op.clone(), Some(call));
            any = true;
        }
        any
    }

    /// Charges the attempt that has just completed, and the pause after it, to its call.
    fn pause_before_retry(&self, patience: &mut Patience) -> Option<Duration> {
        let history = &self.run.history;
        let completion = history.last().filter(|completion| is_transient(completion))?;
        let invocation = &history.outline().operations()[history.other_half(history.len() - 1)?];

        let mut random = Streams::new(self.config.seed).stream("retries");
        random.seek(0, completion.index as u64);
        let pause = patience.retry(random.rng())?;

        if let Some(left) = &mut patience.deadline {
            let spent = Duration::from_nanos(completion.time - invocation.time).saturating_add(pause);
            *left = left.checked_sub(spent).filter(|left| !left.is_zero())?;
        }

        // Faults last until all workers are free, so retries have to end by themselves.
        (self.main_elapsed().saturating_add(pause) < self.config.time_limit).then_some(pause)
    }
}

/// Whether a call retries after this completion.
fn is_transient(completion: &Operation) -> bool {
    let transient = [NO_REPLY, ErrorCode::Timeout.name(), ErrorCode::TemporarilyUnavailable.name()];
    completion.error.is_some() && transient.contains(&&*OperationError::of(completion).name)
}
