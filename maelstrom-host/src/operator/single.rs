//! Bootstraps the cluster of the command `single`, so that no operator has to.

use maelstrom::{Error, Result};
use tokio::time::sleep;

use super::{Operator, PAUSE};
use crate::{rules::report::Report, transport::OperatorTransport};

/// Creates the cluster of a service with a single member, which is safe because no other member can have data. Fails if the
/// directory belongs to one of several members, which could never serve alone.
pub(crate) async fn operate_single<T: OperatorTransport>(
    service: Option<&str>,
    connect: impl AsyncFn() -> Result<T>,
) -> Result<()> {
    let operator = Operator::connect(service, connect).await?;

    let report = operator.wait_for_report(|report| report.is_plain() || report.is_replicated()).await;
    if !report.is_plain() && report.cluster_id().is_none() {
        operator.init().await?;
    }

    let report = operator.wait_for_report(|report| can_serve(report) || has_other_members(report)).await;
    if !can_serve(&report) {
        return Err(Error::precondition_failed(format_args!(
            "the directory belongs to {}, which is one of several members: start it with `run`. If the others are lost, \
             save its data with `backup FILE --directory DIR`, and `restore` that",
            report.node
        )));
    }
    Ok(())
}

impl<T: OperatorTransport> Operator<T> {
    async fn wait_for_report(&self, is_wanted: impl Fn(&Report) -> bool) -> Report {
        loop {
            match self.poll_status().await.ok().and_then(|mut reports| reports.0.pop()) {
                Some(report) if is_wanted(&report) => return report,
                _ => sleep(PAUSE).await,
            }
        }
    }
}

fn can_serve(report: &Report) -> bool {
    report.is_plain() || report.has_leader()
}

fn has_other_members(report: &Report) -> bool {
    report.member.as_ref().is_some_and(|member| member.members.keys().any(|id| *id != report.node))
}
