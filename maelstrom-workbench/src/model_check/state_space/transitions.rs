//! The transition relation: the initial state, the actions in a state, and the state after each.

use std::time::Duration;

use super::{Action, Choice, State, StateSpace, warm_up::seeded_outcome};
use crate::model_check::{
    Oracle,
    bounds::ClientPlacement,
    histories::ClientStep,
    ids::{Address, ClientIndex, LocalStateId, MessageId, NodeIndex, PastId, RosterId, StrandedId},
    local_steps::{Cause, Input, LocalStep},
    messages::{Message, Role},
    trace::{Outcome, Version},
};

/// What a choice has done.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Applied {
    /// Whether it did nothing but use up a message or some of the budget.
    pub(crate) is_ignored: bool,
    /// The number of outcomes that its action has.
    pub(crate) outcomes: u16,
    /// How far the clock of its node has advanced.
    pub(super) elapsed: Duration,
}

impl Applied {
    pub(super) const CHANGED: Self = Self { is_ignored: false, outcomes: 1, elapsed: Duration::ZERO };
}

impl StateSpace {
    /// Returns the state in which all participants have started: the clients after the warm-up, if there is one.
    pub(crate) fn initial_state(&mut self) -> State {
        let clients = self.histories.start(&mut self.messages);
        let mut in_flight = Vec::new();

        let mut nodes = Vec::new();
        for node in self.node_indices() {
            let outcome = self.in_version(self.start_outcome(node));
            let table = &mut self.nodes[node.index()];
            let step = table.step(
                LocalStateId::NOT_STARTED,
                Input { cause: Cause::Start, outcome },
                &mut self.messages,
            );

            nodes.push(step.to);
            in_flight.extend(table.sent(step));
        }
        let services =
            self.services.step(LocalStateId::NOT_STARTED, Input::of(Cause::Start), &mut self.messages);

        let budget = self.setup.bounds.into();
        let roster = RosterId::INITIAL;
        in_flight.retain(|message| !self.is_for_absent_node(roster, *message));
        let (history, past, stranded) = (clients.history, PastId::default(), StrandedId::NONE);
        let mut started =
            State { history, budget, roster, stranded, services: services.to, past, nodes, in_flight };
        self.observe_start(&mut started);

        let mut state = self.warm_up(started);
        state.in_flight.splice(..0, clients.requests.iter().copied());
        self.last_sent.clone_from(&state.in_flight);

        self.resume_prefix(&mut state);
        state
    }

    /// Returns the number of outcomes of each node's first start, unless the seed of a warm-up chooses them.
    pub(crate) fn start_outcome_counts(&mut self) -> Vec<u16> {
        if self.warm_up.is_some() {
            return Vec::new();
        }

        let start = Input::of(Cause::Start);
        let tables = self.nodes.iter_mut();
        tables
            .map(|table| table.step(LocalStateId::NOT_STARTED, start, &mut self.messages).outcomes)
            .collect()
    }

    pub(crate) fn actions(&mut self, state: &State) -> Vec<Action> {
        let mut actions = Vec::new();
        self.list_actions(state, &mut actions);
        actions
    }

    /// Like [`actions`](Self::actions), into a buffer that is reused.
    pub(crate) fn list_actions(&mut self, state: &State, actions: &mut Vec<Action>) {
        let budget = state.budget;
        actions.clear();

        for (position, &message) in state.in_flight.iter().enumerate() {
            if !self.is_next(message, &state.in_flight[..position]) {
                continue;
            }

            actions.push(Action::Deliver(message));
            if budget.losses.is_left() && self.is_between_nodes(message) || self.may_be_lost(state, message) {
                actions.push(Action::Lose(message));
            }
            if budget.duplicates.is_left() && self.is_between_nodes(message) {
                actions.push(Action::Duplicate(message));
            }
        }

        if self.has_choosing_clients {
            actions.extend(self.possible_requests(state).iter().copied().map(Action::Request));
        }

        if state.stranded != StrandedId::NONE || state.in_flight.is_empty() {
            self.list_timeouts(state, actions);
        }

        let waiting = || self.node_indices().filter(|node| self.timer(state, *node).is_some());
        if budget.timers.is_left() {
            actions.extend(waiting().map(Action::Timer));
        }
        if budget.kills.is_left() {
            actions.extend(self.rosters.targets(state.roster).iter().copied().map(Action::Kill));
        }
        for &(change, node) in self.rosters.possible_changes(state.roster) {
            actions.push(Action::Change(change, node));
        }
        if budget.timers.is_left() {
            actions.extend(waiting().map(Action::NextTimer));
        }
        if budget.kills.is_left() {
            self.list_kills_in_steps(state, actions);
        }
    }

    /// Changes a state into the one after a choice.
    #[inline]
    pub(crate) fn apply(&mut self, state: &mut State, choice: Choice) -> Applied {
        self.are_clocks_advancing = self.has_synchronized_clocks;
        let mut applied = self.apply_alone(state, choice.action, self.in_version(choice.outcome));

        if self.has_synchronized_clocks && !applied.elapsed.is_zero() {
            let actor = choice.action.actor(&self.messages);
            let wait = Input::wait(applied.elapsed.checked_sub(self.clock_lag).unwrap_or(applied.elapsed));

            for other in self.node_indices().map(Address::Node).filter(|other| Some(*other) != actor) {
                applied.is_ignored &= self.step_server(state, other, wait).is_ignored;
            }
            if !applied.is_ignored {
                self.observe_step(state);
            }
        }

        self.are_clocks_advancing = false;
        applied
    }

    /// Like [`apply`](Self::apply), but no time passes at other nodes.
    pub(super) fn apply_alone(&mut self, state: &mut State, action: Action, outcome: Outcome) -> Applied {
        self.last_sent.clear();
        self.last_dropped.clear();

        let applied = self.perform(state, action, outcome);
        if state.stranded != StrandedId::NONE {
            self.forget_settled(state);
        }
        applied
    }

    #[inline]
    fn perform(&mut self, state: &mut State, action: Action, outcome: Outcome) -> Applied {
        let input = |cause| Input { cause, outcome };

        match action {
            Action::Deliver(message) => {
                state.remove(message);
                let applied = self.deliver(state, message, outcome);

                // On an ordered link it has at least made way for the next one.
                Applied { is_ignored: applied.is_ignored && !self.has_ordered_links, ..applied }
            }
            Action::Duplicate(message) => {
                state.budget.spend(|budget| &mut budget.duplicates);
                self.deliver(state, message, outcome)
            }
            Action::Lose(message) => {
                if !self.unstrand(state, message) {
                    state.budget.spend(|budget| &mut budget.losses);
                }
                state.remove(message);

                // Its client can't tell that it was lost, so the operation has begun.
                if self.messages.get(message).src.is_client() {
                    state.history = self.histories.request_arrived(state.history, message);
                }
                Applied::CHANGED
            }
            Action::Timer(node) => {
                state.budget.spend(|budget| &mut budget.timers);
                self.step_server(state, Address::Node(node), input(Cause::Timers))
            }
            Action::NextTimer(node) => {
                state.budget.spend(|budget| &mut budget.timers);
                self.step_server(state, Address::Node(node), input(Cause::NextTimer))
            }
            Action::Kill(node) => self.kill(state, node, outcome),
            Action::Change(change, node) => self.change(state, change, node, outcome),
            Action::Request(request) => {
                state.history = self.histories.add_request(state.history, request, &self.messages);
                if self.messages.get(request).role == Role::Placeholder {
                    self.observe_replies(state);
                    return Applied::CHANGED;
                }
                Applied { is_ignored: false, ..self.deliver(state, request, outcome) }
            }
            Action::TimeOut(request) => self.time_out(state, request),
            Action::DeliverAndKill(message) => self.deliver_and_kill(state, message, outcome),
            Action::TimerAndKill(node) => {
                state.budget.spend(|budget| &mut budget.timers);
                self.step_and_kill(state, node, input(Cause::Timers))
            }
        }
    }

    /// Whether an action is known to be [ignored](Applied::is_ignored), or to do the same as another.
    #[inline]
    pub(crate) fn is_needless(&mut self, state: &State, action: Action) -> bool {
        match action {
            Action::Deliver(message) if !self.has_ordered_links => {
                let Address::Node(node) = self.messages.get(message).dest else { return false };

                self.nodes[node.index()].is_known_no_op(state.nodes[node.index()], Cause::Message(message))
                    && !self.invokes_operation(message)
            }
            Action::NextTimer(node) => {
                let timers = Input::of(Cause::Timers);
                let step =
                    self.nodes[node.index()].step(state.nodes[node.index()], timers, &mut self.messages);
                step.timers_fired <= 1 && step.outcomes == 1
            }
            // A stranded message is as good as lost while it stays in flight. The end of a trace is tried without it.
            Action::Lose(message) => {
                !self.has_ordered_links
                    && (!state.budget.losses.is_left() || self.may_all_be_lost(state, message))
            }
            Action::TimeOut(request) => self.is_needless_timeout(state, request),
            Action::DeliverAndKill(_) | Action::TimerAndKill(_) => self.is_needless_kill(state, action),
            _ => false,
        }
    }

    /// Returns the time until a node's next timer fires, by its own clock.
    pub(super) fn timer(&self, state: &State, node: NodeIndex) -> Option<Duration> {
        self.nodes[node.index()].state(state.nodes[node.index()]).timer
    }

    /// Performs a step of a node or of the services, and sends its messages.
    pub(super) fn step_server(&mut self, state: &mut State, server: Address, input: Input) -> Applied {
        self.step_and_send_if(state, server, input, |_| true)
    }

    #[inline]
    pub(super) fn step_and_send_if(
        &mut self,
        state: &mut State,
        server: Address,
        input: Input,
        do_messages_leave: impl FnOnce(LocalStep) -> bool,
    ) -> Applied {
        let (table, local) = match server {
            Address::Node(node) => (&mut self.nodes[node.index()], &mut state.nodes[node.index()]),
            Address::Services => (&mut self.services, &mut state.services),
            Address::Client(_) => unreachable!("the states of clients are part of the history"),
        };

        let step = table.step(*local, input, &mut self.messages);
        let sent = if do_messages_leave(step) { table.sent(step) } else { &[] };
        let is_ignored = step.to == *local && sent.is_empty();
        *local = step.to;

        for &message in sent {
            self.last_sent.push(message);

            match self.messages.get(message).dest {
                Address::Client(client) if self.setup.bounds.clients == ClientPlacement::Local => {
                    let step =
                        self.histories.reply_arrived(state.history, client, message, &mut self.messages);
                    continue_client(state, step, &mut self.last_sent);
                }
                Address::Node(node) if !self.rosters.get(state.roster).is_member(node.index()) => {
                    self.last_dropped.push(message);
                }
                _ => state.in_flight.push(message),
            }
        }

        if !is_ignored && (!self.are_clocks_advancing || step.elapsed().is_zero()) {
            self.observe_step(state);
        }
        Applied { is_ignored, outcomes: step.outcomes, elapsed: step.elapsed() }
    }

    fn start_outcome(&self, node: NodeIndex) -> Outcome {
        match self.warm_up {
            Some(warm_up) => seeded_outcome(warm_up.seed, node),
            None => self.start_outcomes.get(node.index()).copied().unwrap_or_default(),
        }
    }

    #[inline]
    fn in_version(&self, outcome: Outcome) -> Outcome {
        if self.version == Version::Released { Outcome::RELEASED } else { outcome }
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
        applied.is_ignored = applied.is_ignored && !self.invokes_operation(id);
        applied
    }

    /// Notes that the message of a client has reached its node, or has found that to be no member.
    pub(super) fn request_arrived(&mut self, state: &mut State, request: MessageId) {
        state.history = self.histories.request_arrived(state.history, request);
        self.unstrand(state, request);

        if let Address::Node(node) = self.messages.get(request).dest
            && !self.rosters.get(state.roster).is_member(node.index())
        {
            self.strand(state, node);
        }
    }

    pub(super) fn deliver_reply(
        &mut self,
        state: &mut State,
        client: ClientIndex,
        reply: MessageId,
    ) -> Applied {
        let step = self.histories.reply_arrived(state.history, client, reply, &mut self.messages);
        let is_ignored = step.is_none();

        continue_client(state, step, &mut self.last_sent);
        self.observe_replies(state);
        Applied { is_ignored, ..Applied::CHANGED }
    }

    /// Whether a delivery adds to what a workload's checker sees, even if the node ignores it.
    fn invokes_operation(&self, message: MessageId) -> bool {
        matches!(self.setup.oracle, Oracle::EveryHistory) && self.messages.get(message).src.is_client()
    }

    /// Adds the messages and the open operations that a timed prefix has left.
    fn resume_prefix(&mut self, state: &mut State) {
        state.in_flight.extend(self.unfinished.in_flight.iter().map(|sent| sent.message));
        state.in_flight.extend(&self.unfinished.unsent);
        state.in_flight.retain(|message| !self.is_for_absent_node(RosterId::INITIAL, *message));

        for operation in &self.unfinished.operations {
            state.history = self.histories.add_request(state.history, operation.request, &self.messages);
            if !state.in_flight.contains(&operation.request) {
                state.history = self.histories.request_arrived(state.history, operation.request);
            }
        }
    }

    /// A client's request does not count: its operation begins only when it arrives.
    fn is_for_absent_node(&self, roster: RosterId, message: MessageId) -> bool {
        let message = self.messages.get(message);
        let Address::Node(node) = message.dest else { return false };

        !message.src.is_client() && !self.rosters.get(roster).is_member(node.index())
    }

    fn is_between_nodes(&self, message: MessageId) -> bool {
        let message = self.messages.get(message);
        message.src.is_node() && message.dest.is_node()
    }
}

/// Applies what a client did with a reply, if it was waiting for it.
fn continue_client(state: &mut State, step: Option<ClientStep>, sent: &mut Vec<MessageId>) {
    let Some(ClientStep { history, requests }) = step else { return };

    state.history = history;
    state.in_flight.extend_from_slice(&requests);
    sent.extend_from_slice(&requests);
}
