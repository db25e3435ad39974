//! The status that a member reports about itself.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use maelstrom::NodeId;
use serde::{Deserialize, Serialize};

/// The reply to [`GetStatus`](crate::GetStatus).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Status {
    /// The member's part in its cluster.
    pub role: Role,
    /// The latest term that it knows.
    pub term: u64,
    /// The number of committed entries that it has heard of, and not applied.
    pub lag: u64,
    /// The size of its copy of the service's storage.
    pub data_bytes: u64,
    /// Whether a request would go to a running instance now.
    pub has_leader: bool,
    /// Whether the member can start the service on the current data. `None` until it has tried.
    pub is_fit: Option<bool>,
    /// The id of its cluster.
    pub cluster: Option<u64>,
    /// The cluster's [generation](crate::BootstrapOptions::generation).
    pub generation: u64,
    /// Whether its cluster was created from a backup.
    pub is_restored: bool,
    /// The checksum of the backup that the cluster still waits for.
    pub awaited_backup: Option<String>,
    /// The members, as far as it knows them.
    pub members: BTreeMap<NodeId, Seat>,
    /// What it waits for, while it does not trust its disk.
    pub recovery: Option<Recovery>,
    /// The member's current election timeout. Slowness raises it from [`ELECTION_TIMEOUT_MS`].
    pub election_timeout_ms: u64,
    /// The cluster's [origin](crate::BootstrapOptions::origin).
    pub origin: Option<u64>,
    /// What it runs.
    pub program: Program,
    /// The version of its copy of the node's data.
    pub data_version: u32,
    /// Which disks can elect a leader.
    pub votes: Votes,
}

/// The voters as a member knows them. Votes belong to disks, so a member that has lost its disk has a new id.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Votes {
    /// The id of its own disk.
    pub own: u64,
    /// The sets of voters. A leader needs a majority of each. There are two sets during a membership change.
    pub voters: Vec<BTreeSet<u64>>,
}

/// The node that a member replicates.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Program {
    /// The name of its type.
    pub name: String,
    /// The `version` in its annotation.
    pub version: u32,
    /// The types of messages that it handles. `None` if it takes any.
    pub types: Option<BTreeSet<String>>,
    /// The stored names of its durable fields.
    pub fields: BTreeSet<String>,
}

/// Asks a member to find out whether it can start the service on the current data.
#[derive(Debug, Serialize, Deserialize)]
pub struct CheckData {}

/// The reply to [`CheckData`].
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct DataCheck {
    /// Whether the service has started.
    pub is_fit: bool,
    /// How many seconds of writes the check has missed. A member with much data does not repeat it at once.
    pub age_s: u64,
}

/// The shortest election timeout, which is also the default.
pub const ELECTION_TIMEOUT_MS: u64 = 700;

/// A member's part in its cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// The member does not know of any cluster.
    #[default]
    New,
    /// The member is the Raft leader, and runs the service.
    Leader,
    /// The member votes, and replicates the leader's log.
    Follower,
    /// The member stands for election.
    Candidate,
    /// The change that gives it a vote is not committed yet.
    Joining,
    /// The member does not trust its disk yet. [`Status::recovery`] says why.
    Recovering,
    /// The member has applied different writes than its leader. It keeps its data, and takes no part in the
    /// cluster. While there is no leader, all members that differ from each other have this role.
    Diverged,
    /// An operator has removed it, or has not added it.
    NotAMember,
    /// Raft has stopped, and the node is about to end.
    Stopped,
    /// A role of a later release.
    #[serde(other)]
    Other,
}

/// What one member knows of another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Seat {
    /// Whether its vote is committed.
    pub is_voter: bool,
    /// The number of committed entries that it lacks. Only the leader knows it.
    pub lag: Option<u64>,
}

/// What a member waits for before it trusts its disk. It is displayed as a sentence whose subject, the member, is left out.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Recovery {
    /// The members that it has to hear from. If there are none, it only has to catch up.
    pub awaited: Vec<NodeId>,
    /// The time until the member goes on without the awaited members. `None` if it can't go on without them.
    pub remaining_ms: Option<u64>,
    /// Whether the disk is known to lack entries that this member has acknowledged.
    pub is_disk_old: bool,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::New => "new",
            Self::Leader => "leader",
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Joining => "joining",
            Self::Recovering => "recovering",
            Self::Diverged => "diverged",
            Self::NotAMember => "not a member",
            Self::Stopped => "stopped",
            Self::Other => "other",
        })
    }
}

impl fmt::Display for Recovery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.is_disk_old { "has an old disk" } else { "has restarted" })?;
        if self.awaited.is_empty() {
            return f.write_str(", and is catching up");
        }

        let names: Vec<&str> = self.awaited.iter().map(NodeId::as_str).collect();
        write!(f, ", and waits to hear from {}", names.join(", "))?;

        self.remaining_ms.map_or(Ok(()), |time| write!(f, " for {} s more", time.div_ceil(1_000)))
    }
}
