//! The crate `raft` as a `lin-kv` node, with snapshots and changes of membership.
//!
//! Each handler passes one input to the library's `RawNode`, and then does the work that results (`ready.rs`). `disk.rs`
//! is the library's storage, and `encoding.rs` puts its types there.
//!
//! Any node takes requests: the library forwards them to the leader. Without a leader, the reply is error 11.

mod disk;
mod encoding;
mod ready;

use std::fmt;

use maelstrom::{Bytes, Context, Error, Later, NodeId, Result};
use protobuf::Message as _;
use raft::{
    Config, INVALID_ID, RawNode, ReadState, SnapshotStatus, StateRole,
    eraftpb::{ConfChange, ConfChangeType, Message},
};
use serde_json::Value;

use self::disk::Disk;
use crate::{
    clients::{Client, Clients},
    names::{name_of, number_of},
    store::{Command, Operation, Store},
};

/// How a node makes reads linearizable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reads {
    /// A read is an entry of the log, like a write.
    #[default]
    Log,
    /// The leader confirms its commit index with a round of heartbeats, and the node reads once it has applied that
    /// much. With `raft` 0.7.0 such a read can be stale if the network duplicates messages.
    ReadIndex,
}

/// The node.
pub struct RaftKv {
    raw: RawNode<Disk>,
    store: Store,
    clients: Clients,
    reads: Reads,
    /// Reads by [`Reads::ReadIndex`] that wait until their index is applied.
    confirmed_reads: Vec<ReadState>,
    /// The number of snapshots from leaders since this start.
    installed_snapshots: u64,
}

#[maelstrom::node]
impl RaftKv {
    /// Starts from the stored snapshot. The library then hands out the committed entries after it again.
    #[init]
    fn new(ctx: &Context<Self>, reads: Reads) -> Result<Self> {
        let id = number_of(ctx.id())?;
        let disk = Disk::open(ctx)?;
        let store = disk.store()?;

        let config = Config {
            id,
            applied: disk.snapshot_index(),
            heartbeat_tick: 2,
            election_tick: 10,
            max_size_per_msg: 1 << 20,
            // A node that has missed its own removal would otherwise depose one leader after another.
            pre_vote: true,
            ..Config::default()
        };
        let logger = slog::Logger::root(slog::Discard, slog::o!());

        Ok(Self {
            raw: RawNode::new(&config, disk, &logger).map_err(Error::crash)?,
            store,
            clients: Clients::new(id, ctx.storage())?,
            reads,
            confirmed_reads: Vec::new(),
            installed_snapshots: 0,
        })
    }

    #[every(30ms, jitter = 3ms)]
    fn tick(&mut self, ctx: &Context<Self>) -> Result<()> {
        self.raw.tick();
        self.work(ctx)
    }

    /// Reports and traces call the message by its `kind`, such as `MsgAppend`.
    #[message]
    fn raft(&mut self, ctx: &Context<Self>, _kind: &str, packet: Bytes) -> Result<()> {
        let message = Message::parse_from_bytes(&packet).map_err(Error::malformed_request)?;

        // The library refuses a proposal without a leader, or a response from a removed node. Treat those as lost.
        if let Err(refusal) = self.raw.step(message) {
            ctx.log(refusal);
        }
        self.work(ctx)
    }

    /// The library sends nothing more to a follower until it knows what became of its snapshot. It ignores this report
    /// if the follower has answered meanwhile.
    #[event]
    fn snapshot_overdue(&mut self, ctx: &Context<Self>, follower: u64) -> Result<()> {
        self.raw.report_snapshot(follower, SnapshotStatus::Failure);
        self.work(ctx)
    }

    #[rpc(reply(value))]
    fn read(&mut self, ctx: &Context<Self>, key: Value) -> Result<Later<Value>> {
        let (reply, later) = ctx.later();
        self.submit(ctx, Client::Reader(reply), key, Operation::Read)?;
        Ok(later)
    }

    #[rpc]
    fn write(&mut self, ctx: &Context<Self>, key: Value, value: Value) -> Result<Later<()>> {
        let (reply, later) = ctx.later();
        self.submit(ctx, Client::Writer(reply), key, Operation::Write(value))?;
        Ok(later)
    }

    #[rpc]
    fn cas(&mut self, ctx: &Context<Self>, key: Value, from: Value, to: Value) -> Result<Later<()>> {
        let (reply, later) = ctx.later();
        self.submit(ctx, Client::Writer(reply), key, Operation::Cas { from, to })?;
        Ok(later)
    }

    /// Makes a node a voter. There is no reply if another change is under way, and it is safe to ask again.
    #[rpc]
    fn add_node(&mut self, ctx: &Context<Self>, node: NodeId) -> Result<Later<()>> {
        self.change_members(ctx, ConfChangeType::AddNode, &node)
    }

    /// The opposite of `add_node`. After the reply, the node may be stopped.
    #[rpc]
    fn remove_node(&mut self, ctx: &Context<Self>, node: NodeId) -> Result<Later<()>> {
        self.change_members(ctx, ConfChangeType::RemoveNode, &node)
    }

    #[status]
    fn role_and_term(&self) -> String {
        let raft = &self.raw.raft;
        format!("{:?}, term {}", raft.state, raft.term).to_lowercase()
    }
}

/// What tests look at.
impl RaftKv {
    /// Returns the node's name.
    pub fn name(&self) -> NodeId {
        name_of(self.raw.raft.id)
    }

    /// Returns the term in which this node believes that it leads, if it does.
    pub fn leads_in(&self) -> Option<u64> {
        (self.raw.raft.state == StateRole::Leader).then_some(self.raw.raft.term)
    }

    /// Returns the voters that this node knows of, by number.
    pub fn voters(&self) -> Vec<NodeId> {
        self.voter_numbers().into_iter().map(name_of).collect()
    }

    /// Returns the index of the last entry that was applied.
    pub fn applied(&self) -> u64 {
        self.raw.raft.raft_log.applied
    }

    /// Returns the state that the applied entries have led to.
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Returns the index up to which a snapshot has replaced the log.
    pub fn snapshot_index(&self) -> u64 {
        self.raw.store().snapshot_index()
    }

    /// Returns the number of snapshots that leaders have sent it since it last started.
    pub fn installed_snapshots(&self) -> u64 {
        self.installed_snapshots
    }
}

impl RaftKv {
    fn submit(
        &mut self,
        ctx: &Context<Self>,
        client: Client,
        key: Value,
        operation: Operation,
    ) -> Result<()> {
        let id = self.clients.add(client);
        let is_read = matches!(operation, Operation::Read);
        let command = serde_json::to_vec(&Command { id, key, operation })?;

        if self.raw.raft.leader_id == INVALID_ID {
            self.clients.answer(id, Err(Error::temporarily_unavailable("there is no leader")));
        } else if is_read && self.reads == Reads::ReadIndex {
            self.raw.read_index(command);
        } else if let Err(refusal) = self.raw.propose(Vec::new(), command) {
            self.clients.answer(id, Err(Error::temporarily_unavailable(refusal)));
        }
        self.work(ctx)
    }

    fn change_members(
        &mut self,
        ctx: &Context<Self>,
        kind: ConfChangeType,
        node: &NodeId,
    ) -> Result<Later<()>> {
        let change = ConfChange { change_type: kind, node_id: number_of(node)?, ..ConfChange::default() };
        let (reply, later) = ctx.later();
        let id = self.clients.add(Client::Writer(reply));

        if let Err(refusal) = self.raw.propose_conf_change(serde_json::to_vec(&id)?, change) {
            self.clients.answer(id, Err(Error::temporarily_unavailable(refusal)));
        }

        self.work(ctx)?;
        Ok(later)
    }

    fn voter_numbers(&self) -> Vec<u64> {
        let mut voters = self.raw.raft.prs().conf().to_conf_state().voters;
        voters.sort_unstable();
        voters
    }
}

/// For reports. It marks its omissions, or the model checker would merge states that differ within the library.
impl fmt::Debug for RaftKv {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let raft = &self.raw.raft;

        f.debug_struct("RaftKv")
            .field("role", &raft.state)
            .field("term", &raft.term)
            .field("voters", &self.voters())
            .field("last_index", &raft.raft_log.last_index())
            .field("applied", &self.applied())
            .field("store", &self.store)
            .field("waiting", &self.clients)
            .finish_non_exhaustive()
    }
}
