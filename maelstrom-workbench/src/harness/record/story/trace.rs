//! The story of a model checker's trace, which lists every step in the wording of the trace's text format.

use std::time::Duration;

use super::entry::{Entry, StoryTarget};
use crate::{
    base::{
        history::nanos::nanos,
        journal::{Event, EventKind, summary},
    },
    harness::record::Run,
};

pub(crate) const RECOVERY_BEGINS: &str = "the recovery begins: no more faults, and messages arrive at once";

/// A step of a trace or of its recovery, with its effects.
#[derive(Clone, Debug)]
pub(crate) struct ToldTraceStep {
    /// The time since the beginning of the run.
    pub(crate) time: Duration,
    /// The index of the node that makes it, if one does.
    pub(crate) node: Option<usize>,
    pub(crate) text: String,
}

impl Run {
    pub(super) fn trace_entries(&self) -> Vec<Entry> {
        let entry = |step: &ToldTraceStep| {
            let time = nanos(step.time.saturating_sub(self.history_start));
            Entry::new(time, step.text.clone(), self.target_of_step(step))
        };

        self.trace_steps.iter().map(entry).collect()
    }

    /// Returns the entry that marks the beginning of the recovery after a trace, if there is one. The step debugger has a
    /// recovery too, but lists operations and faults rather than all steps.
    pub(super) fn recovery_entry(&self) -> Option<Entry> {
        let time = nanos(self.recovery_start?.saturating_sub(self.history_start));
        Some(Entry::new(time, RECOVERY_BEGINS.to_owned(), StoryTarget::Run))
    }

    /// Returns the message that a step delivers or loses, or else its node.
    fn target_of_step(&self, step: &ToldTraceStep) -> StoryTarget {
        let node = step.node.and_then(|node| self.schedule.nodes.get(node));

        // The reply to a local client arrives within the step that sends it.
        let is_its_message = |event: &&Event| {
            let [_, _, dest] = summary(&event.line);
            matches!(event.kind, EventKind::Receive | EventKind::Lost)
                && node.is_none_or(|node| *node == dest)
        };
        let later = &self.journal[self.journal.partition_point(|event| event.time < step.time)..];
        let message = later.iter().take_while(|event| event.time == step.time).find(is_its_message);

        match (message, node) {
            (Some(message), _) => StoryTarget::Message(message.id),
            (None, Some(node)) => StoryTarget::Node(node.clone()),
            (None, None) => StoryTarget::Run,
        }
    }
}
