//! Enumerated client scripts: in each state, an idle client may invoke any operation of the domain.
//!
//! As in a timed run, a client stays at its node. Those that have not been used are interchangeable, so only
//! the first of a node is offered. Scripts with a common beginning share its states.

use std::rc::Rc;

use super::{State, StateSpace};
use crate::{
    harness::workload::{Domain, Op},
    model_check::{
        NodeIndex, Oracle,
        domain::{Domains, Earlier},
        hashing::{Digest, FastMap},
        ids::{ClientIndex, HistoryId, MessageId, RosterId},
        messages::{Messages, Role, Sender},
        sessions::Sessions,
        trace::Origin,
    },
};

/// What is known about the requests that clients can choose.
#[derive(Default)]
pub(super) struct Enumeration {
    domains: Domains,
    by_history: FastMap<(HistoryId, RosterId), Rc<[MessageId]>>,
    /// Without sessions, requests follow from their domain and their sender.
    by_sender: FastMap<(Digest, Sender), Vec<MessageId>>,
}

impl StateSpace {
    /// Returns the requests with which clients can begin an operation.
    pub(super) fn possible_requests(&mut self, state: &State) -> Rc<[MessageId]> {
        let State { history, roster, .. } = *state;
        if let Some(known) = self.enumeration.by_history.get(&(history, roster)) {
            return Rc::clone(known);
        }

        let mut requests = Vec::new();
        if let Some((key, domain)) = self.next_domain(history) {
            for sender in self.senders(state) {
                requests.extend(self.requests_of(history, sender, key, &domain));
            }
        }

        Rc::clone(self.enumeration.by_history.entry((history, roster)).or_insert(requests.into()))
    }

    /// Returns the request with which an idle client begins an operation.
    pub(super) fn first_request(&mut self, history: HistoryId, sender: Sender, op: &Op) -> MessageId {
        if self.setup.has_sessions() {
            let sessions = Sessions::new(Rc::clone(&self.setup));
            return sessions.first_request(sender, op, self.histories.events(history), &mut self.messages);
        }

        let body = self.setup.workload().request(op).to_map();
        let is_call = matches!(self.setup.oracle, Oracle::Calls { .. });
        self.messages.request(sender, body, (!is_call).then_some(op), Role::First)
    }

    /// Returns the clients without a script that belong to a node.
    pub(super) fn clients_of(&self, node: NodeIndex) -> impl Iterator<Item = ClientIndex> + use<> {
        self.histories.unscripted_clients().skip(node.index()).step_by(self.nodes.len())
    }

    /// Whether the bounds allow a further operation, but not while so many wait.
    pub(super) fn is_held_up_by_concurrency(&self, history: HistoryId) -> bool {
        let bounds = self.setup.bounds;
        let clients = self.histories.unscripted_clients();
        let waiting = clients.filter(|client| !self.histories.is_idle(history, *client)).count();

        waiting >= bounds.concurrency && self.count_operations(history) < bounds.operations
    }

    fn count_operations(&self, history: HistoryId) -> usize {
        if let Oracle::Calls { .. } = self.setup.oracle {
            self.histories.unscripted_clients().map(|client| self.histories.requests(history, client)).sum()
        } else {
            operations_in(self.histories.events(history), &self.messages).count()
        }
    }

    /// Returns `None` if the bounds allow no further operation now.
    fn next_domain(&mut self, history: HistoryId) -> Option<(Digest, Rc<Domain>)> {
        let count = self.count_operations(history);
        if count >= self.setup.bounds.operations || self.is_held_up_by_concurrency(history) {
            return None;
        }

        let operations: Vec<&Op> = operations_in(self.histories.events(history), &self.messages).collect();
        let earlier = match self.setup.oracle {
            Oracle::Calls { .. } => Earlier::Calls(count),
            _ => Earlier::Operations(&operations),
        };

        let workload = self.setup.workload();
        Some(match self.origin {
            Some(Origin::Sample(sample)) => {
                (Digest::of(count), Domain::part(sample.operation(workload, count)).into())
            }
            _ => self.enumeration.domains.after(workload, earlier),
        })
    }

    fn senders(&self, state: &State) -> Vec<Sender> {
        let history = state.history;
        let mut senders = Vec::new();

        for node in self.node_indices().filter(|node| self.has_clients(state, *node)) {
            // Even one operation at a time can come from two clients.
            for client in self.clients_of(node).take(self.setup.bounds.concurrency.max(2)) {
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

    fn requests_of(
        &mut self,
        history: HistoryId,
        sender: Sender,
        key: Digest,
        domain: &Domain,
    ) -> Vec<MessageId> {
        if let Some(known) = self.enumeration.by_sender.get(&(key, sender)) {
            return known.clone();
        }

        let requests: Vec<_> =
            domain.operations.iter().map(|op| self.first_request(history, sender, op)).collect();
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
