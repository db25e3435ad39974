//! The states of a cluster, and the choices that lead from one to the next.

mod recovery;

use std::{any::Any, time::Duration};

use serde_json::{Map, json};

use super::{
    beginning::{Beginning, OpenRequest, without_id},
    bounds::Bounds,
    clients::{Clients, HistoryId},
    hashing::hash,
    local_steps::{InputId, LocalSteps, START, TIMER},
    messages::{MessageId, Messages},
    participant::Participant,
    properties::Properties,
    verdicts::Verdicts,
};
use crate::{Run, checker::Verdict};

/// A state of the whole cluster, as numbers: what clients have done, what is left of the bounds, the state of each node and of the
/// services, and the messages in flight, in order.
pub(super) type World = Vec<u32>;

const HISTORY: usize = 0;
const LEFT: usize = 1;
/// The states of nodes begin here, followed by that of the services.
const SERVERS: usize = 2;

/// What can happen next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Choice {
    Deliver(MessageId),
    /// Deliver a message, and leave it in flight.
    Duplicate(MessageId),
    Lose(MessageId),
    /// The next timer of a node fires.
    Timer(usize),
    Kill(usize),
    /// A person begins an operation with this request, which arrives immediately. No search does that.
    Request(MessageId),
}

impl Choice {
    pub(super) fn message(self) -> Option<MessageId> {
        match self {
            Self::Deliver(id) | Self::Duplicate(id) | Self::Lose(id) | Self::Request(id) => Some(id),
            Self::Timer(_) | Self::Kill(_) => None,
        }
    }

    /// Returns the node, the service or the client that makes a step.
    pub(super) fn node(self, space: &StateSpace) -> Option<usize> {
        match self {
            Self::Deliver(message) | Self::Duplicate(message) | Self::Request(message) => {
                Some(space.messages.get(message).dest)
            }
            Self::Timer(node) | Self::Kill(node) => Some(node),
            Self::Lose(_) => None,
        }
    }
}

/// What is left of a bound: one byte of a number.
#[derive(Clone, Copy, Debug)]
enum Bound {
    Timers,
    Kills,
    Losses,
    Duplicates,
}

impl Bound {
    fn is_left(self, world: &[u32]) -> bool {
        world[LEFT].to_le_bytes()[self as usize] > 0
    }

    fn take_one(self, world: &mut World) {
        let mut left = world[LEFT].to_le_bytes();
        let is_limited = left[self as usize] < u8::MAX;
        left[self as usize] -= u8::from(is_limited);
        world[LEFT] = u32::from_le_bytes(left);
    }
}

/// Why a state is wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Violation {
    /// A node has panicked, for example, or a property does not hold. `None` if a check of the history says what is wrong.
    pub(super) text: Option<Box<str>>,
    /// What clients did after the last step, if that is what shows it.
    pub(super) later: Operations,
}

impl Violation {
    fn new(text: Option<Box<str>>) -> Self {
        Self { text, later: Operations::default() }
    }
}

/// Operations of clients.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Operations {
    /// Their requests and replies, in order.
    pub(super) events: Vec<MessageId>,
    /// The index at which those of the workload's final operations begin.
    pub(super) first_final: usize,
}

/// Returns operations as a run that the workload has checked.
pub(super) type Checker = Box<dyn Fn(&StateSpace, &Operations) -> Run>;

/// What is wrong, and the choices that lead there.
pub(super) type Failure = (Violation, Vec<Choice>);

pub(super) struct StateSpace {
    /// The nodes, and then the services.
    pub(super) servers: Vec<LocalSteps>,
    pub(super) clients: Clients,
    pub(super) messages: Messages,
    pub(super) properties: Properties,
    /// What checks histories in place of a model, and its verdicts.
    pub(super) checker: Option<Checker>,
    pub(super) verdicts: Verdicts,
    /// The number of ends of orders that the search has checked.
    ends: u64,
    /// The body of the request that each node gets at the end of an order.
    pub(super) final_request: Option<Map<String, serde_json::Value>>,
    /// The messages that were sent, if they are recorded.
    pub(super) sent: Option<Vec<MessageId>>,
    /// Whether messages in flight are sorted by their numbers, so that equal states are recognised. Otherwise they are in the order
    /// of their sending, which is the same when a run is repeated.
    pub(super) sorts_messages: bool,
    bounds: Bounds,
}

impl StateSpace {
    pub(super) fn new(
        servers: Vec<LocalSteps>,
        messages: Messages,
        properties: Properties,
        bounds: Bounds,
    ) -> Self {
        let clients = Clients::new(Vec::new(), None, bounds.clients_are_remote);
        Self {
            servers,
            clients,
            messages,
            properties,
            checker: None,
            verdicts: Verdicts::default(),
            ends: 0,
            final_request: None,
            sent: None,
            sorts_messages: true,
            bounds,
        }
    }

    /// Returns the first state, in which all nodes and clients have started.
    pub(super) fn start(&mut self) -> World {
        let Bounds { timers, kills, losses, duplicates, .. } = self.bounds;
        let left = u32::from_le_bytes([timers, kills, losses, duplicates]);
        let (history, requests) = self.clients.start(&mut self.messages);
        let mut world = vec![history, left];
        let mut in_flight = requests;
        for server in &mut self.servers {
            let step = server.step(0, START, &mut self.messages);
            world.push(step.to);
            in_flight.extend(server.sent(step));
        }
        self.record(&in_flight);
        for message in in_flight {
            self.insert(&mut world, message);
        }
        world
    }

    /// Begins a single run, in which nodes make each step themselves. Returns its first state.
    pub(super) fn begin_run(&mut self) -> World {
        self.servers.iter_mut().for_each(LocalSteps::begin_run);
        self.sorts_messages = false;
        self.start()
    }

    /// Makes a single run, until a state is wrong, nothing is possible, or `choose` returns `None`.
    pub(super) fn run(
        &mut self,
        mut choose: impl FnMut(&Self, &[Choice]) -> Option<Choice>,
    ) -> Option<Failure> {
        let (mut world, mut next) = (self.begin_run(), World::new());
        let (mut choices, mut made) = (Vec::new(), Vec::new());
        let violation = loop {
            if let Some(violation) = self.violation(&world) {
                break Some(violation);
            }
            self.choices(&world, &mut choices);
            let choice = if choices.is_empty() { None } else { choose(self, &choices) };
            let Some(choice) = choice else { break self.violation_at_end(&world) };
            self.after(&world, choice, &mut next);
            std::mem::swap(&mut world, &mut next);
            made.push(choice);
        };
        self.end_run();
        Some((violation?, made))
    }

    /// Adds to the first state what is in flight after a timed run, and the requests that wait for a reply.
    pub(super) fn go_on(&mut self, world: &mut World, beginning: &Beginning) {
        for (client, OpenRequest { line, is_in_flight, .. }) in beginning.open_requests().iter().enumerate() {
            let Some(request) = self.messages.number(line) else { continue };
            world[HISTORY] = self.clients.requested(world[HISTORY], request, client);
            if !is_in_flight {
                world[HISTORY] = self.clients.invoked(world[HISTORY], request, client);
            }
        }
        let in_flight = beginning.in_flight.iter().filter_map(|line| Some(without_id(line)?.1));
        for line in in_flight.chain(beginning.unsent.iter().cloned()) {
            if let Some(message) = self.messages.number(&line) {
                self.insert(world, message);
            }
        }
    }

    pub(super) fn end_run(&mut self) {
        self.servers.iter_mut().for_each(LocalSteps::end_run);
        self.sorts_messages = true;
    }

    /// Returns the number of steps that nodes have made, also repeated ones.
    pub(super) fn steps(&self) -> usize {
        self.servers.iter().map(|server| server.executed).sum()
    }

    pub(super) fn nodes(&self) -> usize {
        self.servers.len() - 1
    }

    pub(super) fn messages_in_flight<'w>(&self, world: &'w World) -> &'w [MessageId] {
        &world[self.in_flight()..]
    }

    /// Returns where messages in flight begin.
    fn in_flight(&self) -> usize {
        SERVERS + self.servers.len()
    }

    /// Writes what can happen next. Not all of it changes something.
    pub(super) fn choices(&self, world: &[u32], choices: &mut Vec<Choice>) {
        choices.clear();
        let mut last = None;
        for message in &world[self.in_flight()..] {
            if last.replace(message) == Some(message) {
                continue;
            }
            choices.push(Choice::Deliver(*message));
            if (Bound::Losses.is_left(world) || Bound::Duplicates.is_left(world))
                && self.is_internal(*message)
            {
                choices.extend(Bound::Losses.is_left(world).then_some(Choice::Lose(*message)));
                choices.extend(Bound::Duplicates.is_left(world).then_some(Choice::Duplicate(*message)));
            }
        }
        if Bound::Timers.is_left(world) {
            let has_timer = |node: &usize| self.timer(world, *node).is_some();
            choices.extend((0..self.nodes()).filter(has_timer).map(Choice::Timer));
        }
        if Bound::Kills.is_left(world) {
            choices.extend((0..self.nodes()).map(Choice::Kill));
        }
    }

    /// Returns how long a node waits until its next timer fires.
    fn timer(&self, world: &[u32], node: usize) -> Option<Duration> {
        self.servers[node].state(world[SERVERS + node]).timer
    }

    /// Whether a message is from node to node.
    fn is_internal(&self, message: MessageId) -> bool {
        let message = self.messages.get(message);
        message.src < self.nodes() && message.dest < self.nodes()
    }

    /// Writes the state after a choice. Returns whether it differs.
    pub(super) fn after(&mut self, world: &[u32], choice: Choice, next: &mut World) -> bool {
        next.clear();
        next.extend_from_slice(world);
        match choice {
            Choice::Lose(message) => {
                Bound::Losses.take_one(next);
                self.remove(next, message);
                true
            }
            Choice::Timer(node) => {
                Bound::Timers.take_one(next);
                self.step(next, node, TIMER)
            }
            Choice::Kill(node) => {
                Bound::Kills.take_one(next);
                self.step(next, node, START);
                true
            }
            Choice::Deliver(message) => {
                self.remove(next, message);
                self.deliver(next, message)
            }
            Choice::Duplicate(message) => {
                Bound::Duplicates.take_one(next);
                self.deliver(next, message)
            }
            Choice::Request(request) => {
                let client = self.messages.get(request).src - self.servers.len();
                next[HISTORY] = self.clients.requested(next[HISTORY], request, client);
                self.deliver(next, request)
            }
        }
    }

    /// Returns a new request of a client that does not wait for a reply. `None` if all wait, or if there is no such node.
    pub(super) fn request(
        &mut self,
        world: &[u32],
        node: &str,
        mut body: Map<String, serde_json::Value>,
    ) -> Option<MessageId> {
        let (client, requests) = self.clients.idle(world[HISTORY])?;
        body.insert("msg_id".to_owned(), (requests + 1).into());
        let client = self.messages.name(self.servers.len() + client);
        let line = json!({"src": client, "dest": node, "body": body}).to_string();
        let request = self.messages.number(&line)?;
        (self.messages.get(request).dest < self.nodes()).then_some(request)
    }

    /// Delivers a message. Returns whether that has any effect.
    fn deliver(&mut self, world: &mut World, id: MessageId) -> bool {
        let message = self.messages.get(id);
        let (src, dest) = (message.src, message.dest);
        if dest >= self.servers.len() {
            return self.complete(world, id);
        }
        if let Some(client) = src.checked_sub(self.servers.len()) {
            world[HISTORY] = self.clients.invoked(world[HISTORY], id, client);
        }
        self.step(world, dest, id)
    }

    /// Performs a step of a node or of the services. Returns whether it has any effect.
    fn step(&mut self, world: &mut World, server: usize, input: InputId) -> bool {
        let servers = self.servers.len();
        let from = world[SERVERS + server];
        let step = self.servers[server].step(from, input, &mut self.messages);
        world[SERVERS + server] = step.to;
        let sent = self.servers[server].sent(step).len();
        for number in 0..sent {
            let message = self.servers[server].sent(step)[number];
            self.record(&[message]);
            if self.messages.get(message).dest < servers || self.bounds.clients_are_remote {
                self.insert(world, message);
            } else {
                self.complete(world, message);
            }
        }
        step.to != from || sent > 0
    }

    /// Gives a client its reply. Returns whether it has waited for it.
    fn complete(&mut self, world: &mut World, reply: MessageId) -> bool {
        let client = self.messages.get(reply).dest - self.servers.len();
        let completed = self.clients.completed(world[HISTORY], reply, client, &mut self.messages);
        let Some((history, requests)) = completed else { return false };
        world[HISTORY] = history;
        self.record(&requests);
        requests.iter().for_each(|request| self.insert(world, *request));
        true
    }

    fn record(&mut self, messages: &[MessageId]) {
        if let Some(sent) = &mut self.sent {
            sent.extend(messages);
        }
    }

    pub(super) fn is_request_of_client(&self, message: MessageId) -> bool {
        self.messages.get(message).src >= self.servers.len()
    }

    /// Whether a message of a client or to one takes no time.
    pub(super) fn takes_no_time(&self, message: MessageId) -> bool {
        let to_client = self.messages.get(message).dest >= self.servers.len();
        !self.bounds.clients_are_remote && (to_client || self.is_request_of_client(message))
    }

    fn remove(&self, world: &mut World, message: MessageId) {
        let start = self.in_flight();
        let found = world[start..].iter().position(|other| *other == message);
        world.remove(start + found.expect("it is in flight"));
    }

    fn insert(&self, world: &mut World, message: MessageId) {
        let start = self.in_flight();
        let position = world[start..].partition_point(|other| !self.sorts_messages || *other < message);
        world.insert(start + position, message);
    }

    pub(super) fn violation(&mut self, world: &[u32]) -> Option<Violation> {
        if !self.clients.is_linearizable(world[HISTORY]) || self.is_rejected(world[HISTORY], usize::MAX) {
            return Some(Violation::new(None));
        }
        let states = &world[SERVERS..self.in_flight() - 1];
        let failure =
            self.failure_of_node(world).or_else(|| self.clients.failure(world[HISTORY])).or_else(|| {
                if self.properties.is_empty() {
                    return None;
                }
                let (servers, messages) = (&mut self.servers, &self.messages);
                if servers[0].is_live() {
                    return self.properties.check(&states_of_nodes(servers, states, messages));
                }
                let fingerprint = |(node, state): (&LocalSteps, &u32)| node.state(*state).fingerprint.all;
                let name = hash(servers.iter().zip(states).map(fingerprint).collect::<Vec<_>>());
                self.properties.check_once(name, || states_of_nodes(servers, states, messages))
            });
        failure.map(|text| Violation::new(Some(text)))
    }

    fn failure_of_node(&self, world: &[u32]) -> Option<Box<str>> {
        (0..self.nodes()).find_map(|node| self.servers[node].state(world[SERVERS + node]).failure.clone())
    }

    /// Whether the workload's checker finds a history invalid. It checks each once.
    fn is_rejected(&mut self, history: HistoryId, first_final: usize) -> bool {
        let Some(checker) = &self.checker else { return false };
        let events = self.clients.events(history);
        if self.verdicts.get(events).is_none() {
            let run = checker(self, &Operations { events: events.to_vec(), first_final });
            self.verdicts.add(events, &run);
        }
        self.verdicts.get(events) == Some(Verdict::Invalid)
    }

    pub(super) fn debug_state(&mut self, world: &[u32], node: usize) -> Option<String> {
        self.servers.get_mut(node)?.running(world[SERVERS + node], &self.messages).debug_state()
    }
}

fn states_of_nodes<'s>(nodes: &'s mut [LocalSteps], states: &[u32], messages: &Messages) -> Vec<&'s dyn Any> {
    let running = nodes.iter_mut().zip(states).map(|(node, state)| node.running(*state, messages));
    running.filter_map(|node| Participant::state(node)).collect()
}
