//! What a host says of itself: a [`Report`] to operators and other hosts, and an [`Offer`] to clients.

use std::{
    collections::BTreeMap,
    time::{SystemTime, UNIX_EPOCH},
};

use maelstrom::NodeId;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Report {
    pub(crate) node: NodeId,
    pub(crate) node_ids: Vec<NodeId>,
    /// Names one run of a host.
    pub(crate) host: String,
    /// The Unix time of its start, in milliseconds.
    pub(crate) started: u64,
    pub(crate) state: NodeState,
    pub(crate) restarts: u64,
    pub(crate) disk_bytes: u64,
    pub(crate) takes_requests: bool,
    /// Only a replicated node that answers has one.
    pub(crate) member: Option<MemberStatus>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum NodeState {
    /// The host is still finding out whether another has the same id.
    Unstarted,
    /// The node has not answered `init`.
    Starting,
    Running,
    /// A replicated node has stopped answering its host.
    Stuck,
    /// It has ended, and waits for its restart.
    Down,
}

/// The reply to `$replicated.status`. The rustdoc of `maelstrom-replicated` explains it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct MemberStatus {
    pub(crate) role: Role,
    pub(crate) term: u64,
    pub(crate) lag: u64,
    pub(crate) data_bytes: u64,
    pub(crate) has_leader: bool,
    pub(crate) is_fit: Option<bool>,
    pub(crate) cluster: Option<u64>,
    pub(crate) generation: u64,
    #[serde(default)]
    pub(crate) is_restored: bool,
    pub(crate) awaited_backup: Option<String>,
    pub(crate) members: BTreeMap<NodeId, Seat>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Role {
    /// It knows no cluster.
    #[default]
    New,
    Leader,
    Follower,
    Candidate,
    Joining,
    NotAMember,
    /// Also the roles of later releases.
    #[serde(other)]
    Other,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Seat {
    pub(crate) is_voter: bool,
    pub(crate) lag: Option<u64>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Offer {
    pub(crate) host: String,
    pub(crate) takes_requests: bool,
    pub(crate) is_replicated: bool,
    pub(crate) leads: bool,
}

impl MemberStatus {
    /// Whether an operator has restored its cluster in place of the other's. An empty cluster replaces none, since `init` may be a mistake.
    pub(crate) fn replaces(&self, other: &Self) -> bool {
        self.is_restored && self.generation > other.generation
    }
}

impl Report {
    /// Returns its status, if its node is replicated and belongs to a cluster.
    pub(crate) fn in_cluster(&self) -> Option<&MemberStatus> {
        self.member.as_ref().filter(|member| member.cluster.is_some())
    }

    /// Whether its node is known not to be replicated.
    pub(crate) fn is_plain(&self) -> bool {
        self.state == NodeState::Running && self.member.is_none()
    }

    pub(crate) fn has_leader(&self) -> bool {
        self.member.as_ref().is_some_and(|member| member.has_leader)
    }
}

pub(crate) fn unix_millis() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(now.as_millis()).unwrap_or(u64::MAX)
}
