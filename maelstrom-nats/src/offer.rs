//! What a host says of itself to clients.

use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub(crate) struct Offer {
    pub(crate) host: String,
    pub(crate) takes_requests: bool,
    pub(crate) is_replicated: bool,
    pub(crate) leads: bool,
    /// `None` unless a replicated member has said it. Earlier hosts don't tell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) has_cluster: Option<bool>,
    /// The types to which its node never replies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) one_way_types: Vec<String>,
}
