//! The node: it starts the library, and passes it the requests of clients and peers.

use std::{cell::Cell, collections::BTreeSet, fmt, sync::Arc, time::Duration};

use maelstrom::{Context, Error, NodeId, Result};
use maelstrom_tokio::Remote;
use openraft::{Config, EmptyNode};
use serde_json::Value;

use crate::{
    log::Log,
    names::{name_of, number_of, numbers_of},
    network::Network,
    replica::{Replica, SNAPSHOT, SharedReplica},
    state_machine::{StateMachine, snapshot_of},
    store::{Command, Operation, RequestId},
    types::{
        AppendRequest, AppendResponse, Raft, SnapshotResponse, Vote, VoteRequest, VoteResponse, confirm_read,
        with_metrics,
    },
};

/// A leader that is cut off would keep its clients waiting for good.
const PATIENCE: Duration = Duration::from_millis(500);

/// A node of a key-value store that `openraft` replicates.
pub struct OpenraftKv {
    pub(crate) raft: Raft,
    pub(crate) replica: SharedReplica,
    /// Whether a leader's snapshot has moved this node forward since its start.
    pub(crate) has_installed_snapshot: Cell<bool>,
    last_request: Cell<RequestId>,
}

#[maelstrom::node(tokio)]
impl OpenraftKv {
    #[init]
    async fn new(ctx: &Context<Self>, config: Config) -> Result<Self> {
        let id = number_of(ctx.id())?;
        let start = ctx.storage().get("starts")?.unwrap_or(0) + 1;
        ctx.storage().put("starts", &start)?;

        let config = Arc::new(config.validate().map_err(Error::crash)?);
        let node = Remote::new(ctx);
        let replica = SharedReplica::new(ctx.storage().get(SNAPSHOT)?.unwrap_or_default());
        let machine = StateMachine { node: node.clone(), replica: replica.clone() };
        let raft = Raft::new(id, config, Network(node.clone()), Log(node), machine);
        let raft = raft.await.map_err(Error::crash)?;

        // All founders may do this, since they name the same members.
        if ctx.is_founder() && !raft.is_initialized().await.map_err(Error::crash)? {
            let founders = BTreeSet::from_iter(numbers_of(ctx.node_ids())?);
            raft.initialize(founders).await.map_err(Error::crash)?;
        }

        let last_request = Cell::new(RequestId { node: id, start, count: 0 });
        Ok(Self { raft, replica, has_installed_snapshot: Cell::new(false), last_request })
    }

    #[rpc(reply(value))]
    async fn read(&self, ctx: &Context<Self>, key: Value) -> Result<Value> {
        match self.leader()? {
            leader if leader == *ctx.id() => self.read_as_leader(ctx, key).await,
            leader => ctx.peer(leader).read_as_leader(key).timeout(PATIENCE).await,
        }
    }

    #[rpc]
    async fn write(&self, ctx: &Context<Self>, key: Value, value: Value) -> Result<()> {
        self.submit(ctx, key, Operation::Write(value)).await
    }

    #[rpc]
    async fn cas(&self, ctx: &Context<Self>, key: Value, from: Value, to: Value) -> Result<()> {
        self.submit(ctx, key, Operation::Cas { from, to }).await
    }

    /// Makes these nodes the voters. Only the leader agrees, and it is safe to ask again.
    #[rpc]
    async fn set_voters(&self, voters: Vec<NodeId>) -> Result<()> {
        // A leader that has removed itself goes on for a moment. Another change would trip a debug assertion.
        if !self.voters().contains(&self.number()) {
            return Err(Error::temporarily_unavailable("this node is not a voter"));
        }

        let voters = BTreeSet::from_iter(numbers_of(&voters)?);
        for &voter in &voters {
            if with_metrics(&self.raft, |now| now.membership_config.membership().get_node(&voter).is_none()) {
                self.raft.add_learner(voter, EmptyNode {}, false).await.map_err(Error::crash)?;
            }
        }

        self.raft.change_membership(voters, false).await.map(drop).map_err(Error::crash)
    }

    #[rpc(reply(value))]
    async fn read_as_leader(&self, ctx: &Context<Self>, key: Value) -> Result<Value> {
        ctx.within(PATIENCE, confirm_read(&self.raft)).await?;
        self.replica.lock().store.read(&key)
    }

    /// The library's errors are indefinite: the entry may be in another log, and so may a copy of this request.
    #[rpc]
    async fn propose(&self, ctx: &Context<Self>, command: Command) -> Result<()> {
        let write = async { self.raft.client_write(command).await.map_err(Error::crash) };
        ctx.within(PATIENCE, write).await?.data.map(drop)
    }

    #[rpc(reply(response))]
    async fn append(&self, request: AppendRequest) -> Result<AppendResponse> {
        self.raft.append_entries(request).await.map_err(Error::crash)
    }

    #[rpc(reply(response))]
    async fn vote(&self, request: VoteRequest) -> Result<VoteResponse> {
        self.raft.vote(request).await.map_err(Error::crash)
    }

    #[rpc(reply(response))]
    async fn install(&self, vote: Vote, replica: Replica) -> Result<SnapshotResponse> {
        let is_ahead = replica.applied > self.replica.lock().applied;
        let response =
            self.raft.install_full_snapshot(vote, snapshot_of(replica)).await.map_err(Error::crash)?;

        if is_ahead && response.vote == vote {
            self.has_installed_snapshot.set(true);
        }
        Ok(response)
    }

    #[status]
    fn role_and_term(&self) -> String {
        with_metrics(&self.raft, |now| format!("{:?}, term {}", now.state, now.current_term).to_lowercase())
    }
}

impl OpenraftKv {
    /// Its id in the library: 1 for `n0`, and so on.
    pub fn number(&self) -> u64 {
        with_metrics(&self.raft, |now| now.id)
    }

    /// The numbers of the voters in its latest membership.
    pub fn voters(&self) -> Vec<u64> {
        with_metrics(&self.raft, |now| now.membership_config.membership().voter_ids().collect())
    }

    /// Gives a request the id by which the store knows its copies, and takes it to the leader.
    async fn submit(&self, ctx: &Context<Self>, key: Value, operation: Operation) -> Result<()> {
        let last = self.last_request.get();
        let id = RequestId { count: last.count + 1, ..last };
        self.last_request.set(id);

        let command = Command { id, key, operation };
        match self.leader()? {
            leader if leader == *ctx.id() => self.propose(ctx, command).await,
            leader => ctx.peer(leader).propose(command).timeout(PATIENCE).await,
        }
    }

    fn leader(&self) -> Result<NodeId> {
        let leader = with_metrics(&self.raft, |now| now.current_leader);
        leader.map(name_of).ok_or_else(|| Error::temporarily_unavailable("there is no leader"))
    }
}

impl fmt::Debug for OpenraftKv {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        with_metrics(&self.raft, |now| {
            f.debug_struct("OpenraftKv")
                .field("vote", &now.vote.to_string())
                .field("last", &now.last_log_index)
                .field("applied", &now.last_applied.map(|id| id.index))
                .field("purged", &now.purged.map(|id| id.index))
                .finish_non_exhaustive()
        })
    }
}
