//! The latest reports of a service's other hosts.

use std::time::Duration;

use maelstrom::NodeId;
use maelstrom_admin::{Role, Status};

use crate::rules::report::Report;

pub(crate) const STATUS_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The number of missed status polls after which a host is forgotten. Polls are counted rather than time, since a host without a
/// connection can't poll.
const MAX_MISSES: u32 = 2;
/// How long another host's report counts as evidence that there is a leader. An older report may name a leader that this host's
/// node has rightly given up.
const FRESHNESS: Duration = Duration::from_millis(1_500);

/// The latest reports of the other hosts. Their times are measured from this host's first status poll.
#[derive(Default)]
pub(crate) struct Neighbours(Vec<ReceivedReport>);

struct ReceivedReport {
    report: Report,
    time: Duration,
    later_status_polls: u32,
}

impl Neighbours {
    pub(crate) fn add(&mut self, report: Report, now: Duration) {
        // A host that has restarted must not count twice.
        let is_replaced = |earlier: &Report| {
            earlier.host == report.host
                || earlier.node == report.node && earlier.cluster_id() == report.cluster_id()
        };

        self.0.retain(|heard| !is_replaced(&heard.report));
        self.0.push(ReceivedReport { report, time: now, later_status_polls: 0 });
    }

    pub(crate) fn count_status_poll(&mut self) {
        self.0.retain(|heard| heard.later_status_polls < MAX_MISSES);

        for heard in &mut self.0 {
            heard.later_status_polls += 1;
        }
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Report> {
        self.0.iter().map(|heard| &heard.report)
    }

    /// Returns the leader to which this member sends its requests, if that leader does not run the service.
    pub(crate) fn idle_leader_of(&self, own: &Status) -> Option<&NodeId> {
        let is_idle_leader = |other: &Status| {
            other.role == Role::Leader
                && !other.has_leader
                && (other.cluster, other.term) == (own.cluster, own.term)
        };
        let leader = self.all().find(|report| report.member.as_ref().is_some_and(is_idle_leader))?;

        own.has_leader.then_some(&leader.node)
    }

    pub(super) fn has_any_a_leader(&self, now: Duration) -> bool {
        self.0.iter().any(|heard| heard.report.has_leader() && now < heard.time + FRESHNESS)
    }
}
