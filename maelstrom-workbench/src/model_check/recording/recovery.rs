//! The steps of a recovery in a recorded run.
//!
//! The recovery begins a millisecond after the last step of the trace. Each of its steps comes at its time in the recovery, or
//! a millisecond after the step before it if that is later. The history and the journal have all steps. The
//! states lack the middle of a long recovery.

use std::{ops::Range, rc::Rc, time::Duration};

use super::{Context, STEP_TIME, TraceRecording};
use crate::{
    base::journal::Cause,
    harness::checker::format::count,
    model_check::{
        ids::{Address, MessageId},
        messages::Messages,
        participant::Shown,
        setup::Setup,
        state::Action,
    },
};

/// The number of steps whose states a report shows of the beginning of a recovery, and again of its end.
const SHOWN_STEPS: usize = 1_000;

/// A step of a recovery, with the data that a report needs.
pub(crate) struct RecoveryStep {
    /// The time since the beginning of the recovery.
    pub(crate) time: Duration,
    pub(crate) action: Action,
    pub(crate) sent: Vec<MessageId>,
    /// The messages that were lost because their receiver had stopped.
    pub(crate) dropped: Vec<MessageId>,
    /// The state and status of the acting node after the step. Of the [omitted](Self::omitted) steps, only each node's last one
    /// needs them.
    pub(crate) shown: Option<Shown>,
}

impl RecoveryStep {
    /// Returns the positions of the steps whose states a report leaves out of a recovery of this length.
    pub(crate) fn omitted(length: usize) -> Range<usize> {
        SHOWN_STEPS..length.saturating_sub(SHOWN_STEPS)
    }
}

impl TraceRecording {
    /// Records the steps of a recovery. Returns the time that each step was given in the run.
    pub(crate) fn add_recovery(
        &mut self,
        setup: &Rc<Setup>,
        messages: &Messages,
        steps: &[&RecoveryStep],
    ) -> Vec<Duration> {
        if steps.is_empty() {
            return Vec::new();
        }

        let context = Context { setup, messages };
        let start = self.begin_recovery();
        let omitted = RecoveryStep::omitted(steps.len());
        let mut times = Vec::new();

        for step in steps {
            self.add_recovery_step(context, step, start);
            times.push(self.run.duration);
        }

        if !omitted.is_empty() {
            let steps = count(omitted.len(), "step");
            self.run.remark([format!(
                "the report leaves out the states after {steps} in the middle of the recovery"
            )]);
        }
        times
    }

    /// Returns when the recovery began, if there was one.
    pub(crate) fn recovery_start(&self) -> Option<Duration> {
        self.run.recovery_start
    }

    /// Records the beginning of the recovery, and returns its time. No step shares that time, so that each is clearly before or
    /// after it.
    fn begin_recovery(&mut self) -> Duration {
        self.run.duration += STEP_TIME;
        *self.run.recovery_start.insert(self.run.duration)
    }

    fn add_recovery_step(&mut self, context: Context<'_>, step: &RecoveryStep, start: Duration) {
        let due = (start + step.time).max(self.earliest_time(context, step.action));
        self.run.duration = due.max(self.run.duration + STEP_TIME);

        let cause = self.add_action(context, step.action);
        self.add_traffic(context, &step.sent, &step.dropped, cause);

        if let (Some(Address::Node(node)), Some(shown)) = (step.action.actor(context.messages), &step.shown) {
            self.add_state(node.index(), cause.unwrap_or(Cause::Timer), shown.clone());
        }
    }

    /// Returns the earliest time at which an action may be recorded. Only the first final operation is delayed: a checker has to
    /// see the whole recovery time before it, although earlier steps were given more time than they took.
    fn earliest_time(&self, context: Context<'_>, action: Action) -> Duration {
        let op = action.message().and_then(|message| context.messages.get(message).op.as_ref());
        let entries = self.run.history.operations();

        if !op.is_some_and(|op| op.is_final) || entries.iter().any(|entry| entry.is_final) {
            return Duration::ZERO;
        }

        let last = Duration::from_nanos(entries.last().map_or(0, |entry| entry.time));
        self.run.history_start + last + context.setup.test.config.time_to_recover()
    }
}
