//! The changes of nodes in a run.

use std::fmt;

use maelstrom_check::__private::format;

use super::NodeChange;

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
    /// Describes it briefly, for a picture that shows its node: `upgraded`.
    pub(crate) fn label(&self) -> String {
        match self.change {
            NodeChange::Upgrade => "upgraded".to_owned(),
            NodeChange::Downgrade => "downgraded".to_owned(),
            _ => self.what(),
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

/// Describes changes in one sentence, if there are any.
pub(super) fn summary(events: Vec<&NodeEvent>) -> Option<String> {
    let earlier = events.len().saturating_sub(MAX_LISTED);
    let texts: Vec<String> = events[earlier..].iter().map(ToString::to_string).collect();
    let listed = format::list(&texts, "and");

    match (events.len(), earlier) {
        (0, _) => None,
        (_, 0) => Some(listed),
        _ => Some(format!("after {} of nodes, {listed}", format::count(earlier, "other change"))),
    }
}
