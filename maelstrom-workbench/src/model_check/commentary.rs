//! The explanatory lines between the steps of a counterexample: the effects of steps, the statuses of nodes,
//! and the recovery.

use std::{collections::BTreeMap, time::Duration};

use super::{
    Action, Address, StateSpace, TraceRecording, Transition,
    messages::{Message, Role},
    participant::describe_status,
    state_space::RecoveryLog,
    trace::Label,
    violation::Violation,
};
use crate::harness::{
    checker::format::count,
    record::{RECOVERY_BEGINS, ToldTraceStep},
};

/// The maximum number of a setup's calls that are listed. The last ones are shown.
const MAX_TOLD_CALLS: usize = 8;

/// The explanatory lines of a counterexample, which are collected while its trace is recorded.
pub(super) struct Commentary {
    /// What precedes the first step: the calls of the setup, and the statuses if the nodes differ in them.
    pub(super) start: Vec<String>,
    /// The handlers of timers, the replies and the new statuses in each step.
    pub(super) effects: Vec<Vec<String>>,
    /// The beginning of a recovery that has failed, and the steps that matter in it.
    pub(super) recovery: Vec<String>,
    /// All steps and explanatory lines with their times, for the story in the HTML report.
    pub(super) told: Vec<ToldTraceStep>,
    /// The last status of each node that the commentary has mentioned.
    statuses: BTreeMap<String, String>,
    /// The number of the recording's status changes that have been processed.
    seen_changes: usize,
}

impl Commentary {
    /// Creates the commentary for a recording that has no steps yet.
    pub(super) fn new(space: &StateSpace, recording: &TraceRecording) -> Self {
        let mut commentary = Self {
            start: describe_setup(space),
            effects: Vec::new(),
            recovery: Vec::new(),
            told: Vec::new(),
            statuses: BTreeMap::new(),
            seen_changes: 0,
        };
        let statuses = commentary.tell_statuses(recording);

        let first = commentary.statuses.values().next();
        if commentary.statuses.values().any(|status| Some(status) != first) {
            commentary.start.extend(statuses.map(|statuses| format!("at first {statuses}")));
        }

        let start = commentary.start.iter().cloned();
        commentary.told.extend(start.map(|text| ToldTraceStep { time: recording.now(), node: None, text }));
        commentary
    }

    /// Adds a step to the recording, and notes its effects.
    pub(super) fn add_step(
        &mut self,
        space: &StateSpace,
        recording: &mut TraceRecording,
        transition: &Transition,
    ) {
        recording.add_transition(&space.setup, &space.messages, transition);

        let mut effects = space.describe_effects(transition);
        effects.extend(self.tell_statuses(recording));

        let text = [&[transition.step.to_string()], &effects[..]].concat().join("; ");
        self.tell(space, recording.now(), transition.choice.action, text);
        self.effects.push(effects);
    }

    /// Adds a violation to the recording, after the recovery that has led to it, and explains that recovery.
    pub(super) fn add_failure(
        &mut self,
        space: &StateSpace,
        recording: &mut TraceRecording,
        log: &RecoveryLog,
        violation: &Violation,
    ) {
        let steps = log.steps();
        let times = recording.add_recovery(&space.setup, &space.messages, &steps);
        recording.add_violation(violation);

        if let Some(time) = recording.recovery_start() {
            self.told.push(ToldTraceStep { time, node: None, text: RECOVERY_BEGINS.to_owned() });
            self.recovery.push(RECOVERY_BEGINS.to_owned());
        }
        for (position, line) in log.explain(violation, &space.messages) {
            self.tell(space, times[position], steps[position].action, line.clone());
            self.recovery.push(line);
        }
    }

    fn tell(&mut self, space: &StateSpace, time: Duration, action: Action, text: String) {
        let node = match action.actor(&space.messages) {
            Some(Address::Node(node)) => Some(node.index()),
            _ => None,
        };
        self.told.push(ToldTraceStep { time, node, text });
    }

    /// Describes the node statuses that have changed since they were last mentioned, if there are any.
    fn tell_statuses(&mut self, recording: &TraceRecording) -> Option<String> {
        let changes = &recording.statuses()[self.seen_changes..];
        self.seen_changes += changes.len();

        let mut news = BTreeMap::new();
        for change in changes {
            let known = self.statuses.insert(change.node.to_string(), change.status.clone());

            // A node that restarts reports its status again.
            if known.as_ref() != Some(&change.status) {
                news.insert(&*change.node, &change.status);
            }
        }

        let described: Vec<String> =
            news.iter().map(|(node, status)| describe_status(node, status)).collect();
        (!described.is_empty()).then(|| described.join(" "))
    }
}

/// Returns a line for each of the last calls of the setup, with its reply.
fn describe_setup(space: &StateSpace) -> Vec<String> {
    let events = || space.setup_events.iter().map(|event| space.messages.get(*event));
    let text = |message: &Message| {
        let Label { kind, fields, .. } = message.label();
        fields.as_ref().map_or_else(|| kind.clone(), |fields| format!("{kind} {fields}"))
    };

    let requests: Vec<&Message> = events().filter(|event| event.src.is_client()).collect();
    let (earlier, last) = requests.split_at(requests.len().saturating_sub(MAX_TOLD_CALLS));
    let of_earlier =
        (!earlier.is_empty()).then(|| format!("the setup began with {}", count(earlier.len(), "call")));

    let of_last = last.iter().map(|request| {
        let reply = events().find(|event| event.role != Role::Timeout && event.is_reply_to(request));
        let reply = reply.map_or_default(|reply| format!(", and got {}", text(reply)));

        format!("the setup sent {} to {}{reply}", text(request), request.label().dest)
    });
    of_earlier.into_iter().chain(of_last).collect()
}
