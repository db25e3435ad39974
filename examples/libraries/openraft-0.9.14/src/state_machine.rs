//! The library's state machine. It lives in memory, and only its snapshots are stored.

use maelstrom_tokio::Remote;
use openraft::storage::{RaftSnapshotBuilder, RaftStateMachine};
use serde_json::Value;

use crate::{
    OpenraftKv,
    replica::{Replica, SNAPSHOT, SharedReplica},
    types::{Entry, LogId, Membership, Snapshot, SnapshotMeta, Stored, Types, storage_error},
};

#[derive(Clone)]
pub(crate) struct StateMachine {
    pub(crate) node: Remote<OpenraftKv>,
    pub(crate) replica: SharedReplica,
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId>, Membership)> {
        let replica = self.replica.lock();
        Ok((replica.applied, replica.membership.clone()))
    }

    async fn apply<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
    ) -> Stored<Vec<maelstrom::Result<Value>>> {
        Ok(entries.into_iter().map(|entry| self.replica.lock().apply(entry)).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Replica>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, _: &SnapshotMeta, replica: Box<Replica>) -> Stored<()> {
        *self.replica.lock() = *replica;
        self.build_snapshot().await.map(drop)
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot>> {
        let replica = self.node.with(|ctx| ctx.storage().get(SNAPSHOT)).map_err(storage_error)?;
        Ok(replica.map(snapshot_of))
    }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    async fn build_snapshot(&mut self) -> Stored<Snapshot> {
        self.node.with(|ctx| ctx.storage().put(SNAPSHOT, &*self.replica.lock())).map_err(storage_error)?;

        Ok(self.get_current_snapshot().await?.expect("it has just been stored"))
    }
}

pub(crate) fn snapshot_of(replica: Replica) -> Snapshot {
    let meta = SnapshotMeta {
        last_log_id: replica.applied,
        last_membership: replica.membership.clone(),
        snapshot_id: format!("{:?}", replica.applied),
    };
    Snapshot { meta, snapshot: Box::new(replica) }
}
