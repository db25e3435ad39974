//! The faults that have taken effect in a run.
//!
//! The recorder writes each fault twice: into the history in Jepsen's form, and unchanged into this log. The reasons for a
//! verdict, shrinking and reports use the log, so they need not parse the history.

use super::{
    Effect, Fault, FaultWindows, MessageEvent, NodeChange, NodeEvent, TimeJump, message_fault, node_event,
};

/// The faults that have taken effect in a run, each list in order of time. Times are in ns by the history's clock.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct FaultLog {
    /// The beginnings and ends of faults that last.
    pub(crate) lasting: Vec<(u64, Fault)>,
    /// The changes of nodes.
    pub changes: Vec<NodeEvent>,
    /// The faults that have hit single messages.
    pub messages: Vec<MessageEvent>,
    pub(crate) jumps: Vec<TimeJump>,
    /// The nodes that were no members at the beginning, though faults of links may name them.
    pub(crate) spares: Vec<String>,
    /// The crashes in a live cluster. The nemesis has not caused them, so they are not in the history.
    pub(crate) crashes: Vec<CrashWindow>,
}

/// The time from the crash of a node until its restart, if it has had one.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct CrashWindow {
    pub(crate) node: usize,
    pub(crate) start: u64,
    pub(crate) end: Option<u64>,
}

impl CrashWindow {
    pub(crate) fn what(&self, nodes: &[String]) -> String {
        format!("{} crashed and stayed down", nodes[self.node])
    }
}

impl FaultLog {
    /// The field of a partition's entry in a history that has the spare nodes, if there are any.
    pub(crate) const SPARES: &str = "spare-nodes";

    /// Returns the effects of the faults that last, in the order in which they began. `nodes` are the run's.
    pub fn windows(&self, nodes: &[String]) -> Vec<FaultWindows> {
        let mut faults = FaultWindows::of_steps(&self.lasting, nodes);

        for FaultWindows { effect, windows } in &mut faults {
            let Effect::Paused(node) = effect else { continue };

            // A pause ends with its process.
            for (start, end) in windows {
                *end = self.stops_of(node, nodes).filter(|stop| *stop > *start).chain(*end).min();
            }
        }
        faults
    }

    /// Returns those of the run's `nodes` that were members of the cluster at some time up to `until`.
    pub(crate) fn ever_members<'n>(&self, nodes: &'n [String], until: u64) -> Vec<&'n String> {
        let is_founder =
            |node| !self.spares.contains(node) && !self.has_changed(node, NodeChange::Join, u64::MAX);
        nodes
            .iter()
            .filter(|node| is_founder(node) || self.has_changed(node, NodeChange::Join, until))
            .collect()
    }

    /// Returns those of the run's `nodes` that were members of the cluster at `time`.
    pub(crate) fn members<'n>(&self, nodes: &'n [String], time: u64) -> Vec<&'n String> {
        let mut members = self.ever_members(nodes, time);
        members.retain(|node| !self.has_changed(node, NodeChange::Leave, time));
        members
    }

    /// Returns when a node has last joined or left up to a time, or 0.
    pub(crate) fn last_change_of_members(&self, until: u64) -> u64 {
        let changes =
            self.changes.iter().filter(|it| matches!(it.change, NodeChange::Join | NodeChange::Leave));
        changes.map(|event| event.time).rfind(|time| *time <= until).unwrap_or_default()
    }

    /// Describes the last changes of nodes up to a time in one sentence, if there are any.
    pub fn summary_of_changes(&self, until: u64) -> Option<String> {
        node_event::summary(self.changes.iter().filter(|event| event.time <= until).collect())
    }

    /// Describes the last faults of single messages up to a time in one sentence, if there are any.
    pub fn summary_of_messages(&self, until: u64) -> Option<String> {
        message_fault::summary(self.messages.iter().filter(|event| event.time <= until).collect())
    }

    fn has_changed(&self, node: &str, change: NodeChange, until: u64) -> bool {
        self.changes.iter().any(|event| event.node == node && event.change == change && event.time <= until)
    }

    /// Returns the times at which a node was killed or changed.
    fn stops_of(&self, node: &str, nodes: &[String]) -> impl Iterator<Item = u64> {
        let kills = self.lasting.iter().filter(move |(_, step)| {
            matches!(step, Fault::Kill { nodes: killed } if killed.iter().any(|it| nodes[*it] == node))
        });
        let changes = self.changes.iter().filter(move |event| event.node == node);

        kills.map(|(time, _)| *time).chain(changes.map(|event| event.time))
    }
}
