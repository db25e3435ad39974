//! The steps of a recovery, for a counterexample that fails in it or after it.
//!
//! Most of them are heartbeats. A step *matters* if it fails, concerns a client or changes what a node shows, and so do the
//! timer and the messages that led to such a step.
//!
//! The steps that follow from the trace's own messages end by themselves, and are part of the order that fails, so nearly all of them are
//! listed. Timers can cause steps without end, so only the most telling of their steps are.

use std::{collections::BTreeSet, iter, time::Duration};

use super::FairRun;
use crate::{
    harness::checker::format,
    model_check::{
        Action, Address, NodeIndex,
        hashing::{Digest, FastMap},
        ids::MessageId,
        messages::Messages,
        participant::Shown,
        violation::{Defect, Violation},
    },
};

const MAX_LISTED_STEPS: usize = 24;
const MAX_STEPS_WITHOUT_TIMER: usize = 200;
const MAX_CHARS_PER_STEP: usize = 300;

#[derive(Default)]
pub(crate) struct RecoveryLog {
    steps: Vec<LoggedStep>,
    /// The position of the step that has last sent each message.
    senders: FastMap<MessageId, usize>,
    /// A hash of each node's `Debug` text.
    states: FastMap<NodeIndex, Digest>,
}

/// A step without its text, since most recoveries pass, and few steps of the others are listed.
struct LoggedStep {
    /// Since the beginning of the recovery.
    time: Duration,
    action: Action,
    actor: Address,
    /// The handlers that timers have run.
    fired: Option<String>,
    /// The replies that have reached clients within it.
    replies: Vec<MessageId>,
    /// The position of the step that has sent its message.
    cause: Option<usize>,
    /// Whether it is the step of a timer, or one of its causes is.
    follows_timer: bool,
    has_changed_state: bool,
}

impl RecoveryLog {
    /// Records the state of a node. Returns whether it differs from the last one.
    fn update_state(&mut self, node: NodeIndex, shown: &Shown) -> bool {
        let state = Digest::of(&shown.state);
        self.states.insert(node, state) != Some(state)
    }

    /// Returns the lines of the steps that matter most, in their order.
    pub(crate) fn explain(&self, violation: &Violation, messages: &Messages) -> Vec<String> {
        let latest_first = (0..self.steps.len()).rev();
        let has_failed_in_step = matches!(violation, Violation::Defect(Defect::DuringRecovery(_)));

        let failing = latest_first.clone().next().filter(|_| has_failed_in_step);
        let with_clients = latest_first.clone().filter(|step| self.steps[*step].concerns_client());
        let changes = latest_first.filter(|step| self.steps[*step].has_changed_state);

        let mut relevant = BTreeSet::new();
        let mut listed = Vec::new();
        for effect in failing.into_iter().chain(with_clients).chain(changes) {
            let causes = iter::successors(Some(effect), |step| self.steps[*step].cause);
            listed.extend(causes.take_while(|step| relevant.insert(*step)));
        }

        listed.truncate(MAX_LISTED_STEPS);
        let without_timer = relevant.iter().filter(|step| !self.steps[**step].follows_timer);
        listed.extend(without_timer.take(MAX_STEPS_WITHOUT_TIMER));

        listed.sort_unstable();
        listed.dedup();

        let mut lines: Vec<String> =
            listed.iter().flat_map(|step| self.steps[*step].describe(messages)).collect();
        if relevant.len() > listed.len() {
            let omitted = format::count(relevant.len() - listed.len(), "more step");
            lines.insert(0, format!("(the recovery has {omitted} with an effect)"));
        }
        lines
    }
}

impl LoggedStep {
    fn concerns_client(&self) -> bool {
        self.actor.is_client() || !self.replies.is_empty()
    }

    /// Returns a line for the step, and one for each of its replies.
    fn describe(&self, messages: &Messages) -> impl Iterator<Item = String> {
        let actor = messages.name(self.actor);
        let text = match (self.action.label(messages), self.action) {
            (Some(label), Action::TimeOut(_)) => format!("{label} times out"),
            (Some(label), _) => label.to_string(),
            (None, _) => match &self.fired {
                Some(fired) => format!("{actor} {fired}"),
                None => format!("time passes at {actor}"),
            },
        };
        let replies = self.replies.iter().map(|reply| messages.get(*reply).label().to_string());

        let seconds = self.time.as_secs_f64();
        let lines = iter::once(text).chain(replies).map(|line| format::truncated(&line, MAX_CHARS_PER_STEP));
        lines.map(move |line| format!("{seconds:.3} s into the recovery, {line}"))
    }
}

impl FairRun<'_> {
    /// Records the states with which a recovery begins.
    pub(super) fn log_states(&mut self) {
        let Self { space, state, log: Some(log), .. } = self else { return };

        for node in space.servers.node_indices() {
            log.update_state(node, &space.servers.show(state, node, &space.messages));
        }
    }

    /// Records the step that was just made.
    pub(super) fn log_step(&mut self, action: Action) {
        let Self { space, state, scheduler, log: Some(log), .. } = self else { return };
        let Some(actor) = action.actor(&space.messages) else { return };

        let mut has_changed_state = false;
        let mut fired = None;
        if let Address::Node(node) = actor {
            let shown = space.servers.show(state, node, &space.messages);

            has_changed_state = log.update_state(node, &shown);
            fired = shown.fired.describe();
        }

        let sent = &space.network.last_sent;
        let replies = space.local_replies(sent).collect();
        let cause = action.message().and_then(|message| log.senders.get(&message).copied());
        let follows_timer = cause.map_or(action.message().is_none(), |cause| log.steps[cause].follows_timer);

        let position = log.steps.len();
        log.steps.push(LoggedStep {
            time: scheduler.now,
            action,
            actor,
            fired,
            replies,
            cause,
            follows_timer,
            has_changed_state,
        });
        log.senders.extend(sent.iter().map(|message| (*message, position)));
    }
}
