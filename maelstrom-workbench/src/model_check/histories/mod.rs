//! The table of histories: what all clients have done and seen.
//!
//! Each distinct history has an id, and is checked once, as an extension of the one before it.

mod attempts;
mod evidence;
mod linearizations;
mod repeats;
mod summary;
mod timeouts;

use std::{collections::BTreeSet, rc::Rc};

pub(super) use self::{
    evidence::{Evidence, Judgement},
    timeouts::{MAX_TIMEOUTS, OpenCall},
};
use self::{linearizations::Linearizations, summary::Summaries};
use super::{
    bounds::ClientPlacement,
    hashing::FastMap,
    ids::{Address, ClientIndex, HistoryId, LocalStateId, MessageId, NodeIndex},
    local_steps::{Cause, Input, LocalState, LocalSteps},
    messages::{Messages, Role, Sender},
    participant::Failure,
    scripts::ScriptKind,
    sessions::Sessions,
    specification::Specification,
};
use crate::{
    base::journal::message_type,
    harness::{
        attempts::Ending,
        record::{Diagnostic, DiagnosticKind},
    },
    model_check::doubt,
};

/// What is kept of a history besides each client's operations.
pub(super) enum Tracking {
    Nothing,
    /// The linearizations of the history, according to this model.
    Linearizations(Box<Specification>),
    /// The order of all requests and replies, which a workload's checker reads. With sessions, it also
    /// decides what clients send.
    Events(Option<Sessions>),
}

pub(super) struct Histories {
    /// A script for each of the first clients. The clients without a script send what the search or a person chooses.
    scripts: Vec<LocalSteps>,
    /// The number of scripts, at the end of `scripts`, that are scenarios.
    scenarios: usize,
    /// Whether the first client is that of the test's setup.
    pub(super) has_setup_client: bool,
    clients: usize,
    tracking: Tracking,
    placement: ClientPlacement,
    /// The kind of the first script that blocked by waiting for time to pass. That is not a node's fault.
    pub(super) blocked_script: Option<ScriptKind>,
    all: Vec<Entry>,
    ids: FastMap<Rc<History>, HistoryId>,
    summaries: Option<Summaries>,
    /// Every request with its reply, from all histories. That includes a history that was dropped for an equivalent one.
    exchanges: BTreeSet<Exchange>,
    after_addition: FastMap<(HistoryId, MessageId), HistoryId>,
    after_request: FastMap<(HistoryId, MessageId), HistoryId>,
    after_reply: FastMap<(HistoryId, MessageId), (ClientStep, Exchange)>,
}

/// The history after clients have run, and the requests that they sent.
#[derive(Clone)]
pub(super) struct ClientStep {
    pub(super) history: HistoryId,
    pub(super) requests: Rc<[MessageId]>,
}

/// A request, with a reply that it has in some history.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Exchange {
    request: MessageId,
    reply: Option<MessageId>,
}

struct Entry {
    history: Rc<History>,
    linearizations: Linearizations,
    /// The failure of a script in this history. One that is a [witness](Failure::is_witness) even after a fault is preferred.
    failure: Option<Rc<Failure>>,
    /// Whether a script waits for time.
    is_blocked: bool,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct History {
    clients: Vec<Client>,
    /// Empty without [`Tracking::Events`].
    events: Vec<MessageId>,
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Client {
    script: LocalStateId,
    /// The client's operations. The list is shared with the histories in which only other clients have made progress.
    operations: Rc<Vec<Operation>>,
    /// The number of the client's operations whose `msg_id` it may reuse.
    freed_ids: usize,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Operation {
    request: MessageId,
    /// How many operations each client had completed at the invocation. `None` before the invocation.
    invoked_after: Option<Rc<[u8]>>,
    reply: Option<MessageId>,
    /// How the reply ended this attempt, if the request has an idempotency key.
    ending: Option<Ending>,
}

impl Histories {
    pub(super) fn new(
        scripts: Vec<LocalSteps>,
        scenarios: usize,
        clients: usize,
        tracking: Tracking,
        placement: ClientPlacement,
    ) -> Self {
        Self {
            scripts,
            scenarios,
            has_setup_client: false,
            clients,
            tracking,
            placement,
            blocked_script: None,
            all: Vec::new(),
            ids: FastMap::default(),
            summaries: None,
            exchanges: BTreeSet::new(),
            after_addition: FastMap::default(),
            after_request: FastMap::default(),
            after_reply: FastMap::default(),
        }
    }

    /// Returns the history in which no client has started.
    pub(super) fn empty(&mut self) -> HistoryId {
        self.intern(History::new(self.clients), Linearizations::new())
    }

    /// Starts all clients, after the history of a setup if there is one.
    pub(super) fn start(&mut self, after: Option<HistoryId>, messages: &mut Messages) -> ClientStep {
        let (mut history, linearizations) = match after {
            Some(id) => (self.history(id).clone(), self.all[id.index()].linearizations.clone()),
            None => (History::new(self.clients), Linearizations::new()),
        };

        let mut requests = Vec::new();
        for client in (0..self.scripts.len()).map(ClientIndex::new) {
            requests.extend(self.run_script(&mut history, client, Cause::Start, messages));
        }

        ClientStep { history: self.intern(history, linearizations), requests: requests.into() }
    }

    /// Returns the history with a request that is not from its client's script.
    pub(super) fn add_request(
        &mut self,
        id: HistoryId,
        request: MessageId,
        messages: &Messages,
    ) -> HistoryId {
        let Address::Client(client) = messages.get(request).src else { return id };

        if let Some(known) = self.after_addition.get(&(id, request)) {
            return *known;
        }

        let mut next = self.history(id).clone();
        if messages.get(request).role == Role::Placeholder {
            self.track_event(&mut next, request);
        } else {
            let invoked_after = self.invocation_at_sending(&next);
            next.clients[client.index()].send(request, invoked_after);
        }

        let next = self.intern(next, self.all[id.index()].linearizations.clone());
        self.after_addition.insert((id, request), next);
        next
    }

    /// Returns the history after a client's request has arrived.
    pub(super) fn request_arrived(&mut self, id: HistoryId, request: MessageId) -> HistoryId {
        if self.placement == ClientPlacement::Remote {
            return id;
        }
        if let Some(known) = self.after_request.get(&(id, request)) {
            return *known;
        }

        let mut next = self.history(id).clone();
        let completed = next.completed_counts();
        let is_arriving = |it: &Operation| it.request == request && it.invoked_after.is_none();
        if let Some(operation) = next.clients.iter_mut().find_map(|client| client.find_mut(is_arriving)) {
            operation.invoked_after = Some(completed);
            self.track_event(&mut next, request);
        }

        let next = self.intern(next, self.all[id.index()].linearizations.clone());
        self.after_request.insert((id, request), next);
        next
    }

    /// Gives a client a reply. Returns `None` if it does not wait for that reply.
    pub(super) fn reply_arrived(
        &mut self,
        id: HistoryId,
        client: ClientIndex,
        reply: MessageId,
        messages: &mut Messages,
    ) -> Option<ClientStep> {
        if let Some((known, _)) = self.after_reply.get(&(id, reply)) {
            return Some(known.clone());
        }

        let mut next = self.history(id).clone();
        let operation = next.clients[client.index()].find_mut(|operation| {
            let is_open = operation.invoked_after.is_some() && operation.reply.is_none();
            is_open && messages.get(reply).is_reply_to(messages.get(operation.request))
        })?;

        // As in Maelstrom, another node may reply than the one that was asked.
        let request = operation.request;
        let from_asked = messages.with_sender(reply, messages.get(request).dest);
        operation.reply = Some(from_asked);
        operation.ending = attempts::ending(request, reply, messages);
        let exchange = Exchange { request, reply: operation.reply };
        self.exchanges.insert(exchange);
        self.track_event(&mut next, reply);

        // After an error the operation may still take effect, and its request stands for it.
        if self.has_anonymous_clients() && message_type(&messages.get(reply).line) != "error" {
            next.clients[client.index()].freed_ids += 1;
        }

        let before = &self.all[id.index()];
        let mut linearizations = before.linearizations.clone();
        if let Tracking::Linearizations(model) = &mut self.tracking {
            linearizations.complete(&before.history, request, from_asked, model, messages);
        }

        let requests = if self.is_of_setup(client) {
            Vec::new()
        } else if client.index() < self.scripts.len() {
            self.run_script(&mut next, client, Cause::Message(from_asked), messages)
        } else {
            self.continue_session(&mut next, client, request, messages).into_iter().collect()
        };
        let step = ClientStep { history: self.intern(next, linearizations), requests: requests.into() };
        self.after_reply.insert((id, reply), (step.clone(), exchange));
        Some(step)
    }

    /// Whether a history is linearizable. Without a model, every history is.
    pub(super) fn is_linearizable(&self, id: HistoryId) -> bool {
        !self.all[id.index()].linearizations.is_empty()
    }

    pub(super) fn failure(&self, id: HistoryId) -> Option<&Rc<Failure>> {
        self.all[id.index()].failure.as_ref()
    }

    /// Whether a script would go on if time passed for it.
    pub(super) fn is_blocked(&self, id: HistoryId) -> bool {
        self.all[id.index()].is_blocked
    }

    pub(super) fn events(&self, id: HistoryId) -> &[MessageId] {
        &self.history(id).events
    }

    /// Returns the requests and replies of a history, ordered by their replies, if it has more than the `known` ones of the
    /// preceding history.
    pub(super) fn events_after(&self, id: HistoryId, known: &[MessageId]) -> Option<Vec<MessageId>> {
        if let Tracking::Events(_) = self.tracking {
            return (self.events(id) != known).then(|| self.events(id).to_vec());
        }

        let operations = self.history(id).operations().filter(|it| !known.contains(&it.request));
        let new: Vec<MessageId> =
            operations.filter_map(|it| Some([it.request, it.reply?])).flatten().collect();
        (!new.is_empty()).then(|| [known, &new].concat())
    }

    /// Returns the requests and replies of a history, client by client if it has not kept their order.
    pub(super) fn all_events(&self, id: HistoryId) -> Vec<MessageId> {
        if let Tracking::Events(_) = self.tracking {
            return self.events(id).to_vec();
        }
        self.history(id).operations().flat_map(|it| [Some(it.request), it.reply]).flatten().collect()
    }

    /// Whether a client waits for no reply.
    pub(super) fn is_idle(&self, id: HistoryId, client: ClientIndex) -> bool {
        let client = &self.history(id).clients[client.index()];
        client.completed() == client.operations.len()
    }

    /// Returns the number of requests that a client has sent.
    pub(super) fn requests(&self, id: HistoryId, client: ClientIndex) -> usize {
        self.history(id).clients[client.index()].operations.len()
    }

    pub(super) fn sender(&self, id: HistoryId, client: ClientIndex, node: NodeIndex) -> Sender {
        Sender { client, node, msg_id: self.history(id).clients[client.index()].used_ids() + 1 }
    }

    pub(super) fn clients(&self) -> impl Iterator<Item = ClientIndex> + Clone + use<> {
        (0..self.clients).map(ClientIndex::new)
    }

    pub(super) fn unscripted_clients(&self) -> impl Iterator<Item = ClientIndex> + Clone + use<> {
        self.clients().skip(self.scripts.len())
    }

    fn is_of_setup(&self, client: ClientIndex) -> bool {
        self.has_setup_client && client.index() == 0
    }

    pub(super) fn has_scenarios(&self) -> bool {
        self.scenarios > 0
    }

    pub(super) fn is_scenario(&self, client: ClientIndex) -> bool {
        (self.scripts.len() - self.scenarios..self.scripts.len()).contains(&client.index())
    }

    /// Whether a scenario has given up, or waits for a reply that a fault may have destroyed. A scenario that waits without a
    /// fault does not count, since the nodes are to blame for that.
    pub(super) fn is_scenario_cut_short(&self, id: HistoryId, is_disturbed: bool) -> bool {
        self.clients().filter(|client| self.is_scenario(*client)).any(|client| {
            let script = self.scripts[client.index()].state(self.history(id).clients[client.index()].script);
            !script.is_finished && (is_disturbed || script.failure.is_some())
        })
    }

    /// Returns a client whose script has reached its end in no history.
    pub(super) fn unfinished_client(&self) -> Option<ClientIndex> {
        let mut scripted = self.clients().take(self.scripts.len());
        scripted.find(|client| !self.script_states(*client).any(|state| state.is_finished))
    }

    /// Returns an error with which a client has given up in some history.
    pub(super) fn error_of(&self, client: ClientIndex) -> Option<String> {
        self.script_states(client).find_map(|state| match state.failure.as_deref()? {
            Failure::ScenarioGaveUp(error) => Some(error.to_string()),
            _ => None,
        })
    }

    /// Returns an error with which any client has given up.
    pub(super) fn any_error(&self) -> Option<String> {
        self.clients().filter(|client| self.is_scenario(*client)).find_map(|client| self.error_of(client))
    }

    /// Whether any scenario has read its clock.
    pub(super) fn has_timing_script(&self) -> bool {
        self.scripts.iter().any(|script| script.observed.has_read_clock)
    }

    /// Whether any scenario has drawn random numbers.
    pub(super) fn has_drawing_script(&self) -> bool {
        self.scripts.iter().any(|script| script.observed.has_drawn)
    }

    /// Returns why these histories can't be made or checked, if they can't.
    pub(super) fn doubt(&self) -> Option<Diagnostic> {
        match &self.tracking {
            _ if self.blocked_script.is_some() => self.blocked_script.map(doubt::blocked_script),
            Tracking::Linearizations(model) => model.doubt.clone(),
            Tracking::Nothing | Tracking::Events(_) => None,
        }
    }

    pub(super) fn has_skipped_error_data(&self) -> bool {
        matches!(&self.tracking, Tracking::Linearizations(model) if model.has_skipped_error_data)
    }

    /// Returns warnings about errors of the model that nodes may have got wrong without failing.
    pub(super) fn uncompared_errors(&self) -> Vec<String> {
        match &self.tracking {
            Tracking::Linearizations(model) => model.errors.warnings(),
            Tracking::Nothing | Tracking::Events(_) => Vec::new(),
        }
    }

    /// Notes why the checker refuses the model, if there is one.
    pub(super) fn doubt_model(&mut self, reason: &str) {
        if let Tracking::Linearizations(model) = &mut self.tracking {
            model.doubt.get_or_insert_with(|| Diagnostic::new(DiagnosticKind::UnfitModel, reason));
        }
    }

    fn history(&self, id: HistoryId) -> &History {
        &self.all[id.index()].history
    }

    /// Returns the states that a client's script has in any history. The script's table of local steps also has states that were
    /// only tried.
    fn script_states(&self, client: ClientIndex) -> impl Iterator<Item = &LocalState> {
        let ids = self.all.iter().map(move |entry| entry.history.clients[client.index()].script);
        ids.map(move |id| self.scripts[client.index()].state(id))
    }

    /// Runs a client's script up to its next requests, and returns them.
    fn run_script(
        &mut self,
        history: &mut History,
        client: ClientIndex,
        cause: Cause,
        messages: &mut Messages,
    ) -> Vec<MessageId> {
        let invoked_after = self.invocation_at_sending(history);
        let script = &mut self.scripts[client.index()];
        let client = &mut history.clients[client.index()];

        let step = script.step(client.script, Input::of(cause), messages);
        client.script = step.to;

        let requests = script.sent(step).to_vec();
        for &request in &requests {
            client.send(request, invoked_after.clone());
        }
        requests
    }

    /// Returns the next request of the operation whose request was just answered, if it has another.
    fn continue_session(
        &self,
        history: &mut History,
        client: ClientIndex,
        answered: MessageId,
        messages: &mut Messages,
    ) -> Option<MessageId> {
        let Tracking::Events(Some(sessions)) = &self.tracking else { return None };
        let Address::Node(node) = messages.get(answered).dest else { return None };

        let msg_id = history.clients[client.index()].operations.len() + 1;
        let sender = Sender { client, node, msg_id };
        let request = sessions.further_request(sender, &history.events, messages)?;

        history.clients[client.index()].send(request, None);
        Some(request)
    }

    fn invocation_at_sending(&self, history: &History) -> Option<Rc<[u8]>> {
        (self.placement == ClientPlacement::Remote).then(|| history.completed_counts())
    }

    fn track_event(&self, history: &mut History, event: MessageId) {
        if let Tracking::Events(_) = self.tracking {
            history.events.push(event);
        }
    }

    fn intern(&mut self, history: History, linearizations: Linearizations) -> HistoryId {
        let new = HistoryId::new(self.all.len());
        let history = Rc::new(history);

        let id = match self.summary(&history, &linearizations).zip(self.summaries.as_mut()) {
            Some((summary, summaries)) => *summaries.ids.entry(summary).or_insert(new),
            None => *self.ids.entry(Rc::clone(&history)).or_insert(new),
        };
        if id == new {
            self.add(history, linearizations);
        }
        id
    }

    fn add(&mut self, history: Rc<History>, linearizations: Linearizations) {
        let open = history.operations().filter(|operation| operation.reply.is_none());
        self.exchanges.extend(open.map(|operation| Exchange { request: operation.request, reply: None }));

        let clients = history.clients.iter().zip(&self.scripts);
        let failures = clients.filter_map(|(client, script)| script.state(client.script).failure.as_ref());

        let blocked = failures.clone().find_map(|failure| match **failure {
            Failure::ScriptBlocked(script) => Some(script),
            _ => None,
        });
        let is_blocked = blocked.is_some();
        self.blocked_script = self.blocked_script.or(blocked);

        let witness = |is_disturbed| failures.clone().find(|failure| failure.is_witness(is_disturbed));
        let failure = witness(true).or_else(|| witness(false)).cloned();

        self.all.push(Entry { history, linearizations, failure, is_blocked });
    }
}

impl History {
    fn new(clients: usize) -> Self {
        Self { clients: vec![Client::default(); clients], events: Vec::new() }
    }

    fn operations(&self) -> impl Iterator<Item = &Operation> {
        self.clients.iter().flat_map(|client| client.operations.iter())
    }

    fn completed_counts(&self) -> Rc<[u8]> {
        self.clients.iter().map(|client| u8::try_from(client.completed()).unwrap_or(u8::MAX)).collect()
    }
}

impl Client {
    fn send(&mut self, request: MessageId, invoked_after: Option<Rc<[u8]>>) {
        Rc::make_mut(&mut self.operations).push(Operation {
            request,
            invoked_after,
            reply: None,
            ending: None,
        });
    }

    fn find_mut(&mut self, is_wanted: impl Fn(&Operation) -> bool) -> Option<&mut Operation> {
        let position = self.operations.iter().position(is_wanted)?;
        Some(&mut Rc::make_mut(&mut self.operations)[position])
    }

    fn used_ids(&self) -> usize {
        self.operations.len() - self.freed_ids
    }

    fn completed(&self) -> usize {
        self.operations.iter().filter(|operation| operation.reply.is_some()).count()
    }
}
