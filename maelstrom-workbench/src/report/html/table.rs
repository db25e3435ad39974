//! The data of the report's table of changes: each step of a node with its details, the messages that were
//! stopped, and the rows between them.
//!
//! The page compares the states of a step. It also chooses which events are shown, since that depends on what the reader has hidden.

use std::collections::{BTreeMap, BTreeSet};

use maelstrom_check::__private::CompactSort;
use serde::Serialize;

use super::{Delivery, MessageRow, ReportData, StoryTarget, labels::Labels, steps::StepDetails};
use crate::{
    base::journal::{Cause, is_client},
    harness::{checker::format, record::RECOVERY_BEGINS},
};

/// A message is late if it takes at least this long, in µs, and `LATE_FACTOR` times as long as most messages.
const MIN_LATE: i64 = 20_000;
const LATE_FACTOR: i64 = 4;
/// The number of the message of a step that has none.
const NO_MESSAGE: i64 = -1;

/// The table of the nodes' steps in a report. Times are in µs by the history's clock. Messages are given by their positions in
/// the report.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Table {
    /// In the order of time.
    events: Vec<NodeEvent>,
    /// The faults, and the beginning of the recovery.
    bands: Vec<Band>,
    failure: Option<Band>,
}

/// A step of a node, or a message that did not reach it.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct NodeEvent {
    time: i64,
    node: String,
    /// The event's position among the states. `None` for a message that was stopped.
    step: Option<usize>,
    /// The positions of the texts of its states, before and after.
    texts: [Option<usize>; 2],
    message: Option<usize>,
    /// The timers that the step handled, if the report has no message for the step.
    timer: String,
    /// `start` or `restart`, if the event shows the node's state right after it has started or restarted.
    start: Option<&'static str>,
    replies: Vec<usize>,
    /// The node's status, if that is new.
    status: Option<String>,
    /// The age of its message, if that is late.
    lateness: Option<String>,
    is_failing: bool,
    /// Whether no handler is known to have run in it.
    #[serde(skip)]
    is_idle: bool,
}

/// A row across all columns.
#[derive(Clone, Debug, Serialize)]
struct Band {
    time: i64,
    /// When it ended, if that was later.
    until: Option<i64>,
    text: String,
    kind: BandKind,
}

#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
enum BandKind {
    Fault,
    Phase,
    Failure,
}

/// The builder of the table's events.
struct Events<'d> {
    data: &'d ReportData,
    messages: Vec<MessageRow<'d>>,
    list: Vec<NodeEvent>,
    /// The positions in the list of the steps that a node has made for the message with a number.
    by_cause: BTreeMap<(&'d str, i64), Vec<usize>>,
}

impl Table {
    pub(super) fn of(data: &ReportData, details: &[StepDetails], labels: &Labels) -> Self {
        // The step debugger lists its own steps.
        if data.states.steps.is_empty() || data.by_hand.is_some() {
            return Self::default();
        }

        let mut events = Events::of_steps(data, details);
        events.add_replies();
        events.add_lateness();

        let failure = failure(data);
        if failure.is_some() {
            events.mark_failure();
        }
        Self { events: events.with_stopped_messages(), bands: bands(data, labels), failure }
    }
}

impl<'d> Events<'d> {
    fn of_steps(data: &'d ReportData, details: &[StepDetails]) -> Self {
        let messages: Vec<_> = data.messages.rows().collect();
        let (mut list, mut by_cause) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
        let mut last_texts = BTreeMap::new();

        for (step, &(time, node, id, text)) in data.states.steps.iter().enumerate() {
            let before = last_texts.insert(node, text);
            let Some(name) = data.nodes.get(node).filter(|_| time >= 0) else { continue };

            let message = data.messages.position_of(id);
            let is_init = message.is_some_and(|at| messages[at].kind() == "init" && messages[at].sent() > 0);
            let is_start = is_init || details.get(step).is_some_and(|it| it.has_restarted);

            let timers = details.get(step).and_then(|it| it.timers.as_deref());
            let timer = match timers {
                _ if message.is_some() => "",
                _ if id != NO_MESSAGE => "a message",
                Some(names) => names,
                None if is_start => "",
                None => "a timer",
            };

            by_cause.entry((name.as_str(), id)).or_default().push(list.len());
            list.push(NodeEvent {
                time,
                node: name.clone(),
                step: Some(step),
                texts: [before, Some(text)],
                message: message.filter(|_| !is_init),
                timer: timer.to_owned(),
                start: is_start.then_some(if before.is_some() { "restart" } else { "start" }),
                // How a node begins is no change.
                status: details.get(step).and_then(|it| it.status.clone()).filter(|_| before.is_some()),
                is_idle: id == NO_MESSAGE && timers.is_none(),
                ..NodeEvent::default()
            });
        }
        Self { data, messages, list, by_cause }
    }

    /// Returns the latest step, no later than `until`, that a node made for a cause. The cause is the node's name with the number
    /// of a message, or with `NO_MESSAGE`.
    ///
    /// A node may make several at one time: for a message and its copy when it resumes, or in a jump of time. The first that has
    /// run a handler, and has the fewest replies, is then meant.
    fn step(&mut self, cause: (&'d str, i64), until: i64) -> Option<&mut NodeEvent> {
        let steps = self.by_cause.get(&cause)?;
        let earlier = &steps[..steps.partition_point(|at| self.list[*at].time <= until)];

        let time = self.list[*earlier.last()?].time;
        let of_that_time = earlier.iter().rev().take_while(|at| self.list[**at].time == time);
        let meant =
            *of_that_time.min_by_key(|at| (self.list[**at].is_idle, self.list[**at].replies.len(), **at))?;

        Some(&mut self.list[meant])
    }

    fn add_replies(&mut self) {
        // States may have been recorded for only a part of the run.
        let end = self.list.last().map_or(0, |last| last.time);

        // Only the first reply to a request is known to answer it. A copy of the request gets another of that type.
        let mut answered = BTreeSet::new();

        for (position, reply) in self.data.messages.rows().enumerate() {
            answered.extend(reply.answers().map(|request| (request, reply.kind())));
            let is_second =
                matches!(reply.cause(), Some(Cause::Message(id)) if answered.contains(&(id, reply.kind())));

            if reply.answers().is_none() && !is_second || reply.sent() > end {
                continue;
            }

            // A reply that waits for a sync leaves after its step.
            let cause = number_of(reply.cause().unwrap_or(Cause::Timer));
            if let Some(step) = self.step((reply.src(), cause), reply.sent())
                && (cause != NO_MESSAGE || step.time == reply.sent())
            {
                step.replies.push(position);
            }
        }
    }

    fn add_lateness(&mut self) {
        let received = || self.list.iter().filter_map(|step| Some((step.time, self.messages[step.message?])));

        let between_nodes = received().filter(|(_, message)| !self.has_client(*message));
        let mut delays: Vec<i64> = between_nodes.map(|(time, message)| time - message.sent()).collect();
        delays.compact_sort();
        let limit = delays.get(delays.len() / 4).map_or(0, |usual| LATE_FACTOR * usual).max(MIN_LATE);

        for step in &mut self.list {
            let delay = step.message.map(|at| step.time - self.messages[at].sent());
            step.lateness =
                delay.filter(|delay| *delay > limit).map(|delay| format::time(delay.unsigned_abs() * 1_000));
        }
    }

    /// Marks the step after which a property failed, or that sent the reply which a checker rejects.
    fn mark_failure(&mut self) {
        let Some(last) = self.data.story.last() else { return };

        let is_rejected = |at: &usize| {
            let reply = self.messages[*at];
            self.has_client(reply)
                && reply.operation().map(StoryTarget::Operation).as_ref() == Some(&last.target)
        };
        let is_then = |step: &NodeEvent| match &last.target {
            StoryTarget::Node(node) => step.time == last.time && step.node == *node,
            _ => step.time == last.time && step.has_change(),
        };

        let rejected = self.list.iter().rposition(|step| step.replies.iter().any(is_rejected));
        if let Some(at) = rejected.or_else(|| self.list.iter().rposition(is_then)) {
            self.list[at].is_failing = true;
        }
    }

    fn with_stopped_messages(mut self) -> Vec<NodeEvent> {
        let steps = &self.data.states.steps;
        let mut has_column = vec![false; self.data.nodes.len()];
        for (_, node, ..) in steps.iter().filter(|(_, node, ..)| *node < self.data.nodes.len()) {
            has_column[*node] = true;
        }
        let is_column =
            |name: &&str| self.data.nodes.iter().zip(&has_column).any(|(node, has)| *has && node == name);

        for (position, message) in self.messages.iter().enumerate() {
            if message.delivery() != Delivery::Received
                && let Some(time) = message.ended().filter(|time| *time >= steps[0].0)
                && let Some(node) = [message.dest(), message.src()].into_iter().find(is_column)
            {
                self.list.push(NodeEvent {
                    time,
                    node: node.to_owned(),
                    message: Some(position),
                    ..NodeEvent::default()
                });
            }
        }

        self.list.compact_sort_by_key(|event| event.time);
        self.list
    }

    fn has_client(&self, message: MessageRow<'_>) -> bool {
        [message.src(), message.dest()]
            .iter()
            .any(|name| is_client(name) && self.data.nodes.iter().all(|node| node != name))
    }
}

impl NodeEvent {
    fn has_change(&self) -> bool {
        self.texts[0].is_some() && self.texts[0] != self.texts[1]
    }
}

/// Returns the number by which [`States::steps`](super::States::steps) represents a cause.
pub(super) fn number_of(cause: Cause) -> i64 {
    match cause {
        Cause::Message(id) => i64::try_from(id).unwrap_or(i64::MAX),
        Cause::Timer | Cause::Operation(_) => NO_MESSAGE,
    }
}

fn bands(data: &ReportData, labels: &Labels) -> Vec<Band> {
    let faults = data.faults.iter().filter(|fault| !labels.shows_at_its_message(fault)).map(|fault| Band {
        time: fault.start,
        until: fault.end.filter(|end| *end > fault.start),
        text: fault.what.clone(),
        kind: BandKind::Fault,
    });
    let recovery = data.recovery.map(|time| Band {
        time,
        until: None,
        text: RECOVERY_BEGINS.to_owned(),
        kind: BandKind::Phase,
    });

    faults.chain(recovery).collect()
}

fn failure(data: &ReportData) -> Option<Band> {
    let why = data.explanations.first().unwrap_or(&data.headline).lines().next().unwrap_or_default();
    let time = data.story.last().map_or(data.end, |last| last.time);

    (data.verdict == "invalid").then(|| Band {
        time,
        until: None,
        text: format!("✕ {why}"),
        kind: BandKind::Failure,
    })
}
