//! Dispatches each incoming message to the module that handles it.

use std::rc::Rc;

use maelstrom::{Error, RawMessage, Result, driver_api::wrapper};
use maelstrom_admin::{GetStatus, Operation, PREFIX};
use serde::Serialize;

use super::Member;
use crate::{
    disk_check::require,
    format::{VERSION, Vote},
    link::Peer,
    timing::ELECTION_TIMEOUT,
    wire::{
        APPEND, Append, CHUNK, FETCH_ENTRIES, HANDOVER, HELLO, INSTALL, Install, MEASURE, OK, PRE_VOTE,
        REPLIES, REQUESTS, Report, Route, VOTE, VoteRequest, VoteResponse,
    },
};

impl Member {
    /// Handles one message. An error becomes the reply.
    pub(crate) fn receive(self: &Rc<Self>, message: &RawMessage<'_>) -> Result<()> {
        if !message.kind().starts_with(PREFIX) {
            return self.accept(message);
        }
        if wrapper::refuse_client(&self.node, message) {
            return Ok(());
        }

        if message.body.payload.text(GetStatus::AFTER_FREEZE).is_some() {
            self.clock.forget_delays();
        }

        match Operation::read(&message.body.payload)? {
            Some(operation) => self.answer(message, async |member| member.operate(operation).await),
            None => self.receive_from_member(message)?,
        }
        Ok(())
    }

    fn receive_from_member(self: &Rc<Self>, message: &RawMessage<'_>) -> Result<()> {
        let payload = &message.body.payload;
        let version: u64 = payload.field("version")?;
        if version != VERSION {
            let text = format!("it has version {version} of the protocol, and this release reads {VERSION}");
            return Err(self.refusal(message, &text));
        }

        if message.kind() == HELLO {
            self.meet(&message.src, &payload.field("content")?);
            self.answer_member(message, async |member| Ok(member.hello()));
            return Ok(());
        }

        let sender = self.sender_of(message)?;
        self.replica.refuse_if_diverged()?;

        match message.kind() {
            REQUESTS => self.serve(&sender, payload.field("content")?),
            REPLIES => self.relay(payload.field("content")?),
            APPEND => {
                let append = payload.field("content")?;

                self.link.follow_slowdown(sender.id, payload);
                self.check_append(&sender, &append)?;
                self.answer_member(message, async |member| {
                    member.bootstrap_log().await;
                    member.raft.on_append(append).await
                });
            }
            VOTE => {
                let request = self.read_vote_request(message)?;

                self.link.follow_slowdown(sender.id, payload);
                self.answer_member(message, async |member| member.vote(request).await);
            }
            PRE_VOTE => {
                let request = self.read_vote_request(message)?;
                self.answer_member(message, async move |member| member.pre_vote(&sender, request).await);
            }
            FETCH_ENTRIES => {
                let request = payload.field("content")?;
                self.answer_member(message, async |member| member.entries_for(request));
            }
            MEASURE => {
                let bytes = payload.field("content")?;
                self.answer_member(message, async move |member| member.measure(bytes).await);
            }
            HANDOVER => {
                let handover = payload.field("content")?;
                self.answer_member(message, async |member| member.raft.on_handover(handover).await);
            }
            CHUNK => {
                self.replica.receive(&payload.field("content")?)?;
                self.answer_member(message, async |_| Ok(()));
            }
            INSTALL => {
                let install: Install = payload.field("content")?;
                self.check_install(&install)?;

                let data = self.replica.complete(install.transfer, install.chunks)?;
                self.answer_member(message, async |member| member.raft.on_install(install, data).await);
            }
            _ => return Err(payload.not_supported()),
        }
        Ok(())
    }

    fn read_vote_request(&self, message: &RawMessage<'_>) -> Result<VoteRequest> {
        let request: VoteRequest = message.body.payload.field("content")?;

        // A ping has no report.
        if request.report.is_some() {
            self.require_report(&message.src, request.report.as_ref())?;
        }
        Ok(request)
    }

    fn check_append(&self, leader: &Peer, append: &Append) -> Result<()> {
        let committed = append.committed.map_or(0, |committed| committed.index);
        self.known_commit.set(self.known_commit.get().max(committed));

        // This leader may have joined after all that this disk knows.
        if self.disk.is_recovering() {
            self.contacts.borrow_mut().add(&leader.name);
        }

        self.disk.raise_marks(&append.marks);
        require(self.disk.may_follow(append.vote) || self.is_outvoted(append.vote))?;
        self.compare_log(append)
    }

    fn check_install(&self, install: &Install) -> Result<()> {
        require(self.disk.may_follow(install.vote) || self.is_outvoted(install.vote))?;

        if !self.is_outvoted(install.vote) && self.disk.contradicts(&install.header.history()) {
            self.replica.mark_diverged()?;
        }
        self.replica.refuse_if_diverged()
    }

    /// Whether this member has a later vote. Raft then refuses the leader, with a reply that makes it step down.
    pub(super) fn is_outvoted(&self, leader: Vote) -> bool {
        leader.leader_id() < self.raft.vote().leader_id()
    }

    async fn vote(&self, request: VoteRequest) -> Result<VoteResponse> {
        self.disk.learn(request.report.as_ref());
        require(self.disk.may_follow(request.vote) && self.disk.may_support(&request))?;

        self.bootstrap_log().await;
        let response = self.raft.on_vote(request).await?;

        // Without a running leader, nothing shows that any disk is the latest.
        if response.is_granted && self.disk.is_disk_old() {
            wrapper::warn(
                &self.node,
                format_args!(
                    "ACKNOWLEDGED WRITES MAY BE GONE: this member votes with an old disk; if other disks have gone back in \
                     time too, the service goes on from the newest of them"
                ),
            );
        }
        Ok(response)
    }

    /// Answers a pre-vote. A [`PING`](crate::wire::PING) and a [`REPORT`](crate::wire::REPORT) use the same
    /// message, and are answered here too.
    async fn pre_vote(&self, sender: &Peer, request: VoteRequest) -> Result<VoteResponse> {
        self.disk.learn(request.report.as_ref());
        if let Some(report) = request.report.as_ref().filter(|report| report.program.is_some()) {
            self.note_program(sender.id, report);
        }

        let may_support = self.disk.may_support(&request);
        let wants_report = request.report.is_some();
        let start = request.report.as_ref().and_then(|report| report.recovering_start);

        // A leader that has restarted no longer runs the migration that it has announced.
        if start.is_some() && self.would_convert() {
            self.clock.slowdown.borrow_mut().hear(sender.id, 1, self.node.now());
        }

        let mut response = self.raft.on_pre_vote(request).await?;
        response.is_granted &= may_support;
        response.report = wants_report.then(|| Report {
            members: Some(self.members_or_founders()),
            counted_until: start.and_then(|start| self.disk.counted_until(sender.id, start)),
            misses_leader: self.raft.silence() > ELECTION_TIMEOUT.end,
            ..self.own_report()
        });
        Ok(response)
    }

    /// Returns the sender of a message. Fails unless the message is addressed to this disk's member id.
    fn sender_of(&self, message: &RawMessage<'_>) -> Result<Peer> {
        let Route { cluster, from, to } = message.body.payload.field("route")?;

        match self.link.cluster() {
            Some(own) if own.id != cluster => {
                Err(self.refusal(message, "its data belongs to another cluster"))
            }
            Some(_) if to == self.link.id => Ok(Peer { id: from, name: message.src.clone() }),
            _ => {
                // This node has lost its disk, or has not heard of the bootstrap yet.
                self.contacts.borrow_mut().add(&message.src);
                Err(Error::abort("this node is not that member"))
            }
        }
    }

    /// Logs and returns an error that only an operator can fix.
    fn refusal(&self, message: &RawMessage<'_>, reason: &str) -> Error {
        self.warn_about(&message.src, reason);
        Error::abort(format_args!("{} is refused: {reason}", message.src))
    }

    fn answer_member<C: Serialize>(
        self: &Rc<Self>,
        request: &RawMessage<'_>,
        content: impl AsyncFnOnce(Rc<Self>) -> Result<C> + 'static,
    ) {
        self.answer(request, async |member| {
            let content = content(Rc::clone(&member)).await?;
            Ok(member.link.envelope(OK, None, content))
        });
    }

    fn answer<P: Serialize>(
        self: &Rc<Self>,
        request: &RawMessage<'_>,
        payload: impl AsyncFnOnce(Rc<Self>) -> Result<P> + 'static,
    ) {
        let (sender, msg_id) = (request.src.clone(), request.body.msg_id);

        self.spawn(async move |member| match (payload(Rc::clone(&member)).await, msg_id) {
            (Ok(payload), Some(msg_id)) => wrapper::reply(&member.node, &sender, msg_id, &payload),
            (Err(error), Some(msg_id)) => wrapper::reply(&member.node, &sender, msg_id, &error),
            (_, None) => {}
        });
    }
}
