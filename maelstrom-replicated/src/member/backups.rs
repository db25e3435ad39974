//! The member's side of backup and restore.
//!
//! A backup is a member's replica at one place in the log, which an operator fetches in chunks. A restoration bootstraps a new cluster
//! that runs no instance until all chunks have gone through its log. So it survives a failover, and can be resumed.

use std::{rc::Rc, time::Duration};

use futures_util::FutureExt;
use maelstrom::{
    Error, Result,
    driver_api::wrapper::{self, Chunks},
    storage::{Batch, Snapshot},
};
use maelstrom_admin::{BackupChunk, BegunBackup, Extent, ReadBackup, Records, Role};

use super::Member;
use crate::{
    format::{Command, LocalCopy, to_raw},
    link::random_id,
    runtime::spawn,
    timing::BACKUP_TIMEOUT,
};

/// The maximum number of backups in progress. Each keeps the data that has changed since it began.
const MAX_BACKUPS: usize = 4;

pub(super) struct Backup {
    id: u64,
    chunks: Chunks,
    last_use: Duration,
    /// Whether the operator has requested the last chunk of this backup.
    is_fetched: bool,
}

impl Member {
    /// Begins a backup of everything that was committed before the call. Fails unless this member is the leader.
    pub(super) async fn begin_backup(&self) -> Result<BegunBackup> {
        self.require_leadership()?;
        self.raft.confirm_leadership().await?;
        if self.is_restoring() {
            return Err(Error::precondition_failed(self.why_unavailable()));
        }

        self.clock.time_step();
        Ok(self.offer_backup(self.replica.data(), None).await)
    }

    /// Begins a backup of this member's local copy, with the same content as a backup of its data directory.
    pub(super) async fn begin_local_backup(&self) -> Result<BegunBackup> {
        self.clock.time_step();
        let copy = LocalCopy::of(&wrapper::stored(&self.node))?;

        Ok(self.offer_backup(copy.data, Some(copy.extent)).await)
    }

    async fn offer_backup(&self, data: Snapshot, extent: Option<Extent>) -> BegunBackup {
        let mut chunks = Chunks::new(data, self.replica.limits.message_bytes);
        while chunks.find_next() {
            self.node.sleep(Duration::ZERO).await;
        }

        let begun = BegunBackup {
            backup: random_id(&self.node),
            chunks: chunks.count() as u64,
            generation: self.generation(),
            origin: self.link.cluster().and_then(|cluster| cluster.options.as_ref()?.known_origin()),
            extent,
        };

        self.evict_backup_if_full();
        let backup =
            Backup { id: begun.backup, chunks, last_use: self.node.now(), is_fetched: begun.chunks == 0 };
        self.backups.borrow_mut().push(backup);
        begun
    }

    /// Evicts the latest backup if too many are in progress, and its operator begins again. So the earlier
    /// backups always complete.
    fn evict_backup_if_full(&self) {
        self.drop_backups(|backup| backup.is_fetched);

        let latest = self.backups.borrow().get(MAX_BACKUPS - 1).map(|backup| backup.id);
        self.drop_backups(|backup| Some(backup.id) == latest);
    }

    fn drop_backups(&self, is_dropped: impl Fn(&Backup) -> bool) {
        let dropped: Vec<Backup> =
            self.backups.borrow_mut().extract_if(.., |backup| is_dropped(backup)).collect();

        for backup in dropped {
            self.free_in_steps(backup);
        }
    }

    /// Frees a backup in steps. A backup alone holds all data that has changed since it began, and freeing
    /// that at once could pause the member for long.
    fn free_in_steps(&self, backup: Backup) {
        let node = Rc::clone(&self.node);

        let work = async move {
            for chunk in backup.chunks.into_batches() {
                drop(chunk);
                node.sleep(Duration::ZERO).await;
            }
        };
        spawn(&self.clock, work.boxed_local());
    }

    pub(super) fn read_backup(&self, ReadBackup { backup: id, number }: ReadBackup) -> Result<Records> {
        let mut backups = self.backups.borrow_mut();
        let backup = backups.iter_mut().find(|backup| backup.id == id).ok_or_else(|| {
            Error::abort(
                "this member no longer has that backup: it has restarted, the backup was idle, or too many others have begun",
            )
        })?;

        backup.last_use = self.node.now();
        let chunk = backup
            .chunks
            .get(usize::try_from(number).unwrap_or(usize::MAX))
            .ok_or_else(|| Error::malformed_request("the backup has no such chunk"))?;

        backup.is_fetched |= number + 1 == backup.chunks.count() as u64;
        Ok(Records { records: to_raw(&chunk) })
    }

    pub(super) fn drop_abandoned_backups(&self) {
        self.drop_backups(|backup| !self.clock.is_recent(Some(backup.last_use), BACKUP_TIMEOUT));
    }

    /// Restores one chunk of a backup, and returns once the chunk is committed. A repeated chunk has no effect.
    pub(super) async fn load_backup(
        &self,
        BackupChunk { backup, number, records, is_last }: BackupChunk,
    ) -> Result<()> {
        if self.bootstrap_backup() != Some(&backup) {
            return Err(Error::precondition_failed("this cluster was not founded from that backup"));
        }

        // Each member would stop at a committed entry that it can't read.
        records.get().parse::<Batch>()?;
        self.replica
            .limits
            .check_batch(records.get().len())
            .map_err(|error| Error::malformed_request(error.text()))?;

        let is_loaded = || number < self.replica.header().loaded_chunks;
        if !is_loaded() {
            self.require_leadership()?;
            self.prepare_write(&records).await;
            self.raft.write(Command::Load { number, records, is_last }).await?;
        }

        if is_loaded() {
            Ok(())
        } else {
            Err(Error::precondition_failed("that is not the next chunk of the backup"))
        }
    }

    pub(super) fn is_restoring(&self) -> bool {
        self.bootstrap_backup().is_some() && !self.replica.header().is_loaded
    }

    pub(super) fn bootstrap_backup(&self) -> Option<&String> {
        self.link.cluster()?.options.as_ref()?.backup.as_ref()
    }

    pub(super) fn generation(&self) -> u64 {
        self.link
            .cluster()
            .and_then(|cluster| cluster.options.as_ref())
            .map_or(0, |options| options.generation)
    }

    fn require_leadership(&self) -> Result<()> {
        match self.raft.role() {
            Role::Leader => Ok(()),
            _ => Err(Error::temporarily_unavailable("this member is not the leader")),
        }
    }
}
