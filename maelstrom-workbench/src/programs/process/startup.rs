//! Messages that wait until their receiver has answered its `init`.
//!
//! Many programs handle each line on a thread of its own, and would handle a message before they know their name.

use std::{sync::Arc, time::Duration};

use crate::timed::config::ClusterOptions;

/// How long messages wait. A node may need one of them to answer its `init`, for which it has ten seconds.
const MAX_WAIT: Duration = Duration::from_secs(5);
/// The size of the waiting messages, in bytes, beyond which they are delivered.
const MAX_WAITING_BYTES: usize = 1 << 20;

/// The messages for a node that is starting.
#[derive(Debug)]
pub(super) struct Waiting {
    lines: Vec<Arc<str>>,
    bytes: usize,
    until: Duration,
}

impl Waiting {
    /// Begins to wait for a node that was just started. In Maelstrom no message waits.
    pub(super) fn unless_compat(config: &ClusterOptions, now: Duration) -> Option<Self> {
        (!config.compat).then(|| Self { lines: Vec::new(), bytes: 0, until: now + MAX_WAIT })
    }

    pub(super) fn push(&mut self, line: Arc<str>) {
        self.bytes += line.len();
        self.lines.push(line);
    }

    pub(super) fn postpone(&mut self, delay: Duration) {
        self.until += delay;
    }

    /// Whether the messages are to be delivered even if the node is not ready.
    pub(super) fn is_overdue(&self, now: Duration) -> bool {
        now >= self.until || self.bytes > MAX_WAITING_BYTES
    }

    pub(super) fn into_lines(self) -> Vec<Arc<str>> {
        self.lines
    }
}
