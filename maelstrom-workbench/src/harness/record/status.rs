//! The statuses of nodes in a run, and their lines in a log: `#[status] leader, term 3`.

use std::time::Duration;

use maelstrom::{NodeId, engine::LogLine};
use maelstrom_check::__private::CompactSort;

use super::Run;
use crate::harness::node::SIMULATED_EPOCH;

/// The status that a node has from a time on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StatusChange {
    /// The time since the beginning of the run.
    pub(crate) time: Duration,
    pub(crate) node: NodeId,
    pub(crate) status: String,
}

impl StatusChange {
    /// The maximum number of changes that a run keeps. Older ones are dropped.
    pub(crate) const MAX_KEPT: usize = 20_000;

    fn to_line(&self) -> LogLine {
        LogLine::new(SIMULATED_EPOCH + self.time, self.node.clone(), format!("#[status] {}", self.status))
    }
}

impl Run {
    /// Adds a line for each change of a status to its log. A backend calls this once, at the end.
    pub(crate) fn log_statuses(&mut self) {
        if !self.statuses.is_empty() {
            self.logs.extend(self.statuses.iter().map(StatusChange::to_line));
            self.logs.compact_sort_by_key(|line| line.time);
        }
    }

    /// Returns the lines of its log that the nodes have written.
    pub(crate) fn logs_without_statuses(&self) -> impl Iterator<Item = &LogLine> {
        let mut statuses = self.statuses.iter().map(StatusChange::to_line).peekable();
        self.logs.iter().filter(move |line| statuses.next_if_eq(*line).is_none())
    }
}
