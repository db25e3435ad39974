//! The faults that have taken effect in a run.

use super::{FaultStep, FaultWindows, MessageEvent, NodeEvent, message_fault, node_event};

/// The faults that have taken effect in a run, each list in order of time. Times are in ns by the history's clock.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct FaultLog {
    /// The beginnings and ends of faults that last.
    pub(crate) lasting: Vec<(u64, FaultStep)>,
    /// The changes of nodes.
    pub changes: Vec<NodeEvent>,
    /// The faults that have hit single messages.
    pub messages: Vec<MessageEvent>,
}

impl FaultLog {
    /// Returns the effects of the faults that last, in the order in which they began. `nodes` are the run's.
    pub fn windows(&self, nodes: &[String]) -> Vec<FaultWindows> {
        FaultWindows::of(&self.lasting, nodes)
    }

    /// Describes the last changes of nodes up to a time in one sentence, if there are any.
    pub fn summary_of_changes(&self, until: u64) -> Option<String> {
        node_event::summary(self.changes.iter().filter(|event| event.time <= until).collect())
    }

    /// Describes the last faults of single messages up to a time in one sentence, if there are any.
    pub fn summary_of_messages(&self, until: u64) -> Option<String> {
        message_fault::summary(self.messages.iter().filter(|event| event.time <= until).collect())
    }
}
