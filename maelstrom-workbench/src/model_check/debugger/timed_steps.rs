//! Converts the rest of a timed run to steps of the debugger.
//!
//! The translation is approximate, because the debugger's steps take no time. Whoever uses it has to check the result.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_check::__private::CompactSort;

use super::{
    ByHand,
    opening_times::{fails_after_recovery, fails_in_step, failure_time, time_in},
    tree::PointId,
};
use crate::{
    base::{
        envelope::body_object,
        journal::{Cause, Event, EventKind, summary},
    },
    harness::{
        nemesis::{Fault, FaultKind},
        record::Run,
        recorder::NumberedLine,
    },
    model_check::{Action, NodeIndex, ids::MessageId},
};

/// The maximum number of events of a timed run that are translated.
const MAX_EVENTS: usize = 2_000;

/// Something that has happened in the timed run.
enum TimedStep<'r> {
    /// A timer that has changed its node, or a fault of a node.
    Action(Action),
    /// The end of a kill.
    Restart,
    /// A timer has sent this message.
    SentByTimer(&'r Event),
    /// A message has arrived or was stopped.
    MessageEnd {
        event: &'r Event,
        /// The number of duplicates of the message that arrive or are stopped later.
        later_copies: usize,
        /// Whether it is the request of an operation that the debugger has yet to invoke.
        is_new_request: bool,
    },
}

impl ByHand {
    /// Repeats what a timed run did after it was left at `until`, up to its failure or its recovery. Returns the last point.
    pub(super) fn repeat_timed_steps(&mut self, run: &Run, until: Duration) -> PointId {
        let mut at = PointId::ROOT;

        for step in timed_steps(run, until) {
            at = self.repeat_timed_step(at, &step);
            if self.has_violation(at) {
                return at;
            }
        }

        // A timer that fails need not have changed or sent anything.
        let problem = run.problems.first().filter(|_| fails_in_step(run));
        let node = problem.and_then(|problem| self.node_named(&run.node_of_failing_step(problem)?));
        node.map_or(at, |node| self.take_if_possible(at, Action::Timer(node)))
    }

    fn repeat_timed_step(&mut self, at: PointId, step: &TimedStep<'_>) -> PointId {
        let action = match *step {
            TimedStep::Action(action) => Some(action),
            TimedStep::Restart => return self.restart_down_nodes(at),
            TimedStep::SentByTimer(event) if self.find_in_flight(at, event).is_some() => None,
            TimedStep::SentByTimer(event) => {
                let [_, src, _] = summary(&event.line);
                self.node_named(&src).map(Action::Timer)
            }
            TimedStep::MessageEnd { event, is_new_request: true, .. } => {
                let [_, _, dest] = summary(&event.line);
                let body = body_object(&event.line).filter(|_| event.kind == EventKind::Receive);
                let request =
                    body.and_then(|body| self.space.request(&self.tree[at].state, &dest, body).ok());

                return request.map_or(at, |request| self.choose(at, request.into()));
            }
            TimedStep::MessageEnd { event, later_copies, .. } => {
                self.find_in_flight(at, event).map(|message| {
                    let in_flight = self.tree[at].state.in_flight.iter().filter(|other| **other == message);

                    match event.kind {
                        EventKind::Receive if in_flight.count() <= later_copies => Action::Duplicate(message),
                        EventKind::Receive => Action::Deliver(message),
                        _ => Action::Lose(message),
                    }
                })
            }
        };
        action.map_or(at, |action| self.take_if_possible(at, action))
    }

    fn take_if_possible(&mut self, at: PointId, action: Action) -> PointId {
        let is_possible = self.space.actions(&self.tree[at].state).contains(&action);
        if is_possible { self.choose(at, action.into()) } else { at }
    }

    /// Returns the in-flight message of a journal event. Without an exact match, returns a message between nodes with the same
    /// type, sender and receiver, since the content may include a time.
    fn find_in_flight(&self, at: PointId, event: &Event) -> Option<MessageId> {
        let line = NumberedLine::parse(&event.line)?.line;
        let heading = summary(&line);
        let in_flight = || self.tree[at].state.in_flight.iter().map(|id| (*id, self.space.messages.get(*id)));

        let same = in_flight().find(|(_, message)| *message.line == *line);
        let similar = || in_flight().find(|(_, it)| !it.src.is_client() && summary(&it.line) == heading);
        Some(same.or_else(similar)?.0)
    }

    fn has_violation(&self, at: PointId) -> bool {
        self.tree[at].edge.as_ref().is_some_and(|edge| edge.transition.violation.is_some())
    }

    fn node_named(&self, name: &str) -> Option<NodeIndex> {
        self.space.setup.nodes().iter().position(|node| node == name).map(NodeIndex::new)
    }
}

/// Returns the steps after a time in their order. Within one instant, timers come first, then faults, and then messages.
fn timed_steps(run: &Run, until: Duration) -> Vec<TimedStep<'_>> {
    let end = if fails_after_recovery(run) { end_of_disturbances(run) } else { failure_time(run) };

    let mut steps = timers(run);
    steps.extend(faults(run));
    steps.extend(messages(run, until, end));

    steps.retain(|(time, _)| until < *time && *time <= end);
    steps.compact_sort_by_key(|(time, _)| *time);
    steps.into_iter().take(MAX_EVENTS).map(|(_, step)| step).collect()
}

/// Returns the time after which only the recovery is left: no more operations of the load, faults, or stopped or late messages.
fn end_of_disturbances(run: &Run) -> Duration {
    let entries = run.history.outline().operations().iter().filter(|entry| !entry.is_final);
    let stopped = run.journal.iter().filter(|it| !matches!(it.kind, EventKind::Send | EventKind::Receive));
    let late =
        run.faults.messages.iter().filter_map(|it| Some(time_in(run, it.time) + it.fault.fate.latency()?));

    let times = entries.map(|entry| time_in(run, entry.time)).chain(stopped.map(|event| event.time));
    times.chain(late).max().unwrap_or_default()
}

fn timers(run: &Run) -> Vec<(Duration, TimedStep<'_>)> {
    let mut last_states = BTreeMap::new();
    let changing = run.states.iter().filter(|state| {
        let before = last_states.insert(state.node, &state.text);
        state.cause == Cause::Timer && before.is_some_and(|before| *before != state.text)
    });

    changing.map(|state| (state.time, TimedStep::Action(Action::Timer(NodeIndex::new(state.node))))).collect()
}

/// Returns the kills, restarts and node changes of a timed run, with their times. The debugger kills and restarts a node in one
/// step. The node then loses the messages that it missed while it was down.
fn faults(run: &Run) -> Vec<(Duration, TimedStep<'_>)> {
    let mut steps = Vec::new();

    for (time, fault) in &run.faults.lasting {
        let time = time_in(run, *time);
        match fault {
            Fault::Kill { nodes } => {
                steps.extend(
                    nodes.iter().map(|node| (time, TimedStep::Action(Action::Kill(NodeIndex::new(*node))))),
                );
            }
            Fault::End(FaultKind::Kill) => steps.push((time, TimedStep::Restart)),
            _ => {}
        }
    }

    steps.extend(run.faults.changes.iter().filter_map(|event| {
        let node = NodeIndex::new(run.schedule.nodes.iter().position(|node| *node == event.node)?);
        Some((time_in(run, event.time), TimedStep::Action(Action::Change(event.change, node))))
    }));
    steps
}

fn messages(run: &Run, until: Duration, end: Duration) -> Vec<(Duration, TimedStep<'_>)> {
    let events = || run.journal.iter().filter(|event| until < event.time && event.time <= end);

    // By id: the number of ends that are still to come, and whether a client sent the message for an operation.
    let mut messages: BTreeMap<u64, (usize, bool)> = BTreeMap::new();
    for event in events() {
        let (ends, is_request) = messages.entry(event.id).or_default();
        *ends += usize::from(event.kind != EventKind::Send);
        *is_request |= matches!(event.cause, Some(Cause::Operation(_)));
    }

    let steps = events().filter_map(|event| {
        if event.kind == EventKind::Send {
            return (event.cause == Some(Cause::Timer))
                .then_some((event.time, TimedStep::SentByTimer(event)));
        }

        let (ends, is_new_request) = messages.get_mut(&event.id)?;
        *ends -= 1;
        Some((
            event.time,
            TimedStep::MessageEnd { event, later_copies: *ends, is_new_request: *is_new_request },
        ))
    });
    steps.collect()
}
