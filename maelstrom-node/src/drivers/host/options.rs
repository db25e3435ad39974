//! Options of a [`Host`](super::Host).

use std::{collections::BTreeSet, fmt, path::PathBuf, time::Duration};

use serde_json::json;

use crate::base::{
    error::{Error, Result},
    limits::shortened,
    wire::NodeId,
};

pub(super) type Hook = Box<dyn FnMut(&NodeId, &str) + Send>;

/// The options of a hosted node: its name, its data directory, and how it reaches other nodes.
pub struct HostOptions {
    pub(super) id: NodeId,
    pub(super) data: PathBuf,
    pub(super) outgoing: Option<Hook>,
    node_ids: Vec<NodeId>,
    joins: bool,
    election_timeout: Option<Duration>,
    startup_wait: Option<Duration>,
}

impl HostOptions {
    /// Returns the options of a node without peers. Its storage is in the directory `data`, which is created
    /// if it does not exist, in the same format as a program's `MAELSTROM_DATA`. The path is resolved once,
    /// when the host starts.
    pub fn new(id: impl Into<NodeId>, data: impl Into<PathBuf>) -> Self {
        let id = id.into();
        Self {
            node_ids: vec![id.clone()],
            id,
            data: data.into(),
            outgoing: None,
            joins: false,
            election_timeout: None,
            startup_wait: None,
        }
    }

    /// Sets all nodes of the cluster, including this one, and the function that sends a message to another node. That function gets the
    /// receiver and a line of JSON without a newline, and has to deliver the line to the receiver's [`Inbox`](super::Inbox).
    ///
    /// The host does not start unless the list has this node, and each name once.
    ///
    /// The function runs on the node's thread, so it should drop a message rather than block. If it panics, the node ends.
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

    /// Declares that the node joins a running cluster, and so is not a [founder](crate::Context::is_founder).
    #[must_use]
    pub fn joins(mut self) -> Self {
        self.joins = true;
        self
    }

    /// Sets the minimum election timeout: the time for which a member of a replicated service waits for a
    /// silent leader before it starts an election. The member waits longer if it measures slow disks, links
    /// or handlers.
    ///
    /// The default is 700 ms, and a shorter time counts as that. A node that is not replicated ignores this setting.
    #[must_use]
    pub fn election_timeout(mut self, time: Duration) -> Self {
        self.election_timeout = Some(time);
        self
    }

    /// Sets how long a starting member of a replicated service waits for a silent member. An upgraded leader
    /// waits equally long for a silent member with the old program, before it migrates the data to a new
    /// `version`.
    ///
    /// The default is 15 s. A node that is not replicated ignores this setting.
    #[must_use]
    pub fn startup_wait(mut self, time: Duration) -> Self {
        self.startup_wait = Some(time);
        self
    }

    /// Fails if the cluster's list of nodes has an empty or a duplicate name, or lacks this node. The node would otherwise
    /// compute a wrong size for a majority.
    pub(super) fn check_node_ids(&self) -> Result<()> {
        let refuse =
            |flaw: &str| Err(Error::malformed_request(format_args!("`HostOptions::cluster` {flaw}")));

        let mut listed = BTreeSet::new();
        for id in &self.node_ids {
            if id.is_empty() && *id != self.id {
                return refuse("lists an empty name: remove it");
            }
            if !listed.insert(id) {
                return refuse(&format!("lists {} twice: list each node once", shortened(id)));
            }
        }

        if !listed.contains(&self.id) {
            return refuse(&format!(
                "does not list {}: list all nodes, including this one",
                shortened(&self.id)
            ));
        }
        Ok(())
    }

    /// Returns the message `init`. It has no id, so that it gets no reply.
    pub(super) fn init(&self, from: &NodeId) -> String {
        let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let body = json!({
            "type": "init",
            "node_id": self.id,
            "node_ids": self.node_ids,
            "joins": self.joins,
            "$deployment": {
                "is_embedded": true,
                "election_timeout_ms": self.election_timeout.map(millis),
                "startup_wait_ms": self.startup_wait.map(millis),
            },
        });

        json!({"src": from, "dest": self.id, "body": body}).to_string()
    }
}

impl fmt::Debug for HostOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HostOptions").field("id", &self.id).field("data", &self.data).finish_non_exhaustive()
    }
}
