//! The statuses of nodes in a run, and their lines in a log: `#[status] leader, term 3`.

use std::time::Duration;

use maelstrom::{NodeId, engine::LogLine};
use maelstrom_check::__private::CompactSort;

use super::RunRecord;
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
    pub(super) const PREFIX: &str = "#[status] ";

    fn to_line(&self) -> LogLine {
        let text = format!("{}{}", Self::PREFIX, self.status);
        LogLine::new(SIMULATED_EPOCH + self.time, self.node.clone(), text)
    }
}

impl RunRecord {
    /// Returns the log as people and files get it: with a line for each change of a status.
    pub fn log_with_statuses(&self) -> Vec<LogLine> {
        with_statuses(self.logs.clone(), &self.statuses)
    }
}

pub(crate) fn with_statuses(mut log: Vec<LogLine>, statuses: &[StatusChange]) -> Vec<LogLine> {
    if !statuses.is_empty() {
        log.extend(statuses.iter().map(StatusChange::to_line));
        log.compact_sort_by_key(|line| line.time);
    }
    log
}
