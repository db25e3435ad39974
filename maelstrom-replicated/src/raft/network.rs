//! openraft's network layer, which sends Raft's messages to other members.

use std::{cell::RefMut, pin::pin, rc::Rc, time::Duration};

use futures_util::{Stream, StreamExt, stream};
use maelstrom::{
    Error, Result,
    driver_api::wrapper,
    future::{Either, LocalBoxFuture, select},
    storage::Batch,
};
use openraft::{
    BasicNode, RaftNetworkFactory, RaftNetworkV2,
    errors::{RPCError, ReplicationClosed, StreamingError, Unreachable},
    network::{RPCOption, stream_append_sequential},
    raft::{
        self, AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
        TransferLeaderResponse,
    },
    type_config::alias::{SnapshotOf, VoteOf},
};
use serde::{Serialize, de::DeserializeOwned};

use super::{Types, machine::SnapshotContent};
use crate::{
    disk_check::{DiskCheck, require},
    format::{Entry, LogId, Marks, MemberId, Vote, to_raw},
    link::{Link, Peer, is_timeout},
    peers::Answers,
    replica::Replica,
    timing::{MARKS_INTERVAL, RPC_TIMEOUT, SHORT_DELAY},
    wire::{
        APPEND, Append, Appended, CHUNK, Chunk, HANDOVER, Handover, INSTALL, Install, Transfer, VoteRequest,
        VoteResponse,
    },
};

/// How often a chunk is sent again before its snapshot is given up.
const CHUNK_RETRIES: usize = 8;

pub(super) struct Network {
    pub(super) disk: Rc<DiskCheck>,
    pub(super) link: Rc<Link>,
    pub(super) replica: Rc<Replica>,
}

pub(super) struct Connection {
    link: Rc<Link>,
    replica: Rc<Replica>,
    disk: Rc<DiskCheck>,
    peer: Peer,
    /// The last entry that the member has acknowledged.
    matched: Option<LogId>,
    told_marks: Marks,
    marks_told_at: Option<Duration>,
}

type Sent<T> = Result<T, RPCError<Types>>;

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, id: MemberId, node: &BasicNode) -> Connection {
        let peer = Peer { id, name: node.addr.as_str().into() };
        Connection {
            link: Rc::clone(&self.link),
            replica: Rc::clone(&self.replica),
            peer,
            disk: Rc::clone(&self.disk),
            matched: None,
            told_marks: Marks::new(),
            marks_told_at: None,
        }
    }
}

impl Connection {
    fn with_report(&self, request: raft::VoteRequest<Types>) -> VoteRequest {
        VoteRequest { report: Some(self.disk.report()), ..request.into() }
    }

    fn without_report(&self, response: VoteResponse) -> raft::VoteResponse<Types> {
        self.disk.learn(response.report.as_ref());
        response.into()
    }

    /// Raises the marks (the committed entries that a log is known to have had) of the leader and of this follower. Returns all
    /// marks if an update is due and they have changed, and otherwise none.
    fn news_of_marks(&self, committed: Option<LogId>) -> Marks {
        self.disk.raise_mark(self.link.id, committed);
        self.disk.raise_mark(self.peer.id, self.matched.min(committed));

        let is_due = !self.link.clock.is_recent(self.marks_told_at, MARKS_INTERVAL);
        is_due.then(|| self.disk.marks()).filter(|marks| *marks != self.told_marks).unwrap_or_default()
    }

    fn note_reply(&mut self, append: Append, sent: Duration, reply: &Appended) {
        if !append.marks.is_empty() {
            self.told_marks = append.marks;
            self.marks_told_at = Some(sent);
        }

        if !append.entries.is_empty() {
            self.answers().append_time = self.link.node.now().saturating_sub(sent);
        }

        if let Appended::Until(matched @ Some(_)) = *reply
            && matched >= self.disk.mark(self.peer.id)
        {
            self.matched = matched;
            self.answers().intact_request = Some(sent);
        }
    }

    async fn append(&self, append: &Append) -> Result<Appended> {
        require(!self.disk.is_disk_old())?;

        // Entries for a lost disk would take the bandwidth that its successor needs.
        let has_refused = self.answers().has_refused;
        if has_refused || !self.link.hears_majority() {
            self.link.ping(&self.peer).await?;
        }

        // A leader without a majority has to fall silent, or its remaining followers would elect no other. A member that refuses
        // does not follow it, and may complete the majority later.
        if !self.link.hears_majority() && !has_refused {
            return Err(Error::timeout("no majority answers this leader"));
        }

        let restarts = self.answers().restarts;
        let bytes = append.entries.iter().map(Entry::bytes).sum();
        let reply = self.link.call(&self.peer, APPEND, append, bytes).await;

        // That member may have forgotten this reply, and has been told which of its replies count.
        let mut answers = self.answers();
        if answers.restarts != restarts {
            return Err(Error::timeout("that member has restarted"));
        }

        answers.has_refused = reply.is_err() && !is_timeout(&reply);
        if let Ok(Appended::Until(last)) = reply {
            answers.acknowledged = answers.acknowledged.max(last);
        }
        reply
    }

    fn answers(&self) -> RefMut<'_, Answers> {
        RefMut::map(self.link.peers.borrow_mut(), |peers| peers.answers_mut(self.peer.id))
    }

    /// Waits, and fails once the log entries after this append have to be purged. openraft keeps the log for
    /// a replication stream until that stream fails.
    async fn until_overdue(&self, append: &Append) -> Result<Appended> {
        // A heartbeat has to reach even a member that is far behind.
        if append.entries.is_empty() {
            self.link.node.sleep(self.link.clock.stretch(RPC_TIMEOUT)).await;
        }

        while append.previous.map(|previous| previous.index) >= self.replica.overdue_index.get() {
            self.link.node.sleep(RPC_TIMEOUT).await;
        }
        Err(Error::timeout("that member is too far behind"))
    }

    /// Sends a snapshot of the replica in chunks, and returns the receiver's vote.
    async fn send_snapshot(&self, vote: Vote) -> Result<Vote> {
        let transfer = Transfer { term: vote.term, leader: vote.leader, ticket: self.link.next_ticket() };

        // The data is copied only for a member that answers.
        self.send_chunk(transfer, 0, &Batch::default()).await?;
        self.link.clock.time_step();
        let (header, data) = (self.replica.header().clone(), self.replica.data());
        if header.applied.is_some_and(|applied| applied.leader_id() > vote.leader_id()) {
            return Err(Error::abort("this member follows a later leader by now"));
        }

        let mut chunks = 1;
        for batch in wrapper::chunks(&data, self.replica.limits.message_bytes) {
            self.send_chunk(transfer, chunks, &batch).await?;
            self.replica.last_chunk_sent.set(Some(self.link.node.now()));
            chunks += 1;
        }

        // If only its reply is lost, the repetition is refused, and the transfer begins again.
        self.call_with_retries(INSTALL, &Install { transfer, chunks, vote, header }, 0).await
    }

    async fn send_chunk(&self, transfer: Transfer, number: u64, batch: &Batch) -> Result<()> {
        let chunk = Chunk { transfer, number, records: to_raw(batch) };
        self.call_with_retries(CHUNK, &chunk, chunk.records.get().len()).await
    }

    async fn call_with_retries<R: DeserializeOwned>(
        &self,
        kind: &'static str,
        content: &impl Serialize,
        bytes: usize,
    ) -> Result<R> {
        let send = || self.link.call(&self.peer, kind, content, bytes);

        for _ in 0..CHUNK_RETRIES {
            let reply = send().await;
            if !is_timeout(&reply) {
                return reply;
            }
        }
        send().await
    }
}

// The options suggest the interval of heartbeats as the timeout, which a link of 30 ms would miss.
impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = SnapshotContent;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Sent<AppendResult<Types>> {
        let mut append = Append::from(request);
        append.marks = self.news_of_marks(append.committed);

        let sent = self.link.node.now();
        let reply =
            select(pin!(self.until_overdue(&append)), pin!(self.append(&append))).await.factor_first().0;

        let reply = reply.map_err(lost)?;
        self.note_reply(append, sent, &reply);
        Ok(reply.into())
    }

    fn stream_append<S>(
        &mut self,
        requests: S,
        option: RPCOption,
    ) -> LocalBoxFuture<'_, Sent<stream::LocalBoxStream<'_, Sent<AppendResult<Types>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Unpin + 'static,
    {
        let requests =
            stream::unfold((requests.fuse(), Rc::clone(&self.link)), async |(mut requests, link)| {
                Some((next_request(&mut requests, &link).await?, (requests, link)))
            });
        stream_append_sequential(self, requests.boxed_local(), option)
    }

    async fn vote(
        &mut self,
        request: raft::VoteRequest<Types>,
        _: RPCOption,
    ) -> Sent<raft::VoteResponse<Types>> {
        let request = self.with_report(request);
        require(self.disk.may_win(&request)).map_err(lost)?;

        let response = self.link.request_vote(&self.peer, &request).await.map_err(lost)?;
        Ok(self.without_report(response))
    }

    async fn pre_vote(
        &mut self,
        request: raft::VoteRequest<Types>,
        _: RPCOption,
    ) -> Sent<raft::VoteResponse<Types>> {
        // Any disk may ask. A pre-vote wins nothing, and is how a member learns of later terms.
        let response =
            self.link.request_pre_vote(&self.peer, &self.with_report(request)).await.map_err(lost)?;
        Ok(self.without_report(response))
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Sent<TransferLeaderResponse<Types>> {
        // A node that stops gets no replies. If this is lost, an ordinary election follows.
        self.link.send(&self.peer, HANDOVER, &Handover::from(request));
        Ok(Ok(()))
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        _: SnapshotOf<Types, SnapshotContent>,
        cancelled: impl Future<Output = ReplicationClosed>,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        match select(pin!(cancelled), pin!(self.send_snapshot(vote.into()))).await {
            Either::Left((closed, _)) => Err(closed.into()),
            Either::Right((sent, _)) => Ok(SnapshotResponse { vote: sent.map_err(lost)?.into() }),
        }
    }
}

/// Returns the next request that is worth sending.
///
/// After each commit, openraft has a request without entries, and the next entries would wait for its reply. A later request of the
/// stream says all that such a request does, so it can take its place. A heartbeat does not wait, because its stream ends with it.
async fn next_request(
    requests: &mut (impl Stream<Item = AppendEntriesRequest<Types>> + Unpin),
    link: &Link,
) -> Option<AppendEntriesRequest<Types>> {
    let mut request = requests.next().await?;
    let mut delay = pin!(link.node.sleep(SHORT_DELAY));

    while request.entries.is_empty()
        && let Either::Left((Some(later), _)) = select(requests.next(), delay.as_mut()).await
    {
        request = later;
    }
    Some(request)
}

fn lost(error: Error) -> Unreachable<Types> {
    Unreachable::new(&error)
}
