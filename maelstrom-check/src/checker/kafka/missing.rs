//! Finds the polls that prove that a message is missing. Without such a poll, it may be that nobody had a
//! chance to read the message.

use std::collections::HashMap;

use super::operations::{Action, Completion, MessageId, Operations, Pair};
use crate::history::{History, Kind, Operation, Process};

/// What the successful polls at the end of a history show.
#[derive(Debug, Default)]
pub(super) struct LastPolls {
    /// For each key, the greatest offset that the final polls returned, and when the last poll that returned nothing for it began.
    by_key: HashMap<usize, Reach>,
    /// The position at which the last successful poll began, in a history without a final phase.
    unmarked: Option<usize>,
}

#[derive(Debug, Default)]
struct Reach {
    /// The greatest offset that a poll returned.
    offset: Option<i64>,
    /// The position at which the last poll began that returned nothing of the key.
    end: Option<usize>,
}

impl LastPolls {
    pub(super) fn new(operations: &Operations<'_>) -> Self {
        let history = operations.history;
        let began = |completion: &Completion| history.other_half(completion.position);

        // Any of these may have returned what no other poll has.
        if has_unrecorded_polls(history) {
            return Self::default();
        }

        let Some(start) = history.operations().iter().position(is_of_final_phase) else {
            let is_poll = |it: &&Completion| it.kind == Kind::Ok && matches!(it.action, Action::Poll(_));
            let unmarked = operations.completions.iter().filter(is_poll).filter_map(began).max();
            return Self { unmarked, ..Self::default() };
        };

        // Earlier polls may be stale, and begin at committed offsets.
        let mut polls = Self::default();
        let mut assigned: HashMap<Process, &[usize]> = HashMap::new();
        for completion in operations.completions.iter().filter(|it| it.position >= start) {
            match (&completion.action, completion.kind) {
                (Action::Assign(keys), Kind::Ok) => {
                    assigned.insert(completion.process, keys);
                }
                // A client that replaces one after a time-out has no keys, and its polls ask for nothing.
                (Action::Poll(polled), Kind::Ok) => {
                    let polled: HashMap<usize, &[Pair]> =
                        polled.iter().map(|(key, pairs)| (*key, &pairs[..])).collect();
                    for key in assigned.get(&completion.process).copied().unwrap_or_default() {
                        let pairs = polled.get(key).copied();
                        polls.add(*key, pairs.unwrap_or_default(), began(completion));
                    }
                }
                // If only its commit failed, the client goes on after messages that the history does not have.
                (Action::Poll(_), _) => {
                    assigned.remove(&completion.process);
                }
                _ => {}
            }
        }
        polls
    }

    /// Whether a poll should have returned this message, which none did.
    pub(super) fn have_missed(&self, operations: &Operations<'_>, id: MessageId) -> bool {
        let message = operations.message(id);
        let Some(reach) = self.by_key.get(&id.key) else { return self.unmarked > message.writer };

        let is_passed = message.offsets.first().is_some_and(|offset| reach.offset >= Some(*offset));
        is_passed || reach.end > message.writer
    }

    fn add(&mut self, key: usize, pairs: &[Pair], began: Option<usize>) {
        let reach = self.by_key.entry(key).or_default();
        if pairs.is_empty() {
            reach.end = reach.end.max(began);
        }

        let offset = pairs.iter().filter_map(|pair| pair.offset).max();
        reach.offset = reach.offset.max(offset);
    }
}

/// Whether a final poll succeeded, but has the value of its invocation instead of a result. One that returned nothing has an
/// empty map.
///
/// Maelstrom 0.2.3 writes all final polls so to `history.edn`. Its Jepsen, 0.3.1, keeps the first `:value` of an operation with
/// further fields among those, and prints it instead of the last one. Its checker and its `history.txt` get the right one.
pub(crate) fn has_unrecorded_polls(history: &History) -> bool {
    let has_no_result = |poll: &Operation| match poll.value.as_list() {
        Some([step]) => step.as_list().is_some_and(|step| step.len() == 1),
        _ => false,
    };

    let mut finals = history.outline().operations().iter().skip_while(|entry| !is_of_final_phase(entry));
    finals.any(|entry| entry.kind == Kind::Ok && entry.f == "poll" && has_no_result(entry))
}

/// Whether an operation belongs to the final phase. Maelstrom does not mark final operations, but its clients seek to the
/// beginning of the logs only in that phase.
fn is_of_final_phase(operation: &Operation) -> bool {
    operation.is_final || operation.further.get("seek-to-beginning?") == Some(&true.into())
}
