//! The library's generic types, filled in.

use openraft::{EmptyNode, ReadPolicy, type_config::alias};
use serde_json::Value;

use crate::{replica::Replica, state_machine::StateMachine, store::Command};

openraft::declare_raft_types!(
    /// A node's number is also its address, so the library keeps nothing else about it.
    pub Types: D = Command, R = maelstrom::Result<Value>, Node = EmptyNode
);

pub(crate) type Raft = openraft::Raft<Types, StateMachine>;
pub(crate) type Metrics = openraft::RaftMetrics<Types>;

pub(crate) type Entry = alias::EntryOf<Types>;
pub(crate) type LogId = alias::LogIdOf<Types>;
pub(crate) type Membership = alias::StoredMembershipOf<Types>;
pub(crate) type Snapshot = alias::SnapshotOf<Types, Replica>;
pub(crate) type SnapshotMeta = alias::SnapshotMetaOf<Types>;
pub(crate) type Vote = alias::VoteOf<Types>;

pub(crate) type AppendRequest = openraft::raft::AppendEntriesRequest<Types>;
pub(crate) type AppendResponse = openraft::raft::AppendEntriesResponse<Types>;
pub(crate) type SnapshotResponse = openraft::raft::SnapshotResponse<Types>;
pub(crate) type VoteRequest = openraft::raft::VoteRequest<Types>;
pub(crate) type VoteResponse = openraft::raft::VoteResponse<Types>;

/// Waits until a quorum has confirmed this leader, and it has applied all that was committed before.
pub(crate) async fn confirm_read(raft: &Raft) -> maelstrom::Result<()> {
    let confirmation = raft.ensure_linearizable(ReadPolicy::ReadIndex).await;
    confirmation.map(drop).map_err(maelstrom::Error::temporarily_unavailable)
}

/// What the library has last published. It needs no tokio, so properties can call it.
pub(crate) fn with_metrics<T>(raft: &Raft, read: impl FnOnce(&Metrics) -> T) -> T {
    use openraft::async_runtime::WatchReceiver;

    read(&raft.metrics().borrow_watched())
}
