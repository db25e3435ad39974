//! Forwards requests to the leader, and replies back to the clients.
//!
//! A request is sent once, to one instance. If that ends, the client gets an indefinite error, as if a bare node had crashed.
//!
//! The network may duplicate a forwarded request. The instance drops such copies: see `service/copies.rs`.

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use maelstrom::{
    Error, NodeId, RawMessage, RawPayload, Result,
    driver_api::{Messages, once::KEYED, wrapper},
    future::select,
};

use super::Member;
use crate::{
    format::{InstanceId, Raw},
    limits::Limits,
    link::Peer,
    service::NAME,
    timing::{
        CALLER_TIMEOUT, HEARTBEAT_INTERVAL, LEADER_TIMEOUT, MAX_LEADER_TIMEOUT, SHORT_DELAY,
        SHORT_LEADER_TIMEOUT, UNREACHABLE_TIMEOUT,
    },
    wire::{Packet, REQUESTS, Reply, Request, Ticket, payload},
};

/// The memory that a member keeps for each request that it has forwarded.
const TICKET_BYTES: usize = 64;

/// The requests that this member has received, and not answered.
#[derive(Default)]
pub(super) struct PendingRequests {
    waiting: VecDeque<(Client, Raw)>,
    waiting_bytes: usize,
    /// The forwarded requests, all of which were sent to `instance`.
    sent: BTreeMap<Ticket, Client>,
    sent_bytes: usize,
    /// The senders of the latest one-way messages that have a `msg_id` (a host gives one to every message). They don't count
    /// towards the limits, and are kept only so that their errors can be delivered.
    one_way: BTreeMap<Ticket, Client>,
    instance: Option<InstanceId>,
}

struct Client {
    name: NodeId,
    msg_id: Option<u64>,
    is_one_way: bool,
    since: Duration,
    /// The size of its request, with [`TICKET_BYTES`].
    bytes: usize,
}

impl PendingRequests {
    /// Whether the limits on pending requests are reached. Small requests may exceed the limit on their
    /// count, since long polls could otherwise keep out the write that they wait for.
    fn is_full(&self, limits: &Limits) -> bool {
        let counted = if self.sent_bytes < limits.waiting_bytes { 0 } else { self.sent.len() };
        self.waiting.len() + counted >= limits.requests
    }

    fn add_sent(&mut self, ticket: Ticket, client: Client, limits: &Limits) {
        if client.is_one_way {
            self.one_way.insert(ticket, client);
        } else {
            self.sent_bytes += client.bytes;
            self.sent.insert(ticket, client);
        }

        if self.one_way.len() > limits.requests {
            self.one_way.pop_first();
        }
    }

    fn remove_sent(&mut self, ticket: Ticket) -> Option<Client> {
        let client = self.sent.remove(&ticket).inspect(|client| self.sent_bytes -= client.bytes);
        client.or_else(|| self.one_way.remove(&ticket))
    }

    fn pop_waiting(&mut self) -> Option<(Client, Raw)> {
        self.waiting.pop_front().inspect(|(_, payload)| self.waiting_bytes -= payload.get().len())
    }
}

impl Member {
    /// Accepts a message for the service, to be forwarded to the member that runs the service.
    pub(super) fn accept(&self, message: &RawMessage<'_>) -> Result<()> {
        if wrapper::is_reliable(message.kind()) {
            return wrapper::refuse_reliable(&self.node, message);
        }
        if message.src == NAME {
            return Err(Error::malformed_request(format_args!(
                "`{NAME}` is the name of the replicated node itself"
            )));
        }
        if wrapper::refuse_marked(&self.node, self.service.messages, message) {
            return Ok(());
        }

        let request = payload(&message.body.payload);
        let mut pending = self.pending.borrow_mut();
        self.ensure_capacity(&mut pending, request.get().len())?;

        let client = Client {
            name: message.src.clone(),
            msg_id: message.body.msg_id,
            is_one_way: message.body.msg_id.is_some()
                && is_one_way(self.service.messages, &message.body.payload),
            since: self.node.now(),
            bytes: request.get().len() + TICKET_BYTES,
        };
        pending.waiting_bytes += request.get().len();
        pending.waiting.push_back((client, request));
        self.request_arrived.raise();
        Ok(())
    }

    pub(super) fn relay(&self, replies: Vec<Reply>) {
        for Reply { ticket, payload } in replies {
            if let Some(Client { name, msg_id: Some(msg_id), .. }) =
                self.pending.borrow_mut().remove_sent(ticket)
            {
                wrapper::reply(&self.node, &name, msg_id, &payload);
            }
        }
    }

    pub(super) async fn forward(&self) {
        let mut unreachable_since = None;

        loop {
            if self.pending.borrow().waiting.is_empty() && self.pending.borrow().sent.is_empty() {
                self.request_arrived.wait().await;
            } else {
                select(self.request_arrived.wait(), self.node.sleep(SHORT_DELAY)).await;
            }

            // The requests that were read together travel together.
            self.node.sleep(Duration::ZERO).await;

            self.fail_those_of_ended_instance();
            if let Some((leader, instance)) = self.address() {
                unreachable_since = None;
                self.send_waiting(&leader, instance);
                continue;
            }

            self.refuse_waiting(self.leader_timeout(), self.why_unavailable());
            unreachable_since.get_or_insert(self.node.now());
            if !self.clock.is_recent(unreachable_since, UNREACHABLE_TIMEOUT) {
                self.fail_sent("this member has lost its leader");
            }
        }
    }

    /// Answers all requests, because this member stops.
    pub(super) fn fail_pending_requests(&self) {
        self.refuse_waiting(Duration::ZERO, "this member is stopping");
        self.fail_sent("this member has stopped");
    }

    /// Returns the member and the instance that run the service, or `None` if that is in doubt. Requests are then kept back,
    /// because a request that was never forwarded can still get a definite error.
    pub(super) fn address(&self) -> Option<(Peer, InstanceId)> {
        let (header, vote) = (self.replica.header(), self.raft.vote());
        let begun = header.begun.filter(|begun| begun.leader_id() == vote.leader_id())?;

        let is_up = if begun.leader == self.link.id {
            self.instance.borrow().as_ref().is_some_and(|instance| !instance.is_loading())
                && self.link.has_quorum()
        } else {
            self.raft.silence() < 3 * HEARTBEAT_INTERVAL
        };

        let name = header.members.names.get(&begun.leader).filter(|_| is_up)?;
        Some((Peer { id: begun.leader, name: name.into() }, begun.index))
    }

    /// Returns why there is no [address](Self::address).
    pub(super) fn why_unavailable(&self) -> &'static str {
        if self.link.cluster().is_none() && self.has_operator() {
            "this member knows no cluster; a new service waits for its operator's `init` or `restore`"
        } else if self.has_diverged() {
            "this member's data differs from another member's"
        } else if self.disk.is_recovering() {
            "this member has restarted, and waits for the other members"
        } else if self.is_restoring() {
            "the service is being restored from a backup"
        } else if self.would_convert() && self.raft.silence() < 3 * HEARTBEAT_INTERVAL {
            "the service is being upgraded, and waits for the members that may run an older version"
        } else {
            "the service has no leader that this member can reach"
        }
    }

    fn leader_timeout(&self) -> Duration {
        if self.raft.silence().min(self.node.now()) > LEADER_TIMEOUT {
            SHORT_LEADER_TIMEOUT
        } else {
            self.clock.stretch(LEADER_TIMEOUT).min(MAX_LEADER_TIMEOUT)
        }
    }

    fn ensure_capacity(&self, pending: &mut PendingRequests, bytes: usize) -> Result<()> {
        let limits = &self.replica.limits;

        while pending.is_full(limits)
            && let Some((&ticket, oldest)) = pending.sent.first_key_value()
            && pending.waiting.len() < limits.requests
            && !self.clock.is_recent(Some(oldest.since), CALLER_TIMEOUT)
        {
            self.fail(oldest, &Error::timeout("the service has not replied, and other requests wait"));
            pending.remove_sent(ticket);
        }

        if pending.is_full(limits) || pending.waiting_bytes + bytes > limits.waiting_bytes {
            return Err(Error::temporarily_unavailable(format_args!(
                "there is no room for this request; a member holds {} requests and {} bytes",
                limits.requests, limits.waiting_bytes
            )));
        }
        Ok(())
    }

    fn send_waiting(&self, leader: &Peer, instance: InstanceId) {
        while !self.pending.borrow().waiting.is_empty() {
            let packet = Packet { instance, number: self.link.next_ticket(), requests: self.take_packet() };

            if leader.id == self.link.id {
                self.serve(leader, packet);
            } else {
                self.link.send(leader, REQUESTS, &packet);
            }
        }
    }

    fn take_packet(&self) -> Vec<Request> {
        let mut pending = self.pending.borrow_mut();
        let (mut requests, mut bytes) = (Vec::new(), 0);

        while bytes < self.replica.limits.message_bytes
            && let Some((client, payload)) = pending.pop_waiting()
        {
            let ticket = client.msg_id.map(|_| self.link.next_ticket());
            bytes += payload.get().len() + client.name.len();

            requests.push(Request {
                ticket,
                is_one_way: client.is_one_way,
                sender: client.name.clone(),
                payload,
            });
            if let Some(ticket) = ticket {
                pending.add_sent(ticket, client, &self.replica.limits);
            }
        }
        requests
    }

    fn fail_those_of_ended_instance(&self) {
        let current = self.replica.header().instance();
        let former = std::mem::replace(&mut self.pending.borrow_mut().instance, current);

        if former != current {
            self.fail_sent("the service has restarted");
        }
    }

    fn fail_sent(&self, reason: &str) {
        let error = Error::timeout(format_args!("{reason}, and the request may have taken effect"));

        self.pending.borrow_mut().sent_bytes = 0;
        for client in std::mem::take(&mut self.pending.borrow_mut().sent).values() {
            self.fail(client, &error);
        }
    }

    /// Refuses the requests that have waited for this long.
    fn refuse_waiting(&self, time: Duration, reason: &str) {
        let mut pending = self.pending.borrow_mut();

        while pending.waiting.front().is_some_and(|(client, _)| client.since + time <= self.node.now())
            && let Some((client, _)) = pending.pop_waiting()
        {
            self.fail(&client, &Error::temporarily_unavailable(reason));
        }
    }

    fn fail(&self, Client { name, msg_id, .. }: &Client, error: &Error) {
        match msg_id {
            Some(msg_id) => wrapper::reply(&self.node, name, *msg_id, error),
            None => wrapper::warn(&self.node, format_args!("dropped a message from {name}: {error}")),
        }
    }
}

fn is_one_way(messages: &Messages, payload: &RawPayload<'_>) -> bool {
    match payload.kind() {
        // That saves reading the request within.
        _ if !has_any_one_way_handler(messages) => false,
        KEYED => payload
            .field("request")
            .is_ok_and(|request: RawPayload<'_>| has_one_way_handler(messages, request.kind())),
        kind => has_one_way_handler(messages, kind),
    }
}

fn has_any_one_way_handler(messages: &Messages) -> bool {
    messages.handled.iter().any(|handled| handled.reply.is_none())
        || messages.parts.iter().any(|part| has_any_one_way_handler(part.messages))
}

/// Whether a `#[message]` of the node or of one of its parts handles this type.
fn has_one_way_handler(messages: &Messages, kind: &str) -> bool {
    match messages.part_for(kind).map(|index| &messages.parts[index]) {
        Some(part) => {
            kind.strip_prefix(part.prefix).is_some_and(|kind| has_one_way_handler(part.messages, kind))
        }
        None => {
            messages.handled.iter().any(|handled| handled.message.kind == kind && handled.reply.is_none())
        }
    }
}
