//! Decides whether a client of one host would be served.

use maelstrom_admin::Role;

use crate::rules::report::{NodeState, Report};

/// Fails with the reason if the host knows without a probe that a request would fail.
pub(crate) fn check_serving(report: &Report) -> Result<(), &'static str> {
    match &report.member {
        _ if report.state != NodeState::Running => Err("the node is not running, or does not answer"),
        _ if report.has_lost_directory => Err("the data directory is gone"),
        Some(member) if !member.has_leader => Err("the member knows no leader"),
        _ if !report.takes_requests => Err("the host takes no requests"),
        _ => Ok(()),
    }
}

/// Fails with the reason if the host is unhealthy. This is the verdict of `/healthz` and of the gauge `healthy`.
pub(crate) fn check_health(report: &Report) -> Result<(), &str> {
    check_serving(report)?;

    match &report.member {
        Some(member) if !matches!(member.role, Role::Leader | Role::Follower) => {
            Err("the member has no vote")
        }
        Some(member) if member.is_fit == Some(false) => Err("the member can't start the service"),
        _ if report.awaits_probe && report.probe_failure.is_none() => Err("no probe has succeeded yet"),
        _ => report.probe_failure.as_deref().map_or(Ok(()), Err),
    }
}
