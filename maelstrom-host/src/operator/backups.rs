//! Takes a backup from a running member. The modules below read a directory, and restore a backup.

mod checked;
mod destination;
mod directory;
mod majority;
mod restoring;

use std::time::Duration;

use maelstrom::{Error, ErrorCode, NodeId, Result};
use maelstrom_admin::{BeginBackup, BeginLocalBackup, BegunBackup, ReadBackup};
use serde_json::value::RawValue;

#[cfg(feature = "cli")]
pub(super) use self::destination::directory_of;
pub(super) use self::{checked::CheckedBackup, destination::Destination, directory::back_up_directory};
use super::{
    Operator, RETRY_TIMEOUT,
    backup_file::{Header, Source, Summary},
};
use crate::{
    cli::console::{note, warn},
    transport::{OperatorTransport, names::check_id},
};

/// How long a named member may take to appear. The name may be misspelt, so this is short.
const START_TIME: Duration = Duration::from_secs(3);

impl<T: OperatorTransport> Operator<T> {
    /// The backup has all writes that were acknowledged before the call.
    pub(super) async fn back_up_service(&self, destination: &Destination) -> Result<Summary> {
        // A failover costs the chunks so far, since another member has no copy of that moment.
        self.retry(RETRY_TIMEOUT, async || {
            let (leader, begun) = self.with_majority(self.begin_at_leader()).await?;
            self.fetch_backup(&leader, &begun, destination).await
        })
        .await
    }

    /// The backup has all writes that have reached this member.
    pub(super) async fn back_up_member(&self, member: &NodeId, destination: &Destination) -> Result<Summary> {
        const OTHERWISE: &str = "stop its host, and use `--directory DIR` on its machine";
        check_id(member)?;

        let reports = self.retry(START_TIME, async || {
            let reports = self.poll_status().await?;
            reports.of(member).ok_or_else(|| {
                Error::temporarily_unavailable(format_args!(
                    "{member} does not answer: check the id, or {OTHERWISE}"
                ))
            })?;
            Ok(reports)
        });
        let reports = reports.await?;

        let ranking = self.rank_members(&reports).await;
        if let Some((best, _)) = ranking.first().filter(|(_, end)| !ranking.contains(&(member, *end))) {
            warn(format_args!("the most advanced member that answers is {best}, not {member}."));
        }

        let begun = self.retry(RETRY_TIMEOUT, async || self.call(member, &BeginLocalBackup {}).await).await;
        let begun = begun.map_err(|error| match error.code() {
            ErrorCode::PreconditionFailed => error.context(member),
            _ => error.context(format_args!("{member} can't copy its data while it runs, so {OTHERWISE}")),
        })?;
        self.fetch_backup(member, &begun, destination).await
    }

    async fn begin_at_leader(&self) -> Result<(NodeId, BegunBackup)> {
        let mut known_leader = Some(self.leader().await?);

        self.retry(RETRY_TIMEOUT, async || {
            let leader = match known_leader.take() {
                Some(leader) => leader,
                None => self.leader().await?,
            };
            let mut begun = self.call(&leader.node, &BeginBackup {}).await?;

            // A member of an earlier release names no origin.
            begun.origin = begun.origin.or_else(|| leader.claim().cluster?.origin);
            Ok((leader.node, begun))
        })
        .await
    }

    async fn fetch_backup(
        &self,
        member: &NodeId,
        begun: &BegunBackup,
        destination: &Destination,
    ) -> Result<Summary> {
        let source = begun.extent.map_or(Source::Majority, Source::Member);
        let header = Header::new(&self.service, source, begun.generation, begun.origin);
        let mut draft = destination.draft()?;
        let mut file = draft.writer(&header)?;

        for number in 0..begun.chunks {
            let chunk = self.call(member, &ReadBackup { backup: begun.backup, number }).await?;
            let records: Vec<&RawValue> = serde_json::from_str(chunk.records.get())?;

            records.into_iter().try_for_each(|record| file.add(record.get()))?;
        }

        let summary = file.finish()?;
        draft.publish()?;

        if begun.extent.is_some() {
            note(header);
        }
        Ok(summary)
    }
}
