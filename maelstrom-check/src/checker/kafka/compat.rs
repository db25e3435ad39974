//! Reproduces Maelstrom's Kafka checker, including the histories on which it fails and the errors that it
//! misses.

use super::{
    EMPTY_GRAPH,
    errors::{self, Errors},
    judge, logs,
    operations::{Message, MessageId, Operations},
};
use crate::{
    Quirk,
    checker::{CheckError, CheckResult, Divergence, Options, Verdict, format},
    history::History,
};

/// The greatest offset that Maelstrom's checker can hold, since it has an array entry for each.
const MAX_OFFSET: i64 = 100_000_000;

/// The types of errors that Maelstrom's checker does not have.
const OURS: [&str; 3] = ["phantom", "incomplete-poll", "lost-commit"];

/// Judges a history exactly as Maelstrom does.
pub(super) fn check(history: &History, options: &Options) -> Result<CheckResult, CheckError> {
    let operations = Operations::parse(history, true)?;
    if let Some(failure) = failure(&operations) {
        return Err(failure.into());
    }
    let mut errors = errors::find(&operations, seen_last(&operations));
    errors.retain(|it| !OURS.contains(&it.name));
    Ok(judge(&operations, errors, options))
}

/// Returns why Maelstrom's checker fails on a history, if it does (`Quirk::FailingKafkaChecker`).
fn failure(operations: &Operations<'_>) -> Option<String> {
    // Maelstrom's plot of unseen messages needs the polls at the end, if there is anything to draw.
    let last = operations.history.operations().last()?;
    let is_drawn = operations.keys.iter().any(|key| key.has_acknowledged || key.first_poll.is_some());
    if is_drawn && !["poll", "crash", "assign", "debug-topic-partitions"].contains(&last.f.as_str()) {
        return Some(format!("the last entry is a `{}`, and not one of the final polls", last.f));
    }
    // Maelstrom's checker ignores sends without a completion.
    let is_unsent = |message: &Message<'_>| message.first_reader.is_some() && message.writer.is_none();
    if let Some((id, message)) = operations.messages().find(|(_, message)| is_unsent(message)) {
        let (value, key) = (format::value(message.value), &operations.keys[id.key].name);
        return Some(format!("message {value} of key {key:?} was polled, but is in no completed send"));
    }
    for key in &operations.keys {
        if key.first_poll.is_some() && logs::last_polled(key).is_none() {
            return Some(format!("polls of key {:?} returned empty lists, and never a message", key.name));
        }
        if key.log.entries.first().is_some_and(|entry| entry.offset < 0) {
            return Some(format!("an offset of key {:?} is negative", key.name));
        }
        if let Some(entry) = key.log.entries.last().filter(|entry| entry.offset > MAX_OFFSET) {
            return Some(format!("offset {} of key {:?} is too large for its array", entry.offset, key.name));
        }
    }
    None
}

/// Returns the messages that Maelstrom counts as unseen although they were polled. This happens to a key without acknowledged
/// sends that was first polled by the last successful send or poll of the history.
fn seen_last(operations: &Operations<'_>) -> Vec<MessageId> {
    let last = operations.last_success();
    let is_seen_last = |key: usize| {
        let key = &operations.keys[key];
        key.first_poll.is_some() && key.first_poll == last && !key.has_acknowledged
    };
    let messages = operations.messages().filter(|(_, message)| message.first_poll.is_some());
    messages.map(|(id, _)| id).filter(|id| is_seen_last(id.key)).collect()
}

/// Whether Maelstrom's verdict can differ from ours.
pub(super) fn may_diverge(operations: &Operations<'_>, errors: &[Errors]) -> bool {
    operations.has_empty
        || errors.iter().any(|it| OURS.contains(&it.name) || !it.is_witness)
        || failure(operations).is_some()
        || !seen_last(operations).is_empty()
}

/// Returns Maelstrom's verdict, if it differs from ours.
pub(super) fn divergence(history: &History, ours: &CheckResult) -> Option<Divergence> {
    let (verdict, quirk, text) = match check(history, &Options::default().compat(true)) {
        Err(failure) => {
            (Verdict::Unknown, Quirk::FailingKafkaChecker, format!("its checker fails, as {}", failure.text))
        }
        Ok(theirs) => {
            let has = |name| ours.result().contains_key(name);
            let (quirk, text) = if has(EMPTY_GRAPH) {
                (Quirk::EmptyTransactionGraph, "to it an unknown order of operations is an anomaly")
            } else if has("unseen") && ours.verdict() == Verdict::Unknown {
                (
                    Quirk::UnansweredPolls,
                    "it counts a message as lost even if no final poll could have returned it",
                )
            } else if theirs.verdict() == Verdict::Invalid {
                (
                    Quirk::SeenLast,
                    "it counts as unseen what the very last poll shows of a key without acknowledged sends",
                )
            } else if has("lost-commit") {
                (Quirk::UncheckedCommits, "it does not look at committed offsets")
            } else if has("incomplete-poll") {
                (Quirk::OneFinalRead, "to it a message has been seen if any process has polled it")
            } else {
                let text =
                    "after a poll that returns a key with an empty list it forgets the process's position";
                (Quirk::FailingKafkaChecker, text)
            };
            (theirs.verdict(), quirk, text.to_owned())
        }
    };
    (verdict != ours.verdict()).then(|| Divergence::new(quirk, verdict, text))
}
