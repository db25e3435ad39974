//! Detects polls and sends that do not follow the order of the log.

use std::collections::{BTreeMap, HashMap, HashSet};

use super::operations::{Action, MessageId, Operations, Pair};
use crate::history::{Kind, Process};

/// Two messages that a process polled or sent one after the other, but that are not consecutive in the log.
#[derive(Clone, Copy, Debug)]
pub(super) struct Jump {
    /// The type of error.
    pub(super) error: &'static str,
    pub(super) key: usize,
    /// The messages, each with its index in the log.
    pub(super) from: (usize, usize),
    pub(super) to: (usize, usize),
    /// The positions of the operations. Both are the same within one poll.
    pub(super) ops: [usize; 2],
}

impl Jump {
    /// Returns the difference of the indices, which should be 1.
    pub(super) fn delta(&self) -> i64 {
        let signed = |index: usize| i64::try_from(index).unwrap_or(i64::MAX);
        signed(self.to.1) - signed(self.from.1)
    }

    /// Whether both messages are of one poll.
    pub(super) fn is_in_poll(&self) -> bool {
        self.ops[0] == self.ops[1]
    }
}

/// The last operation of a process on each key, with its message; none if a poll returned an empty list.
type Last = HashMap<usize, (usize, Option<usize>)>;

/// Finds all polls that skip messages, and all polls and sends that go back in the log.
pub(super) fn jumps(operations: &Operations<'_>) -> Vec<Jump> {
    let mut jumps = Vec::new();
    let mut lasts: HashMap<Process, (Last, Last)> = HashMap::new();
    for completion in &operations.completions {
        let (position, kind) = (completion.position, completion.kind);
        let (last_polled, sent) = lasts.entry(completion.process).or_default();
        match &completion.action {
            Action::Send { id, .. } if kind != Kind::Fail => {
                let now = (position, Some(id.message));
                if let Some(last) = sent.insert(id.key, now) {
                    // Other processes may send between two sends.
                    jumps.extend(jump(operations, id.key, [last, now], None, "nonmonotonic-send"));
                }
            }
            Action::Poll(polled) => {
                for &(key, ref pairs) in polled {
                    let message = |pair: &Pair| (position, Some(pair.message));
                    for pair in pairs.windows(2) {
                        let ends = [message(&pair[0]), message(&pair[1])];
                        let skip = Some("int-poll-skip");
                        jumps.extend(jump(operations, key, ends, skip, "int-nonmonotonic-poll"));
                    }
                    let nothing = (position, None);
                    if let Some(last) = last_polled.get(&key) {
                        let ends = [*last, pairs.first().map_or(nothing, message)];
                        jumps.extend(jump(operations, key, ends, Some("poll-skip"), "nonmonotonic-poll"));
                    }
                    if kind == Kind::Ok {
                        last_polled.insert(key, pairs.last().map_or(nothing, message));
                    }
                }
            }
            Action::Assign(assigned) if kind != Kind::Fail => {
                let keys: HashSet<usize> = assigned.iter().copied().collect();
                for last in [last_polled, sent] {
                    last.retain(|key, _| keys.contains(key));
                }
            }
            Action::Send { .. } | Action::Assign(_) => {}
        }
    }
    jumps
}

/// Returns the jump between two messages, unless they are consecutive in the log. `skip` and `back` name the errors for a jump
/// forwards and backwards; without `skip`, a jump forwards is allowed. A message without an index can't be compared.
fn jump(
    operations: &Operations<'_>,
    key: usize,
    [(earlier, from), (later, to)]: [(usize, Option<usize>); 2],
    skip: Option<&'static str>,
    back: &'static str,
) -> Option<Jump> {
    let indices = &operations.keys[key].log.indices;
    let [from, to] = [from?, to?];
    let (from, to) = ((from, indices[from]?), (to, indices[to]?));
    let error = match to.1.checked_sub(from.1) {
        Some(1) => return None,
        Some(2..) => skip?,
        _ => back,
    };
    Some(Jump { error, key, from, to, ops: [earlier, later] })
}

/// The last final poll of a process that returned nothing, though the process lacks a message that others have polled.
#[derive(Clone, Copy, Debug)]
pub(super) struct IncompletePoll {
    /// The first message that it lacks.
    pub(super) id: MessageId,
    /// The position of the poll.
    pub(super) poll: usize,
}

/// What a process polled in the final phase, which starts from the beginning of the logs.
#[derive(Default)]
struct Consumer<'a> {
    assigned: &'a [usize],
    /// The last index of each key that it has polled.
    reached: BTreeMap<usize, usize>,
    /// The consumer's last poll, if that returned nothing.
    empty: Option<usize>,
}

/// Returns the incomplete polls, at most one for each process.
pub(super) fn incomplete_polls(operations: &Operations<'_>) -> Vec<IncompletePoll> {
    let history = operations.history.operations();
    let mut consumers: BTreeMap<Process, Consumer<'_>> = BTreeMap::new();
    for completion in operations.completions.iter().filter(|it| history[it.position].is_final) {
        let consumer = consumers.entry(completion.process).or_default();
        match &completion.action {
            Action::Poll(_) if completion.kind != Kind::Ok => consumer.empty = None,
            Action::Assign(keys) => consumer.assigned = keys,
            Action::Poll(polled) => {
                consumer.empty = Some(completion.position);
                for &(key, ref pairs) in polled {
                    let indices = &operations.keys[key].log.indices;
                    for index in pairs.iter().filter_map(|pair| indices[pair.message]) {
                        let reached = consumer.reached.entry(key).or_insert(index);
                        *reached = index.max(*reached);
                        consumer.empty = None;
                    }
                }
            }
            Action::Send { .. } => {}
        }
    }
    let incomplete = consumers.values().filter_map(|consumer| {
        let poll = consumer.empty?;
        let began = operations.history.other_half(poll)?;
        let is_missing = |id: &MessageId| {
            let message = operations.message(*id);
            message.is_acknowledged
                && message.first_poll.is_some()
                && message.writer.is_some_and(|writer| writer < began)
        };
        let not_reached = consumer.assigned.iter().flat_map(|&key| {
            let next = consumer.reached.get(&key).map_or(0, |reached| reached + 1);
            let entries = &operations.keys[key].log.entries;
            let messages = entries.iter().skip(next).flat_map(|entry| &entry.messages);
            messages.map(move |&message| MessageId { key, message })
        });
        Some(IncompletePoll { id: { not_reached }.find(is_missing)?, poll })
    });
    incomplete.collect()
}
