//! Transitions in which a node stops or starts: kills, and changes such as upgrades.

use super::{Action, State, StateSpace, transitions::Applied};
use crate::{
    base::layout::NodeChange,
    model_check::{
        ids::{Address, MessageId, NodeIndex},
        local_steps::{Cause, Input},
        messages::Role,
        participant::init_of,
        trace::Outcome,
    },
};

impl StateSpace {
    /// Whether a node could restart in any state so far.
    pub(crate) fn has_restarts(&self) -> bool {
        let restarts = [NodeChange::Upgrade, NodeChange::Downgrade, NodeChange::DiskLoss];
        self.setup.bounds.kills > 0 || restarts.iter().any(|change| self.rosters.was_possible(*change))
    }

    pub(super) fn kill(&mut self, state: &mut State, node: NodeIndex, outcome: Outcome) -> Applied {
        state.budget.spend(|budget| &mut budget.kills);
        self.observe_restart(state, node, None);
        self.restart(state, node, Input { cause: Cause::Start, outcome })
    }

    pub(super) fn change(
        &mut self,
        state: &mut State,
        change: NodeChange,
        node: NodeIndex,
        outcome: Outcome,
    ) -> Applied {
        state.roster = self.rosters.after(state.roster, change, node);
        state.budget.is_disturbed = true;
        self.observe_restart(state, node, Some(change));

        let cause = if change == NodeChange::Join {
            let init = init_of(node, self.setup.nodes(), self.rosters.get(state.roster));
            Cause::Join(self.messages.intern_init(&init))
        } else {
            Cause::Change(change)
        };
        self.restart(state, node, Input { cause, outcome })
    }

    /// Adds a variant with a kill for each of these actions in which a node makes a step.
    pub(super) fn list_kills_in_steps(&self, state: &State, actions: &mut Vec<Action>) {
        let targets = self.rosters.targets(state.roster);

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

    /// Whether a kill within a step does the same as one after it.
    pub(super) fn is_needless_kill(&mut self, state: &State, action: Action) -> bool {
        let Some(Address::Node(node)) = action.actor(&self.messages) else { return true };
        let input = Input::of(action.message().map_or(Cause::Timers, Cause::Message));

        let step = self.nodes[node.index()].step(state.nodes[node.index()], input, &mut self.messages);
        !step.waits_for_disk && step.outcomes == 1
    }

    pub(super) fn deliver_and_kill(&mut self, state: &mut State, id: MessageId, outcome: Outcome) -> Applied {
        if state.in_flight.contains(&id) {
            state.remove(id);
        } else {
            state.history = self.histories.add_request(state.history, id, &self.messages);
        }
        if self.messages.get(id).src.is_client() {
            self.request_arrived(state, id);
        }

        let Address::Node(node) = self.messages.get(id).dest else { unreachable!("only nodes are killed") };
        self.step_and_kill(state, node, Input { cause: Cause::Message(id), outcome })
    }

    /// As in a timed run, the messages of a step wait for the disk. A kill meanwhile can leave the writes without them.
    pub(super) fn step_and_kill(&mut self, state: &mut State, node: NodeIndex, input: Input) -> Applied {
        let step = self.step_and_send_if(state, Address::Node(node), input, |step| !step.waits_for_disk);

        // A restart would hide it.
        if self.check_nodes(state).is_err() {
            return Applied { is_ignored: false, ..step };
        }

        let start = self.kill(state, node, input.outcome);
        Applied {
            outcomes: step.outcomes.max(start.outcomes),
            elapsed: step.elapsed + start.elapsed,
            ..start
        }
    }

    /// Messages to a node are lost with its connections, as in a timed run. Without an order they may also arrive late.
    fn restart(&mut self, state: &mut State, node: NodeIndex, input: Input) -> Applied {
        if self.has_ordered_links || !self.rosters.get(state.roster).is_member(node.index()) {
            let lost = state.in_flight.extract_if(.., |id| {
                let message = self.messages.get(*id);
                message.dest == Address::Node(node) && !message.src.is_client()
            });
            self.last_dropped.extend(lost);
        }
        self.strand(state, node);

        Applied { is_ignored: false, ..self.step_server(state, Address::Node(node), input) }
    }
}
