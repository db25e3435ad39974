//! The status that a host reports to clients.

use std::collections::BTreeMap;

use maelstrom::Result;
use maelstrom_admin::TooOld;
use serde::{Deserialize, Serialize};

/// The type of a request that asks a host whether a client would be served. The reply is `$probe_ok`, or an error with the reason.
pub const PROBE: &str = "$probe";
/// The field of `$probe_ok` with the milliseconds since the host's node last served, or null if it has not yet.
pub(crate) const SUCCESS_AGE: &str = "success_age_ms";

/// The fields that each type may have over HTTP. A type without an entry may have any.
pub(crate) type KnownFields = BTreeMap<String, Vec<String>>;

#[derive(Default, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "these are the fields of a message")]
pub struct HostStatus {
    pub host: String,
    pub takes_requests: bool,
    pub is_replicated: bool,
    pub leads: bool,
    /// Whether the host answers [`PROBE`] itself. That is always true, but a client that is not upgraded yet reads the field.
    pub answers_probes: bool,
    /// Whether the host itself answers the request for its program's OpenAPI document. That is always true,
    /// but a client that is not upgraded yet reads the field.
    pub answers_openapi: bool,
    /// Whether the member belongs to a cluster. `None` unless a replicated member has reported it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub has_cluster: Option<bool>,
    /// The types to which its node never replies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub one_way_types: Vec<String>,
    /// The fields that the node has declared for each request type.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: KnownFields,
    /// Whether the member knows a leader. `None` unless a replicated member has reported it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub has_leader: Option<bool>,
    /// The id of the host's connection for clients. When it changes, the replies to earlier requests may be lost.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub single_node: Option<SingleNode>,
}

impl HostStatus {
    /// Fails if its host is too old.
    pub fn read(json: &[u8]) -> Result<Self> {
        serde_json::from_slice(json).map_err(|error| TooOld::new(error).of("a host of the service"))
    }

    /// Whether its host would serve a request.
    pub(crate) fn is_ready(&self) -> bool {
        self.takes_requests && (!self.is_replicated || self.has_leader == Some(true))
    }
}

/// A node that is not replicated, has no peers, and knows idempotency keys.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct SingleNode {
    pub is_atomic: bool,
}
