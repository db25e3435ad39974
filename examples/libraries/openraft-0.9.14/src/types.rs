//! The library's generic types, filled in.

use openraft::{EmptyNode, StorageError, StorageIOError};
use serde_json::Value;

use crate::{replica::Replica, store::Command};

openraft::declare_raft_types!(
    /// A node's number is also its address, so the library keeps nothing else about it.
    pub Types: D = Command, R = maelstrom::Result<Value>, Node = EmptyNode, SnapshotData = Replica
);

pub(crate) type Raft = openraft::Raft<Types>;
pub(crate) type Metrics = openraft::RaftMetrics<u64, EmptyNode>;

pub(crate) type Entry = openraft::Entry<Types>;
pub(crate) type LogId = openraft::LogId<u64>;
pub(crate) type Membership = openraft::StoredMembership<u64, EmptyNode>;
pub(crate) type Snapshot = openraft::Snapshot<Types>;
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<u64, EmptyNode>;
pub(crate) type Vote = openraft::Vote<u64>;

pub(crate) type AppendRequest = openraft::raft::AppendEntriesRequest<Types>;
pub(crate) type AppendResponse = openraft::raft::AppendEntriesResponse<u64>;
pub(crate) type SnapshotResponse = openraft::raft::SnapshotResponse<u64>;
pub(crate) type VoteRequest = openraft::raft::VoteRequest<u64>;
pub(crate) type VoteResponse = openraft::raft::VoteResponse<u64>;

/// The result of a method of the log or the state machine.
pub(crate) type Stored<T> = Result<T, StorageError<u64>>;

pub(crate) fn storage_error(error: maelstrom::Error) -> StorageError<u64> {
    StorageIOError::write(&error).into()
}

/// Waits until a quorum has confirmed this leader, and it has applied all that was committed before.
pub(crate) async fn confirm_read(raft: &Raft) -> maelstrom::Result<()> {
    raft.ensure_linearizable().await.map(drop).map_err(maelstrom::Error::temporarily_unavailable)
}

/// What the library has last published. It needs no tokio, so properties can call it.
pub(crate) fn with_metrics<T>(raft: &Raft, read: impl FnOnce(&Metrics) -> T) -> T {
    read(&raft.metrics().borrow())
}
