//! Admission control: decides whether a host may run its node and accept requests. An operator's mistake must
//! neither lose a write nor stop a healthy majority, which `tests/slips.rs` checks on generated histories.
//!
//! A host first listens to the others for [`PROBATION`], and then starts its node. It takes requests while it has no *obstacle*, and its
//! node is of use. A *refusal* stops it, at any time.
//!
//! # Refusals
//! The first that applies counts. The first three need only the directory, and so come before any report.
//!
//! | [`Refusal`] | The operator has |
//! | --- | --- |
//! | `OtherService` | forgotten the service's name, or given another service's directory |
//! | `OtherNode` | mixed up the ids or the directories of two nodes |
//! | `Replaced` | restored a backup, and kept a host of the earlier cluster; a mark in the directory says so, or else the reports |
//! | `OtherCluster` | started another cluster's data under this name, such as a staging copy; [`clusters`](super::clusters) says which gives way |
//! | `SameId` | started one node twice |
//! | `OtherProgram` | deployed another service's program, which could migrate the data for good if it led |
//!
//! The cluster comes before the id, because two clusters often use the same ids, and the host that has started first may be the stranger.
//!
//! # Obstacles
//! The host runs on and reports, but takes no requests. Again the first that applies counts. A *plain* node is one that is not replicated.
//!
//! | [`Obstacle`] | Of | The operator has |
//! | --- | --- | --- |
//! | `LostDirectory` | any node | deleted or moved the directory of this running node, or those of a majority |
//! | `NotReplicated` | a plain node | deployed a program without `Replicated` to a replicated service |
//! | `Rival` | a member | started two clusters, of which this one does not go first |
//! | `PlainService` | any node | started a stray member, or an unrelated plain node, under the name of a plain service |
//!
//! In each case, the node would acknowledge writes that the service does not keep.

use std::{fmt, time::Duration};

use maelstrom::NodeId;

use super::{
    Neighbours,
    clusters::{Cluster, are_separate_services, have_unrelated_programs},
};
use crate::rules::{
    identity::{Identity, Lineage},
    report::{Claim, NodeState, Report},
};

/// How long a host waits for answers to its first status poll, before it starts its node.
const PROBATION: Duration = Duration::from_millis(300);
/// After this time, a node that has not answered `init` gets requests anyway.
const INIT_TIME: Duration = Duration::from_secs(1);
/// A member goes on taking requests for this long without a leader, since they can wait out an election.
const ELECTION_TIME: Duration = Duration::from_secs(2);

/// What a host finds in its directory.
#[derive(Clone, Default)]
pub(crate) struct Contents {
    pub(crate) has_storage: bool,
    pub(crate) identity: Option<Identity>,
    pub(crate) is_replaced: bool,
}

/// What one run of a host remembers of earlier reports. Times count from its first status poll.
pub(crate) struct Admission {
    service: Option<String>,
    claim: Claim,
    /// Whether this host has seen replicated members serve. If so, a node that is not replicated must not take over while they
    /// restart.
    has_seen_members_serve: bool,
    last_leader: Option<Duration>,
    starting_since: Option<Duration>,
}

#[derive(Default)]
pub(crate) struct Decision {
    pub(crate) may_start: bool,
    pub(crate) takes_requests: bool,
    pub(crate) obstacle: Option<Obstacle>,
    /// The identity to store in the data directory from now on.
    pub(crate) identity: Option<Identity>,
}

/// Why a host has to stop.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Refusal {
    /// The host's data directory belongs to this other service.
    OtherService(Option<String>),
    /// The host's data directory belongs to this other node.
    OtherNode(NodeId),
    /// A restored cluster replaces the host's cluster. This lasts, even while that cluster is down.
    Replaced,
    /// This node serves another cluster.
    OtherCluster(NodeId),
    /// Most members run the program of another service, such as this one.
    OtherProgram(NodeId),
    SameId,
}

/// Why a host takes no requests until an operator acts.
pub(crate) enum Obstacle {
    Rival(NodeId),
    NotReplicated,
    PlainService(NodeId),
    LostDirectory,
}

/// The reports, as one host sees them.
struct View<'r> {
    own: &'r Report,
    others: Vec<&'r Report>,
    cluster: Option<Cluster<'r>>,
    other_clusters: Vec<Cluster<'r>>,
}

impl Admission {
    pub(crate) fn new(service: Option<String>, node: &NodeId, found: Contents) -> Result<Self, Refusal> {
        let claim = match found.identity {
            Some(identity) if identity.service != service => {
                return Err(Refusal::OtherService(identity.service));
            }
            Some(identity) if identity.node != *node => return Err(Refusal::OtherNode(identity.node)),
            _ if found.is_replaced => return Err(Refusal::Replaced),
            Some(identity) => Claim { cluster: identity.cluster, is_verified: true, has_served: false },
            None => Claim { is_verified: !found.has_storage, ..Claim::default() },
        };
        Ok(Self { service, claim, has_seen_members_serve: false, last_leader: None, starting_since: None })
    }

    /// Returns the host's own report with its `claim` filled in.
    pub(crate) fn complete(&self, own: Report) -> Report {
        Report { claim: self.claim, ..own }
    }

    pub(crate) fn decide(
        &mut self,
        own: Report,
        neighbours: &Neighbours,
        now: Duration,
    ) -> Result<Decision, Refusal> {
        self.remember(&own, neighbours, now);

        let own = self.complete(own);
        let view = View::new(&own, neighbours);
        view.check_cluster()?;
        view.check_id()?;
        view.check_program()?;

        let obstacle = view.obstacle(self.has_seen_members_serve);
        let takes_requests = obstacle.is_none() && self.is_useful(&own, neighbours, now);
        self.claim.has_served |= takes_requests && (own.has_leader() || own.is_plain());

        Ok(Decision {
            may_start: now >= PROBATION && view.may_start(),
            takes_requests,
            obstacle,
            identity: self.identity(&own),
        })
    }

    fn remember(&mut self, own: &Report, neighbours: &Neighbours, now: Duration) {
        if let Some(member) = &own.member {
            match (self.claim.cluster, member.cluster) {
                // A member without a cluster has no data that could be another service's.
                (_, None) => self.claim = Claim { is_verified: true, ..Claim::default() },
                // The storage was exchanged, so what the directory has said is void.
                (Some(stated), Some(found)) if stated.id != found => self.claim = Claim::default(),
                _ => {}
            }
            self.claim.cluster = Lineage::of(member);
        }

        self.has_seen_members_serve |=
            neighbours.all().any(|other| other.is_replicated() && other.claim().has_served);
        self.starting_since = (own.state == NodeState::Starting).then(|| self.starting_since.unwrap_or(now));

        if own.has_leader() {
            self.last_leader = Some(now);
        } else if own.state == NodeState::Down {
            self.last_leader = None;
        }
    }

    /// Whether this host should take requests. It leaves them to the other hosts if its node would only fail them.
    fn is_useful(&self, own: &Report, neighbours: &Neighbours, now: Duration) -> bool {
        let is_within = |time: Option<Duration>, limit| time.is_some_and(|time| now < time + limit);
        let has_other_a_leader = neighbours.has_any_a_leader(now);
        let is_any_replicated = own.is_replicated() || neighbours.all().any(Report::is_replicated);

        match own.state {
            NodeState::Unstarted | NodeState::Down => false,
            NodeState::Starting => !is_within(self.starting_since, INIT_TIME) && !is_any_replicated,
            // If nobody has a leader, a definite error is better than no reply.
            NodeState::Running => {
                own.is_plain() || is_within(self.last_leader, ELECTION_TIME) || !has_other_a_leader
            }
            // All members may be slow at once, and then a late reply is better than none.
            NodeState::Stuck => !has_other_a_leader,
        }
    }

    /// Returns the identity to store in the data directory, if it is certain. Existing data without an identity gets one only once
    /// it has served, since its first host may have the wrong `--service`.
    fn identity(&self, own: &Report) -> Option<Identity> {
        let Claim { cluster, is_verified, has_served } = self.claim;

        (has_served || is_verified && cluster.is_some()).then(|| Identity {
            service: self.service.clone(),
            node: own.node.clone(),
            cluster,
        })
    }
}

impl<'r> View<'r> {
    fn new(own: &'r Report, neighbours: &'r Neighbours) -> Self {
        let others: Vec<&Report> = neighbours.all().collect();
        let mut clusters = Cluster::all(others.iter().copied().chain([own]));
        let cluster = own.cluster_id().and_then(|id| clusters.remove(&id));

        Self { own, others, cluster, other_clusters: clusters.into_values().collect() }
    }

    /// Returns the first other cluster for which `passes(own, other)` holds, where `own` is this host's cluster.
    fn other_cluster(&self, passes: impl Fn(&Cluster<'r>, &Cluster<'r>) -> bool) -> Option<&Cluster<'r>> {
        let own = self.cluster.as_ref()?;
        self.other_clusters.iter().find(|other| passes(own, other))
    }

    fn check_cluster(&self) -> Result<(), Refusal> {
        if self.other_cluster(|own, other| other.expels(own) && other.replaces(own)).is_some() {
            return Err(Refusal::Replaced);
        }

        match self.other_cluster(|own, other| other.expels(own)) {
            Some(other) => Err(Refusal::OtherCluster(other.hosts[0].node.clone())),
            None => Ok(()),
        }
    }

    /// Fails if another host runs the same node id and takes precedence. Of two hosts with one id, exactly one stops.
    fn check_id(&self) -> Result<(), Refusal> {
        // A host that has started its node goes first, whatever the clocks say.
        let rank = |report: &'r Report| (report.state == NodeState::Unstarted, report.started, &report.host);
        // Then `check_cluster` stops the right one, as soon as either cluster serves.
        let is_of_other_cluster = |report: &Report| {
            self.other_cluster(|_, other| Some(other.lineage.id) == report.cluster_id()).is_some()
        };

        if self.with_same_id().any(|other| rank(other) < rank(self.own) && !is_of_other_cluster(other)) {
            return Err(Refusal::SameId);
        }
        Ok(())
    }

    /// Fails if most members run a program that is unrelated to this member's. A member that knows that it can't start the service
    /// never leads, so it may go on voting.
    fn check_program(&self) -> Result<(), Refusal> {
        let (Some(cluster), Some(member)) = (&self.cluster, &self.own.member) else { return Ok(()) };
        let is_unrelated = |other: &&&Report| {
            let is_fit = other.member.as_ref().is_some_and(|other| other.is_fit == Some(true));
            is_fit && member.members.contains_key(&other.node) && have_unrelated_programs(self.own, other)
        };

        let unrelated: Vec<_> = cluster.hosts.iter().filter(is_unrelated).collect();
        if member.is_fit == Some(true) && self.is_majority(unrelated.len()) {
            return Err(Refusal::OtherProgram(unrelated[0].node.clone()));
        }
        Ok(())
    }

    /// Whether the node may start: no other host has started the same id, and no other cluster takes precedence over this host's.
    /// An empty member joins the first cluster that it hears of, so a node of a stray cluster must not even start.
    fn may_start(&self) -> bool {
        self.with_same_id().all(|other| other.state == NodeState::Unstarted)
            && self.other_cluster(|own, other| other.precedes(own)).is_none()
    }

    fn obstacle(&self, has_seen_members_serve: bool) -> Option<Obstacle> {
        let cluster_hosts = self.cluster.iter().flat_map(|cluster| &cluster.hosts);
        let lost_directories = cluster_hosts.filter(|host| host.has_lost_directory).count();

        // A majority that has lost its directories could commit a write without this member.
        if self.own.has_lost_directory || self.is_majority(lost_directories) {
            return Some(Obstacle::LostDirectory);
        }

        if self.own.is_plain() {
            return self.obstacle_of_plain_node(has_seen_members_serve);
        }
        if let Some(rival) = self.other_cluster(|own, other| !own.precedes(other)) {
            return Some(Obstacle::Rival(rival.hosts[0].node.clone()));
        }

        if !self.may_be_stray_member() {
            return None;
        }
        let plain = self.others.iter().find(|other| other.is_plain() && other.takes_requests)?;
        Some(Obstacle::PlainService(plain.node.clone()))
    }

    /// Whether this member may be a stray one: neither its directory, nor a served request, nor a second host shows that it
    /// belongs to the service. Only such a member gives way to a non-replicated node, or else one wrong program could stop a
    /// cluster.
    fn may_be_stray_member(&self) -> bool {
        let belongs_here =
            |cluster: &Cluster<'_>| cluster.is_verified() || cluster.has_served() || cluster.hosts.len() > 1;

        self.own.is_replicated() && !self.cluster.as_ref().is_some_and(belongs_here)
    }

    fn obstacle_of_plain_node(&self, has_seen_members_serve: bool) -> Option<Obstacle> {
        if has_seen_members_serve || self.is_meant_to_be_replicated() {
            return Some(Obstacle::NotReplicated);
        }

        let goes_first = |other: &Report| other.claim().has_served && !self.own.claim().has_served;
        let first =
            self.others.iter().find(|other| goes_first(other) && are_separate_services(other, self.own))?;
        Some(Obstacle::PlainService(first.node.clone()))
    }

    /// Whether the service appears to be a replicated one, as seen by a non-replicated node beside members that don't serve yet.
    /// One stray member must not stop a service of non-replicated nodes.
    fn is_meant_to_be_replicated(&self) -> bool {
        let plain: Vec<_> = self.others.iter().chain([&self.own]).filter(|host| host.is_plain()).collect();
        let listed_members = self.others.iter().filter(|other| {
            other.is_replicated() && self.own.node_ids.contains(&other.node) && other.node != self.own.node
        });
        let has_plain_served = plain.iter().any(|host| host.claim().has_served);

        let has_directory_of_member = self.cluster.is_some();
        let are_half_replicated = listed_members.count() >= plain.len();
        let is_new_beside_cluster = !self.other_clusters.is_empty() && !has_plain_served;

        has_directory_of_member || are_half_replicated || is_new_beside_cluster
    }

    fn with_same_id(&self) -> impl Iterator<Item = &'r Report> {
        self.others.iter().copied().filter(|other| other.node == self.own.node)
    }

    /// Whether `count` is a majority of the members. False while this node knows no members.
    fn is_majority(&self, count: usize) -> bool {
        let members = self.own.member.as_ref().map_or(0, |member| member.members.len());
        members > 0 && count > members / 2
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Rival(node) => {
                write!(f, "{node} serves another cluster as the same service: stop the hosts of one")
            }
            Self::NotReplicated => f.write_str(
                "it is not replicated, and the service is: check its program and its service's name",
            ),
            Self::PlainService(node) => {
                write!(
                    f,
                    "{node} serves on its own, without replication: check the program, the list of members and the service's name of both"
                )
            }
            Self::LostDirectory => f.write_str(
                "writes would go to deleted or moved files: see `status` before you stop any host",
            ),
        }
    }
}
