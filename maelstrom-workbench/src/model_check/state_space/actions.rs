//! The actions that are possible in a state, and those among them that a search can skip.

use std::time::Duration;

use super::{Action, Choice, State, StateSpace};
use crate::model_check::{
    histories::OpenCall,
    ids::{Address, MessageId, NodeIndex, StrandedId},
    local_steps::Cause,
    messages::Role,
    reductions::Refutation,
    trace::Outcome,
};

/// The possible actions.
impl StateSpace {
    pub(crate) fn actions(&mut self, state: &State) -> Vec<Action> {
        let mut actions = Vec::new();
        self.list_actions(state, &mut actions);
        actions
    }

    /// Like [`actions`](Self::actions), into a buffer that is reused.
    pub(crate) fn list_actions(&mut self, state: &State, actions: &mut Vec<Action>) {
        let budget = state.budget;
        actions.clear();
        if self.is_ruled_out(state) {
            return;
        }

        for (position, &message) in state.in_flight.iter().enumerate() {
            if !self.network.is_next(message, &state.in_flight[..position], &self.messages) {
                continue;
            }

            actions.push(Action::Deliver(message));
            if budget.losses.is_left() && self.can_be_lost(message)
                || self.network.may_be_lost(state, message, &self.messages)
            {
                actions.push(Action::Lose(message));
            }
            if budget.duplicates.is_left() && self.is_between_nodes(message) {
                actions.push(Action::Duplicate(message));
            }
        }

        if self.clients.are_choosing {
            let requests = self.clients.possible_requests(state, &self.servers, &mut self.messages);
            actions.extend(requests.iter().copied().map(Action::Request));
        }

        if state.stranded != StrandedId::NONE || state.in_flight.is_empty() {
            self.list_timeouts(state, actions);
        }

        if budget.timers.is_left() {
            actions.extend(self.nodes_with_timers(state).map(Action::Timer));
        }
        if budget.kills.is_left() {
            actions.extend(self.servers.rosters.targets(state.roster).iter().copied().map(Action::Kill));
        }
        let is_after_kill = self.setup.bounds.kills > 0 && !budget.kills.is_left();
        if !(is_after_kill && self.setup.bounds.has_single_outage()) {
            let changes = self.servers.rosters.possible_changes(state.roster);
            actions.extend(changes.iter().map(|&(change, node)| Action::Change(change, node)));
        }
        if budget.timers.is_left() {
            actions.extend(self.nodes_with_timers(state).map(Action::NextTimer));
        }
        if budget.kills.is_left() {
            self.list_kills_in_steps(state, actions);
        }
    }

    fn list_timeouts(&mut self, state: &State, actions: &mut Vec<Action>) {
        for call in self.clients.histories.open_calls(state.history, &self.messages) {
            let is_in_vain = self.network.is_stranded(state, call.request)
                || state.in_flight.is_empty() && self.ends_before_timers(state, call);

            if is_in_vain && self.clients.may_time_out(state, call, &mut self.messages) {
                actions.push(Action::TimeOut(call.request));
            }
        }
    }

    /// Whether a call times out before any node's next timer fires. That is never so while a node is starting, since clients wait
    /// for the handshake.
    fn ends_before_timers(&mut self, state: &State, call: OpenCall) -> bool {
        let next_timer = self.next_timers(state).min();
        let call_timeout = self.clients.call_timeout(state, call, &self.messages);

        let is_tie =
            call_timeout.zip(next_timer).is_some_and(|(one, other)| one.as_millis() == other.as_millis());
        if is_tie && self.pruning.reductions.freezes_time {
            self.pruning.refute(Refutation::TimeMatters);
        }

        let is_first =
            next_timer.is_none_or(|timer| call_timeout.is_some_and(|call_timeout| call_timeout < timer));
        is_first && self.servers.starting_node(state).is_none()
    }

    /// Adds a variant with a kill for each of these actions in which a node makes a step.
    fn list_kills_in_steps(&self, state: &State, actions: &mut Vec<Action>) {
        let targets = self.servers.rosters.targets(state.roster);

        for position in 0..actions.len() {
            let variant = match actions[position] {
                Action::Deliver(id) | Action::Request(id)
                    if self.messages.get(id).role != Role::Placeholder =>
                {
                    Action::DeliverAndKill(id)
                }
                Action::Timer(node) => Action::TimerAndKill(node),
                _ => continue,
            };

            if matches!(variant.actor(&self.messages), Some(Address::Node(node)) if targets.contains(&node)) {
                actions.push(variant);
            }
        }
    }

    fn nodes_with_timers(&self, state: &State) -> impl Iterator<Item = NodeIndex> {
        self.servers.node_indices().filter(move |node| self.may_fire_timer(state, *node))
    }

    /// Returns the time until the next timer of each node that has one.
    pub(crate) fn next_timers(&self, state: &State) -> impl Iterator<Item = Duration> {
        self.servers.node_indices().filter_map(|node| self.servers.timer(state, node))
    }

    fn can_be_lost(&self, id: MessageId) -> bool {
        let message = self.messages.get(id);
        self.is_between_nodes(id) && (self.setup.bounds.has_local_losses || message.src != message.dest)
    }

    fn is_between_nodes(&self, message: MessageId) -> bool {
        let message = self.messages.get(message);
        message.src.is_node() && message.dest.is_node()
    }
}

/// The actions that a search can skip.
impl StateSpace {
    /// Whether an action is known to be [ignored](super::transitions::Applied::is_ignored), or to do the same as another.
    #[inline]
    pub(crate) fn is_needless(&mut self, state: &State, action: Action) -> bool {
        match action {
            Action::Deliver(message) if !self.network.has_ordered_links => {
                let Address::Node(node) = self.messages.get(message).dest else { return false };

                self.servers.is_known_no_op(state, node, message)
                    && !self.clients.invokes_operation(message, &self.messages)
                    && !self.is_awaited_by_timer(state, message)
            }
            Action::NextTimer(node) => {
                let step = self.servers.peek_step(state, node, Cause::Timers, &mut self.messages);
                step.timers_fired <= 1 && step.outcomes == 1
            }
            // A stranded message is as good as lost while it stays in flight. The end of a trace is tried without it.
            Action::Lose(message) => {
                !self.network.has_ordered_links
                    && (!state.budget.losses.is_left() || self.network.may_all_be_lost(state, message))
            }
            Action::TimeOut(request) => self.clients.is_needless_timeout(state, request, &self.messages),
            Action::DeliverAndKill(_) | Action::TimerAndKill(_) => self.is_needless_kill(state, action),
            _ => false,
        }
    }

    /// Whether the search would miss some end of a trace if it skipped this ignored action. `may_draw` says whether the action
    /// has other random outcomes.
    ///
    /// The search leaves ignored messages in flight, which saves a state for each subset of them. Every step that could follow
    /// their delivery is still possible, so no invariant is missed. The end of a trace is another matter: a message
    /// that has an effect again, as after a restart, can repair what its earlier delivery would have left broken.
    ///
    /// So an ignored message is delivered at the last moment: before a step that gives it an effect again.
    pub(crate) fn is_needed_for_ends(
        &mut self,
        state: &State,
        action: Action,
        may_draw: bool,
        all: &[Action],
    ) -> bool {
        let Action::Deliver(message) = action else { return false };

        may_draw || all.iter().any(|&other| self.revives(state, other, message))
    }

    /// Whether a timeout would lead somewhere new if nothing were in flight.
    pub(crate) fn awaits_timeout(&mut self, state: &State) -> bool {
        let calls = self.clients.histories.open_calls(state.history, &self.messages);

        calls.into_iter().any(|call| {
            self.ends_before_timers(state, call)
                && !self.clients.is_needless_timeout(state, call.request, &self.messages)
                && self.clients.may_time_out(state, call, &mut self.messages)
        })
    }

    /// Whether a kill within a step does the same as one after it.
    fn is_needless_kill(&mut self, state: &State, action: Action) -> bool {
        let Some(Address::Node(node)) = action.actor(&self.messages) else { return true };
        let cause = action.message().map_or(Cause::Timers, Cause::Message);

        let step = self.servers.peek_step(state, node, cause, &mut self.messages);
        !step.waits_for_disk && step.outcomes == 1
    }

    /// Whether a delivery is ignored, whatever its outcome.
    fn ignores(&mut self, state: &State, message: MessageId) -> bool {
        let action = Action::Deliver(message);
        if self.is_needless(state, action) {
            return true;
        }

        let applied = self.apply(&mut state.clone(), Choice { action, outcome: Outcome::FIRST });
        applied.is_ignored && applied.outcomes == 1
    }

    /// Whether an ignored message has an effect after an action.
    fn revives(&mut self, state: &State, action: Action, message: MessageId) -> bool {
        let is_at_receiver = action.actor(&self.messages) == Some(self.messages.get(message).dest);
        if !is_at_receiver && !self.rules.has_synchronized_clocks || self.is_needless(state, action) {
            return false;
        }

        let mut outcomes = 0..1;
        while let Some(outcome) = outcomes.next().map(Outcome) {
            let mut next = state.clone();
            outcomes.end = self.apply(&mut next, Choice { action, outcome }).outcomes;

            let can_arrive = next.in_flight.contains(&message) && self.servers.check_nodes(&next).is_ok();
            if can_arrive && !self.ignores(&next, message) {
                return true;
            }
        }
        false
    }
}
