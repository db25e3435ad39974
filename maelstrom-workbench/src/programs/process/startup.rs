//! Messages that wait until their receiver has answered its `init`.
//!
//! Many programs handle each line on a thread of its own, and would handle a message before they know their name.

use std::{sync::Arc, time::Duration};

use crate::timed::{cluster::Cluster, config::ClusterOptions};

/// Messages are held back until a node has only this much time left to answer its `init`, since it may need one of them to
/// answer.
const TIME_LEFT: Duration = Duration::from_secs(5);
/// The size of the waiting messages, in bytes, beyond which they are delivered.
const MAX_WAITING_BYTES: usize = 1 << 20;

/// The messages for a node that is starting.
#[derive(Debug, Default)]
pub(super) struct Waiting {
    lines: Vec<Arc<str>>,
    bytes: usize,
}

impl Waiting {
    /// Creates an empty queue for a node that was just started. Returns `None` in compatibility mode, since Maelstrom holds back
    /// no messages.
    pub(super) fn unless_compat(config: &ClusterOptions) -> Option<Self> {
        (!config.compat).then(Self::default)
    }

    pub(super) fn push(&mut self, line: Arc<str>) {
        self.bytes += line.len();
        self.lines.push(line);
    }

    /// Whether the messages are to be delivered, since the node is ready or they can't wait for that.
    pub(super) fn is_due(&self, node: usize, cluster: &Cluster<'_>) -> bool {
        !cluster.has_time_to_start(node, TIME_LEFT) || self.bytes > MAX_WAITING_BYTES
    }

    pub(super) fn into_lines(self) -> Vec<Arc<str>> {
        self.lines
    }
}
