//! What clients have done and seen, and whether it is linearizable.
//!
//! Each different history has a number, and is checked once, as an extension of the one before it: a history has all
//! *linearizations* that explain it, and an operation that completes leaves those in which it has taken effect with that
//! reply. Source: G. Lowe, "Testing for linearizability", 2017 (just-in-time linearization).

use std::{collections::HashMap, rc::Rc};

use super::{
    hashing::NumberMap,
    local_steps::{LocalSteps, START, StateId},
    messages::{MessageId, Messages},
    specification::{FAILED, ModelState, OutcomeId, Specification, UNKNOWN},
};

/// The number of a history. It is 0 before clients start.
pub(super) type HistoryId = u32;

/// The next history, and the requests that a client then sends.
type ClientStep = (HistoryId, Rc<[MessageId]>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Client {
    /// The state of its script, which follows from the replies that it got.
    state: StateId,
    operations: Vec<Operation>,
}

/// A request of a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Operation {
    request: MessageId,
    /// How many operations of each client were completed when it was invoked. `None` before that.
    after: Option<Rc<[u8]>>,
    reply: Option<MessageId>,
}

/// One order in which the operations of a history can have taken effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Linearization {
    state: ModelState,
    /// The operations that have taken effect, but have no reply yet, with the reply that they have to get.
    early: Vec<(MessageId, OutcomeId)>,
}

/// What all clients have done. Without a model, there is always a linearization.
#[derive(Clone, Debug)]
struct History {
    clients: Rc<Vec<Client>>,
    linearizations: Vec<Linearization>,
    /// Requests and replies in their order, if they are kept.
    events: Vec<MessageId>,
}

pub(super) struct Clients {
    scripts: Vec<LocalSteps>,
    specification: Option<Specification>,
    /// Whether an operation is invoked when its request is sent, and not when the request arrives.
    invokes_early: bool,
    /// Whether histories differ by the order of all their events, which a workload's checker reads.
    pub(super) keeps_events: bool,
    histories: Vec<History>,
    numbers: HashMap<(Rc<Vec<Client>>, Vec<MessageId>), HistoryId>,
    /// The history after a message to or from a client, and the requests that the client then sends.
    steps: NumberMap<(HistoryId, MessageId), ClientStep>,
}

impl Clients {
    pub(super) fn new(
        scripts: Vec<LocalSteps>,
        specification: Option<Specification>,
        invokes_early: bool,
    ) -> Self {
        let clients = Rc::new(vec![Client::default(); scripts.len()]);
        let numbers = HashMap::from([((Rc::clone(&clients), Vec::new()), 0)]);
        let histories =
            vec![History { clients, linearizations: vec![Linearization::default()], events: Vec::new() }];
        Self {
            scripts,
            specification,
            invokes_early,
            keeps_events: false,
            histories,
            numbers,
            steps: NumberMap::default(),
        }
    }

    /// Starts all clients. Returns the history, and their first requests.
    pub(super) fn start(&mut self, messages: &mut Messages) -> (HistoryId, Vec<MessageId>) {
        let (mut history, mut requests) = (self.histories[0].clone(), Vec::new());
        let clients = Rc::make_mut(&mut history.clients);
        for client in 0..clients.len() {
            requests.extend(self.continue_script(clients, client, START, messages));
        }
        (self.number(history), requests)
    }

    pub(super) fn is_linearizable(&self, history: HistoryId) -> bool {
        !self.histories[history as usize].linearizations.is_empty()
    }

    pub(super) fn events(&self, history: HistoryId) -> &[MessageId] {
        &self.histories[history as usize].events
    }

    pub(super) fn has_reply(&self, history: HistoryId, request: MessageId) -> bool {
        let mut operations = self.histories[history as usize].clients.iter().flat_map(|it| &it.operations);
        operations.any(|operation| operation.request == request && operation.reply.is_some())
    }

    pub(super) fn failure(&self, history: HistoryId) -> Option<Box<str>> {
        let mut clients = self.histories[history as usize].clients.iter().zip(&self.scripts);
        clients.find_map(|(client, script)| script.state(client.state).failure.clone())
    }

    /// Returns why the model can't judge histories, if it can't.
    pub(super) fn error(&self) -> Option<&str> {
        self.specification.as_ref()?.error.as_deref()
    }

    /// Returns the first client that does not wait for a reply, and the number of its requests.
    pub(super) fn idle(&self, history: HistoryId) -> Option<(usize, usize)> {
        let clients = self.histories[history as usize].clients.iter().enumerate();
        let waits = |client: &Client| client.operations.iter().any(|operation| operation.reply.is_none());
        clients.filter(|(_, client)| !waits(client)).map(|(at, client)| (at, client.operations.len())).next()
    }

    /// Returns the history with a request that is not from the client's script.
    pub(super) fn requested(&mut self, history: HistoryId, request: MessageId, client: usize) -> HistoryId {
        let mut next = self.histories[history as usize].clone();
        let operation = Operation { request, after: None, reply: None };
        Rc::make_mut(&mut next.clients)[client].operations.push(operation);
        self.number(next)
    }

    /// Returns the history after a request of a client has arrived.
    pub(super) fn invoked(&mut self, history: HistoryId, request: MessageId, client: usize) -> HistoryId {
        if self.invokes_early {
            return history;
        }
        if let Some((next, _)) = self.steps.get(&(history, request)) {
            return *next;
        }
        let mut next = self.histories[history as usize].clone();
        let after = completed(&next.clients);
        let operations = &mut Rc::make_mut(&mut next.clients)[client].operations;
        if let Some(operation) = operations.iter_mut().find(|it| it.request == request && it.after.is_none())
        {
            operation.after = Some(after);
            next.events.extend(self.keeps_events.then_some(request));
        }
        let next = self.number(next);
        self.steps.insert((history, request), (next, Rc::default()));
        next
    }

    /// Returns the history after a reply to a client, and the client's next requests. `None` if it does not wait for the
    /// reply.
    pub(super) fn completed(
        &mut self,
        history: HistoryId,
        reply: MessageId,
        client: usize,
        messages: &mut Messages,
    ) -> Option<ClientStep> {
        if let Some(known) = self.steps.get(&(history, reply)) {
            return Some(known.clone());
        }
        let in_reply_to = messages.get(reply).in_reply_to?;
        let mut next = self.histories[history as usize].clone();
        let clients = Rc::make_mut(&mut next.clients);
        let operations = &mut clients[client].operations;
        let is_answered = |it: &&mut Operation| {
            it.reply.is_none() && it.after.is_some() && messages.get(it.request).msg_id == Some(in_reply_to)
        };
        let operation = operations.iter_mut().find(is_answered)?;
        // Another node than the one that was asked can reply, as in Maelstrom.
        let request = operation.request;
        let from_asked = messages.with_sender(reply, messages.get(request).dest);
        operation.reply = Some(from_asked);
        next.events.extend(self.keeps_events.then_some(reply));
        next.linearizations = self.linearize(history, request, from_asked, messages);
        let requests = self.continue_script(clients, client, from_asked, messages);
        let step = (self.number(next), Rc::from(requests));
        self.steps.insert((history, reply), step.clone());
        Some(step)
    }

    /// Continues a client's script with a reply. Returns its new requests.
    fn continue_script(
        &mut self,
        clients: &mut [Client],
        client: usize,
        input: MessageId,
        messages: &mut Messages,
    ) -> Vec<MessageId> {
        let after = self.invokes_early.then(|| completed(clients));
        let Client { state, operations } = &mut clients[client];
        let step = self.scripts[client].step(*state, input, messages);
        *state = step.to;
        let requests = self.scripts[client].sent(step).to_vec();
        let invoked =
            requests.iter().map(|request| Operation { request: *request, after: after.clone(), reply: None });
        operations.extend(invoked);
        requests
    }

    /// Returns the linearizations in which an operation has got this reply.
    fn linearize(
        &mut self,
        history: HistoryId,
        request: MessageId,
        reply: MessageId,
        messages: &Messages,
    ) -> Vec<Linearization> {
        let History { clients, linearizations, .. } = &self.histories[history as usize];
        let linearizations = linearizations.clone();
        let Some(specification) = &mut self.specification else { return linearizations };
        let outcome = specification.outcome(reply, messages);
        if outcome == UNKNOWN {
            return linearizations;
        }
        let has_happened =
            |it: &Linearization| it.early.iter().find(|(early, _)| *early == request).map(|early| early.1);
        if outcome == FAILED {
            return linearizations.into_iter().filter(|it| has_happened(it).is_none()).collect();
        }
        let mut is_open = |operation: &&Operation| {
            let is_unknown = |reply| specification.outcome(reply, messages) == UNKNOWN;
            operation.after.is_some() && operation.reply.is_none_or(is_unknown)
        };
        let open = clients.iter().flat_map(|client| &client.operations);
        let open: Vec<MessageId> = open.filter(&mut is_open).map(|operation| operation.request).collect();
        let (mut found, mut tried, mut left) = (Vec::new(), linearizations.clone(), linearizations);
        while let Some(mut at) = left.pop() {
            if let Some(early) = has_happened(&at) {
                if early == outcome {
                    at.early.retain(|(early, _)| *early != request);
                    found.push(at);
                }
                continue;
            }
            for next in open.iter().filter(|next| at.early.iter().all(|(early, _)| early != *next)) {
                let (state, outcome) = specification.apply(at.state, *next, messages);
                let mut early = at.early.clone();
                early.push((*next, outcome));
                early.sort_unstable();
                let following = Linearization { state, early };
                if !tried.contains(&following) {
                    tried.push(following.clone());
                    left.push(following);
                }
            }
        }
        found.sort_unstable();
        found.dedup();
        found
    }

    fn number(&mut self, history: History) -> HistoryId {
        let next = HistoryId::try_from(self.histories.len()).expect("there are fewer than 2³² histories");
        *self.numbers.entry((Rc::clone(&history.clients), history.events.clone())).or_insert_with(|| {
            self.histories.push(history);
            next
        })
    }
}

/// Returns how many operations each client has completed.
fn completed(clients: &[Client]) -> Rc<[u8]> {
    let completed =
        |client: &Client| client.operations.iter().filter(|operation| operation.reply.is_some()).count();
    clients.iter().map(|client| u8::try_from(completed(client)).unwrap_or(u8::MAX)).collect()
}
