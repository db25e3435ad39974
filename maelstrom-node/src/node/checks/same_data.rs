//! A lenient comparison of two JSON values. Their Rust types are not known, so in doubt they count as equal.
//!
//! The order of a list does not count, since it may be a `HashSet`. Nor does an entry that has only zeros and empty collections, since
//! `entry(key).or_default()` is a common way to read one.

use serde_json::Value;

use crate::{base::limits::shortened, storage::Json};

/// Returns whether two stored values hold the same data, ignoring default values and the order of lists. `None` stands for a
/// value that does not exist.
pub fn is_same_data(one: Option<&Json>, other: Option<&Json>) -> bool {
    let content = |record: Option<&Json>| match record?.to_value().ok()? {
        // A map to `()` is a set, whose entries have nothing else to show.
        Value::Null => Some(Value::Null),
        value => without_defaults(value),
    };

    one == other || content(one) == content(other)
}

/// Returns a record for the text of a failure.
pub fn shown(record: Option<&Json>) -> String {
    record.map_or_else(|| "no entry".to_owned(), |value| shortened(value.as_str()))
}

/// Removes the default values (zeros, `false` and empty collections) from a value, and sorts its lists.
/// Returns `None` if nothing is left.
pub(super) fn without_defaults(value: Value) -> Option<Value> {
    match value {
        Value::Null | Value::Bool(false) => None,
        Value::Number(number) if number.as_f64() == Some(0.0) => None,
        Value::String(text) if text.is_empty() => None,
        Value::Array(items) => {
            let mut items: Vec<Value> = items.into_iter().filter_map(without_defaults).collect();

            items.sort_by_cached_key(Value::to_string);
            (!items.is_empty()).then(|| items.into())
        }
        Value::Object(fields) => {
            let mut fields: Vec<_> = fields
                .into_iter()
                .filter_map(|(name, value)| Some((name, without_defaults(value)?)))
                .collect();

            // Another crate may have turned on serde_json's `preserve_order`.
            fields.sort_by(|(one, _), (other, _)| one.cmp(other));
            (!fields.is_empty()).then(|| fields.into_iter().collect())
        }
        value => Some(value),
    }
}
