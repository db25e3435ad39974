//! The messages with which a story ends: one turn of a loop, or the last messages of the nodes involved in a long run.
//!
//! The operations and faults of a short run are its cause. Those of a long run mostly create the conditions
//! for a race, which only messages show.

use std::{collections::BTreeSet, time::Duration};

use super::{
    StoryExtent,
    entry::{self, Entry, StoryTarget},
    hops::Hop,
};
use crate::{
    base::journal::{Event, EventKind, summary},
    harness::{
        checker::format,
        record::{Diagnostic, DiagnosticKind, Limit, Run},
    },
};

/// A run with more operations and steps of faults is long.
pub(super) const MAX_SHORT_RUN: usize = 12;
/// The number of events before the failure that are searched.
const MAX_EVENTS: usize = 10_000;
const MAX_MESSAGES: usize = 6;

pub(super) struct Ending {
    heading: String,
    /// The messages, in the order of time.
    pub(super) messages: Vec<Entry>,
}

impl Ending {
    /// Creates an ending, or returns `None` if there are no messages.
    pub(super) fn new(heading: String, messages: Vec<Entry>) -> Option<Self> {
        (!messages.is_empty()).then_some(Self { heading, messages })
    }

    pub(super) fn lines(&self) -> Vec<String> {
        [format!("{}:", self.heading)].into_iter().chain(entry::lines(&self.messages)).collect()
    }
}

impl Run {
    /// Drops the events and the states that its story does not need.
    pub(crate) fn into_story(mut self) -> Self {
        let failure = self.problems.first().map(|problem| problem.time);
        self.states.retain(|state| Some(state.time) == failure);

        // A fault may have hit its message long before.
        let recent = self.events_before_failure();
        let start = recent.first().map_or(Duration::ZERO, |event| event.time);
        let hit = self.ids_of_hit_messages();
        let earlier = self.journal.iter().filter(|event| event.time < start && hit.contains(&event.id));

        Self { journal: earlier.chain(recent).cloned().collect(), ..self }
    }

    /// Returns the node whose step has caused a problem, if the record shows one.
    pub(crate) fn node_of_failing_step(&self, problem: &Diagnostic) -> Option<String> {
        let is_of_step = matches!(problem.kind, DiagnosticKind::Property(_) | DiagnosticKind::NodeFailure(_));
        if !is_of_step && !problem.kind.is_broken_rule() {
            return None;
        }

        let in_trace = || self.trace_steps.iter().rfind(|step| step.time == problem.time)?.node;
        let with_state = || Some(self.states.iter().rfind(|state| state.time == problem.time)?.node);
        let by_index = || self.schedule.nodes.get(in_trace().or_else(with_state)?).cloned();

        // Nodes without `Debug` have no states.
        let actor = |event: &Event| {
            let [_, src, dest] = summary(&event.line);
            let node = match event.kind {
                EventKind::Send => src,
                EventKind::Receive => dest,
                _ => return None,
            };
            self.schedule.nodes.contains(&node).then_some(node)
        };
        let in_journal = || self.journal.iter().rev().filter(|it| it.time == problem.time).find_map(actor);

        problem.failed_node.clone().or_else(by_index).or_else(in_journal)
    }

    /// Returns the messages with which the story ends, if they help to explain the failure. `length` is the number of the run's
    /// operations and steps of faults.
    pub(super) fn ending(&self, extent: StoryExtent, length: usize) -> Option<Ending> {
        let kind = self.problems.first().map(|problem| &problem.kind);
        let may_loop = matches!(
            kind,
            Some(
                DiagnosticKind::Liveness(_)
                    | DiagnosticKind::Traffic
                    | DiagnosticKind::Limit(Limit::ScenarioTime)
            )
        );

        // Messages are near their effect on a property. A checker may notice it much later, unless shrinking has closed the gap, and it
        // misses a lost value only in the final reads.
        let has_lost_value = self.check_results.iter().any(|(_, result)| result.evidence().value.is_some());
        let is_near = kind.is_some_and(DiagnosticKind::is_own_property)
            || extent == StoryExtent::Shrunk && !has_lost_value;
        let needs_messages = is_near && length > MAX_SHORT_RUN;
        if !may_loop && !needs_messages {
            return None;
        }

        let hops = self.hops();
        let turn = if may_loop { self.turn_of_loop(&hops) } else { None };
        turn.or_else(|| self.last_messages(&hops).filter(|_| needs_messages))
    }

    pub(super) fn events_before_failure(&self) -> &[Event] {
        let failure = self.history_start + Duration::from_nanos(self.time_of_failure());
        let end = self.journal.partition_point(|event| event.time <= failure);

        &self.journal[end.saturating_sub(MAX_EVENTS)..end]
    }

    fn last_messages(&self, hops: &[Hop<'_>]) -> Option<Ending> {
        let nodes = self.involved_nodes(hops);
        let is_involved =
            |hop: &&Hop<'_>| nodes.is_empty() || nodes.contains(&hop.src) || nodes.contains(&hop.dest);

        // A message that only repeats, such as a heartbeat, is told once.
        let mut known = BTreeSet::new();
        let latest = hops.iter().rev().filter(is_involved).filter(|hop| known.insert(hop.describe()));

        let heading = match &nodes[..] {
            [] => "the last messages".to_owned(),
            nodes => format!("the last messages of {}", format::list(nodes, "and")),
        };
        let entry = |hop: &Hop<'_>| Entry::new(hop.time, hop.describe(), StoryTarget::Message(hop.event.id));
        let mut messages: Vec<Entry> = latest.take(MAX_MESSAGES).map(entry).collect();
        messages.reverse();
        Ending::new(heading, messages)
    }

    /// Returns the node of the failing step and the sender of its message, or else the nodes of the operations that a checker blames.
    fn involved_nodes(&self, hops: &[Hop<'_>]) -> Vec<String> {
        let mut nodes = BTreeSet::new();

        if let Some(problem) = self.problems.first() {
            let node = self.node_of_failing_step(problem).or_else(|| problem.failed_node.clone());
            let handled =
                hops.last().filter(|hop| hop.event.time == problem.time && node.as_ref() == Some(&hop.dest));

            nodes.extend(handled.map(|hop| hop.src.clone()));
            nodes.extend(node);
        } else {
            let evidence = self.check_results.iter().map(|(_, result)| result.evidence());
            nodes.extend(evidence.flat_map(|evidence| evidence.nodes(&self.history)).map(str::to_owned));
        }
        nodes.into_iter().collect()
    }
}
