//! Enumerated client scripts: in each state, an idle client may invoke any operation of the domain.
//!
//! As in a timed run, a client stays at its node. Those that have not been used are interchangeable, so only
//! the first of a node is offered. Scripts with a common beginning share its states.
//!
//! Because clients choose their operations during the search, a counterexample contains those operations, and can be
//! replayed without a separate script.

use std::rc::Rc;

use super::Clients;
use crate::{
    harness::workload::{Domain, Op},
    model_check::{
        NodeIndex, Oracle,
        domain::{Domains, Earlier},
        hashing::{Digest, FastMap},
        ids::{ClientIndex, HistoryId, MessageId, RosterId},
        messages::{Messages, Role, Sender},
        sessions::Sessions,
        state_space::{Servers, State},
        trace::Origin,
    },
};

/// Caches of the requests among which clients can choose.
#[derive(Default)]
pub(super) struct Enumeration {
    domains: Domains,
    by_history: FastMap<(HistoryId, RosterId), Rc<[MessageId]>>,
    /// The requests by their domain and their sender. Without sessions, these two determine them.
    by_sender: FastMap<(Digest, Sender), Vec<MessageId>>,
}

impl Clients {
    /// Returns the requests with which clients can begin an operation.
    pub(crate) fn possible_requests(
        &mut self,
        state: &State,
        servers: &Servers,
        messages: &mut Messages,
    ) -> Rc<[MessageId]> {
        let State { history, roster, .. } = *state;
        if let Some(known) = self.enumeration.by_history.get(&(history, roster)) {
            return Rc::clone(known);
        }

        let mut requests = Vec::new();
        if let Some((key, domain)) = self.next_domain(history, messages) {
            for sender in self.senders(state, servers) {
                requests.extend(self.requests_in_domain(history, sender, key, &domain, messages));
            }
        }

        Rc::clone(self.enumeration.by_history.entry((history, roster)).or_insert(requests.into()))
    }

    /// Returns the request with which a client of a node begins an operation, unless none of them is idle.
    pub(crate) fn request_from_idle_client(
        &self,
        history: HistoryId,
        node: NodeIndex,
        op: &Op,
        messages: &mut Messages,
    ) -> Option<MessageId> {
        let client = self.unscripted_at(node).find(|client| self.histories.is_idle(history, *client))?;
        let sender = self.histories.sender(history, client, node);
        Some(self.first_request(history, sender, op, messages))
    }

    /// Returns the domains from which clients have chosen so far.
    pub(crate) fn domains(&self) -> impl Iterator<Item = &Domain> {
        self.enumeration.domains.iter()
    }

    /// Whether a client has an open call, or may have one in a later state. That is always so if a user chooses the requests.
    pub(crate) fn may_still_call(&self, history: HistoryId, messages: &Messages) -> bool {
        self.min_spare > 0
            || self.histories.has_open_call(history, messages)
            || self.are_choosing && self.count_operations(history, messages) < self.setup.bounds.operations
    }

    /// Whether the bounds allow a further operation, but not until fewer operations are waiting.
    pub(super) fn is_held_up_by_concurrency(&self, history: HistoryId, messages: &Messages) -> bool {
        let bounds = self.setup.bounds;
        let clients = self.histories.unscripted_clients();
        let waiting = clients.filter(|client| !self.histories.is_idle(history, *client)).count();

        waiting >= bounds.concurrency && self.count_operations(history, messages) < bounds.operations
    }

    /// Returns the request with which an idle client begins an operation.
    fn first_request(
        &self,
        history: HistoryId,
        sender: Sender,
        op: &Op,
        messages: &mut Messages,
    ) -> MessageId {
        if self.setup.has_sessions() {
            let sessions = Sessions::new(Rc::clone(&self.setup));
            return sessions.first_request(sender, op, self.histories.events(history), messages);
        }

        let body = self.setup.workload().request(op).to_map();
        let is_call = matches!(self.setup.oracle, Oracle::Calls { .. });
        messages.request(sender, body, (!is_call).then_some(op), Role::First)
    }

    /// Returns the clients without a script that belong to a node.
    fn unscripted_at(&self, node: NodeIndex) -> impl Iterator<Item = ClientIndex> + use<> {
        self.histories.unscripted_clients().skip(node.index()).step_by(self.setup.nodes().len())
    }

    fn count_operations(&self, history: HistoryId, messages: &Messages) -> usize {
        if let Oracle::Calls { .. } = self.setup.oracle {
            self.histories.unscripted_clients().map(|client| self.histories.requests(history, client)).sum()
        } else {
            operations_in(self.histories.events(history), messages).count()
        }
    }

    /// Returns the operations among which clients choose next, with their hash, or `None` if the bounds allow no further
    /// operation now.
    fn next_domain(&mut self, history: HistoryId, messages: &Messages) -> Option<(Digest, Rc<Domain>)> {
        let count = self.count_operations(history, messages);
        if count >= self.setup.bounds.operations || self.is_held_up_by_concurrency(history, messages) {
            return None;
        }

        let operations: Vec<&Op> = operations_in(self.histories.events(history), messages).collect();
        let earlier = match self.setup.oracle {
            Oracle::Calls { .. } => Earlier::Calls(count),
            _ => Earlier::Operations(&operations),
        };

        let workload = self.setup.workload();
        Some(match self.origin {
            Some(Origin::Sample(sample)) => {
                (Digest::of(count), Domain::part(sample.operation(workload, count)).into())
            }
            _ => self.enumeration.domains.after(workload, &self.setup.test.load_domains, earlier),
        })
    }

    fn senders(&self, state: &State, servers: &Servers) -> Vec<Sender> {
        let history = state.history;
        let mut senders = Vec::new();

        for node in servers.node_indices().filter(|node| servers.has_clients(state, *node)) {
            for client in self.unscripted_at(node).take(self.setup.clients_per_node()) {
                let is_idle = self.histories.is_idle(history, client);
                if is_idle {
                    senders.push(self.histories.sender(history, client, node));
                }
                if self.histories.requests(history, client) == 0
                    || is_idle && self.histories.has_anonymous_clients()
                {
                    break;
                }
            }
        }
        senders
    }

    fn requests_in_domain(
        &mut self,
        history: HistoryId,
        sender: Sender,
        key: Digest,
        domain: &Domain,
        messages: &mut Messages,
    ) -> Vec<MessageId> {
        if let Some(known) = self.enumeration.by_sender.get(&(key, sender)) {
            return known.clone();
        }

        let requests: Vec<_> =
            domain.operations.iter().map(|op| self.first_request(history, sender, op, messages)).collect();
        if !self.setup.has_sessions() {
            self.enumeration.by_sender.insert((key, sender), requests.clone());
        }
        requests
    }
}

/// Returns the operations of a workload that these requests and replies begin.
fn operations_in<'m>(events: &'m [MessageId], messages: &'m Messages) -> impl Iterator<Item = &'m Op> {
    let first_requests =
        events.iter().map(|event| messages.get(*event)).filter(|event| event.role != Role::Further);
    first_requests.filter_map(|request| request.op.as_deref())
}
