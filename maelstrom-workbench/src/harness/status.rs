//! The statuses of nodes in a run. Each change is a line of the node's log: `#[status] leader, term 3`.

use std::time::Duration;

use maelstrom::engine::LogLine;

use super::node::SIMULATED_EPOCH;

const PREFIX: &str = "#[status] ";

/// The maximum number of changes that a run keeps. Older ones are dropped.
pub(crate) const MAX_CHANGES: usize = 20_000;

/// Returns the line for a status that a node has from a time of the run on.
pub(crate) fn line(time: Duration, node: &str, status: &str) -> LogLine {
    LogLine { time: SIMULATED_EPOCH + time, node: Some(node.into()), text: format!("{PREFIX}{status}") }
}

/// Returns the status in a line, if it has one.
pub(crate) fn of_line(line: &LogLine) -> Option<&str> {
    line.text.strip_prefix(PREFIX)
}
