//! The status report that a host sends to operators and other hosts.

use std::{
    collections::BTreeMap,
    time::{SystemTime, UNIX_EPOCH},
};

use maelstrom::{NodeId, Result, driver_api::steps::Unwritable};
use maelstrom_admin::{ELECTION_TIMEOUT_MS, Program, Status, TooOld};
use serde::{Deserialize, Serialize};

use crate::rules::{
    Trust,
    copies::KeptCopy,
    crashes::Work,
    disk::{Space, StorageState},
    failing_timers::FailingTimers,
    identity::Lineage,
};

#[derive(Clone, Debug, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "these are the fields of a message")]
pub struct Report {
    pub node: NodeId,
    pub(crate) node_ids: Vec<NodeId>,
    /// The id of this run of the host.
    pub host: String,
    /// The Unix time of its start, in milliseconds.
    pub started: u64,
    pub(crate) state: NodeState,
    pub(crate) restarts: u64,
    pub(crate) disk_bytes: u64,
    pub(crate) takes_requests: bool,
    /// The member's status. Only a replicated node that answers has one.
    pub(crate) member: Option<Status>,
    pub(crate) failing_timers: Vec<FailingTimers>,
    /// The fields with entries that its node's program can't change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) unwritable: Vec<Unwritable>,
    /// The work that the node was running when it recently crashed or was killed.
    pub(crate) suspects: Vec<Work>,
    /// The claim as of the host's last decision. It may lack a new cluster, so use [`claim`](Self::claim()).
    pub(crate) claim: Claim,
    /// Whether the node's storage was deleted or moved while the node ran.
    pub(crate) has_lost_directory: bool,
    /// Why the host's probe fails, and what to do. It is free text, so that a later release can add reasons.
    pub(crate) probe_failure: Option<String>,
    /// Whether no probe has succeeded since its node has started.
    pub(crate) awaits_probe: bool,
    pub(crate) keeps_crashing: bool,
    /// The state of the servers. Only a host that was given several servers surveys them.
    pub servers: Option<Servers>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) network: Option<Network>,
    /// `None` while the host can't measure its disk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) space: Option<Space>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) storage: Option<StorageState>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) copies: Vec<KeptCopy>,
}

/// The state of a host that connects to the others itself. Failures are texts, so that a later release can have further ones.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Network {
    /// For each other member that the host's credentials list, why the host has no connection to it, or `None` if it has one.
    pub(crate) links: BTreeMap<NodeId, Option<String>>,
    /// The seconds until each certificate expires: its own, and those of its clients and operators.
    pub(crate) certificates: BTreeMap<String, u64>,
    /// Why the host can't use the files that are currently in its credentials folder.
    pub(crate) folder_failure: Option<String>,
    pub(crate) trust: Trust,
}

/// The servers through which a host could be reached.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Servers {
    pub given: usize,
    /// The addresses of the servers that do not accept the host.
    pub down: Vec<String>,
    /// The addresses of the servers that have no route to the host's own server.
    pub cut_off: Vec<String>,
}

/// The evidence that a host may serve under its service's name. It stays valid while the node is down.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Claim {
    pub(crate) cluster: Option<Lineage>,
    /// Whether the host's data is known to belong to this service, because the directory's identity says so, or the directory was
    /// empty.
    pub(crate) is_verified: bool,
    /// Whether it has taken requests in this run, at a time when they could succeed.
    pub(crate) has_served: bool,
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
    /// The node's process has exited, and waits to be restarted.
    Down,
}

impl Servers {
    pub fn usable(&self) -> usize {
        self.given.saturating_sub(self.down.len() + self.cut_off.len())
    }

    /// Whether the host can connect to most servers, and so to one of any majority.
    pub fn has_choice(&self) -> bool {
        self.given > 2 && 2 * self.down.len() < self.given
    }
}

impl Report {
    /// Reads an answer to a status poll, and fails if its host or its node is too old. Returns `None` if it names no node, as a
    /// server's answer does.
    pub fn read(json: &[u8]) -> Option<Result<Self>> {
        #[derive(Deserialize)]
        struct Sender {
            node: NodeId,
        }

        let Sender { node } = serde_json::from_slice(json).ok()?;
        let report = serde_json::from_slice(json).map_err(TooOld::new).and_then(|report: Self| {
            report.storage.as_ref().map_or(Ok(()), StorageState::check_release)?;
            Ok(report)
        });

        Some(report.map_err(|too_old| too_old.of(node)))
    }

    pub(crate) fn claim(&self) -> Claim {
        // The host updates its claim only at its next decision.
        Claim { cluster: self.claim.cluster.or_else(|| Lineage::of(self.member.as_ref()?)), ..self.claim }
    }

    pub(crate) fn cluster_id(&self) -> Option<u64> {
        Some(self.claim().cluster?.id)
    }

    pub(crate) fn program(&self) -> Option<&Program> {
        Some(&self.member.as_ref()?.program)
    }

    /// Whether its node or its data is known to be replicated.
    pub(crate) fn is_replicated(&self) -> bool {
        self.member.is_some() || self.cluster_id().is_some()
    }

    /// Returns its status, if its node is replicated and belongs to a cluster.
    pub(crate) fn in_cluster(&self) -> Option<&Status> {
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

/// Returns the factor by which a member has lengthened its timeouts. Whoever waits for it does the same.
pub(crate) fn slowdown(member: &Status) -> u32 {
    let factor = member.election_timeout_ms.div_ceil(ELECTION_TIMEOUT_MS);
    u32::try_from(factor).unwrap_or(u32::MAX).max(1)
}

pub(crate) fn unix_millis() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(now.as_millis()).unwrap_or(u64::MAX)
}
