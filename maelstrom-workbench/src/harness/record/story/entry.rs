//! An entry of a story. The terminal prints it as a line, and the HTML report links it to its subject.

use std::time::Duration;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug)]
pub(crate) struct Entry {
    /// In ns by the history's clock.
    pub(crate) time: u64,
    pub(crate) text: String,
    pub(crate) target: StoryTarget,
    pub(super) is_status: bool,
}

/// What a step is about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", content = "id", rename_all = "kebab-case")]
pub enum StoryTarget {
    /// An operation, by the index of its invocation.
    Operation(usize),
    /// A message, by its number.
    Message(u64),
    /// A node.
    Node(String),
    /// The run.
    Run,
}

impl Entry {
    pub(super) fn new(time: u64, text: String, target: StoryTarget) -> Self {
        Self { time, text, target, is_status: false }
    }
}

/// Returns a line for each entry, after its time.
pub(super) fn lines(entries: &[Entry]) -> impl Iterator<Item = String> {
    let seconds = |entry: &Entry| format!("{:.3} s", Duration::from_nanos(entry.time).as_secs_f64());
    let width = entries.last().map_or(0, |last| seconds(last).len());

    entries.iter().map(move |entry| {
        let indent = if entry.is_status { "  " } else { "" };
        format!("{:>width$}  {indent}{}", seconds(entry), entry.text)
    })
}
