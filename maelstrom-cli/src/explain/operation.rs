//! Explains one operation: its outcome, the faults during it, and the messages that it caused.

use std::{collections::BTreeMap, time::Duration};

use maelstrom_check::__private::abridged;
use maelstrom_workbench::{
    __private::{
        html::{Delivery, MessageRow, Messages},
        shortened_with_size,
    },
    Value,
    history::{Kind, Operation, Process},
    journal::Cause,
    run_report::ReportData,
};

use super::{
    super::{stored::Stored, summary::Lines},
    Target, ms, ms_of_us, propagation,
};

const MAX_LISTED_MESSAGES: usize = 60;
/// The number of concurrent operations that are listed.
const MAX_LISTED_OPERATIONS: usize = 8;
/// The length of a value, in characters.
const MAX_VALUE: usize = 200;
/// The length of an error, in characters. Whoever asks for one operation wants to read why it failed.
const MAX_ERROR: usize = 2_000;

pub(super) fn describe(stored: &Stored, target: Target) -> Result<String, String> {
    let position = find(stored, target)?;
    let (history, schedule) = (&stored.run.history, &stored.run.schedule);
    let invocation = &history.outline().operations()[position];
    let completion = history.other_half(position).map(|other| history.entry(other));
    let completion = completion.as_deref();
    let mut lines = Lines::default();
    let Operation { index, process, .. } = invocation;
    let Process::Client(client) = *process else {
        lines.row("operation", &format!("{index} of {process}"));
        lines.row("done", &entry(invocation));
        lines.row("faults", &faults(stored, invocation.time, invocation.time));
        return Ok(lines.0);
    };
    let worker = schedule.worker_of(client).map_or_else(|| "?".to_owned(), |worker| worker.to_string());
    let node = schedule.node_name_of(client).unwrap_or("?");
    lines.row("operation", &format!("{index} of {process}, worker {worker}, at {node}"));
    lines.row("invoked", &entry(invocation));
    let outcome = completion.map(|completion| {
        let took = ms(completion.time.saturating_sub(invocation.time));
        format!("{}, after {took}", entry(completion))
    });
    lines.row("completed", &outcome.unwrap_or_else(|| "never: its outcome is unknown".to_owned()));
    let last = history.last().map_or(invocation.time, |operation| operation.time);
    let end = completion.map_or(last, |completion| completion.time);
    lines.row("faults", &faults(stored, invocation.time, end));
    lines.row("concurrent", &concurrent(stored, position, end));
    if let Some(data) = stored.report_data(Some(*index))? {
        lines.row("messages", &caused(&data, *index));
        lines.row("sent by timers", &by_timers(&data.messages, *index, end));
        lines.row("its value", &propagation::describe(&data));
    }
    Ok(lines.0)
}

fn find(stored: &Stored, target: Target) -> Result<usize, String> {
    let history = &stored.run.history;
    match target {
        Target::Index(index) => {
            let position = history.position(index);
            let position = position.ok_or_else(|| format!("the history has no operation {index}"))?;
            // An invocation comes before its completion.
            Ok(history.other_half(position).map_or(position, |other| position.min(other)))
        }
        Target::Time(time) => {
            let mut clients = history.outline().client_operations();
            let last =
                clients.rfind(|(_, operation)| operation.kind == Kind::Invoke && operation.time <= time);
            last.map(|(position, _)| position)
                .ok_or_else(|| format!("no operation had begun by {}", ms(time)))
        }
    }
}

fn faults(stored: &Stored, from: u64, to: u64) -> String {
    let faults = stored.run.fault_windows();
    let mut faults: Vec<_> =
        faults.iter().filter_map(|fault| fault.during(&(from..=to))).map(|fault| fault.to_string()).collect();

    // A change of a node has no end, so the earlier ones still apply.
    faults.extend(stored.run.faults.summary_of_changes(to));
    faults.extend(stored.run.faults.summary_of_messages(to));
    if faults.is_empty() { "none".to_owned() } else { faults.join("\n") }
}

/// Lists the operations of other clients at the same time.
fn concurrent(stored: &Stored, position: usize, end: u64) -> String {
    let history = &stored.run.history;
    let invocation = &history.outline().operations()[position];
    let overlaps = |operation: &Operation, completion: Option<&Operation>| {
        operation.index != invocation.index
            && operation.time <= end
            && completion.is_none_or(|completion| completion.time >= invocation.time)
    };
    let others: Vec<String> = history
        .outline()
        .invocations()
        .filter(|(operation, completion)| overlaps(operation, *completion))
        .map(|(operation, _)| format!("{} ({} of {})", operation.index, operation.f, operation.process))
        .collect();
    list_of_operations(&others)
}

/// Joins the first few, and counts the rest.
pub(super) fn list_of_operations(others: &[String]) -> String {
    let listed = others.iter().take(MAX_LISTED_OPERATIONS).cloned().collect::<Vec<_>>().join(", ");
    let more = others.len().saturating_sub(MAX_LISTED_OPERATIONS);
    if more > 0 { format!("{listed} and {more} more") } else { listed }
}

fn caused(data: &ReportData, index: usize) -> String {
    let messages = &data.messages;
    let has_cause_in_node =
        |message: MessageRow<'_>| matches!(message.cause(), Some(Cause::Message(_) | Cause::Timer));

    let mut text = list(messages.rows().filter(|message| message.operation() == Some(index)));
    if text.is_empty() {
        "none".clone_into(&mut text);
    } else if !messages.rows().any(has_cause_in_node) {
        text += "\nwhat else it caused is unknown: these programs do not tell why they send a message";
    }
    if data.is_journal_cut_off {
        text += "\nthe last line of the journal was cut off, and is ignored";
    }
    text
}

/// Lists what timers sent during an operation, at nodes that had received one of its messages. It may have to do with the
/// operation, but was not caused by it.
fn by_timers(messages: &Messages, index: usize, end: u64) -> String {
    let end = i64::try_from(end / 1_000).unwrap_or(i64::MAX);

    let mut reached: BTreeMap<&str, i64> = BTreeMap::new();
    for message in messages.rows().filter(|message| message.operation() == Some(index)) {
        if message.delivery() == Delivery::Received
            && let Some(time) = message.ended()
        {
            let first = reached.entry(message.dest()).or_insert(time);
            *first = time.min(*first);
        }
    }

    list(messages.rows().filter(|message| {
        message.cause() == Some(Cause::Timer)
            && message.operation() != Some(index)
            && reached.get(message.src()).is_some_and(|since| (*since..=end).contains(&message.sent()))
    }))
}

/// Writes a line for each message.
fn list<'m>(messages: impl Iterator<Item = MessageRow<'m>>) -> String {
    let mut lines: Vec<String> = messages.map(line).collect();
    let more = lines.len().saturating_sub(MAX_LISTED_MESSAGES);
    lines.truncate(MAX_LISTED_MESSAGES);
    lines.extend((more > 0).then(|| format!("… and {more} more, in journal.jsonl")));
    lines.join("\n")
}

/// Formats a message as `201.0 ms  n0 -> n1  gossip message: 7  received at 202.0 ms`.
fn line(message: MessageRow<'_>) -> String {
    let sent = ms_of_us(message.sent());
    let body = match message.text() {
        "" => message.kind().to_owned(),
        fields => format!("{} {fields}", message.kind()),
    };

    let mut outcomes = vec![outcome(message.delivery(), message.ended())];
    outcomes.extend(message.duplicates().map(|(delivery, time)| outcome(delivery, Some(time))));

    format!("{sent:>10}  {} -> {}  {body}  {}", message.src(), message.dest(), outcomes.join(", "))
}

fn outcome(delivery: Delivery, time_us: Option<i64>) -> String {
    let time = time_us.map_or_default(ms_of_us);
    match delivery {
        Delivery::Received => format!("received at {time}"),
        Delivery::Lost => "lost".to_owned(),
        Delivery::Partitioned => format!("stopped by a partition at {time}"),
        Delivery::ReceiverDown => format!("its receiver was down at {time}"),
        Delivery::InFlight => "in flight".to_owned(),
    }
}

/// Formats a history entry as `read null at 1.5000 s, in the final phase`.
fn entry(operation: &Operation) -> String {
    let time = Duration::from_nanos(operation.time).as_secs_f64();
    entry_at(operation, &format!("{time:.4} s"))
}

/// Like [`entry`], with any words for its time or place.
pub(super) fn entry_at(operation: &Operation, moment: &str) -> String {
    let error = match &operation.error {
        Some(error) => format!(" ({})", abridged(&error.to_string(), MAX_ERROR)),
        None => String::new(),
    };
    let last = if operation.is_final { ", in the final phase" } else { "" };
    format!("{} {} {}{error} at {moment}{last}", operation.kind, operation.f, short(&operation.value))
}

/// Returns a value as JSON, cut if it is long.
fn short(value: &Value) -> String {
    shortened_with_size(&value.to_string(), MAX_VALUE).into_owned()
}
