//! The contents of the `init` message: the node's name, its cluster, and the settings of its host.

use std::time::Duration;

use serde_json::Value;

use super::output::Sender;
use crate::base::{
    limits::MAX_REPLY_BYTES,
    wire::{NodeId, RawPayload},
};

pub(crate) struct Identity {
    pub(crate) id: NodeId,
    pub(crate) as_sender: Sender,
    pub(crate) node_ids: Vec<NodeId>,
    pub(crate) is_founder: bool,
    pub(crate) deployment: Option<Deployment>,
    /// The sender of `init`.
    pub(crate) starter: NodeId,
}

/// What the host of a real machine says in `init`, in the field `$deployment`. Tests and `run` start a whole cluster, and say nothing.
#[derive(Clone, Copy, Debug)]
pub struct Deployment {
    /// Whether the data directory is a copy, and so may lack what the node has stored since.
    pub is_copy: bool,
    /// Whether the node runs in a [`Host`](crate::host::Host), which has no operator to create a cluster.
    pub is_embedded: bool,
    /// The least time for which a member waits for a silent leader.
    pub election_timeout: Option<Duration>,
    /// How long a starting member waits for a silent one.
    pub startup_wait: Option<Duration>,
    /// The longest reply that the host can carry to a client.
    pub(crate) max_reply_bytes: usize,
    pub(crate) wants: Wants,
}

/// The information that a host asks a program to report.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent fields of a message")]
pub(crate) struct Wants {
    /// See [`TYPES`](crate::engine::hosting::wrapper::TYPES).
    pub(crate) types: bool,
    /// See [`OPENAPI`](crate::engine::hosting::wrapper::OPENAPI).
    pub(crate) openapi: bool,
    /// Whether the node's last start has failed, perhaps while it was building the OpenAPI document.
    pub(crate) openapi_on_request: bool,
    /// See [`METRICS`](crate::engine::hosting::wrapper::METRICS).
    pub(crate) sync_times: bool,
}

impl Deployment {
    pub(crate) fn of(init: &RawPayload<'_>) -> Option<Self> {
        let deployment: Value = init.field("$deployment").ok()?;
        let millis = |field: &str| deployment[field].as_u64().map(Duration::from_millis);
        let max_reply_bytes = deployment["max_reply_bytes"].as_u64().and_then(|bytes| bytes.try_into().ok());

        deployment.is_object().then(|| Self {
            is_copy: deployment["is_copy"] == true,
            is_embedded: deployment["is_embedded"] == true,
            election_timeout: millis("election_timeout_ms"),
            startup_wait: millis("startup_wait_ms"),
            max_reply_bytes: max_reply_bytes.map_or(MAX_REPLY_BYTES, |bytes| MAX_REPLY_BYTES.min(bytes)),
            wants: Wants {
                types: deployment["wants_types"] == true,
                openapi: deployment["wants_openapi"] == true,
                openapi_on_request: deployment["wants_openapi_on_request"] == true,
                sync_times: deployment["wants_sync_times"] == true,
            },
        })
    }
}
