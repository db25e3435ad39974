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
        messages::{Role, Sender},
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

    /// Returns `None` if the bounds allow no further operation now.
    fn next_domain(&mut self, history: HistoryId) -> Option<(Digest, Rc<Domain>)> {
        let clients = self.histories.unscripted_clients();
        let waiting = clients.clone().filter(|client| !self.histories.is_idle(history, *client)).count();

        let events = self.histories.events(history).iter().map(|event| self.messages.get(*event));
        let first_requests = events.filter(|event| event.role != Role::Further);
        let operations: Vec<&Op> = first_requests.filter_map(|request| request.op.as_deref()).collect();

        let (count, earlier) = if let Oracle::Calls { .. } = self.setup.oracle {
            let calls = clients.map(|client| self.histories.requests(history, client)).sum();
            (calls, Earlier::Calls(calls))
        } else {
            (operations.len(), Earlier::Operations(&operations))
        };

        let bounds = self.setup.bounds;
        if count >= bounds.operations || waiting >= bounds.concurrency {
            return None;
        }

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
                if self.histories.is_idle(history, client) {
                    senders.push(self.histories.sender(history, client, node));
                }
                if self.histories.requests(history, client) == 0 {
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
