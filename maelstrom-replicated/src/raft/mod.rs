//! The adapter for openraft. [`Consensus`] is what the rest of the crate sees of it.

mod adopting;
mod conversions;
mod error;
mod log;
mod machine;
mod network;
#[cfg(test)]
mod suites;

use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    sync::Arc,
    time::Duration,
};

use maelstrom::{Error, Result};
use maelstrom_admin::Role;
use openraft::{
    BasicNode, ChangeMembers, Config, Raft, ReadPolicy, ServerState, Snapshot, SnapshotPolicy,
    rt::{Instant as _, WatchReceiver as _},
};

pub(crate) use self::adopting::NOBODY;
use self::{
    conversions::Convert,
    error::RaftFailure,
    log::Log,
    machine::{Machine, SnapshotContent},
    network::Network,
};
use crate::{
    disk_check::{DiskCheck, Progress},
    format::{Cluster, Command, LogId, MemberId, Members, Vote},
    link::{Link, Peer},
    replica::{Replica, Staged},
    runtime::{Runtime, quietly},
    timing::{ELECTION_TIMEOUT, HEARTBEAT_INTERVAL, POLL_INTERVAL},
    wire::{Append, Appended, Handover, Install, VoteRequest, VoteResponse},
};

openraft::declare_raft_types!(pub(crate) Types: D = Command, R = (), AsyncRuntime = Runtime);

pub(crate) struct Consensus(Raft<Types, Machine>);

/// A change of the members.
pub(crate) enum Change {
    AddLearner(Peer),
    RemoveLearner(MemberId),
    /// Other voters stop being members.
    SetVoters(BTreeSet<MemberId>),
}

impl Consensus {
    pub(crate) async fn start(link: &Rc<Link>, replica: &Rc<Replica>, disk: &Rc<DiskCheck>) -> Result<Self> {
        let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let config = Config {
            election_timeout_min: millis(ELECTION_TIMEOUT.start),
            election_timeout_max: millis(ELECTION_TIMEOUT.end),
            heartbeat_interval: millis(HEARTBEAT_INTERVAL),
            heartbeat_min_interval: Some(millis(HEARTBEAT_INTERVAL / 2)),
            // openraft continues this sequence.
            backoff: Some(format!("{0}ms {0}ms {0}ms", millis(POLL_INTERVAL))),
            enable_pre_vote: Some(true),
            enable_elect: !disk.is_recovering(),
            // With this option, a former leader would campaign at startup without a pre-vote, and depose its
            // successor.
            enable_leader_restore: Some(false),
            // This lets the leader refill an old disk. The disk check keeps that disk from doing harm meanwhile.
            allow_log_reversion: Some(true),
            // The member shortens the log by its size.
            snapshot_policy: SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: u64::MAX / 2,
            ..Config::default()
        };
        let config =
            config.validate().map_err(|error| Error::crash(format_args!("configuring Raft: {error}")))?;

        let network = Network { link: Rc::clone(link), disk: Rc::clone(disk), replica: Rc::clone(replica) };
        let log = Log { member: link.id, node: Rc::clone(&link.node), replica: Rc::clone(replica) };

        let raft = Raft::new(link.id, Arc::new(config), network, log, Machine::new(Rc::clone(replica)));
        raft.await.map(Self).map_err(|error| Error::crash(format_args!("starting Raft: {error}")))
    }

    pub(crate) fn role(&self) -> Role {
        match self.0.metrics().borrow_watched().state {
            ServerState::Leader => Role::Leader,
            ServerState::Follower => Role::Follower,
            ServerState::Candidate => Role::Candidate,
            ServerState::Learner => Role::Joining,
            ServerState::Shutdown => Role::Stopped,
        }
    }

    pub(crate) fn vote(&self) -> Vote {
        self.0.metrics().borrow_watched().vote.into()
    }

    /// Returns this member's vote and the last entry of its log.
    pub(crate) async fn progress(&self) -> Result<Progress> {
        let own = self.own_state().await?;
        Ok(Progress::new(own.vote, own.last))
    }

    /// Returns this member's vote and last entry. openraft's metrics lack the id of the last entry, but the
    /// answer to a pre-vote without a candidate has it.
    async fn own_state(&self) -> Result<VoteResponse> {
        self.on_pre_vote(VoteRequest::default()).await
    }

    /// Returns the term in which this member leads.
    pub(crate) fn led_term(&self) -> Option<u64> {
        (self.role() == Role::Leader).then(|| self.vote().term)
    }

    /// Returns the time since this member last heard from a majority, if it leads, or otherwise from its leader. The time is
    /// measured on the slowed clock.
    pub(crate) fn silence(&self) -> Duration {
        let metrics = self.0.metrics();
        let now = metrics.borrow_watched();
        if now.membership_config.voter_ids().eq([now.id]) {
            return Duration::ZERO;
        }

        let contact =
            if now.state == ServerState::Leader { &now.last_quorum_acked } else { &now.last_leader_contact };

        contact.as_ref().map_or(Duration::MAX, |instant| instant.elapsed())
    }

    /// Returns the latest membership in this member's log, which may not be committed yet.
    pub(crate) fn members(&self) -> Members {
        self.0.metrics().borrow_watched().membership_config.membership().convert()
    }

    /// At the leader, returns the index up to which a member has the log.
    pub(crate) fn matched(&self, member: MemberId) -> Option<u64> {
        Some((*self.0.metrics().borrow_watched().replication.as_ref()?.get(&member)?)?.index)
    }

    /// Waits until [`led_term`](Self::led_term) differs from `term`.
    pub(crate) async fn led_term_leaves(&self, term: Option<u64>) {
        let mut changes = self.0.server_metrics();

        while self.led_term() == term {
            if changes.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Returns the winner of the latest election that this member knows of, with the term.
    pub(crate) fn leader(&self) -> Option<(MemberId, u64)> {
        let vote = self.vote();
        (vote.is_won && vote.term > 0).then_some((vote.leader, vote.term))
    }

    /// Calls `observe` now, and after each change of the role, the vote or the members, until openraft stops.
    pub(crate) async fn observe_changes(&self, mut observe: impl FnMut()) {
        let mut changes = self.0.server_metrics();

        observe();
        while changes.changed().await.is_ok() {
            observe();
        }
    }

    /// Waits until openraft has stopped, which only a failure of the storage or a bug causes.
    pub(crate) async fn failure(&self) -> Error {
        let mut changes = self.0.server_metrics();
        while self.role() != Role::Stopped && changes.changed().await.is_ok() {}

        match &self.0.metrics().borrow_watched().running_state {
            Err(fatal) => Error::crash(format_args!("Raft has stopped: {fatal}")),
            Ok(()) => Error::crash("Raft has stopped"),
        }
    }

    /// Writes the first log entry and starts an election, unless this member already has an entry or has voted.
    pub(crate) async fn bootstrap(&self, cluster: &Cluster) -> Result<()> {
        let founders: BTreeMap<_, _> =
            cluster.founders.iter().map(|(id, name)| (*id, BasicNode::new(name))).collect();
        ask(self.0.initialize(founders)).await
    }

    /// Appends a command to the log, and returns its id once this member has applied it.
    pub(crate) async fn write(&self, command: Command) -> Result<LogId> {
        Ok(ask(self.0.client_write(command)).await?.log_id.convert())
    }

    /// Returns once this member has applied all that was committed before the call.
    pub(crate) async fn confirm_leadership(&self) -> Result<()> {
        ask(self.0.ensure_linearizable(ReadPolicy::ReadIndex)).await.map(drop)
    }

    pub(crate) async fn change(&self, change: Change) -> Result<()> {
        let change = match change {
            Change::AddLearner(Peer { id, name }) => {
                ChangeMembers::AddNodes([(id, BasicNode::new(name))].into())
            }
            Change::RemoveLearner(id) => ChangeMembers::RemoveNodes([id].into()),
            Change::SetVoters(voters) => ChangeMembers::ReplaceAllVoters(voters),
        };
        ask(self.0.change_membership(change, false)).await.map(drop)
    }

    pub(crate) fn allow_elections(&self, is_allowed: bool) {
        self.0.runtime_config().elect(is_allowed);
    }

    /// Begins an election without a pre-vote.
    pub(crate) async fn campaign(&self) -> Result<()> {
        ask(self.0.trigger().elect(false)).await
    }

    pub(crate) async fn stop(&self) {
        quietly(Box::pin(self.0.shutdown())).await.ok();
    }

    pub(crate) async fn hand_over(&self, transferee: MemberId) -> Result<()> {
        ask(self.0.trigger().transfer_leader(transferee)).await
    }

    /// Asks for the log to be removed up to an index. That may take a second call, once openraft knows that the replica has it.
    pub(crate) async fn shorten_log(&self, last: u64) -> Result<()> {
        ask(self.0.trigger().snapshot()).await?;
        ask(self.0.trigger().purge_log(last)).await
    }

    pub(crate) async fn on_append(&self, append: Append) -> Result<Appended> {
        ask(self.0.append_entries(append.into())).await.map(Appended::from)
    }

    pub(crate) async fn on_vote(&self, request: VoteRequest) -> Result<VoteResponse> {
        ask(self.0.vote(request.into())).await.map(VoteResponse::from)
    }

    pub(crate) async fn on_pre_vote(&self, request: VoteRequest) -> Result<VoteResponse> {
        ask(self.0.pre_vote(request.into())).await.map(VoteResponse::from)
    }

    pub(crate) async fn on_handover(&self, handover: Handover) -> Result<()> {
        ask(self.0.handle_transfer_leader(handover.into())).await.map(drop)
    }

    pub(crate) async fn on_install(
        &self,
        Install { vote, header, .. }: Install,
        data: Staged,
    ) -> Result<Vote> {
        let snapshot = Snapshot {
            meta: (&header).convert(),
            snapshot: SnapshotContent::Received { header: Box::new(header), data },
        };
        Ok(ask(self.0.install_full_snapshot(vote.into(), snapshot)).await?.vote.into())
    }
}

/// Awaits a call of openraft, and converts its error. Every error is indefinite, since a failed write may
/// still commit.
async fn ask<T, E: Into<RaftFailure>>(call: impl Future<Output = Result<T, E>>) -> Result<T> {
    quietly(Box::pin(call)).await.map_err(|error| Error::timeout(error.into()))
}
