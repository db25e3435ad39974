//! Bootstraps the cluster of the command `single`, so that no operator has to.

use maelstrom::{Error, Result};
use tokio::time::sleep;

use super::{Operator, PAUSE};
use crate::{rules::report::Report, transport::OperatorTransport};

/// Founds the cluster of a single member, which has nobody whose data it could miss. Fails for one of several, which could never serve.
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
