//! The transition relation: the state after each action.

use std::{mem, time::Duration};

use super::{Action, Choice, State, StateSpace, delays::DelayedStep};
use crate::{
    base::layout::NodeChange,
    model_check::{
        bounds::ClientPlacement,
        ids::{Address, ClientIndex, DelaysId, MessageId, NodeIndex, StrandedId},
        local_steps::{Cause, Input, LocalStep},
        messages::{Message, Role},
        trace::Outcome,
    },
};

/// What a choice has done.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Applied {
    /// Whether the choice did nothing but use up a message or some of the budget.
    pub(crate) is_ignored: bool,
    /// The number of outcomes that the choice's action has.
    pub(crate) outcomes: u16,
    /// How far the clock of the acting node has advanced.
    pub(super) elapsed: Duration,
}

impl Applied {
    const CHANGED: Self = Self { is_ignored: false, outcomes: 1, elapsed: Duration::ZERO };
}

impl StateSpace {
    /// Changes a state into the one after a choice.
    #[inline]
    pub(crate) fn apply(&mut self, state: &mut State, choice: Choice) -> Applied {
        self.are_clocks_advancing = self.rules.has_synchronized_clocks;
        self.are_delays_followed = self.delays.is_some();
        self.is_duplicating = matches!(choice.action, Action::Duplicate(_));

        let is_awaited =
            matches!(choice.action, Action::Deliver(message) if self.is_awaited_by_timer(state, message));

        self.network.begin_transition();
        let goes_on = self.fire_earlier_timers(state, choice.action);
        let mut applied = if goes_on { self.apply_with_clocks(state, choice) } else { Applied::CHANGED };

        self.recovery.note_earlier_step(&self.network.last_sent, &self.messages);
        self.are_clocks_advancing = false;

        if mem::take(&mut self.are_delays_followed) {
            self.forget_lost_messages(state);
            applied.is_ignored &= !is_awaited;
        }
        applied
    }

    /// Performs a choice, and lets its time pass at the other nodes if all have one clock.
    #[inline]
    fn apply_with_clocks(&mut self, state: &mut State, choice: Choice) -> Applied {
        let mut applied =
            self.perform_and_forget(state, choice.action, self.rules.in_version(choice.outcome));

        if self.rules.has_synchronized_clocks && !applied.elapsed.is_zero() {
            let actor = choice.action.actor(&self.messages);
            let wait = Input::wait(self.rules.elapsed_at_others(applied.elapsed));

            for other in self.servers.node_indices().map(Address::Node).filter(|other| Some(*other) != actor)
            {
                applied.is_ignored &= self.step_server(state, other, wait).is_ignored;
            }
            if !applied.is_ignored && state.delays != DelaysId::EXCEEDED {
                self.properties.observe_step(state, &mut self.servers, &self.clients, &self.messages);
            }
        }
        applied
    }

    /// Like [`apply`](Self::apply), but no time passes at other nodes.
    pub(super) fn apply_alone(&mut self, state: &mut State, action: Action, outcome: Outcome) -> Applied {
        self.network.begin_transition();
        self.perform_and_forget(state, action, outcome)
    }

    #[inline]
    fn perform_and_forget(&mut self, state: &mut State, action: Action, outcome: Outcome) -> Applied {
        let applied = self.perform(state, action, outcome);
        if state.stranded != StrandedId::NONE {
            self.network.forget_settled(state, &self.clients.histories, &self.messages);
        }
        applied
    }

    /// Delivers the messages that have become [inert](super::pruning::inert) by a step of `actor`, and passes each to `delivered`.
    #[inline]
    pub(crate) fn settle(
        &mut self,
        state: &mut State,
        actor: Option<Address>,
        mut delivered: impl FnMut(MessageId),
    ) {
        let Some(actor) = actor.filter(|_| self.pruning.reductions.settles_replies) else { return };

        let mut position = 0;
        while position < state.in_flight.len() {
            let id = state.in_flight[position];
            let message = self.messages.get(id);

            // Whether a message is inert depends only on the states of its sender and its receiver.
            let may_have_changed = message.src == actor || message.dest == actor;
            if may_have_changed
                && self.pruning.is_inert(state, id, &mut self.servers, &mut self.messages)
                && self.network.is_next(id, &state.in_flight[..position], &self.messages)
            {
                self.apply(state, Action::Deliver(id).into());
                delivered(id);
            } else {
                position += 1;
            }
        }
    }

    /// Performs a step of a node or of the services, and sends its messages.
    pub(super) fn step_server(&mut self, state: &mut State, server: Address, input: Input) -> Applied {
        self.step_and_send_if(state, server, input, |_| true)
    }

    #[inline]
    fn perform(&mut self, state: &mut State, action: Action, outcome: Outcome) -> Applied {
        match action {
            Action::Deliver(message) => {
                state.remove(message);
                let applied = self.deliver(state, message, outcome);

                // On an ordered link it has at least made way for the next one.
                Applied { is_ignored: applied.is_ignored && !self.network.has_ordered_links, ..applied }
            }
            Action::Duplicate(message) => {
                state.budget.spend(|budget| &mut budget.duplicates);
                self.deliver(state, message, outcome)
            }
            Action::Lose(message) => {
                if !self.network.unstrand(state, message) {
                    state.budget.spend(|budget| &mut budget.losses);
                }
                state.remove(message);

                // The client can't tell that its request was lost, so the operation has begun.
                if self.messages.get(message).src.is_client() {
                    self.clients.request_arrived(state, message);
                }
                Applied::CHANGED
            }
            Action::Timer(node) => {
                state.budget.spend(|budget| &mut budget.timers);
                self.step_server(state, Address::Node(node), Input { cause: Cause::Timers, outcome })
            }
            Action::NextTimer(node) => {
                state.budget.spend(|budget| &mut budget.timers);
                self.step_server(state, Address::Node(node), Input { cause: Cause::NextTimer, outcome })
            }
            Action::Kill(node) => self.kill(state, node, outcome),
            Action::Change(change, node) => self.change(state, change, node, outcome),
            Action::Request(request) => {
                self.clients.add_request(state, request, &self.messages);
                if self.messages.get(request).role == Role::Placeholder {
                    self.properties.observe_replies(state, &mut self.servers, &self.clients, &self.messages);
                    return Applied::CHANGED;
                }
                Applied { is_ignored: false, ..self.deliver(state, request, outcome) }
            }
            Action::TimeOut(request) => self.time_out(state, request),
            Action::DeliverAndKill(message) => self.deliver_and_kill(state, message, outcome),
            Action::TimerAndKill(node) => {
                state.budget.spend(|budget| &mut budget.timers);
                self.step_and_kill(state, node, Input { cause: Cause::Timers, outcome })
            }
        }
    }

    #[inline]
    fn step_and_send_if(
        &mut self,
        state: &mut State,
        server: Address,
        input: Input,
        do_messages_leave: impl FnOnce(LocalStep) -> bool,
    ) -> Applied {
        let (step, has_changed) = self.servers.step(state, server, input, &mut self.messages);
        let sent = if do_messages_leave(step) { self.servers.sent(server, step) } else { &[] };
        let is_ignored = !has_changed && sent.is_empty();

        let earlier_messages = state.in_flight.len();
        for &message in sent {
            match self.messages.get(message).dest {
                Address::Client(client) if self.setup.bounds.clients == ClientPlacement::Local => {
                    self.network.send_locally(message);
                    if let Some(requests) =
                        self.clients.reply_arrived(state, client, message, &mut self.messages)
                    {
                        self.network.send_all(state, &requests);
                    }
                }
                Address::Node(node) if !self.servers.is_member(state, node) => {
                    self.network.send_to_absent_node(message);
                }
                _ => self.network.send(state, message),
            }
        }

        if self.are_delays_followed {
            self.follow_delays(state, &DelayedStep { server, cause: input.cause, step, earlier_messages });
        }

        // No property may see synchronized clocks differ, so `apply` shows such a step once all have advanced.
        let do_clocks_differ = self.are_clocks_advancing && !step.elapsed().is_zero();
        if !is_ignored && !do_clocks_differ && state.delays != DelaysId::EXCEEDED {
            self.properties.observe_step(state, &mut self.servers, &self.clients, &self.messages);
        }
        Applied { is_ignored, outcomes: step.outcomes, elapsed: step.elapsed() }
    }

    fn deliver(&mut self, state: &mut State, id: MessageId, outcome: Outcome) -> Applied {
        let Message { src, dest, .. } = *self.messages.get(id);

        if let Address::Client(client) = dest {
            return self.deliver_reply(state, client, id);
        }
        if src.is_client() {
            self.request_arrived(state, id);
        }

        let mut applied = self.step_server(state, dest, Input { cause: Cause::Message(id), outcome });
        applied.is_ignored = applied.is_ignored && !self.clients.invokes_operation(id, &self.messages);
        applied
    }

    /// Records that a client's request has reached its node. If that node is not a member, the call is marked as stranded.
    fn request_arrived(&mut self, state: &mut State, request: MessageId) {
        self.clients.request_arrived(state, request);
        self.network.unstrand(state, request);

        if let Address::Node(node) = self.messages.get(request).dest
            && !self.servers.is_member(state, node)
        {
            self.strand(state, node);
        }
    }

    fn deliver_reply(&mut self, state: &mut State, client: ClientIndex, reply: MessageId) -> Applied {
        let requests = self.clients.reply_arrived(state, client, reply, &mut self.messages);
        if let Some(requests) = &requests {
            self.network.send_all(state, requests);
        }

        self.properties.observe_replies(state, &mut self.servers, &self.clients, &self.messages);
        Applied { is_ignored: requests.is_none(), ..Applied::CHANGED }
    }

    fn time_out(&mut self, state: &mut State, request: MessageId) -> Applied {
        let Address::Client(client) = self.messages.get(request).src else {
            unreachable!("clients time out")
        };

        // The client can't tell that its request was lost, so the operation has begun.
        if state.in_flight.contains(&request) {
            self.network.drop_request(state, request);
            self.clients.request_arrived(state, request);
        }

        let timeout = self.messages.timeout(request);
        self.deliver_reply(state, client, timeout)
    }
}

/// Transitions in which a node stops or starts: kills, and changes such as upgrades.
impl StateSpace {
    fn kill(&mut self, state: &mut State, node: NodeIndex, outcome: Outcome) -> Applied {
        state.budget.spend(|budget| &mut budget.kills);
        self.properties.observe_restart(state, node, None, &mut self.servers, &self.messages);
        self.restart(state, node, Input { cause: Cause::Start, outcome })
    }

    fn change(
        &mut self,
        state: &mut State,
        change: NodeChange,
        node: NodeIndex,
        outcome: Outcome,
    ) -> Applied {
        state.roster = self.servers.rosters.after(state.roster, change, node);
        state.budget.is_disturbed = true;
        self.follow_change(state, change, node, outcome)
    }

    /// Starts a spare node for the test's setup. That is no fault, so it counts towards no bound.
    pub(super) fn join_in_setup(&mut self, state: &mut State, node: NodeIndex, outcome: Outcome) {
        self.network.begin_transition();
        state.roster = self.servers.rosters.after_join_in_setup(state.roster, node);
        self.follow_change(state, NodeChange::Join, node, outcome);
    }

    /// Starts or stops a node whose entry in the roster has changed.
    fn follow_change(
        &mut self,
        state: &mut State,
        change: NodeChange,
        node: NodeIndex,
        outcome: Outcome,
    ) -> Applied {
        self.properties.observe_restart(state, node, Some(change), &mut self.servers, &self.messages);

        let cause = self.servers.cause_after_change(state, change, node, &mut self.messages);
        self.restart(state, node, Input { cause, outcome })
    }

    fn deliver_and_kill(&mut self, state: &mut State, id: MessageId, outcome: Outcome) -> Applied {
        if state.in_flight.contains(&id) {
            state.remove(id);
        } else {
            self.clients.add_request(state, id, &self.messages);
        }
        if self.messages.get(id).src.is_client() {
            self.request_arrived(state, id);
        }

        let Address::Node(node) = self.messages.get(id).dest else { unreachable!("only nodes are killed") };
        self.step_and_kill(state, node, Input { cause: Cause::Message(id), outcome })
    }

    /// Performs a node's step, and kills the node before the messages that wait for the disk are sent. As in a timed run, this
    /// can leave the step's writes without its messages.
    fn step_and_kill(&mut self, state: &mut State, node: NodeIndex, input: Input) -> Applied {
        let step = self.step_and_send_if(state, Address::Node(node), input, |step| !step.waits_for_disk);

        // A restart would hide it.
        if self.servers.check_nodes(state).is_err() {
            return Applied { is_ignored: false, ..step };
        }

        let start = self.kill(state, node, input.outcome);
        Applied {
            outcomes: step.outcomes.max(start.outcomes),
            elapsed: step.elapsed + start.elapsed,
            ..start
        }
    }

    /// Restarts or stops a node. Messages to it are lost with its connections, as in a timed run. On unordered links they may
    /// also arrive late.
    fn restart(&mut self, state: &mut State, node: NodeIndex, input: Input) -> Applied {
        if self.network.has_ordered_links || !self.servers.is_member(state, node) {
            self.network.disconnect(state, node, &self.messages);
        }
        self.strand(state, node);

        Applied { is_ignored: false, ..self.step_server(state, Address::Node(node), input) }
    }

    /// Marks the messages and the calls for a node as stranded, when it stops or is not a member.
    fn strand(&mut self, state: &mut State, node: NodeIndex) {
        // Only the end of a trace, or a bound on delays, tells a message that is lost from one that stays in flight.
        let do_losses_matter = self.delays.is_some() || self.may_check_later_end(state);

        let calls = self.clients.calls_to_strand(state, node, &mut self.messages);
        self.network.strand(state, node, &calls, do_losses_matter, &self.messages);
    }
}
