//! The fields of the result, as Maelstrom has them. Operations are given by their indices.

use std::collections::{BTreeMap, HashSet};

use super::{
    commits::LostCommit,
    errors::{Errors, Report},
    lag,
    logs::{Conflict, Entry, LostWrite},
    operations::{Key, MessageId, Operations},
    order::{IncompletePoll, Jump},
    unexpected::UnexpectedPoll,
};
use crate::{
    Value,
    checker::{compact::CompactSort, format},
    history::{History, Kind},
};

/// The maximum number of cases that the result lists for each type of jump or cycle.
const MAX_JUMPS: usize = 8;
/// The maximum number of cases that the result lists for most types of error.
const MAX_CASES: usize = 32;
/// The maximum number of cases that the result lists for the types of error for which Maelstrom has no limit.
const MAX_LISTED: usize = 1000;
/// The length to which a key is truncated in the result, since each case repeats it.
const MAX_KEY_CHARS: usize = 1000;

/// Returns the fields of a result.
pub(super) fn fields(operations: &Operations<'_>, errors: Vec<Errors>) -> Vec<(&'static str, Value)> {
    let types: Value = errors.iter().map(|errors| errors.name).collect();
    let mut fields = vec![
        ("error-types", types.clone()),
        // Transactions of one operation have none of the types that Maelstrom allows.
        ("bad-error-types", types),
        ("worst-realtime-lag", lag::worst(operations)),
        ("info-txn-causes", causes(operations.history)),
    ];
    fields.extend(errors.into_iter().map(|Errors { name, count, cases, .. }| match name {
        "unseen" => (name, cases),
        _ => (name, Value::object([("count", count.into()), ("errs", cases)])),
    }));
    fields
}

impl Report<'_, '_> {
    fn index(&self, position: usize) -> Value {
        self.operations.history.operations()[position].index.into()
    }

    fn key_field(&self, key: usize) -> (&'static str, Value) {
        ("key", format::truncated(&self.operations.keys[key].name, MAX_KEY_CHARS).into())
    }

    fn message_value(&self, key: usize, message: usize) -> Value {
        self.operations.message(MessageId { key, message }).value.clone()
    }

    pub(super) fn early_polls(&self, polls: &[UnexpectedPoll]) -> Value {
        self.unexpected_polls(&polls[..polls.len().min(MAX_JUMPS)])
    }

    pub(super) fn unexpected_polls(&self, polls: &[UnexpectedPoll]) -> Value {
        let case = |poll: &UnexpectedPoll| {
            let writer: Value = poll.writer.map_or(Value::Null, |writer| self.index(writer));
            Value::object([
                self.key_field(poll.id.key),
                ("value", self.message_value(poll.id.key, poll.id.message)),
                ("writer", writer),
                ("reader", self.index(poll.reader)),
            ])
        };
        polls.iter().take(MAX_LISTED).map(case).collect()
    }

    pub(super) fn duplicates(&self, ids: &[MessageId]) -> Value {
        let mut ids = ids.to_vec();
        ids.compact_sort_by_key(|id| self.operations.message(*id).offsets.len());
        let case = |id: &MessageId| {
            let message = self.operations.message(*id);
            Value::object([
                self.key_field(id.key),
                ("value", message.value.clone()),
                ("count", message.offsets.len().into()),
                ("offsets", message.offsets.iter().copied().collect()),
            ])
        };
        ids.iter().take(MAX_CASES).map(case).collect()
    }

    pub(super) fn conflicts(&self, conflicts: &[Conflict]) -> Value {
        let entry = |conflict: &Conflict| &self.operations.keys[conflict.key].log.entries[conflict.index];
        let mut cases: Vec<_> = conflicts.iter().map(|conflict| (conflict, entry(conflict))).collect();
        cases.compact_sort_by_key(|(_, entry)| entry.messages.len());
        let case = |(conflict, entry): (&Conflict, &Entry)| {
            let key = conflict.key;
            let mut values: Vec<Value> =
                entry.messages.iter().map(|message| self.message_value(key, *message)).collect();
            values.compact_sort();
            Value::object([
                self.key_field(key),
                ("offset", entry.offset.into()),
                ("index", conflict.index.into()),
                ("values", values.into()),
            ])
        };
        cases.into_iter().take(MAX_CASES).map(case).collect()
    }

    pub(super) fn lost_writes(&self, lost: &[LostWrite]) -> Value {
        let case = |lost: &LostWrite| {
            let max_read = lost.later.map_or(Value::Null, |(_, reader)| self.index(reader));
            Value::object([
                self.key_field(lost.id.key),
                ("value", self.message_value(lost.id.key, lost.id.message)),
                ("index", lost.index.into()),
                ("max-read-index", lost.last_polled.into()),
                ("writer", self.index(lost.writer)),
                ("max-read", max_read),
            ])
        };
        lost.iter().take(MAX_LISTED).map(case).collect()
    }

    pub(super) fn incomplete_polls(&self, polls: &[IncompletePoll]) -> Value {
        let case = |IncompletePoll { id, poll }: &IncompletePoll| {
            let value = self.message_value(id.key, id.message);
            Value::object([self.key_field(id.key), ("value", value), ("op", self.index(*poll))])
        };
        polls.iter().take(MAX_CASES).map(case).collect()
    }

    pub(super) fn lost_commits(&self, lost: &[LostCommit]) -> Value {
        let case = |lost: &LostCommit| {
            Value::object([
                self.key_field(lost.key),
                ("offset", lost.offset.into()),
                ("told", lost.now.into()),
                ("ops", vec![self.index(lost.earlier), self.index(lost.later)].into()),
            ])
        };
        lost.iter().take(MAX_CASES).map(case).collect()
    }

    /// Returns the widest jumps as cases of the result. Either all of the `jumps` go back, or all skip messages.
    pub(super) fn jumps(&self, jumps: &[Jump]) -> Value {
        let mut jumps = jumps.to_vec();
        jumps.compact_sort_by_key(Jump::delta);
        let is_back = |jump: &Jump| jump.delta() < 1;
        let case = |jump: &Jump| {
            let mut fields = vec![self.key_field(jump.key), ("delta", jump.delta().into()), self.ops(jump)];
            if !is_back(jump) {
                let entries = &self.operations.keys[jump.key].log.entries;
                let between = &entries[jump.from.1 + 1..jump.to.1];
                let skipped = between.iter().map(|entry| self.message_value(jump.key, entry.messages[0]));
                fields.push(("skipped", skipped.collect()));
            }
            if is_back(jump) || jump.is_in_poll() {
                let values = [jump.from, jump.to].map(|(message, _)| self.message_value(jump.key, message));
                fields.push(("values", Vec::from(values).into()));
            }
            Value::object(fields)
        };
        let first =
            if jumps.first().is_some_and(is_back) { 0 } else { jumps.len().saturating_sub(MAX_JUMPS) };
        jumps.iter().skip(first).take(MAX_JUMPS).map(case).collect()
    }

    fn ops(&self, jump: &Jump) -> (&'static str, Value) {
        match jump.ops {
            [op, _] if jump.is_in_poll() => ("op", self.index(op)),
            ops => ("ops", Vec::from(ops.map(|op| self.index(op))).into()),
        }
    }

    pub(super) fn unseen_messages(&self, ids: &[MessageId]) -> Value {
        let mut by_key: BTreeMap<&str, Vec<&Value>> = BTreeMap::new();
        for id in ids {
            let Key { name, messages, .. } = &self.operations.keys[id.key];
            by_key.entry(name).or_default().push(messages[id.message].value);
        }
        for values in by_key.values_mut() {
            values.compact_sort();
        }
        let counts = by_key.iter().map(|(key, values)| (*key, values.len().into()));
        let listed =
            |values: &Vec<&Value>| values.iter().take(MAX_CASES).map(|value| (*value).clone()).collect();
        let messages = by_key.iter().map(|(key, values)| (*key, listed(values)));
        let last = self.operations.last_success();
        let time = last.map(|position| self.operations.history.operations()[position].time);
        Value::object([
            ("time", time.into()),
            ("unseen", Value::object(counts)),
            ("messages", Value::object(messages)),
        ])
    }
}

/// Returns the errors of sends and polls of unknown outcome, each once.
fn causes(history: &History) -> Value {
    let mut causes: Vec<Value> = Vec::new();
    let mut known = HashSet::new();
    for (_, operation) in history.client_operations() {
        if operation.kind == Kind::Info && ["send", "poll"].contains(&operation.f.as_str()) {
            let cause = operation.error.as_ref().unwrap_or(&Value::Null);
            if known.insert(cause) {
                causes.push(cause.clone());
            }
        }
    }
    causes.into()
}
