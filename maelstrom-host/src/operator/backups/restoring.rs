//! Loads a backup into a new cluster.

use maelstrom::{Error, NodeId, Result};
use maelstrom_admin::{BootstrapOptions, LoadBackup, Status};

use super::CheckedBackup;
use crate::{
    operator::{Operator, RETRY_TIMEOUT, Reports},
    rules::{
        HOW_TO_START_OVER,
        report::{NodeState, unix_millis},
    },
    transport::OperatorTransport,
};

impl<T: OperatorTransport> Operator<T> {
    /// Bootstraps a cluster with the data of a backup, or goes on with an interrupted restoration of it. Returns the members.
    pub(in crate::operator) async fn restore(&self, mut backup: CheckedBackup) -> Result<Vec<NodeId>> {
        let reports = self.retry(RETRY_TIMEOUT, async || require_started(self.poll_status().await?)).await?;

        // A member that lags still awaits a backup that its cluster has long loaded.
        if let Some(member) = restored_member(&reports) {
            return Err(self.refusal_by(member, backup).await?);
        }

        match reports.0.iter().find_map(|report| report.in_cluster()?.awaited_backup.as_ref()) {
            Some(awaited) if *awaited == backup.name() => {}
            Some(_) => {
                return Err(Error::precondition_failed(format_args!(
                    "the cluster waits for the rest of another backup, and nothing was changed: restore that one, or {HOW_TO_START_OVER}"
                )));
            }
            None => {
                self.retry(RETRY_TIMEOUT, async || {
                    check_founders(&self.poll_status().await?, backup.data_version)
                })
                .await?;

                // The clock orders two restorations of one file.
                let generation = unix_millis().max(backup.header.generation.saturating_add(1));
                let origin = backup.header.origin_for(&self.service, generation);

                self.bootstrap(&BootstrapOptions { generation, origin, backup: Some(backup.name()) }).await?;
            }
        }

        let loaded = self.load(&mut backup).await;
        loaded
            .map_err(|error| error.context("the restoration is incomplete; repeat the command to go on"))?;
        self.members_once_serving().await
    }

    /// Returns the error for restoring into a cluster that `member` already belongs to. Repeating a completed restoration fails
    /// too, because success would promise that the service now has the data of the backup.
    async fn refusal_by(&self, member: &NodeId, mut backup: CheckedBackup) -> Result<Error> {
        // A restored member ignores a chunk of its own backup, and refuses that of any other.
        let is_same = self.call(member, &LoadBackup { chunk: backup.next_chunk()? }).await.is_ok();
        let state = if is_same {
            "this backup has already been restored completely".to_owned()
        } else {
            format!("{member} already belongs to a cluster")
        };

        Ok(Error::precondition_failed(format_args!(
            "{state}, and nothing was changed; only if you want to give up all later writes, {HOW_TO_START_OVER}"
        )))
    }

    async fn load(&self, backup: &mut CheckedBackup) -> Result<()> {
        let mut leader = self.leader().await?.node;

        loop {
            let request = LoadBackup { chunk: backup.next_chunk()? };

            self.retry(RETRY_TIMEOUT, async || {
                let reply = self.call(&leader, &request).await;
                if reply.is_err() {
                    leader = self.leader().await?.node;
                }
                reply
            })
            .await?;

            if request.chunk.is_last {
                return Ok(());
            }
        }
    }
}

/// Fails if a host has a cluster's data but its node is not running, unless another member runs in a cluster. Only a running
/// member can tell whether its cluster still waits for a backup.
fn require_started(reports: Reports) -> Result<Reports> {
    let silent =
        reports.0.iter().find(|report| report.cluster_id().is_some() && report.state != NodeState::Running);

    match silent {
        Some(report) if reports.0.iter().all(|report| report.in_cluster().is_none()) => {
            Err(Error::temporarily_unavailable(format_args!(
                "{} has data, but its node is not running yet: see its log, and repeat the command",
                report.node
            )))
        }
        _ => Ok(reports),
    }
}

/// Returns a member that has loaded the whole backup of its cluster.
fn restored_member(reports: &Reports) -> Option<&NodeId> {
    let cluster = reports.cluster_id();
    let has_loaded =
        |member: &Status| member.cluster == cluster && member.is_restored && member.awaited_backup.is_none();

    reports.0.iter().find(|report| report.in_cluster().is_some_and(has_loaded)).map(|report| &report.node)
}

/// Fails unless the hosts can found a cluster, and none is known to be too old for the data.
fn check_founders(reports: &Reports, data_version: u32) -> Result<()> {
    reports.first_founder()?;

    for report in &reports.0 {
        if let Some(program) = report.program().filter(|program| program.version < data_version) {
            return Err(Error::precondition_failed(format_args!(
                "nothing was changed: the backup needs a program of version {data_version}, and {} runs `{}` of version {}: \
                 start the hosts with the newer program",
                report.node, program.name, program.version
            )));
        }
    }
    Ok(())
}
