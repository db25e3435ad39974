//! Additional steps and evidence for a story that only a report can provide, because it has traced the
//! messages of the whole run.

use std::collections::BTreeSet;

use super::{Delivery, MessageRow, Operation, ReportData, StoryStep, StoryTarget, micros, text};
use crate::{base::journal::Cause, harness::possible_cause::PossibleCause};

/// The maximum number of stopped messages with a lost value that the story of a failure lists.
const MAX_STOPPED: usize = 3;
/// The maximum length of a value, in bytes.
const MAX_VALUE: usize = 80;

/// Extends the description of an operation that shows the failure. Adds its name if it is in a cycle of transactions, and the
/// values that it misses or else its last request.
pub(super) fn with_evidence(data: &ReportData, index: usize, text: &str) -> String {
    let transaction = data.cycle.iter().flat_map(|cycle| &cycle.transactions).find(|txn| txn.index == index);
    let name = transaction.map_or_default(|transaction| format!("{}, ", transaction.name));

    let request = || last_request(data, find(data, index)?);
    let detail = missed_values(data, index).or_else(request).map(|detail| format!("; {detail}"));

    format!("{name}{text}{}", detail.unwrap_or_default())
}

/// Describes the values that a read misses, such as `it misses 3 and 2 more`.
fn missed_values(data: &ReportData, index: usize) -> Option<String> {
    let missing =
        data.missing_values.iter().find(|missing| missing.operation == index && missing.count > 0)?;

    let lost = data.propagation.as_ref().and_then(|propagation| propagation.traced());
    let lost = lost.map(|(value, _)| value.value).filter(|value| missing.values.contains(value));
    let first = lost.or(missing.values.first().copied()).unwrap_or_default();

    Some(match missing.count - 1 {
        0 => format!("it misses {first}"),
        more => format!("it misses {first} and {more} more"),
    })
}

/// Returns the last request of an operation that takes several, or one of another name, with its answer. A `poll` of kafka,
/// for example, also commits offsets: `commit_offsets offsets: {"54" 1} → ok`.
fn last_request(data: &ReportData, operation: &Operation) -> Option<String> {
    let messages = &data.messages;
    let request =
        messages.rows().rfind(|message| message.cause() == Some(Cause::Operation(operation.index)))?;
    if request.kind().rsplit('/').next() == Some(&operation.f) {
        return None;
    }

    let reply = messages.rows().find(|message| message.answers() == Some(request.id()));
    let answer = match reply.map(MessageRow::text) {
        None => "no reply",
        Some("") => "ok",
        Some(fields) => fields,
    };

    Some(format!("{} {} → {answer}", request.kind(), text::cut(request.text(), MAX_VALUE)))
}

/// If a read can't be linearized, returns the index of the last earlier write of the value that the read returned.
pub(super) fn stale_write(data: &ReportData) -> Option<usize> {
    let failure = data.linearization_failure.as_ref()?;
    let read = find(data, failure.index).filter(|operation| operation.f == "read")?;

    let is_source = |write: &&Operation| write.f == "write" && Some(&write.value) == read.result.as_ref();
    let mut before = data.operations.iter().filter(|write| write.invoked <= read.invoked);
    Some(before.rfind(is_source)?.index)
}

pub(super) fn find(data: &ReportData, index: usize) -> Option<&Operation> {
    let at = data.operations.binary_search_by_key(&index, |operation| operation.index).ok()?;
    Some(&data.operations[at])
}

/// Returns why the lost value did not reach nodes: the messages that were stopped, or that there was none.
pub(super) fn lost_value(data: &ReportData) -> Vec<StoryStep> {
    let Some(propagation) = &data.propagation else { return Vec::new() };
    let Some((value, trace)) = propagation.traced() else { return Vec::new() };
    let messages = &data.messages;
    // Without a journal it would seem that no message had the value.
    if messages.total == 0 {
        return Vec::new();
    }

    let missing: Vec<usize> = (0..data.nodes.len())
        .filter(|node| value.reached.iter().all(|(reached, ..)| reached != node))
        .collect();
    let mut steps = Vec::new();
    for node in &missing {
        let stopped = trace.stopped.iter().filter(|(_, receiver)| receiver == node);
        let mut stopped = stopped.filter_map(|(id, _)| messages.row_with_id(*id));
        if let Some(message) = stopped.next() {
            let route = format!("from {} to {}", message.src(), message.dest());
            let end = match message.delivery() {
                Delivery::ReceiverDown => "not received, as it was down",
                other => other.name(),
            };
            let again = match stopped.count() {
                0 => ", and not sent again".to_owned(),
                more => format!(", like {more} more"),
            };
            steps.push(StoryStep {
                time: message.ended().unwrap_or(message.sent()),
                text: format!("`{}` with {} {route} was {end}{again}", message.kind(), value.value),
                target: StoryTarget::Message(message.id()),
            });
        }
    }
    steps.truncate(MAX_STOPPED);
    if steps.is_empty() && !missing.is_empty() {
        let names: Vec<&str> = missing.iter().map(|node| &*data.nodes[*node]).collect();
        let adder = find(data, value.operation).and_then(|operation| data.nodes.get(operation.node));
        let adder = adder.map_or("no node", String::as_str);
        steps.push(StoryStep {
            time: value.added + 1,
            text: format!("{} never got a message with {}", names.join(", "), value.value),
            target: StoryTarget::Node(adder.to_owned()),
        });
    }
    steps
}

pub(super) fn possible_cause(data: &ReportData, cause: &PossibleCause) -> StoryStep {
    let (time, node, text) = match cause {
        PossibleCause::SilentSinceRestart { node, restarted, .. } => {
            let time = micros(*restarted);
            let text = match &received_before_only(data, node, time)[..] {
                [] => cause.to_string(),
                lost => format!("{cause}, nor received `{}`", lost.join("` or `")),
            };
            (time, node, text)
        }
        PossibleCause::StaleAnswer(answer) => (micros(answer.answered), &answer.node, cause.to_string()),
    };

    StoryStep { time, text: format!("{text} (a possible cause)"), target: StoryTarget::Node(node.clone()) }
}

/// Returns the types of requests that a node received before a time, and never after. It may need what they said.
fn received_before_only<'d>(data: &'d ReportData, node: &str, time: i64) -> Vec<&'d str> {
    let mut before = BTreeSet::new();
    let mut after = BTreeSet::new();

    for message in data.messages.rows() {
        let is_received = message.dest() == node && message.delivery() == Delivery::Received;
        if is_received && message.operation().is_none() && message.answers().is_none() {
            let kinds = if message.sent() < time { &mut before } else { &mut after };
            kinds.insert(message.kind());
        }
    }

    before.difference(&after).copied().filter(|kind| *kind != "init").collect()
}
