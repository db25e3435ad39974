//! Offsets by key, and the greatest ones in an operation's value.

use std::collections::BTreeMap;

use crate::{Value, base::history::Operation};

/// An offset for each key.
pub(super) type Offsets = BTreeMap<String, i64>;

/// Returns the greatest offset of each key in the value of a successful send or poll.
pub(super) fn of_operation(operation: &Operation) -> Offsets {
    let micro_op = operation.value.as_list().and_then(|ops| ops.first()?.as_list());
    match (operation.f.as_str(), micro_op) {
        ("send", Some([_, key, pair])) => {
            let key = key.as_str().map(str::to_owned);
            key.zip(offset(pair)).into_iter().collect()
        }
        ("poll", Some([_, messages])) => greatest(messages),
        _ => Offsets::new(),
    }
}

/// Returns the greatest offset of each key in the messages of a poll. Keys without messages are left out.
pub(super) fn greatest(messages: &Value) -> Offsets {
    let Value::Object(messages) = messages else { return Offsets::new() };
    let of_key = |(key, pairs): (&String, &Value)| {
        let greatest = pairs.as_list()?.iter().filter_map(offset).max()?;
        Some((key.clone(), greatest))
    };
    messages.iter().filter_map(of_key).collect()
}

/// Adds new keys, and replaces offsets by greater ones.
pub(super) fn merge(offsets: &mut Offsets, others: Offsets) {
    for (key, other) in others {
        let offset = offsets.entry(key).or_insert(other);
        *offset = other.max(*offset);
    }
}

/// Returns the offset of `[offset, message]`.
fn offset(pair: &Value) -> Option<i64> {
    pair.as_list()?.first()?.as_i64()
}
