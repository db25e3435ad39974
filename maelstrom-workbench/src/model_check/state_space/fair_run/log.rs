//! The steps of a recovery, for a counterexample that fails in it or after it.

use super::FairRun;
use crate::model_check::{
    Action, Address, NodeIndex,
    hashing::{Digest, FastMap},
    ids::MessageId,
    participant::Shown,
    recording::RecoveryStep,
};

#[derive(Default)]
pub(crate) struct RecoveryLog {
    /// The steps so far. Only the last one may be [idle](LoggedStep::is_idle).
    pub(super) steps: Vec<LoggedStep>,
    /// The position of the step that has last sent each message.
    senders: FastMap<MessageId, usize>,
    /// A hash of each node's `Debug` text.
    states: FastMap<NodeIndex, Digest>,
    statuses: FastMap<NodeIndex, String>,
    /// The position of each participant's last step among those that a report omits.
    last_omitted: FastMap<Address, usize>,
    has_final_phase_begun: bool,
}

/// A step of a recovery. Its text is built only on demand, since most recoveries pass, and few steps of the failing ones are
/// listed.
pub(super) struct LoggedStep {
    pub(super) made: RecoveryStep,
    pub(super) actor: Address,
    /// The handlers that timers have run.
    pub(super) fired: Option<String>,
    /// The replies that have reached clients within the step.
    pub(super) replies: Vec<MessageId>,
    /// The position of the step that sent the message which this step delivers.
    pub(super) cause: Option<usize>,
    /// Whether the step fires a timer, or was caused by one, directly or indirectly.
    pub(super) follows_timer: bool,
    has_changed_state: bool,
    pub(super) new_status: Option<String>,
    pub(super) is_in_final_phase: bool,
}

impl RecoveryLog {
    pub(crate) fn steps(&self) -> Vec<&RecoveryStep> {
        self.steps.iter().map(|step| &step.made).collect()
    }

    /// Records the state of a node. Returns whether it differs from the last one.
    fn update_state(&mut self, node: NodeIndex, shown: &Shown) -> bool {
        let state = Digest::of(&shown.state);
        self.states.insert(node, state) != Some(state)
    }

    /// Records the status of a node. Returns it if it differs from the last one.
    fn update_status(&mut self, node: NodeIndex, shown: &Shown) -> Option<String> {
        let status = shown.status.as_ref().filter(|status| self.statuses.get(&node) != Some(status))?;

        self.statuses.insert(node, status.clone());
        Some(status.clone())
    }

    fn push(&mut self, step: LoggedStep) {
        self.steps.pop_if(|last| last.is_idle());

        let position = self.steps.len();
        self.senders.extend(step.made.sent.iter().map(|message| (*message, position)));
        self.steps.push(step);

        self.drop_omitted_state();
    }

    /// Frees a `Debug` text that no report will show, so that their number is bounded.
    fn drop_omitted_state(&mut self) {
        let Some(position) = RecoveryStep::omitted(self.steps.len()).next_back() else { return };
        let earlier = self.last_omitted.insert(self.steps[position].actor, position);

        if let Some(earlier) = earlier.filter(|earlier| *earlier < position) {
            self.steps[earlier].made.shown = None;
        }
    }
}

impl LoggedStep {
    pub(super) fn concerns_client(&self) -> bool {
        self.actor.is_client() || !self.replies.is_empty()
    }

    pub(super) fn has_changed_node(&self) -> bool {
        self.has_changed_state || self.new_status.is_some()
    }

    /// Whether time has passed at a node, which has neither sent anything nor changed what it shows.
    pub(super) fn is_idle(&self) -> bool {
        self.made.action.message().is_none() && self.made.sent.is_empty() && !self.has_changed_node()
    }
}

impl FairRun<'_> {
    /// Records the states with which a recovery begins.
    pub(super) fn log_states(&mut self) {
        let Self { space, state, log: Some(log), .. } = self else { return };

        for node in space.servers.node_indices() {
            let shown = space.servers.show(state, node, &space.messages);

            log.update_state(node, &shown);
            log.update_status(node, &shown);
        }
    }

    pub(super) fn log_final_phase(&mut self) {
        if let Some(log) = &mut self.log {
            log.has_final_phase_begun = true;
        }
    }

    /// Records the step that was just made.
    pub(super) fn log_step(&mut self, action: Action) {
        let Self { space, state, scheduler, log: Some(log), .. } = self else { return };
        let Some(actor) = action.actor(&space.messages) else { return };

        let mut shown = None;
        let mut has_changed_state = false;
        let mut new_status = None;
        if let Address::Node(node) = actor {
            let shown = shown.insert(space.servers.show(state, node, &space.messages));

            has_changed_state = log.update_state(node, shown);
            new_status = log.update_status(node, shown);
        }

        let fired = shown.as_ref().and_then(|shown| shown.fired.describe());
        let sent = space.network.last_sent.clone();
        let dropped = space.network.last_dropped.clone();
        let replies = space.local_replies(&sent).collect();

        let cause = action.message().and_then(|message| log.senders.get(&message).copied());
        let follows_timer = cause.map_or(action.message().is_none(), |cause| log.steps[cause].follows_timer);

        log.push(LoggedStep {
            made: RecoveryStep { time: scheduler.now, action, sent, dropped, shown },
            actor,
            fired,
            replies,
            cause,
            follows_timer,
            has_changed_state,
            new_status,
            is_in_final_phase: log.has_final_phase_begun,
        });
    }
}
