//! The transition relation: the initial state, the choices in a state, and the state after each.

use std::time::Duration;

use super::{Choice, State, StateSpace};
use crate::model_check::{
    bounds::ClientPlacement,
    histories::ClientStep,
    ids::{Address, ClientIndex, LocalStateId, MessageId, NodeIndex},
    local_steps::Input,
};

/// Whether a choice did anything but use up a message or some of the budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    Changed,
    Ignored,
}

impl StateSpace {
    /// Returns the state in which all participants have started.
    pub(crate) fn initial_state(&mut self) -> State {
        let clients = self.histories.start(&mut self.messages);
        let mut in_flight = clients.requests.to_vec();

        let mut nodes = Vec::new();
        for table in &mut self.nodes {
            let step = table.step(LocalStateId::NOT_STARTED, Input::Start, &mut self.messages);
            nodes.push(step.to);
            in_flight.extend(table.sent(step));
        }
        let services = self.services.step(LocalStateId::NOT_STARTED, Input::Start, &mut self.messages).to;
        self.last_sent.clone_from(&in_flight);

        let budget = self.setup.bounds.into();
        let mut state = State { history: clients.history, budget, services, nodes, in_flight };
        self.resume_prefix(&mut state);
        state
    }

    pub(crate) fn choices(&self, state: &State) -> Vec<Choice> {
        let mut choices = Vec::new();
        self.list_choices(state, &mut choices);
        choices
    }

    /// Like [`choices`](Self::choices), into a buffer that is reused.
    pub(crate) fn list_choices(&self, state: &State, choices: &mut Vec<Choice>) {
        let budget = state.budget;
        choices.clear();

        let mut previous = None;
        for &message in &state.in_flight {
            // It makes no difference which of two copies is chosen.
            if previous.replace(message) == Some(message) {
                continue;
            }

            choices.push(Choice::Deliver(message));
            if budget.losses.is_left() && self.is_between_nodes(message) {
                choices.push(Choice::Lose(message));
            }
            if budget.duplicates.is_left() && self.is_between_nodes(message) {
                choices.push(Choice::Duplicate(message));
            }
        }

        if budget.timers.is_left() {
            let waiting = self.node_indices().filter(|node| self.timer(state, *node).is_some());
            choices.extend(waiting.map(Choice::Timer));
        }
        if budget.kills.is_left() {
            choices.extend(self.node_indices().map(Choice::Kill));
        }
    }

    /// Changes a state into the one after a choice.
    pub(crate) fn apply(&mut self, state: &mut State, choice: Choice) -> Effect {
        self.last_sent.clear();

        match choice {
            Choice::Deliver(message) => {
                state.remove(message);
                self.deliver(state, message)
            }
            Choice::Duplicate(message) => {
                state.budget.duplicates.spend();
                self.deliver(state, message)
            }
            Choice::Lose(message) => {
                state.budget.losses.spend();
                state.remove(message);
                Effect::Changed
            }
            Choice::Timer(node) => {
                state.budget.timers.spend();
                self.step_server(state, Address::Node(node), Input::timer_after(0))
            }
            Choice::Kill(node) => {
                state.budget.kills.spend();
                self.step_server(state, Address::Node(node), Input::Start);
                Effect::Changed
            }
            Choice::Request(request) => {
                state.history = self.histories.add_request(state.history, request, &self.messages);
                self.deliver(state, request)
            }
        }
    }

    /// Whether a choice delivers a message that its node is known to [ignore](Effect::Ignored).
    #[inline]
    pub(crate) fn is_known_no_op(&self, state: &State, choice: Choice) -> bool {
        let Choice::Deliver(message) = choice else { return false };
        let Address::Node(node) = self.messages.get(message).dest else { return false };

        self.nodes[node.index()].is_known_no_op(state.nodes[node.index()], Input::Message(message))
    }

    /// Returns the time until a node's next timer fires, by its own clock.
    pub(super) fn timer(&self, state: &State, node: NodeIndex) -> Option<Duration> {
        self.nodes[node.index()].state(state.nodes[node.index()]).timer
    }

    /// Performs a step of a node or of the services, and sends its messages.
    pub(super) fn step_server(&mut self, state: &mut State, server: Address, input: Input) -> Effect {
        let (table, local) = match server {
            Address::Node(node) => (&mut self.nodes[node.index()], &mut state.nodes[node.index()]),
            Address::Services => (&mut self.services, &mut state.services),
            Address::Client(_) => unreachable!("the states of clients are part of the history"),
        };

        let step = table.step(*local, input, &mut self.messages);
        let sent = table.sent(step);
        if step.to == *local && sent.is_empty() {
            return Effect::Ignored;
        }
        *local = step.to;

        for &message in sent {
            self.last_sent.push(message);

            match self.messages.get(message).dest {
                Address::Client(client) if self.setup.bounds.clients == ClientPlacement::Local => {
                    let step =
                        self.histories.reply_arrived(state.history, client, message, &mut self.messages);
                    continue_client(state, step, &mut self.last_sent);
                }
                _ => state.in_flight.push(message),
            }
        }
        Effect::Changed
    }

    fn deliver(&mut self, state: &mut State, id: MessageId) -> Effect {
        let message = self.messages.get(id);

        if let Address::Client(client) = message.dest {
            return self.deliver_reply(state, client, id);
        }
        if message.src.is_client() {
            state.history = self.histories.request_arrived(state.history, id);
        }
        self.step_server(state, message.dest, Input::Message(id))
    }

    fn deliver_reply(&mut self, state: &mut State, client: ClientIndex, reply: MessageId) -> Effect {
        let step = self.histories.reply_arrived(state.history, client, reply, &mut self.messages);
        continue_client(state, step, &mut self.last_sent)
    }

    /// Adds the messages and the open operations that a timed prefix has left.
    fn resume_prefix(&mut self, state: &mut State) {
        state.in_flight.extend(self.unfinished.in_flight.iter().map(|sent| sent.message));
        state.in_flight.extend(&self.unfinished.unsent);

        for operation in &self.unfinished.operations {
            state.history = self.histories.add_request(state.history, operation.request, &self.messages);
            if !state.in_flight.contains(&operation.request) {
                state.history = self.histories.request_arrived(state.history, operation.request);
            }
        }
    }

    fn is_between_nodes(&self, message: MessageId) -> bool {
        let message = self.messages.get(message);
        message.src.is_node() && message.dest.is_node()
    }
}

/// Applies what a client did with a reply, if it was waiting for it.
fn continue_client(state: &mut State, step: Option<ClientStep>, sent: &mut Vec<MessageId>) -> Effect {
    let Some(ClientStep { history, requests }) = step else { return Effect::Ignored };

    state.history = history;
    state.in_flight.extend_from_slice(&requests);
    sent.extend_from_slice(&requests);
    Effect::Changed
}
