//! The changes of nodes in a history.

use std::fmt;

use maelstrom_check::checker::format;

use super::NodeChange;
use crate::base::history::{History, Process};

/// How many changes a summary lists; earlier ones are counted.
const MAX_LISTED: usize = 6;

/// A change of a node, with its time.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeEvent {
    /// In ns by the history's clock.
    pub time: u64,
    /// The node's name.
    pub node: String,
    /// What happened to it.
    pub change: NodeChange,
}

impl NodeEvent {
    /// Returns the changes of a history that took effect, in order.
    pub fn of(history: &History) -> Vec<Self> {
        let entries = history.outline().operations().iter().filter(|entry| entry.process == Process::Nemesis);

        // Only the second entry of a step names the node.
        let events = entries.filter_map(|entry| {
            let change = *NodeChange::ALL.iter().find(|change| change.name() == &*entry.f)?;
            Some(Self { time: entry.time, node: entry.value.as_str()?.to_owned(), change })
        });
        events.collect()
    }

    /// Describes the last changes of a history up to a time in ns in one sentence, if there are any.
    pub fn summary(history: &History, until: u64) -> Option<String> {
        let mut events = Self::of(history);
        events.retain(|event| event.time <= until);

        let earlier = events.len().saturating_sub(MAX_LISTED);
        let texts: Vec<String> = events[earlier..].iter().map(ToString::to_string).collect();
        let listed = format::list(&texts, "and");

        match (events.len(), earlier) {
            (0, _) => None,
            (_, 0) => Some(listed),
            _ => Some(format!("after {} of nodes, {listed}", format::count(earlier, "other change"))),
        }
    }

    /// Describes it without the time: `n1 was upgraded`.
    pub fn what(&self) -> String {
        format!("{} {}", self.node, self.change.past_tense())
    }
}

/// `n1 was upgraded at 2.20 s`.
impl fmt::Display for NodeEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}", self.what(), format::seconds(self.time))
    }
}
