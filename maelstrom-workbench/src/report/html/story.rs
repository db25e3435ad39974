//! What led to a failure, step by step: operations, messages that did not arrive, and faults.

use std::collections::BTreeSet;

use maelstrom_check::__private::CompactSort;
use serde::{Deserialize, Serialize};

use super::{Delivery, MessageRow, Operation, ReportData, micros, text};
use crate::{
    base::journal::Cause,
    harness::{
        nemesis::{Fate, FaultSubject, MessageEvent, MessageFault},
        possible_cause::PossibleCause,
        record::{MinorityActivity, Problem, ProblemKind, Reason, RunRecord},
    },
};

const MAX_STEPS: usize = 9;
/// The number of messages with a lost value that are steps, and of faults.
const MAX_STOPPED: usize = 3;
const MAX_FAULTS: usize = 3;
/// The length of a value, in bytes.
const MAX_VALUE: usize = 80;

/// A step on the way to a failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoryStep {
    /// When it happened, in µs by the history's clock.
    pub time: i64,
    /// What happened.
    pub text: String,
    /// Where to see it.
    pub target: StoryTarget,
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

/// Returns the steps of a run that is not valid, in order of time.
pub(super) fn story(run: &RunRecord, data: &ReportData) -> Vec<StoryStep> {
    let reasons = run.reasons();
    if reasons.is_empty() || run.is_unchecked && run.problems.is_empty() {
        return Vec::new();
    }
    // Of steps at the same time, the first ones here come first.
    let mut kinds = BTreeSet::new();
    // A live cluster goes on after a crash, so each one is an event of its own.
    let is_live_crash = |problem: &Problem| run.is_unchecked && problem.kind == ProblemKind::Crash;
    let problems =
        run.problems.iter().filter(|it| kinds.insert(&it.kind) || is_live_crash(it)).take(MAX_STEPS);
    let mut steps: Vec<StoryStep> = problems.map(|it| problem(run, data, it)).collect();
    steps.extend(reasons.iter().filter_map(|reason| possible_cause(data, reason)));
    steps.extend(data.evidence.iter().filter_map(|index| operation(data, *index)));
    steps.extend(stale_write(data));
    let lost = lost_value(data);
    // The fault that stopped a message is named with it.
    let is_explained = lost.iter().any(|step| matches!(step.target, StoryTarget::Message(_)));
    steps.extend(lost);
    if steps.is_empty() {
        steps.extend(errors(data));
    }
    if data.info.shrunk.is_some() {
        steps.truncate(MAX_STEPS);
        return with_all_faults(run, data, steps);
    }

    let end = steps.iter().map(|step| step.time).max().unwrap_or(data.end);
    let mut faults: Vec<_> =
        reasons.iter().filter(|_| !is_explained).flat_map(|reason| faults(reason, end)).collect();
    faults.extend(single_messages(run, data, end).filter(|_| !is_explained));
    faults.compact_sort_by_key(|fault| fault.time);
    let known: BTreeSet<i64> = steps.iter().map(|step| step.time).collect();
    faults.retain(|fault| !known.contains(&fault.time));
    steps.truncate(MAX_STEPS);
    // The last faults before the failure are the most likely causes.
    let room = MAX_FAULTS.min(MAX_STEPS - steps.len());
    steps.extend(faults.split_off(faults.len().saturating_sub(room)));
    steps.compact_sort_by_key(|step| step.time);
    steps
}

/// Completes the steps of a shrunk run. The failure needs all faults that it has kept.
fn with_all_faults(run: &RunRecord, data: &ReportData, others: Vec<StoryStep>) -> Vec<StoryStep> {
    let told = run.faults.told(&run.history, &run.schedule.nodes, run.time_of_failure());
    let faults = told.into_iter().map(|fault| {
        let target = match fault.subject {
            FaultSubject::Cluster => StoryTarget::Run,
            FaultSubject::Node(node) => StoryTarget::Node(node),
            FaultSubject::Message(event) => target_of_hit(data, event),
        };
        StoryStep { time: micros(fault.time), text: fault.text, target }
    });

    let mut steps: Vec<StoryStep> = faults.chain(others).collect();
    steps.compact_sort_by_key(|step| step.time);
    steps
}

fn target_of_hit(data: &ReportData, event: &MessageEvent) -> StoryTarget {
    let MessageFault { to, fate, .. } = &event.fault;

    // The arrow of a message ends where the original has arrived, and not its copy.
    let is_at_node = matches!(fate, Fate::Copy(_)) && data.nodes.iter().any(|node| node == to);
    if is_at_node { StoryTarget::Node(to.to_string()) } else { StoryTarget::Message(event.id) }
}

/// Returns the steps of the faults that hit single messages up to a time.
fn single_messages(run: &RunRecord, data: &ReportData, end: i64) -> impl Iterator<Item = StoryStep> {
    let step = |event: &MessageEvent| StoryStep {
        time: micros(event.time),
        text: event.what(),
        target: target_of_hit(data, event),
    };
    run.faults.messages.iter().map(step).filter(move |step| step.time <= end)
}

/// Returns the step of a problem such as a malformed reply, with the message that was delivered then, or else sent.
/// Unless there is exactly one, it has the node that failed.
fn problem(run: &RunRecord, data: &ReportData, problem: &Problem) -> StoryStep {
    let time = i64::try_from(problem.time.as_micros()).unwrap_or(i64::MAX)
        - i64::try_from(run.history_start.as_micros()).unwrap_or(i64::MAX);

    // Both times were rounded to µs.
    let is_then = |other: i64| (other - time).abs() <= 1;
    let is_at = |node: &str| problem.failed_node.as_ref().is_none_or(|failed| failed == node);
    let delivered = data.messages.rows().filter(|it| {
        it.delivery() == Delivery::Received && it.ended().is_some_and(is_then) && is_at(it.dest())
    });

    let mut messages: Vec<u64> = delivered.map(MessageRow::id).collect();
    if messages.is_empty() {
        messages.extend(
            data.messages.rows().filter(|it| is_then(it.sent()) && is_at(it.src())).map(MessageRow::id),
        );
    }

    let target = match (&messages[..], &problem.failed_node) {
        ([only], _) => StoryTarget::Message(*only),
        (_, Some(node)) => StoryTarget::Node(node.clone()),
        (_, None) => StoryTarget::Run,
    };
    StoryStep { time, text: problem.text.clone(), target }
}

/// Returns the step of an operation that shows the failure: `n1: read → [1,2], without 3`.
fn operation(data: &ReportData, index: usize) -> Option<StoryStep> {
    let operation = find(data, index)?;
    // A history alone has no nodes.
    let node =
        data.nodes.get(operation.node).cloned().unwrap_or_else(|| format!("process {}", operation.process));
    let transaction = data.cycle.iter().flat_map(|cycle| &cycle.transactions).find(|txn| txn.index == index);
    let name = transaction.map(|transaction| format!("{} at ", transaction.name)).unwrap_or_default();
    // A read shows its value when it ends, a write has it from the beginning.
    let time = operation.completed.filter(|_| operation.f == "read" || operation.outcome != "ok");
    let step = |text| StoryStep {
        time: time.unwrap_or(operation.invoked),
        text,
        target: StoryTarget::Operation(index),
    };
    if let Some(request) = last_request(data, operation) {
        return Some(step(format!("{node}: {}: {request}", operation.f)));
    }
    let value = if operation.value == "null" { "" } else { &operation.value };
    let asked = format!("{name}{node}: {} {}", operation.f, text::cut(value, MAX_VALUE));
    let missing = data.missing_values.iter().find(|missing| missing.operation == index && missing.count > 0);
    let answer = match (missing, &operation.result, &*operation.outcome) {
        (Some(missing), ..) => {
            let lost = data.propagation.as_ref().and_then(|propagation| propagation.traced());
            let lost = lost.map(|(value, _)| value.value).filter(|value| missing.values.contains(value));
            let first = lost.or(missing.values.first().copied()).unwrap_or_default();
            match missing.count - 1 {
                0 => format!(" misses {first}"),
                more => format!(" misses {first} and {more} more"),
            }
        }
        (None, Some(result), "ok") => format!(" → {}", text::cut(result, MAX_VALUE)),
        (None, None, "ok") => " → ok".to_owned(),
        (None, _, "fail") if operation.error.is_none() => " failed".to_owned(),
        (None, _, "fail") => format!(" failed: {}", operation.error.as_deref().unwrap_or_default()),
        (None, ..) => format!(": {}", operation.error.as_deref().unwrap_or("no reply")),
    };
    Some(step(format!("{}{answer}", asked.trim_end())))
}

/// Returns the last request of an operation that takes several, or one of another name, with its answer. A `poll` of kafka,
/// for example, also commits offsets: `commit_offsets offsets: {"54" 1} → ok`.
fn last_request(data: &ReportData, operation: &Operation) -> Option<String> {
    let messages = &data.messages;
    let request =
        messages.rows().rfind(|message| message.cause() == Some(Cause::Operation(operation.index)))?;
    if request.kind() == operation.f {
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

/// Returns the last write of the value that the operation returned which can't be linearized.
fn stale_write(data: &ReportData) -> Option<StoryStep> {
    let failure = data.linearization_failure.as_ref()?;
    let read = find(data, failure.index).filter(|operation| operation.f == "read")?;
    let is_source = |write: &&Operation| write.f == "write" && Some(&write.value) == read.result.as_ref();
    let mut before = data.operations.iter().filter(|write| write.invoked <= read.invoked);
    let write = before.rfind(is_source)?;
    operation(data, write.index).filter(|_| !data.evidence.contains(&write.index))
}

fn find(data: &ReportData, index: usize) -> Option<&Operation> {
    let at = data.operations.binary_search_by_key(&index, |operation| operation.index).ok()?;
    Some(&data.operations[at])
}

/// Returns why the lost value did not reach nodes: the messages that were stopped, or that there was none.
fn lost_value(data: &ReportData) -> Vec<StoryStep> {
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
                time: message.sent(),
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

fn possible_cause(data: &ReportData, reason: &Reason) -> Option<StoryStep> {
    let Reason::PossibleCause(cause) = reason else { return None };
    let (time, node, text) = match cause {
        PossibleCause::SilentSinceRestart { node, restarted, messages } => {
            let time = micros(*restarted);
            let lost = received_before_only(data, node, time);
            let lost = if lost.is_empty() {
                String::new()
            } else {
                format!(", nor received `{}`", lost.join("` or `"))
            };
            let messages = messages.join("` or `");
            (time, node, format!("{node} restarted, and has sent no `{messages}` since{lost}"))
        }
        PossibleCause::StaleAnswer(answer) => (micros(answer.answered), &answer.node, cause.to_string()),
    };
    Some(StoryStep { time, text, target: StoryTarget::Node(node.clone()) })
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

/// Returns the first operation with each error, for runs in which too little succeeded to show a failure.
fn errors(data: &ReportData) -> Vec<StoryStep> {
    let mut known = BTreeSet::new();
    let failed = data
        .operations
        .iter()
        .filter(|operation| operation.outcome != "ok" && known.insert(&operation.error));
    failed.take(MAX_STOPPED).filter_map(|failed| operation(data, failed.index)).collect()
}

/// Returns the beginnings of a fault before a time.
fn faults(reason: &Reason, until: i64) -> Vec<StoryStep> {
    let step = |time, text, node| StoryStep { time: micros(time), text, target: node };
    let steps = match reason {
        Reason::WithoutMajority(MinorityActivity { nodes, start, .. }) => {
            let text = format!("{} separated from a majority, but acknowledged operations", nodes.join(", "));
            vec![step(*start, text, StoryTarget::Node(nodes[0].clone()))]
        }
        Reason::Fault(fault) | Reason::EarlierFault(fault) => {
            let target =
                fault.effect.node().map_or(StoryTarget::Run, |node| StoryTarget::Node(node.to_owned()));
            let text = fault.effect.beginning();
            fault.windows.iter().map(|(start, _)| step(*start, text.clone(), target.clone())).collect()
        }
        _ => Vec::new(),
    };
    steps.into_iter().filter(|step| step.time <= until).collect()
}
