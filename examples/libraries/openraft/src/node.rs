//! The node: it starts the library, and passes it the requests of clients and peers.

use std::{collections::BTreeSet, fmt, sync::Arc, time::Duration};

use maelstrom::{Context, Error, Handle, NodeId, Result};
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

/// The timeout for a client's request. Without it, a partitioned leader would keep its clients waiting forever.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

/// A node of a key-value store that `openraft` replicates.
pub struct OpenraftKv {
    /// A handler that waits for the library takes a clone, which refers to the same instance.
    pub(crate) raft: Raft,
    pub(crate) replica: SharedReplica,
    /// Whether a leader's snapshot has moved this node forward since its start.
    pub(crate) has_installed_snapshot: bool,
    last_request: RequestId,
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

        let last_request = RequestId { node: id, start, count: 0 };
        Ok(Self { raft, replica, has_installed_snapshot: false, last_request })
    }

    #[rpc(reply(value))]
    async fn read(node: &Handle<Self>, ctx: &Context<Self>, key: Value) -> Result<Value> {
        match node.with(|kv| kv.leader())? {
            leader if leader == *ctx.id() => Self::read_as_leader(node, ctx, key).await,
            leader => ctx.peer(leader).read_as_leader(key).timeout(REQUEST_TIMEOUT).await,
        }
    }

    #[rpc]
    async fn write(node: &Handle<Self>, ctx: &Context<Self>, key: Value, value: Value) -> Result<()> {
        Self::submit(node, ctx, key, Operation::Write(value)).await
    }

    #[rpc]
    async fn cas(node: &Handle<Self>, ctx: &Context<Self>, key: Value, from: Value, to: Value) -> Result<()> {
        Self::submit(node, ctx, key, Operation::Cas { from, to }).await
    }

    /// Makes these nodes the voters. Only the leader agrees, and it is safe to ask again.
    #[rpc]
    async fn set_voters(node: &Handle<Self>, voters: Vec<NodeId>) -> Result<()> {
        // A leader that has removed itself goes on for a moment. Another change would trip a debug assertion.
        if !node.with(|kv| kv.voters().contains(&kv.number())) {
            return Err(Error::temporarily_unavailable("this node is not a voter"));
        }

        let raft = node.with(|kv| kv.raft.clone());
        let voters = BTreeSet::from_iter(numbers_of(&voters)?);
        for &voter in &voters {
            if with_metrics(&raft, |now| now.membership_config.membership().get_node(&voter).is_none()) {
                raft.add_learner(voter, EmptyNode {}, false).await.map_err(Error::crash)?;
            }
        }

        raft.change_membership(voters, false).await.map(drop).map_err(Error::crash)
    }

    #[rpc(reply(value))]
    async fn read_as_leader(node: &Handle<Self>, ctx: &Context<Self>, key: Value) -> Result<Value> {
        let raft = node.with(|kv| kv.raft.clone());
        ctx.within(REQUEST_TIMEOUT, confirm_read(&raft)).await?;
        node.with(|kv| kv.replica.lock().store.read(&key))
    }

    /// The library's errors are indefinite: the entry may be in another log, and so may a copy of this request.
    #[rpc]
    async fn propose(node: &Handle<Self>, ctx: &Context<Self>, command: Command) -> Result<()> {
        let raft = node.with(|kv| kv.raft.clone());
        let write = async { raft.client_write(command).await.map_err(Error::crash) };
        ctx.within(REQUEST_TIMEOUT, write).await?.data.map(drop)
    }

    #[rpc(reply(response))]
    async fn append(node: &Handle<Self>, request: AppendRequest) -> Result<AppendResponse> {
        let raft = node.with(|kv| kv.raft.clone());
        raft.append_entries(request).await.map_err(Error::crash)
    }

    #[rpc(reply(response))]
    async fn vote(node: &Handle<Self>, request: VoteRequest) -> Result<VoteResponse> {
        let raft = node.with(|kv| kv.raft.clone());
        raft.vote(request).await.map_err(Error::crash)
    }

    #[rpc(reply(response))]
    async fn install(node: &Handle<Self>, vote: Vote, replica: Replica) -> Result<SnapshotResponse> {
        let raft = node.with(|kv| kv.raft.clone());
        let is_ahead = replica.applied > node.with(|kv| kv.replica.lock().applied);
        let response = raft.install_full_snapshot(vote, snapshot_of(replica)).await.map_err(Error::crash)?;

        if is_ahead && response.vote == vote {
            node.with(|kv| kv.has_installed_snapshot = true);
        }
        Ok(response)
    }

    #[status]
    fn role_and_term(&self) -> String {
        with_metrics(&self.raft, |now| format!("{:?}, term {}", now.state, now.current_term).to_lowercase())
    }
}

impl OpenraftKv {
    /// Returns this node's id in the library: 1 for `n0`, and so on.
    pub fn number(&self) -> u64 {
        with_metrics(&self.raft, |now| now.id)
    }

    /// The numbers of the voters in its latest membership.
    pub fn voters(&self) -> Vec<u64> {
        with_metrics(&self.raft, |now| now.membership_config.membership().voter_ids().collect())
    }

    /// Gives a request the id by which the store knows its copies, and takes it to the leader.
    async fn submit(
        node: &Handle<Self>,
        ctx: &Context<Self>,
        key: Value,
        operation: Operation,
    ) -> Result<()> {
        let id = node.with(|kv| {
            kv.last_request.count += 1;
            kv.last_request
        });

        let command = Command { id, key, operation };
        match node.with(|kv| kv.leader())? {
            leader if leader == *ctx.id() => Self::propose(node, ctx, command).await,
            leader => ctx.peer(leader).propose(command).timeout(REQUEST_TIMEOUT).await,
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
