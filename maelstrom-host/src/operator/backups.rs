//! Takes a backup from a running member. The modules below read a directory, and restore a backup.

mod checked;
mod destination;
mod directory;
mod majority;
mod restoring;

use std::time::Duration;

use maelstrom::{Error, ErrorCode, NodeId, Result, driver_api::RawJson};
use maelstrom_admin::{BeginBackup, BeginLocalBackup, BegunBackup, ReadBackup};
use tokio::time::sleep;

#[cfg(feature = "cli")]
pub(super) use self::destination::directory_of;
pub(super) use self::{checked::CheckedBackup, destination::Destination, directory::back_up_directory};
use super::{
    MAX_WAIT, Operator, RETRY_TIMEOUT,
    backup_file::{Header, Source, Summary},
};
use crate::{
    cli::console::{note, warn},
    transport::{OperatorTransport, names::check_id},
};

/// How long a named member may take to appear. The name may be misspelt, so this is short.
const START_TIME: Duration = Duration::from_secs(3);
/// The least wait before a backup that its member has dropped begins again.
const FIRST_BACKOFF: Duration = Duration::from_secs(1);

/// How an attempt at a backup has ended.
enum Attempt {
    Written(Summary),
    /// The member no longer has the backup, for this reason.
    Dropped(Error),
}

impl<T: OperatorTransport> Operator<T> {
    /// Writes a backup of the service, taken from its leader. It has all writes that were acknowledged before the call.
    pub(super) async fn back_up_service(&self, destination: &Destination) -> Result<Summary> {
        // A failover costs the chunks so far, since another member has no copy of that moment.
        let attempt = async || {
            let (leader, begun) = self.with_majority(self.begin_at_leader()).await?;
            self.fetch_backup(&leader, &begun, destination).await
        };
        self.until_written(async || self.retry(RETRY_TIMEOUT, &attempt).await).await
    }

    /// Writes a backup of one running member. It has all writes that have reached this member.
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

        self.until_written(async || {
            let begun =
                self.retry(RETRY_TIMEOUT, async || self.call(member, &BeginLocalBackup {}).await).await;
            let begun = begun.map_err(|error| match error.code() {
                ErrorCode::PreconditionFailed => error.context(member),
                _ => {
                    error.context(format_args!("{member} can't copy its data while it runs, so {OTHERWISE}"))
                }
            })?;
            self.fetch_backup(member, &begun, destination).await
        })
        .await
    }

    /// Repeats `attempt` whenever the member has dropped the backup.
    ///
    /// A member keeps only a few backups, so an attempt may displace that of another operator. The waits use randomized
    /// exponential backoff, so that one of the operators soon has enough time.
    async fn until_written(&self, attempt: impl AsyncFn() -> Result<Attempt>) -> Result<Summary> {
        let mut backoff = FIRST_BACKOFF;

        loop {
            let cause = match attempt().await? {
                Attempt::Written(summary) => return Ok(summary),
                Attempt::Dropped(cause) if backoff > MAX_WAIT => return Err(cause),
                Attempt::Dropped(cause) => cause,
            };

            let wait = backoff.mul_f64(rand::random_range(1.0..2.0));
            self.progress.say(format_args!(
                "{}. The backup begins again in {:.0} s",
                cause.text(),
                wait.as_secs_f64()
            ));
            sleep(wait).await;
            backoff *= 2;
        }
    }

    async fn begin_at_leader(&self) -> Result<(NodeId, BegunBackup)> {
        let mut known_leader = Some(self.leader().await?);

        self.retry(RETRY_TIMEOUT, async || {
            let leader = match known_leader.take() {
                Some(leader) => leader,
                None => self.leader().await?,
            };
            let mut begun = self.call(&leader.node, &BeginBackup {}).await?;

            // A stored cluster may have no options, and so no origin. Its host has one.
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
    ) -> Result<Attempt> {
        let source = begun.extent.map_or(Source::Majority, Source::Member);
        let header = Header::new(&self.service, source, begun.generation, begun.origin);
        let mut draft = destination.draft()?;
        let mut file = draft.writer(&header)?;

        for number in 0..begun.chunks {
            let chunk = match self.call(member, &ReadBackup { backup: begun.backup, number }).await {
                Err(error) if error.code() == ErrorCode::Abort => {
                    return Ok(Attempt::Dropped(error.context(member)));
                }
                chunk => chunk?,
            };
            let records: Vec<RawJson<'_>> = serde_json::from_str(chunk.records.get())?;

            records.into_iter().try_for_each(|record| file.add(record.get()))?;
        }

        let summary = file.finish()?;
        draft.publish()?;

        if begun.extent.is_some() {
            note(header);
        }
        Ok(Attempt::Written(summary))
    }
}
