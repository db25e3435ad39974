//! The fields of each request, and of the short replies.

use std::collections::BTreeSet;

use maelstrom::{NodeId, driver_api::OwnedJson};
use serde::{Deserialize, Serialize};

use crate::stored::LogId;

/// Asks a member about itself. It needs no leader.
#[derive(Debug, Serialize, Deserialize)]
pub struct GetStatus {}

impl GetStatus {
    /// The name of a field that a host adds to one request after the host itself was frozen. A member can't distinguish such a
    /// freeze from a slow handler.
    pub const AFTER_FREEZE: &str = "after_freeze";
}

/// Asks the first founder by name to create a cluster.
#[derive(Debug, Serialize, Deserialize)]
pub struct Bootstrap {
    /// The options of the new cluster. Every member stores them.
    #[serde(rename = "charter")]
    pub options: BootstrapOptions,
}

/// An operator's options for a new cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BootstrapOptions {
    /// A number that is greater for a later cluster. Hosts compare it to order clusters.
    pub generation: u64,
    /// The generation of the first cluster in its line of descent. A restoration continues the line of its backup, unless it is for
    /// another service. `None` if the backup does not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<u64>,
    /// The checksum of the backup that has to be loaded before the service runs.
    pub backup: Option<String>,
}

impl BootstrapOptions {
    /// Returns the origin, if it is known. A cluster that is not restored from a backup is its own origin.
    pub fn known_origin(&self) -> Option<u64> {
        self.origin.or(self.backup.is_none().then_some(self.generation))
    }
}

/// Asks the leader for the voters. Any member forwards this request to the leader, as it does `AddMember` and `RemoveMember`.
#[derive(Debug, Serialize, Deserialize)]
pub struct ListMembers {}

/// Invites a node, and waits until it votes.
#[derive(Debug, Serialize, Deserialize)]
pub struct AddMember {
    /// The node to add. Its name must have the same role as the names of the members.
    pub node: NodeId,
}

/// Removes a member, and waits until that is committed.
#[derive(Debug, Serialize, Deserialize)]
pub struct RemoveMember {
    /// The member to remove. No node with this name can join, even with a new disk, until it is added again.
    pub node: NodeId,
}

/// The committed members.
#[derive(Debug, Serialize, Deserialize)]
pub struct Membership {
    /// The member that has answered.
    pub leader: NodeId,
    /// The leader's term.
    pub term: u64,
    /// The names of the voters. Members that are still copying the data are not among them.
    pub voters: BTreeSet<String>,
}

/// Asks the leader to copy the committed data.
#[derive(Debug, Serialize, Deserialize)]
pub struct BeginBackup {}

/// Asks any member to copy its own data, with the end of its log. It needs no leader.
#[derive(Debug, Serialize, Deserialize)]
pub struct BeginLocalBackup {}

/// A copy of the data that a member has made for a backup, and keeps for reading.
#[derive(Debug, Serialize, Deserialize)]
pub struct BegunBackup {
    /// The id of the copy.
    pub backup: u64,
    /// The number of its chunks.
    pub chunks: u64,
    /// The cluster's [generation](BootstrapOptions::generation).
    pub generation: u64,
    /// The cluster's [origin](BootstrapOptions::known_origin).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<u64>,
    /// How far the member's data goes. Only a local backup has this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extent: Option<Extent>,
}

/// How far the data of one member goes.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Extent {
    /// The term of the last entry that counts.
    pub term: u64,
    /// The index of that entry.
    pub index: u64,
    /// The number of batches at the end of the log that the member's disk does not record as committed.
    pub unconfirmed_batches: u64,
    /// Whether it has other writes than its leader.
    pub has_diverged: bool,
}

/// Asks a member how far its log goes. It needs no leader.
#[derive(Debug, Serialize, Deserialize)]
pub struct GetLastEntry {}

/// The end of a member's log.
#[derive(Debug, Serialize, Deserialize)]
pub struct LastEntry {
    /// The id of the last entry. `None` if the log has never had an entry.
    pub at: Option<LogId>,
}

/// Asks the member that has begun a backup for one chunk.
#[derive(Debug, Serialize, Deserialize)]
pub struct ReadBackup {
    /// The id of the copy.
    pub backup: u64,
    /// The number of the chunk, counted from 0.
    pub number: u64,
}

/// The content of a chunk.
#[derive(Debug, Serialize, Deserialize)]
pub struct Records {
    /// A batch of storage records.
    pub records: OwnedJson,
}

/// Asks the leader of a restored cluster to commit the next chunk.
#[derive(Debug, Serialize, Deserialize)]
pub struct LoadBackup {
    /// The chunk to commit. A repeated chunk has no effect.
    pub chunk: BackupChunk,
}

/// A chunk with its place in a backup.
#[derive(Debug, Serialize, Deserialize)]
pub struct BackupChunk {
    /// The checksum of the whole backup.
    pub backup: String,
    /// The number of the chunk, counted from 0.
    pub number: u64,
    /// A batch of storage records.
    pub records: OwnedJson,
    /// Whether this is the last chunk, after which the service starts.
    pub is_last: bool,
}

/// A reply without fields.
#[derive(Debug, Serialize, Deserialize)]
pub struct Done {}
