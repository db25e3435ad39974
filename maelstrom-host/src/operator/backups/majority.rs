//! Stops waiting for a leader when no majority is available to elect one, and says which member to back up
//! instead.

use std::{
    cmp::Reverse,
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use maelstrom::{Error, ErrorCode, NodeId, Result};
use maelstrom_admin::{GetLastEntry, Role, Status, stored::LogId};
use tokio::time::{sleep, timeout};

use crate::{
    operator::{Operator, Reports},
    rules::report::{NodeState, Report},
    transport::OperatorTransport,
};

/// How long a majority may be missing, as it is while hosts start.
const GRACE_TIME: Duration = Duration::from_secs(6);
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The timeout for asking a member how far its log goes. The ranking of members is only advice, so it does not wait for a busy
/// member.
const RANKING_TIME: Duration = Duration::from_secs(2);

impl<T: OperatorTransport> Operator<T> {
    /// Runs work that needs a majority of the members. If it fails, the error suggests the kinds of backup that need no majority.
    pub(super) async fn with_majority<R>(&self, work: impl Future<Output = Result<R>>) -> Result<R> {
        let mut last_reports = None;
        let result = tokio::select! {
            result = work => result,
            error = self.loss_of_majority(&mut last_reports) => Err(error),
        };

        let error = match result {
            Ok(value) => return Ok(value),
            Err(error) => error,
        };
        let advice = match error.code() {
            ErrorCode::Timeout | ErrorCode::TemporarilyUnavailable => {
                self.advice(last_reports.as_ref()).await
            }
            ErrorCode::NotSupported => {
                "Stop the node's host, and use `backup FILE --directory DIR`.".to_owned()
            }
            _ => return Err(error),
        };
        Err(Error::precondition_failed(format_args!("{}\n{advice}", error.text())))
    }

    /// Returns the running members that have a log, the most advanced first.
    pub(super) async fn rank_members<'r>(&self, reports: &'r Reports) -> Vec<(&'r NodeId, LogId)> {
        let cluster = reports.cluster_id();
        let members = reports
            .0
            .iter()
            .filter(|report| report.in_cluster().is_some_and(|member| member.cluster == cluster));

        let positions = members.map(async |report| {
            let last = timeout(RANKING_TIME, self.call(&report.node, &GetLastEntry {})).await.ok()?.ok()?;

            Some((&report.node, last.at?))
        });
        let mut ranking: Vec<_> = join_all(positions).await.into_iter().flatten().collect();

        ranking.sort_by_key(|(_, position)| Reverse(*position));
        ranking
    }

    async fn loss_of_majority(&self, last_reports: &mut Option<Reports>) -> Error {
        let mut last_seen = Instant::now();

        loop {
            sleep(CHECK_INTERVAL).await;

            let error = match self.poll_status().await.map(|reports| may_elect(last_reports.insert(reports)))
            {
                Ok(true) => {
                    last_seen = Instant::now();
                    continue;
                }
                Ok(false) => Error::temporarily_unavailable("no majority of the members runs with its data"),
                Err(error) => error,
            };
            if last_seen.elapsed() > GRACE_TIME {
                return error;
            }
        }
    }

    async fn advice(&self, reports: Option<&Reports>) -> String {
        const OPTIONS: &str = "One member is enough: `backup FILE --member ID` reads a running one, \
                               and `backup FILE --directory DIR` a stopped one.";

        if let Some(reports) = reports
            && let Some((best, LogId { term, index, .. })) = self.rank_members(reports).await.first()
        {
            return format!(
                "{OPTIONS}\nThe most advanced member that answers is {best}, with term {term}, entry {index}."
            );
        }
        OPTIONS.to_owned()
    }
}

/// Whether the hosts that answer could have a leader, now or after a wait.
fn may_elect(reports: &Reports) -> bool {
    let sees_majority = |member: &Status| {
        let voters = || member.members.iter().filter(|(_, seat)| seat.is_voter);
        let present = voters().filter(|(name, _)| reports.of(name).is_some_and(may_vote));

        2 * present.count() > voters().count()
    };

    // A busy member does not say who the voters are.
    reports
        .0
        .iter()
        .filter(|report| may_vote(report))
        .any(|report| report.member.as_ref().is_none_or(sees_majority))
}

fn may_vote(report: &Report) -> bool {
    match &report.member {
        // An empty disk knows no members.
        Some(member) if member.members.is_empty() => false,
        Some(member) => !matches!(member.role, Role::New | Role::Joining | Role::Diverged | Role::NotAMember),
        None => matches!(report.state, NodeState::Starting | NodeState::Stuck),
    }
}
