//! The steps of a recovery, for a counterexample that fails in it or after it.
//!
//! Most of them are heartbeats. A step *matters* if it fails, concerns a client or changes what a node shows, and so do the
//! timer and the messages that led to such a step.

use std::{collections::BTreeSet, iter, time::Duration};

use super::FairRun;
use crate::{
    harness::checker::format,
    model_check::{
        Action, Address,
        hashing::{Digest, FastMap},
        ids::MessageId,
        violation::{Defect, Violation},
    },
};

const MAX_LISTED_STEPS: usize = 12;
const MAX_CHARS_PER_STEP: usize = 300;

#[derive(Default)]
pub(crate) struct RecoveryLog {
    steps: Vec<LoggedStep>,
    /// The position of the step that has last sent each message.
    senders: FastMap<MessageId, usize>,
    /// A hash of each node's `Debug` text.
    states: Vec<Digest>,
}

struct LoggedStep {
    /// Since the beginning of the recovery.
    time: Duration,
    /// The step, and then its replies to clients.
    lines: Vec<String>,
    /// The position of the step that has sent its message.
    cause: Option<usize>,
    concerns_client: bool,
    has_changed_state: bool,
}

impl RecoveryLog {
    /// Returns the lines of the steps that matter most, in their order.
    pub(crate) fn explain(&self, violation: &Violation) -> Vec<String> {
        let latest_first = (0..self.steps.len()).rev();
        let has_failed_in_step = matches!(violation, Violation::Defect(Defect::DuringRecovery(_)));

        let failing = latest_first.clone().next().filter(|_| has_failed_in_step);
        let with_clients = latest_first.clone().filter(|step| self.steps[*step].concerns_client);
        let changes = latest_first.filter(|step| self.steps[*step].has_changed_state);

        let mut relevant = BTreeSet::new();
        let mut listed = Vec::new();
        for effect in failing.into_iter().chain(with_clients).chain(changes) {
            let causes = iter::successors(Some(effect), |step| self.steps[*step].cause);
            listed.extend(causes.take_while(|step| relevant.insert(*step)));
        }

        listed.truncate(MAX_LISTED_STEPS);
        listed.sort_unstable();

        let mut lines: Vec<String> = listed.iter().flat_map(|step| self.steps[*step].describe()).collect();
        if relevant.len() > listed.len() {
            let omitted = format::count(relevant.len() - listed.len(), "more step");
            lines.insert(0, format!("(the recovery has {omitted} with an effect)"));
        }
        lines
    }
}

impl LoggedStep {
    fn describe(&self) -> impl Iterator<Item = String> {
        let seconds = self.time.as_secs_f64();
        self.lines.iter().map(move |line| format!("{seconds:.3} s into the recovery, {line}"))
    }
}

impl FairRun<'_> {
    /// Records the states with which a recovery begins.
    pub(super) fn log_states(&mut self) {
        let Self { space, state, .. } = self;
        let Some(log) = &mut space.recovery.log else { return };

        for node in space.servers.node_indices() {
            log.states.push(Digest::of(space.servers.show(state, node, &space.messages).state));
        }
    }

    /// Records the step that was just made.
    pub(super) fn log_step(&mut self, step: Action) {
        let Self { space, state, progress, .. } = self;
        let replies = space.describe_local_replies(space.network.last_sent());
        let messages = &space.messages;
        let (Some(log), Some(actor)) = (&mut space.recovery.log, step.actor(messages)) else { return };

        let mut has_changed_state = false;
        let mut fired = Vec::new();
        if let Address::Node(node) = actor {
            let shown = space.servers.show(state, node, messages);
            let after = Digest::of(shown.state);

            has_changed_state = log.states[node.index()] != after;
            log.states[node.index()] = after;
            fired = shown.fired;
        }

        let text = match (step.label(messages), step) {
            (Some(label), Action::TimeOut(_)) => format!("{label} times out"),
            (Some(label), _) => label.to_string(),
            (None, _) if fired.is_empty() => format!("time passes at {}", messages.name(actor)),
            (None, _) => format!("{} handles {}", messages.name(actor), format::list(&fired, "and")),
        };
        let lines = iter::once(&text).chain(&replies).map(|line| format::truncated(line, MAX_CHARS_PER_STEP));

        let position = log.steps.len();
        log.steps.push(LoggedStep {
            time: progress.now,
            lines: lines.collect(),
            cause: step.message().and_then(|message| log.senders.get(&message).copied()),
            concerns_client: actor.is_client() || !replies.is_empty(),
            has_changed_state,
        });
        log.senders.extend(space.network.last_sent().iter().map(|message| (*message, position)));
    }
}
