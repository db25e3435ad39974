//! The changes of the nodes' statuses in a run for a report.

use std::time::Duration;

use maelstrom::engine::{LogLine, StatusWatch};

use super::recent::Recent;
use crate::harness::{node::SimulatedNode, status};

/// They are kept apart from other log lines until the end, so that a node that logs much does not displace them.
pub(super) struct Statuses {
    names: Vec<String>,
    watches: Vec<StatusWatch>,
    changes: Recent<LogLine>,
}

impl Statuses {
    pub(super) fn new(names: &[String]) -> Self {
        Self {
            names: names.to_vec(),
            watches: vec![StatusWatch::default(); names.len()],
            changes: Recent::new(status::MAX_CHANGES, |line| &mut line.text),
        }
    }

    pub(super) fn after_step(&mut self, now: Duration, node: usize, stepped: &dyn SimulatedNode) {
        if let Some(status) = self.watches[node].change(|| stepped.status()) {
            self.changes.push(status::line(now, &self.names[node], status));
        }
    }

    /// A node that restarts has a new status, even if it reads the same.
    pub(super) fn forget(&mut self, node: usize) {
        self.watches[node] = StatusWatch::default();
    }

    /// Adds the changes to a log, in order of time.
    pub(super) fn add_to(self, log: &mut Vec<LogLine>) {
        log.extend(self.changes.into_vec());
        log.sort_by_key(|line| line.time);
    }
}
