//! Bootstraps a cluster, and changes its members.
//!
//! Only an operator bootstraps a cluster. Nodes with empty disks can't distinguish their first start from the
//! loss of all their data.

use std::time::Duration;

use maelstrom::{Error, NodeId, Result};
use maelstrom_admin::{
    AddMember, Bootstrap, BootstrapOptions, ListMembers, Membership, RemoveMember, Request,
};
use tokio::time::{sleep, timeout};

use super::{Operator, PAUSE, QUIET_TIME, RETRY_TIMEOUT};
use crate::{
    rules::{
        report::{Report, unix_millis},
        require_links,
    },
    transport::{OperatorTransport, names::check_id},
};

/// The timeout for adding or removing a member. It is long, since a new member has to copy all data first.
const CHANGE_TIME: Duration = Duration::from_secs(600);

impl<T: OperatorTransport> Operator<T> {
    /// Bootstraps an empty cluster. Returns its members.
    pub(crate) async fn init(&self) -> Result<Vec<NodeId>> {
        self.bootstrap(&BootstrapOptions { generation: unix_millis(), origin: None, backup: None }).await?;
        self.members_once_serving().await
    }

    pub(crate) async fn add_member(&self, node: &NodeId) -> Result<Vec<NodeId>> {
        check_id(node)?;

        // A misspelt name would be waited for until the end.
        self.retry(RETRY_TIMEOUT, async || {
            let reports = self.poll_status().await?;

            require_links(&reports, self.transport.links().as_ref(), node)?;
            reports.check_applicant(node)
        })
        .await?;

        self.change(&AddMember { node: node.clone() }).await
    }

    pub(crate) async fn remove_member(&self, node: &NodeId) -> Result<Vec<NodeId>> {
        let members = self.serving_leader().await?.member.unwrap_or_default().members;

        if !members.contains_key(node) {
            let names: Vec<&str> = members.keys().map(NodeId::as_str).collect();
            return Err(Error::precondition_failed(format_args!(
                "{node} is not among the members {}",
                names.join(", ")
            )));
        }
        self.change(&RemoveMember { node: node.clone() }).await
    }

    /// Bootstraps a cluster, if all hosts run and none has data.
    pub(super) async fn bootstrap(&self, options: &BootstrapOptions) -> Result<()> {
        let mut has_asked = false;

        self.retry(RETRY_TIMEOUT, async || {
            let reports = self.poll_status().await?;

            // An attempt that has timed out may have succeeded.
            let mut members = reports.0.iter().filter_map(Report::in_cluster);
            if has_asked && members.any(|member| member.generation == options.generation) {
                return Ok(());
            }

            let first = reports.first_founder()?;
            has_asked = true;
            self.call(&first, &Bootstrap { options: options.clone() }).await.map(drop)
        })
        .await
    }

    /// Returns the voters, once the leader runs the service.
    pub(super) async fn members_once_serving(&self) -> Result<Vec<NodeId>> {
        let voters = self.list_members().await?;

        // The followers usually need only a moment, and the next command is often `status`.
        let settled = async {
            while !self.status().await.is_ok_and(|status| status.is_healthy) {
                sleep(PAUSE).await;
            }
        };
        timeout(QUIET_TIME, settled).await.ok();
        Ok(voters)
    }

    async fn list_members(&self) -> Result<Vec<NodeId>> {
        self.retry(CHANGE_TIME, async || {
            let reports = self.poll_status().await?;

            if reports
                .0
                .iter()
                .all(|report| report.member.as_ref().is_some_and(|member| member.is_fit == Some(false)))
            {
                return Err(Error::abort(
                    "the cluster is founded, but no member can start the service on its data: see `status`",
                ));
            }
            let leader = reports
                .leader()
                .ok_or_else(|| Error::temporarily_unavailable("the service has no leader"))?;
            self.call(&leader.node, &ListMembers {}).await.map(voters)
        })
        .await
    }

    async fn change(&self, request: &impl Request<Reply = Membership>) -> Result<Vec<NodeId>> {
        let mut leader = self.serving_leader().await?;

        self.retry(CHANGE_TIME, async || {
            let reply = self.call(&leader.node, request).await;
            if reply.is_err() {
                leader = self.serving_leader().await?;
            }
            reply.map(voters)
        })
        .await
    }

    /// Waits for a leader that runs the service, and returns its report. The error is not retried, because a membership change
    /// that waits for a lost majority would never end.
    async fn serving_leader(&self) -> Result<Report> {
        let leader = self.retry(RETRY_TIMEOUT, async || {
            let reports = self.poll_status().await?;
            reports.require_replicated()?;

            reports.leader().filter(|leader| leader.has_leader()).cloned().ok_or_else(|| {
                Error::temporarily_unavailable("the service has no leader, and a change of its members needs a majority of them: see `status`")
            })
        });
        leader.await.map_err(|error| Error::crash(error.text()))
    }
}

fn voters(membership: Membership) -> Vec<NodeId> {
    membership.voters.into_iter().map(NodeId::from).collect()
}
