//! What a host concludes from the reports of the service's other hosts.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use maelstrom_admin::Status;

use crate::report::{NodeState, Report};

pub(super) const ROLL_CALL_INTERVAL: Duration = Duration::from_secs(1);
/// A host that misses two roll calls is forgotten.
const MEMORY: Duration = Duration::from_millis(2_500);

/// An older report may speak of a leader that this host's node has rightly given up.
const FRESHNESS: Duration = Duration::from_millis(1_500);

/// Why a host must not run. The lasting reason comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Conflict {
    /// A restored cluster replaces its own.
    Replaced,
    /// Another host runs its node.
    SameId,
}

#[derive(Default)]
pub(super) struct Neighbours {
    /// By the ids of their hosts.
    reports: BTreeMap<String, (Report, Instant)>,
}

impl Neighbours {
    pub(super) fn add(&mut self, report: Report) {
        self.reports.insert(report.host.clone(), (report, Instant::now()));
    }

    pub(super) fn forget_silent(&mut self) {
        self.reports.retain(|_, (_, time)| time.elapsed() < MEMORY);
    }

    /// Returns why this host has to stop, if it has to.
    pub(super) fn conflict(&self, own: &Report) -> Option<Conflict> {
        self.all().filter_map(|other| conflict(own, other)).min()
    }

    pub(super) fn is_any_replicated(&self) -> bool {
        self.all().any(|other| other.member.is_some())
    }

    pub(super) fn has_any_a_leader(&self) -> bool {
        self.reports.values().any(|(report, time)| report.has_leader() && time.elapsed() < FRESHNESS)
    }

    /// Returns a host that serves another cluster under the same name. Nothing says which of the two has the right data.
    pub(super) fn rival(&self, own: &Report) -> Option<&Report> {
        let own = own.in_cluster()?;

        self.all().find(|other| {
            other.in_cluster().is_some_and(|other| {
                other.has_leader && other.cluster != own.cluster && !replaces(own, other)
            })
        })
    }

    fn all(&self) -> impl Iterator<Item = &Report> {
        self.reports.values().map(|(report, _)| report)
    }
}

/// Of two hosts that can't both run, exactly one has a conflict.
fn conflict(own: &Report, other: &Report) -> Option<Conflict> {
    match (own.in_cluster(), other.in_cluster()) {
        (Some(mine), Some(theirs)) if replaces(theirs, mine) => return Some(Conflict::Replaced),
        (Some(mine), Some(theirs)) if replaces(mine, theirs) => return None,
        _ => {}
    }

    // A host that has started its node goes first, whatever the clocks say.
    let rank = |report: &Report| (report.state == NodeState::Unstarted, report.started, report.host.clone());
    (own.node == other.node && rank(own) > rank(other)).then_some(Conflict::SameId)
}

/// Whether an operator has restored one cluster in place of the other. An empty cluster replaces none, since `init` may be a mistake.
fn replaces(one: &Status, other: &Status) -> bool {
    one.is_restored && one.generation > other.generation
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_one_of_two_conflicting_hosts_stops_and_never_the_restored_one() {
        let mut reports = Vec::new();
        for node in ["n1", "n2"] {
            for (state, generation) in [
                (NodeState::Unstarted, None),
                (NodeState::Running, None),
                (NodeState::Running, Some(0)),
                (NodeState::Running, Some(7)),
                (NodeState::Running, Some(8)),
                (NodeState::Running, Some(9)),
            ] {
                for started in [1, 1, 2] {
                    let member = generation.map(|generation| Status {
                        cluster: Some(generation),
                        generation,
                        is_restored: generation % 2 == 1,
                        ..Status::default()
                    });

                    reports.push(Report {
                        node: node.into(),
                        node_ids: Vec::new(),
                        host: reports.len().to_string(),
                        started,
                        state,
                        restarts: 0,
                        disk_bytes: 0,
                        takes_requests: false,
                        member,
                    });
                }
            }
        }

        for (position, one) in reports.iter().enumerate() {
            for other in &reports[..position] {
                let stops = [conflict(one, other).is_some(), conflict(other, one).is_some()];

                match [one, other].map(|report| report.in_cluster().map(|member| member.generation)) {
                    [Some(a), Some(b)] if a != b && a.max(b) % 2 == 1 => assert_eq!(stops, [a < b, b < a]),
                    _ if one.node == other.node => assert_ne!(stops[0], stops[1]),
                    _ => assert_eq!(stops, [false; 2]),
                }
            }
        }
    }
}
