//! What a host says of itself to clients.

use serde::{Deserialize, Serialize};

/// The type of a request that asks a host whether a client would be served. The reply is `$probe_ok`, or an error with the reason.
pub(crate) const PROBE: &str = "$probe";

#[derive(Default, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "these are the fields of a message")]
pub(crate) struct Offer {
    pub(crate) host: String,
    pub(crate) takes_requests: bool,
    pub(crate) is_replicated: bool,
    pub(crate) leads: bool,
    /// Whether it answers [`PROBE`]. An earlier host would pass that on to its node.
    #[serde(default)]
    pub(crate) answers_probes: bool,
    /// `None` unless a replicated member has said it. Earlier hosts don't tell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) has_cluster: Option<bool>,
    /// The types to which its node never replies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) one_way_types: Vec<String>,
    /// Whether its member knows a leader. Earlier hosts tell neither this nor the rest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) has_leader: Option<bool>,
    /// Names its connection for clients. With a new one, the replies to earlier requests may be lost.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) session: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) single_node: Option<SingleNode>,
}

/// A node that is not replicated, has no peers, and knows idempotency keys.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct SingleNode {
    pub(crate) is_atomic: bool,
}
