//! Options of a [`Host`](super::Host).

use std::{fmt, path::PathBuf};

use serde_json::json;

use crate::wire::NodeId;

type Hook = Box<dyn FnMut(&NodeId, &str) + Send>;

/// Who a hosted node is, where it keeps its data, and how it reaches other nodes.
pub struct HostOptions {
    pub(super) id: NodeId,
    pub(super) data: PathBuf,
    pub(super) outgoing: Option<Hook>,
    node_ids: Vec<NodeId>,
    joins: bool,
}

impl HostOptions {
    /// Returns the options of a node that is alone. Its storage is in the directory `data`, which is created if it does not
    /// exist, in the same format as a program's `MAELSTROM_DATA`.
    pub fn new(id: impl Into<NodeId>, data: impl Into<PathBuf>) -> Self {
        let id = id.into();
        Self { node_ids: vec![id.clone()], id, data: data.into(), outgoing: None, joins: false }
    }

    /// Sets all nodes of the cluster, including this one, and the hook that gets each message to another: its receiver, and
    /// a line of JSON without a newline. Carry that to the receiver's [`Inbox`](super::Inbox).
    ///
    /// The hook runs on the node's thread, so it should drop a message rather than block. Its panic ends the node.
    #[must_use]
    pub fn cluster(
        mut self,
        node_ids: impl IntoIterator<Item: Into<NodeId>>,
        outgoing: impl FnMut(&NodeId, &str) + Send + 'static,
    ) -> Self {
        self.node_ids = node_ids.into_iter().map(Into::into).collect();
        self.outgoing = Some(Box::new(outgoing));
        self
    }

    /// Says that the node joins a running cluster, and so is no [founder](crate::Context::is_founder).
    #[must_use]
    pub fn joins(mut self) -> Self {
        self.joins = true;
        self
    }

    /// Returns the message `init`. It has no id, so that it gets no reply.
    pub(super) fn init(&self, from: &NodeId) -> String {
        let body =
            json!({"type": "init", "node_id": self.id, "node_ids": self.node_ids, "joins": self.joins});
        json!({"src": from, "dest": self.id, "body": body}).to_string()
    }
}

impl fmt::Debug for HostOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HostOptions").field("id", &self.id).field("data", &self.data).finish_non_exhaustive()
    }
}
