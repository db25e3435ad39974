//! The library's state machine. It lives in memory, and only its snapshots are stored.

use std::io;

use futures_util::{Stream, TryStreamExt};
use maelstrom_tokio::Remote;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};

use crate::{
    OpenraftKv,
    replica::{Replica, SNAPSHOT, SharedReplica},
    types::{LogId, Membership, Snapshot, SnapshotMeta, Types},
};

#[derive(Clone)]
pub(crate) struct StateMachine {
    pub(crate) node: Remote<OpenraftKv>,
    pub(crate) replica: SharedReplica,
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = Replica;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Membership)> {
        let replica = self.replica.lock();
        Ok((replica.applied, replica.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, client)) = entries.try_next().await? {
            let reply = self.replica.lock().apply(entry);
            if let Some(client) = client {
                client.send(reply);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMeta, replica: Replica) -> io::Result<()> {
        *self.replica.lock() = replica;
        self.build_snapshot().await.map(drop)
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let replica = self.node.with(|ctx| ctx.storage().get(SNAPSHOT)).map_err(io::Error::other)?;
        Ok(replica.map(snapshot_of))
    }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    type SnapshotData = Replica;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        self.node.with(|ctx| ctx.storage().put(SNAPSHOT, &*self.replica.lock())).map_err(io::Error::other)?;

        Ok(self.get_current_snapshot().await?.expect("it has just been stored"))
    }
}

pub(crate) fn snapshot_of(replica: Replica) -> Snapshot {
    let meta = SnapshotMeta { last_log_id: replica.applied, last_membership: replica.membership.clone() };
    Snapshot { meta, snapshot: replica }
}
