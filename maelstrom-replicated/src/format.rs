//! What members store, in types of our own, so that no release of openraft changes it. `wire.rs` has what they send.
//!
//! | Part | Content |
//! | --- | --- |
//! | `$replicated` | `version`; `id` and `starts`; `cluster`, a [`Cluster`]; `vote`; `purged`; `header`, a [`Header`]; `copies`; `marks`; `diverged` |
//! | `$replicated/log` | a log of [`Entry`] |
//! | `$replicated/data/N` | a copy of the service's storage, with its parts below. `copies` says which one counts. |

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use maelstrom::{NodeId, storage::Batch};
use maelstrom_admin::BootstrapOptions;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// The version of all that is stored and sent.
pub(crate) const VERSION: u64 = 1;

/// Names a disk, and is drawn when that is first used. So a node that has lost its disk can't pass for the voter that it was.
pub(crate) type MemberId = u64;

/// Names one life of the service. It is the index of its [`Command::Begin`].
pub(crate) type InstanceId = u64;

/// A term, and a member that stands in it. A later election has a greater one.
pub(crate) type LeaderId = (u64, MemberId);

/// For each member, a committed entry that its log has had. Only a disk that goes back in time loses such an entry.
pub(crate) type Marks = BTreeMap<MemberId, LogId>;

pub(crate) type Raw = Box<RawValue>;

/// What all members know of their cluster's bootstrap. It never changes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Cluster {
    pub(crate) id: u64,
    pub(crate) founders: BTreeMap<MemberId, NodeId>,
    /// `None` if its nodes have bootstrapped it by themselves, as in a test.
    #[serde(rename = "charter")]
    pub(crate) options: Option<BootstrapOptions>,
}

/// A place in the log. Several members can stand in one term, so the leader is a part of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct LogId {
    pub(crate) term: u64,
    pub(crate) leader: MemberId,
    pub(crate) index: u64,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Vote {
    pub(crate) term: u64,
    pub(crate) leader: MemberId,
    pub(crate) is_won: bool,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) at: LogId,
    pub(crate) content: Content,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Content {
    Blank,
    Members(Members),
    Command(Command),
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Members {
    /// Two sets during a change.
    pub(crate) voters: Vec<BTreeSet<MemberId>>,
    /// Also of those that are still catching up.
    pub(crate) names: BTreeMap<MemberId, String>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Command {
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
    /// A chunk of a backup. It counts only if it is the next one, and the last has not come.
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
pub(crate) struct Seal {
    pub(crate) before: Option<u32>,
    pub(crate) after: u32,
    /// A random number in the first batch of an instance. It tells apart two instances that have begun at equal log ids.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) nonce: Option<u32>,
}

/// What an instance has written so far.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct InstanceSummary {
    pub(crate) begun: LogId,
    pub(crate) batches: u64,
    pub(crate) nonce: Option<u32>,
    pub(crate) checksum: Option<u32>,
}

/// The state that follows from the log, apart from the service's storage.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Header {
    pub(crate) applied: Option<LogId>,
    pub(crate) members: Members,
    pub(crate) members_since: Option<LogId>,
    /// The names that may be members, once an operator has added or removed one.
    pub(crate) chosen: Option<BTreeSet<NodeId>>,
    /// The number of chunks of a backup, and whether those were all.
    pub(crate) loaded_chunks: u64,
    pub(crate) is_loaded: bool,
    /// The last [`Command::Begin`], and the number of batches since.
    pub(crate) begun: Option<LogId>,
    pub(crate) batches: u64,
    /// From the [seals](Seal) of this instance's first batch, and of the last batch.
    pub(crate) nonce: Option<u32>,
    pub(crate) checksum: Option<u32>,
    /// The latest of the earlier instances.
    #[serde(default)]
    pub(crate) ended: Vec<InstanceSummary>,
}

impl LogId {
    pub(crate) fn leader_id(self) -> LeaderId {
        (self.term, self.leader)
    }
}

impl Vote {
    pub(crate) fn leader_id(self) -> LeaderId {
        (self.term, self.leader)
    }
}

impl Entry {
    /// Returns about the length of its text.
    pub(crate) fn bytes(&self) -> usize {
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
    pub(crate) fn founders_of(cluster: &Cluster) -> Self {
        Self {
            voters: vec![cluster.founders.keys().copied().collect()],
            names: cluster.founders.iter().map(|(id, name)| (*id, name.to_string())).collect(),
        }
    }

    pub(crate) fn id_of(&self, name: &str) -> Option<MemberId> {
        self.names.iter().find_map(|(id, own)| (own == name).then_some(*id))
    }

    pub(crate) fn names_of(&self, ids: &BTreeSet<MemberId>) -> impl Iterator<Item = NodeId> {
        ids.iter().filter_map(|id| self.names.get(id)).map(NodeId::from)
    }

    /// Returns the latest voters that have another name.
    pub(crate) fn voters_without(&self, name: &str) -> BTreeSet<MemberId> {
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
    pub(crate) fn instance(&self) -> Option<InstanceId> {
        Some(self.begun?.index)
    }

    /// An operator's first change starts from the present members.
    pub(crate) fn chosen_mut(&mut self) -> &mut BTreeSet<NodeId> {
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

pub(crate) fn to_raw(records: &Batch) -> Raw {
    RawValue::from_string(records.to_string()).expect("the text of a batch is JSON")
}
