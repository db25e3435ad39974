//! The answers to an operator's status poll, and whether they allow a command.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom::{Error, NodeId, Result};
use maelstrom_admin::{Role, Seat, Status};

use super::clusters::{Cluster, have_unrelated_programs};
use crate::rules::report::{NodeState, Report, slowdown};

/// The minimum slowdown factor that is assumed while a member is too busy to report one, or is in its startup wait.
const BUSY_SLOWDOWN: u32 = 3;

pub(crate) const ID_RULE: &str =
    "the ids of a service's members may differ only in a number at their end, such as n1,n2,n3";

pub(crate) const HOW_TO_START_OVER: &str =
    "stop all hosts, move their data directories aside and keep them, and start the hosts again";

/// The reports, sorted by the names of their nodes.
pub(crate) struct Reports(pub(crate) Vec<Report>);

impl Reports {
    pub(crate) fn sorted(mut reports: Vec<Report>) -> Self {
        reports.sort_by(|a, b| (&a.node, a.started).cmp(&(&b.node, b.started)));
        Self(reports)
    }

    pub(crate) fn slowdown(&self) -> u32 {
        let of_host = |report: &Report| match &report.member {
            Some(member)
                if member.recovery.as_ref().is_some_and(|recovery| recovery.remaining_ms.is_some()) =>
            {
                slowdown(member).max(BUSY_SLOWDOWN)
            }
            Some(member) => slowdown(member),
            None if report.state == NodeState::Stuck => BUSY_SLOWDOWN,
            None => 1,
        };
        self.0.iter().map(of_host).max().unwrap_or(1)
    }

    pub(crate) fn of(&self, name: &NodeId) -> Option<&Report> {
        self.0.iter().find(|report| report.node == *name)
    }

    /// Returns the id of the cluster that is the service, if the reports tell.
    pub(crate) fn cluster_id(&self) -> Option<u64> {
        let clusters = Cluster::all(&self.0);
        let is_first =
            |id: &u64| clusters.iter().all(|(other, cluster)| other == id || clusters[id].precedes(cluster));

        clusters.keys().copied().find(is_first)
    }

    /// Returns the report of the most recent leader. Several members may claim to lead, since a deposed leader may not know it
    /// yet.
    pub(crate) fn leader(&self) -> Option<&Report> {
        self.most_recent(|member| member.role == Role::Leader)
    }

    /// Returns the list of members according to the leader, or else to the most up-to-date member that has one.
    pub(crate) fn seats(&self) -> Option<&BTreeMap<NodeId, Seat>> {
        let informed = self.leader().or_else(|| self.most_recent(|member| !member.members.is_empty()))?;
        Some(&informed.member.as_ref()?.members)
    }

    /// Returns the nodes that should answer: the members of a cluster, or else all that any host lists.
    pub(crate) fn expected(&self) -> BTreeSet<NodeId> {
        match self.seats() {
            Some(seats) => seats.keys().cloned().collect(),
            None => self.0.iter().flat_map(|report| report.node_ids.clone()).collect(),
        }
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.expected().iter().all(|name| self.of(name).is_some())
    }

    /// Returns a member's role, corrected by the leader's list of members. A member that was removed while it was down never
    /// learns of that itself.
    pub(crate) fn role_of(&self, report: &Report) -> Option<Role> {
        let is_outside = self.leader().is_some()
            && (report.cluster_id() != self.cluster_id() || !self.expected().contains(&report.node));

        Some(match report.member.as_ref()?.role {
            role @ (Role::New | Role::Diverged) => role,
            _ if is_outside => Role::NotAMember,
            role => role,
        })
    }

    /// Returns a member's lag, preferably as the leader reports it. A member that is cut off does not know what it misses.
    pub(crate) fn lag_of(&self, name: &NodeId) -> Option<u64> {
        let known_to_leader = match self.seats() {
            Some(seats) => seats.get(name)?.lag,
            None => None,
        };
        known_to_leader.or_else(|| Some(self.of(name)?.member.as_ref()?.lag))
    }

    pub(crate) fn require_replicated(&self) -> Result<()> {
        if self.0.iter().all(Report::is_plain) {
            return Err(Error::not_supported(
                "this command is for a service of `Replicated` nodes, but the nodes of this service are not replicated",
            ));
        }
        Ok(())
    }

    /// Returns the node that creates a new cluster, if every listed host would become a member and no data is in the way.
    pub(crate) fn first_founder(&self) -> Result<NodeId> {
        self.require_replicated()?;

        if let Some(Report { node, .. }) = self.0.iter().find(|report| report.cluster_id().is_some()) {
            return Err(refusal(&format!(
                "{node} already belongs to a cluster. Check that this is the right service. To replace that cluster, {HOW_TO_START_OVER}"
            )));
        }
        if let Some(reason) = self.mismatch_of_founders() {
            return Err(refusal(&reason));
        }

        let founders = self.expected();
        if let Some(name) =
            founders.iter().find(|name| self.of(name).is_none_or(|report| report.member.is_none()))
        {
            return Err(Error::temporarily_unavailable(format_args!(
                "{name} is not running, and a new cluster needs all the ids that its hosts list: start its host, or see its log"
            )));
        }
        founders.into_iter().next().ok_or_else(|| Error::crash("the hosts list no nodes"))
    }

    /// Returns why these hosts can't form one cluster, and what to do.
    pub(super) fn mismatch_of_founders(&self) -> Option<String> {
        let founders = self.expected();
        let first = founders.first()?;

        if let Some(other) = founders.iter().find(|name| name.role() != first.role()) {
            return Some(format!(
                "the hosts list {first} and {other}, but {ID_RULE}: start the hosts with such ids, in new directories"
            ));
        }

        self.0.iter().find_map(|report @ Report { node, node_ids, .. }| {
            if report.is_plain() {
                return Some(format!(
                    "{node} is not replicated: stop its host, save any data with `backup FILE --directory DIR` for `restore`, and start \
                     the host with the members' program, in a new directory"
                ));
            }
            if let Some(missing) = founders.iter().find(|name| !node_ids.contains(name)) {
                return Some(format!(
                    "the host of {node} does not list {missing}: restart all hosts with the same list of members"
                ));
            }

            let other = &self.0.iter().find(|other| have_unrelated_programs(report, other))?.node;
            Some(format!(
                "{node} and {other} run the programs of different services: start all hosts with the same one"
            ))
        })
    }

    /// Fails if `add-member` would wait without any chance of success, or add a member that can't serve.
    pub(crate) fn check_applicant(&self, node: &NodeId) -> Result<()> {
        self.require_replicated()?;

        if self.leader().is_some_and(|leader| leader.node.role() != node.role()) {
            return Err(refusal(ID_RULE));
        }
        let Some(report) = self.of(node).filter(|report| report.state == NodeState::Running) else {
            return Err(Error::temporarily_unavailable(format_args!(
                "{node} is not running: start its host, or see its log"
            )));
        };

        if report.is_plain() || self.leader().is_some_and(|leader| have_unrelated_programs(leader, report)) {
            return Err(refusal(&format!("{node} does not run the members' program")));
        }
        if report.cluster_id().is_some() && report.cluster_id() != self.cluster_id() {
            return Err(refusal(&format!(
                "{node} has the data of another cluster: start its host in a new directory"
            )));
        }
        Ok(())
    }

    fn most_recent(&self, is_wanted: impl Fn(&Status) -> bool) -> Option<&Report> {
        let cluster = self.cluster_id();
        let is_wanted = |member: &Status| member.cluster == cluster && is_wanted(member);

        let wanted = self.0.iter().filter(|report| report.in_cluster().is_some_and(is_wanted));
        wanted.max_by_key(|report| report.in_cluster().map(|member| member.term))
    }
}

fn refusal(reason: &str) -> Error {
    Error::precondition_failed(format_args!("nothing was changed: {reason}"))
}
