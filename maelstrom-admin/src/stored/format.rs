//! The types that members store on disk.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use maelstrom::{
    Error, NodeId, Result,
    driver_api::{OwnedJson, wrapper::REPLICATED},
};
use serde::{Deserialize, Serialize};

use crate::BootstrapOptions;

/// The version of all that is stored and sent.
pub const VERSION: u64 = 1;

/// The part with the entries. Their indices in its log are Raft's.
pub const LOG: &str = "$replicated/log";

/// The greatest size of the records of one entry.
pub const MAX_BATCH_BYTES: usize = 48 << 20;

/// The id of a member's disk, which is drawn when the disk is first used. So a node that has lost its disk can't be mistaken for
/// the voter that it was.
pub type MemberId = u64;

/// The id of one instance of the service, from its start at a leader to its end. It is the log index of its [`Command::Begin`].
pub type InstanceId = u64;

/// A term, and a member that is a candidate or the leader in it. A later election has a greater id.
pub type LeaderId = (u64, MemberId);

pub type Raw = OwnedJson;

/// What all members know of their cluster's bootstrap. It never changes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Cluster {
    pub id: u64,
    pub founders: BTreeMap<MemberId, NodeId>,
    /// The options of the bootstrap. `None` if the nodes have bootstrapped the cluster by themselves, as in a test.
    #[serde(rename = "charter")]
    pub options: Option<BootstrapOptions>,
}

/// The id of a log entry. It includes the leader, since several members can stand for election in one term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogId {
    pub term: u64,
    pub leader: MemberId,
    pub index: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Entry {
    pub at: LogId,
    pub content: Content,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Content {
    Blank,
    Members(Members),
    Command(Command),
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Members {
    /// The set of voters, or two sets during a membership change.
    pub voters: Vec<BTreeSet<MemberId>>,
    /// The names of all members, including those that are still catching up.
    pub names: BTreeMap<MemberId, String>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Command {
    /// Begins an instance at the leader that has logged this, and ends all earlier ones.
    Begin,
    /// A batch of storage records. It counts only if it is the next one of the current instance.
    Write {
        instance: InstanceId,
        number: u64,
        records: Raw,
        #[serde(skip_serializing_if = "Option::is_none")]
        seal: Option<Seal>,
    },
    /// A chunk of a backup. It is applied only if it is the next chunk, and the last chunk has not been applied yet.
    Load {
        number: u64,
        records: Raw,
        is_last: bool,
    },
    /// An operator has removed or added a node.
    Exclude(NodeId),
    Admit(NodeId),
}

/// The running checksum of the service's writes, before and after a batch.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Seal {
    pub before: Option<u32>,
    pub after: u32,
    /// A random number in the first batch of an instance. It tells apart two instances that have begun at equal log ids.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nonce: Option<u32>,
}

/// What an instance has written so far.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct InstanceSummary {
    pub begun: LogId,
    pub batches: u64,
    pub nonce: Option<u32>,
    pub checksum: Option<u32>,
}

/// The state that follows from the log, apart from the service's storage.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Header {
    pub applied: Option<LogId>,
    pub members: Members,
    pub members_since: Option<LogId>,
    /// The names that may be members, once an operator has added or removed one.
    pub chosen: Option<BTreeSet<NodeId>>,
    /// The number of chunks of a backup that have been loaded.
    pub loaded_chunks: u64,
    /// Whether all chunks of that backup have been loaded.
    pub is_loaded: bool,
    /// The log id of the last [`Command::Begin`].
    pub begun: Option<LogId>,
    /// The number of batches since `begun`.
    pub batches: u64,
    /// The nonce from the [seal](Seal) of this instance's first batch.
    pub nonce: Option<u32>,
    /// The checksum from the seal of the last batch.
    pub checksum: Option<u32>,
    /// The latest of the earlier instances.
    #[serde(default)]
    pub ended: Vec<InstanceSummary>,
}

/// The numbers of the copies in the storage.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Copies {
    pub current: u64,
    pub last: u64,
    /// The copies that were replaced, and the snapshots that have not been installed.
    pub others: BTreeSet<u64>,
}

impl LogId {
    pub fn leader_id(self) -> LeaderId {
        (self.term, self.leader)
    }
}

impl Entry {
    /// Returns about the length of its text.
    pub fn bytes(&self) -> usize {
        const WITHOUT_RECORDS: usize = 180;

        match &self.content {
            Content::Command(Command::Write { records, .. } | Command::Load { records, .. }) => {
                WITHOUT_RECORDS + records.get().len()
            }
            _ => WITHOUT_RECORDS,
        }
    }
}

impl Members {
    pub fn founders_of(cluster: &Cluster) -> Self {
        Self {
            voters: vec![cluster.founders.keys().copied().collect()],
            names: cluster.founders.iter().map(|(id, name)| (*id, name.to_string())).collect(),
        }
    }

    pub fn id_of(&self, name: &str) -> Option<MemberId> {
        self.names.iter().find_map(|(id, own)| (own == name).then_some(*id))
    }

    pub fn names_of(&self, ids: &BTreeSet<MemberId>) -> impl Iterator<Item = NodeId> {
        ids.iter().filter_map(|id| self.names.get(id)).map(NodeId::from)
    }

    /// Returns the latest set of voters, without those that have this name.
    pub fn voters_without(&self, name: &str) -> BTreeSet<MemberId> {
        self.voters.last().into_iter().flatten().copied().filter(|id| self.names[id] != name).collect()
    }
}

impl fmt::Display for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let remark =
            |id| if self.voters.iter().any(|voters| voters.contains(id)) { "" } else { " (joining)" };
        let mut names: Vec<String> =
            self.names.iter().map(|(id, name)| format!("{name}{}", remark(id))).collect();

        names.sort();
        f.write_str(&names.join(", "))
    }
}

impl Header {
    pub fn instance(&self) -> Option<InstanceId> {
        Some(self.begun?.index)
    }

    /// Returns the names that may be members, for an operator's change. Before the first change, they are initialised to the
    /// current members.
    pub(super) fn chosen_mut(&mut self) -> &mut BTreeSet<NodeId> {
        self.chosen.get_or_insert_with(|| self.members.names.values().map(NodeId::from).collect())
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write { instance, number, .. } => write!(f, "batch {number} of instance {instance}"),
            Self::Load { number, .. } => write!(f, "chunk {number} of a backup"),
            other => write!(f, "{other:?}"),
        }
    }
}

/// Returns the part with one of the [`Copies`].
pub fn name_of_copy(number: u64) -> String {
    format!("{REPLICATED}/data/{number}")
}

/// Fails unless this release reads a stored version.
pub fn check_version(version: u64) -> Result<()> {
    if version != VERSION {
        return Err(Error::crash(format_args!(
            "the replicated data has version {version}, and this release reads {VERSION}: upgrade the program"
        )));
    }
    Ok(())
}
