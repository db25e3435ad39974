//! The [`Replica`] as openraft's state machine.

use std::{cell::RefCell, io, rc::Rc};

use futures_util::{Stream, TryStreamExt};
use maelstrom::Result;
use openraft::{
    Snapshot,
    storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine},
    type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf},
};

use super::{Types, conversions::Convert};
use crate::{
    format::Header,
    replica::{Replica, Staged},
};

#[derive(Clone)]
pub(super) struct Machine {
    replica: Rc<Replica>,
    /// The metadata of what openraft regards as the last snapshot. The replica has stored at least that much.
    snapshot: Rc<RefCell<Option<SnapshotMetaOf<Types>>>>,
}

/// The content of a snapshot.
pub(super) enum SnapshotContent {
    /// A lazy snapshot: the state of this replica at the time when the snapshot is sent. openraft asks for a snapshot at each
    /// attempt to reach a member that is down, so nothing is copied before then. A later state serves as well, since it is
    /// committed too.
    Of(Rc<Replica>),
    Received {
        header: Box<Header>,
        data: Staged,
    },
}

impl Machine {
    pub(super) fn new(replica: Rc<Replica>) -> Self {
        Self { replica, snapshot: Rc::default() }
    }

    fn applied(&self) -> SnapshotMetaOf<Types> {
        (&*self.replica.header()).convert()
    }

    fn with_content(&self, meta: SnapshotMetaOf<Types>) -> SnapshotOf<Types, SnapshotContent> {
        Snapshot { meta, snapshot: SnapshotContent::Of(Rc::clone(&self.replica)) }
    }

    fn install(&self, content: SnapshotContent) -> Result<()> {
        match content {
            SnapshotContent::Received { header, data } => {
                // The entries that were applied since the snapshot's arrival can be the first to differ.
                if self.replica.contradicts(&header) {
                    self.replica.mark_diverged()?;
                }
                self.replica.refuse_if_diverged()?;

                self.replica.install(*header, data)
            }
            SnapshotContent::Of(other) => {
                let data = self.replica.stage()?;

                self.replica.add_to(&data, other.data().to_batch());
                self.replica.install(other.header().clone(), data)
            }
        }
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = SnapshotContent;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        let applied = self.applied();
        Ok((applied.last_log_id, applied.last_membership))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin,
    {
        while let Some((entry, writer)) = entries.try_next().await? {
            self.replica.apply(entry.convert()).map_err(io::Error::other)?;

            if let Some(writer) = writer {
                writer.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<Types>,
        content: SnapshotContent,
    ) -> io::Result<()> {
        self.snapshot.replace(Some(meta.clone()));
        self.install(content).map_err(io::Error::other)
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<Types, SnapshotContent>>> {
        Ok(self.snapshot.borrow().clone().map(|meta| self.with_content(meta)))
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = SnapshotContent;

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<Types, SnapshotContent>> {
        self.replica.store().map_err(io::Error::other)?;
        self.snapshot.replace(Some(self.applied()));

        Ok(self.with_content(self.applied()))
    }
}
