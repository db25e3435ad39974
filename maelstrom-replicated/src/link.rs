//! A member's stored identity, and the RPC layer through which it calls other members.
//!
//! A member's id belongs to its disk: an empty disk gets a new one. Raft's messages and forwarded requests name the cluster,
//! and the ids of both the sender and the receiver. So a machine whose disk was emptied never votes in place of the member that
//! it was before.
//!
//! A late reply counts. A request counts as lost only when the receiver has answered a later probe, so a slow
//! link gets no copies.

use std::{
    cell::{Cell, OnceCell, RefCell},
    collections::BTreeSet,
    future::ready,
    pin::pin,
    rc::Rc,
    time::Duration,
};

use futures_util::{
    StreamExt,
    stream::{FuturesUnordered, pending},
};
use maelstrom::{
    Error, ErrorCode, NodeId, RawMessage, RawPayload, Result,
    driver_api::wrapper::{self, Outer, REPLICATED},
    future::{Either, select},
    rand::{Rng, RngExt},
};
use serde::{
    Serialize,
    de::{DeserializeOwned, IgnoredAny},
};

use crate::{
    format::{Cluster, MemberId, VERSION, check_version},
    peers::{Answers, Peers},
    runtime::Clock,
    timing::{
        ELECTION_TIMEOUT, OVERTAKING_TIME_PER_BYTE, PROBE_INTERVAL, REPLY_TIMEOUT, REPLY_TIMEOUT_PER_BYTE,
        RPC_TIMEOUT, SHORT_DELAY,
    },
    wire::{
        APPEND, Envelope, HELLO, Hello, MEASURE, Measurement, PING, PRE_VOTE, PaddedPing, REPORT, Report,
        Route, Ticket, VOTE, VoteRequest, VoteResponse,
    },
};

pub(crate) struct Link {
    pub(crate) node: Rc<Outer>,
    pub(crate) clock: Rc<Clock>,
    pub(crate) id: MemberId,
    /// Whether the disk had its id before this start.
    pub(crate) has_restarted: bool,
    pub(crate) peers: RefCell<Peers>,
    cluster: OnceCell<Cluster>,
    last_ticket: Cell<Ticket>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Peer {
    pub(crate) id: MemberId,
    pub(crate) name: NodeId,
}

impl Link {
    /// Reads the identity, or gives an empty disk one.
    pub(crate) fn open(clock: Rc<Clock>) -> Result<Self> {
        let node = Rc::clone(&clock.node);
        let storage = node.storage().part(REPLICATED);

        match storage.get("version")? {
            Some(version) => check_version(version)?,
            None if wrapper::stored(&node).is_empty() => storage.put("version", &VERSION)?,
            None => {
                return Err(Error::crash(
                    "the stored data belongs to a node that is not replicated: keep this directory, save its data with \
                     the host's `backup FILE --directory DIR`, start the members on new directories, and `restore` that file",
                ));
            }
        }

        let stored_id = storage.get("id")?;
        let id = stored_id.unwrap_or_else(|| random_id(&node));
        // The step is random, or an old copy of the disk would repeat its tickets.
        let starts = storage.get("starts")?.unwrap_or(0) + node.rng().random_range(1..1 << 28);
        let cluster = storage.get::<Cluster>("cluster")?.map_or_default(OnceCell::from);

        if cluster.get().is_some() && wrapper::deployment(&node).is_some_and(|deployment| deployment.is_copy)
        {
            return Err(Error::precondition_failed(
                "the data directory is a copy, so it may lack votes and writes that this member has acknowledged: \
                 if the other members serve, move it aside and keep it, and this member gets the data from them; \
                 if their data is lost, save this copy with the host's `backup FILE --directory DIR`, and `restore` that file",
            ));
        }

        storage.put("id", &id)?;
        storage.put("starts", &starts)?;

        Ok(Self {
            node,
            clock,
            id,
            has_restarted: stored_id.is_some(),
            cluster,
            last_ticket: Cell::new(Ticket(starts, 0)),
            peers: RefCell::new(Peers::new(id)),
        })
    }

    pub(crate) fn cluster(&self) -> Option<&Cluster> {
        self.cluster.get()
    }

    /// Binds this disk permanently to a cluster, unless it is already bound to one. Returns whether it now
    /// belongs to the given cluster.
    pub(crate) fn adopt(&self, cluster: &Cluster) -> bool {
        let own = self.cluster.get_or_init(|| {
            self.node.storage().part(REPLICATED).put("cluster", cluster).expect("it is JSON");
            cluster.clone()
        });
        own.id == cluster.id
    }

    /// Returns the number of this member's current start.
    pub(crate) fn start(&self) -> u64 {
        self.last_ticket.get().0
    }

    pub(crate) fn answers(&self, member: MemberId) -> Answers {
        self.peers.borrow().answers(member)
    }

    pub(crate) fn next_ticket(&self) -> Ticket {
        let Ticket(start, count) = self.last_ticket.get();

        self.last_ticket.set(Ticket(start, count + 1));
        self.last_ticket.get()
    }

    /// Whether a member has recently answered a request of any type.
    pub(crate) fn is_answering(&self, member: MemberId) -> bool {
        self.is_fresh(self.answers(member))
    }

    /// Whether a majority has recently answered, not counting the members that refuse this leader's appends.
    pub(crate) fn hears_majority(&self) -> bool {
        self.peers.borrow().is_majority(|answers| self.is_fresh(answers) && !answers.has_refused)
    }

    pub(crate) fn hears_majority_of(&self, voters: &BTreeSet<MemberId>) -> bool {
        self.peers.borrow().is_majority_of(voters, |answers| self.is_fresh(answers))
    }

    /// Whether a majority has answered this leader's vote requests or appends within the longest election timeout.
    pub(crate) fn has_quorum(&self) -> bool {
        self.peers.borrow().is_majority(|answers| self.clock.is_recent(answers.counted, ELECTION_TIMEOUT.end))
    }

    pub(crate) fn send(&self, to: &Peer, kind: &'static str, content: &impl Serialize) {
        self.node.send(&to.name, &self.envelope(kind, self.route(to), content));
    }

    /// Sends a request of about this size, and waits until it is answered or known to be lost.
    pub(crate) async fn call<R: DeserializeOwned>(
        &self,
        to: &Peer,
        kind: &'static str,
        content: &impl Serialize,
        bytes: usize,
    ) -> Result<R> {
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        let reply = self.exchange(to, kind, content, REPLY_TIMEOUT + REPLY_TIMEOUT_PER_BYTE * bytes);

        let loss = async {
            self.node.sleep(self.clock.stretch(PROBE_INTERVAL)).await;
            self.probe_until_answered(to).await?;
            self.node.sleep(self.clock.stretch(SHORT_DELAY) + OVERTAKING_TIME_PER_BYTE * bytes).await;
            Err(Error::timeout("the request or its reply is lost"))
        };
        select(pin!(reply), pin!(loss)).await.factor_first().0
    }

    pub(crate) async fn request_vote(&self, to: &Peer, request: &VoteRequest) -> Result<VoteResponse> {
        self.exchange(to, VOTE, request, REPLY_TIMEOUT).await
    }

    /// Asks whether a member would grant this vote.
    pub(crate) async fn request_pre_vote(&self, to: &Peer, request: &VoteRequest) -> Result<VoteResponse> {
        self.exchange(to, PRE_VOTE, request, REPLY_TIMEOUT).await
    }

    /// Sends this member's report to another member, and returns that member's vote, last log entry and report. A lost message
    /// takes long to time out, so callers should ask again without waiting for this call to end.
    pub(crate) async fn exchange_reports(&self, to: &Peer, own: Report) -> Result<VoteResponse> {
        let request = VoteRequest { report: Some(own), ..VoteRequest::default() };
        self.exchange(to, REPORT, &request, REPLY_TIMEOUT).await
    }

    /// Asks a member to measure its commit time. The member may wait this long for others before it answers.
    pub(crate) async fn request_measurement(
        &self,
        to: &Peer,
        bytes: usize,
        wait: Duration,
    ) -> Result<Measurement> {
        self.exchange(to, MEASURE, &bytes, REPLY_TIMEOUT + wait).await
    }

    pub(crate) fn send_report(&self, to: &Peer, own: Report) {
        self.send(to, REPORT, &VoteRequest { report: Some(own), ..VoteRequest::default() });
    }

    /// Waits until a member answers. Fails if it refuses.
    pub(crate) async fn ping(&self, to: &Peer) -> Result<()> {
        self.node.within(REPLY_TIMEOUT, self.probe_until_answered(to)).await
    }

    /// Waits until a member has received this text. Fails if it refuses.
    pub(crate) async fn ping_with(&self, to: &Peer, padding: &str) -> Result<()> {
        let request = PaddedPing { request: VoteRequest::default(), padding };

        loop {
            let reply = self.call::<IgnoredAny>(to, PING, &request, padding.len()).await;
            if !is_timeout(&reply) {
                return reply.map(drop);
            }
        }
    }

    pub(crate) async fn exchange_hellos(&self, to: &NodeId, own: &Hello) -> Result<Hello> {
        let line = wrapper::call(&self.node, to, &self.envelope(HELLO, None, own), REPLY_TIMEOUT).await?;
        RawMessage::from_line(&line)?.body.payload.field("content")
    }

    pub(crate) fn envelope<C>(&self, kind: &'static str, route: Option<Route>, content: C) -> Envelope<C> {
        let factor = if is_for_majority(kind) { self.clock.factor() } else { self.clock.own_factor() };
        Envelope { kind, version: VERSION, route, slowdown: (factor > 1).then_some(factor), content }
    }

    /// Adopts the slowdown (the factor by which timeouts are stretched) that a leader or a candidate announces in a request.
    pub(crate) fn follow_slowdown(&self, sender: MemberId, request: &RawPayload<'_>) {
        self.clock.slowdown.borrow_mut().follow(sender, slowdown_of(request), self.node.now());
    }

    async fn exchange<R: DeserializeOwned>(
        &self,
        to: &Peer,
        kind: &'static str,
        content: &impl Serialize,
        timeout: Duration,
    ) -> Result<R> {
        let sent = self.node.now();
        let former_factor = self.clock.factor();

        let request = self.envelope(kind, self.route(to), content);
        let line =
            wrapper::call(&self.node, &to.name, &request, timeout + self.clock.stretch(2 * RPC_TIMEOUT))
                .await?;
        let reply = RawMessage::from_line(&line)?.body.payload;

        self.peers.borrow_mut().answers_mut(to.id).any = Some(self.node.now());
        if is_for_majority(kind) {
            self.clock.slowdown.borrow_mut().hear(to.id, slowdown_of(&reply), self.node.now());
            self.count_reply(to.id, sent, former_factor);
        }
        reply.field("content")
    }

    fn is_fresh(&self, answers: Answers) -> bool {
        self.clock.is_recent(answers.any, 2 * RPC_TIMEOUT)
    }

    fn count_reply(&self, member: MemberId, sent: Duration, former_factor: u32) {
        let now = self.node.now();
        let mut peers = self.peers.borrow_mut();

        // One late reply only doubles the slowdown, because the link may have been down for a moment.
        if peers.was_awaited(member, sent) {
            self.clock.allow_for_round_trip(now.saturating_sub(sent), 2 * former_factor);
        }

        let answers = peers.answers_mut(member);
        answers.counted = Some(now);
        answers.counted_request = answers.counted_request.max(Some(sent));
    }

    async fn probe_until_answered(&self, to: &Peer) -> Result<()> {
        let probe = VoteRequest::default();
        let mut probes = FuturesUnordered::new();

        loop {
            probes.push(self.exchange::<IgnoredAny>(to, PING, &probe, REPLY_TIMEOUT));
            let mut answers = probes.by_ref().filter(|reply| ready(!is_timeout(reply))).chain(pending());

            if let Either::Left((Some(reply), _)) =
                select(answers.next(), self.node.sleep(PROBE_INTERVAL)).await
            {
                return reply.map(drop);
            }
        }
    }

    fn route(&self, to: &Peer) -> Option<Route> {
        Some(Route { cluster: self.cluster()?.id, from: self.id, to: to.id })
    }
}

/// Returns a random id of 52 bits, which any JSON library reads exactly.
pub(crate) fn random_id(node: &Outer) -> u64 {
    node.rng().next_u64() >> 12
}

/// Whether a call has ended without an answer. Any other error is a refusal.
pub(crate) fn is_timeout<T>(reply: &Result<T>) -> bool {
    reply.as_ref().is_err_and(|error| error.code() == ErrorCode::Timeout)
}

/// Whether the sender of this type of request waits for the replies of a majority.
fn is_for_majority(kind: &str) -> bool {
    [APPEND, VOTE].contains(&kind)
}

fn slowdown_of(message: &RawPayload<'_>) -> u32 {
    message.text("slowdown").and_then(|factor| factor.parse().ok()).unwrap_or(1)
}
