//! Decides which of several clusters under one name is the service. The first of these that differs decides:
//!
//! 1. A cluster whose hosts have served goes before one that is starting. So no host that starts can stop a running service.
//! 2. A restored cluster goes before the earlier ones in its line of descent.
//! 3. The cluster with more running hosts goes first.
//!
//! If none differs, neither cluster serves, because nothing says which has the right data.

use std::collections::BTreeMap;

use crate::rules::{identity::Lineage, report::Report};

/// The running hosts of one cluster.
pub(super) struct Cluster<'r> {
    pub(super) lineage: Lineage,
    pub(super) hosts: Vec<&'r Report>,
}

impl<'r> Cluster<'r> {
    /// Returns the clusters by their ids.
    pub(super) fn all(reports: impl IntoIterator<Item = &'r Report>) -> BTreeMap<u64, Self> {
        let mut clusters = BTreeMap::new();

        for report in reports {
            let Some(lineage) = report.claim().cluster else { continue };
            let cluster = clusters.entry(lineage.id).or_insert(Self { lineage, hosts: Vec::new() });

            cluster.lineage.origin = cluster.lineage.origin.or(lineage.origin);
            cluster.hosts.push(report);
        }
        clusters
    }

    pub(super) fn precedes(&self, other: &Self) -> bool {
        let rank = |one: &Self, other| (one.has_served(), one.replaces(other), one.hosts.len());
        rank(self, other) > rank(other, self)
    }

    /// Whether this cluster forces the hosts of `other` to stop. A cluster without a leader stops nobody.
    pub(super) fn expels(&self, other: &Self) -> bool {
        self.precedes(other) && self.has_served() && self.hosts.iter().any(|host| host.has_leader())
    }

    /// Whether an operator has restored this cluster in place of the other. An empty cluster replaces none, since `init` may be a mistake.
    pub(super) fn replaces(&self, other: &Self) -> bool {
        let is_related = match (self.lineage.origin, other.lineage.origin) {
            (Some(own), Some(theirs)) => own == theirs,
            _ => other.is_verified(),
        };

        is_related
            && self.is_verified()
            && self.lineage.is_restored
            && self.lineage.generation > other.lineage.generation
    }

    pub(super) fn has_served(&self) -> bool {
        self.hosts.iter().any(|host| host.claim().has_served)
    }

    pub(super) fn is_verified(&self) -> bool {
        self.hosts.iter().any(|host| host.claim().is_verified)
    }
}

/// Whether two members run the programs of different services. A new version may change its name, its fields or some of its requests, but
/// not all three at once.
pub(super) fn have_unrelated_programs(one: &Report, other: &Report) -> bool {
    let Some((one, other)) = one.program().zip(other.program()) else { return false };
    let Some((types, other_types)) = one.types.as_ref().zip(other.types.as_ref()) else { return false };

    let extends = types.is_subset(other_types) || other_types.is_subset(types);
    let has_other_data = one.name != other.name && one.fields.is_disjoint(&other.fields);
    !extends && (has_other_data || types.is_disjoint(other_types))
}

/// Whether two nodes that are not replicated know nothing of each other, although the first has data that the second lacks.
pub(super) fn are_separate_services(one: &Report, other: &Report) -> bool {
    one.is_plain()
        && other.is_plain()
        && one.disk_bytes > 0
        && !one.node_ids.iter().any(|node| other.node_ids.contains(node))
}
