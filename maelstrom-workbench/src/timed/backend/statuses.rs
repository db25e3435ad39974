//! The changes of the nodes' statuses in a run for a report.

use std::time::Duration;

use maelstrom::driver_api::StatusWatch;

use super::recent::Recent;
use crate::harness::{node::SimulatedNode, record::StatusChange};

/// The most recent changes of the nodes' statuses, and the state needed to detect further changes.
pub(super) struct Statuses {
    names: Vec<String>,
    watches: Vec<StatusWatch>,
    changes: Recent<StatusChange>,
}

impl Statuses {
    pub(super) fn new(names: &[String]) -> Self {
        Self {
            names: names.to_vec(),
            watches: vec![StatusWatch::default(); names.len()],
            changes: Recent::new(StatusChange::MAX_KEPT, |change| &mut change.status),
        }
    }

    /// Returns the node's status, if it is new.
    pub(super) fn after_step(
        &mut self,
        now: Duration,
        node: usize,
        stepped: &dyn SimulatedNode,
    ) -> Option<&str> {
        let status = self.watches[node].change(|| stepped.status())?;
        let node = self.names[node].as_str().into();

        self.changes.push(StatusChange { time: now, node, status: status.to_owned() });
        Some(status)
    }

    /// Forgets the last status of a node, so that its status after a restart counts as a change even if the text is the same.
    pub(super) fn forget(&mut self, node: usize) {
        self.watches[node] = StatusWatch::default();
    }

    pub(super) fn into_changes(self) -> Vec<StatusChange> {
        self.changes.into_vec()
    }
}
