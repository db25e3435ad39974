//! Compares values by their JSON. A `HashSet` has another order each time that it is decoded, so the order of a list proves nothing.

use serde::Serialize;
use serde_json::Value;

/// Returns a text that does not depend on the order of keys or elements.
pub(crate) fn unordered_text(value: &impl Serialize) -> String {
    let mut json = serde_json::to_value(value).unwrap_or_default();
    json.sort_all_objects();
    sort_lists(&mut json);
    json.to_string()
}

/// Whether `copy` contains all data of `original`. The copy may have additional fields, or its array elements in another order.
pub(crate) fn is_preserved(original: &Value, copy: &Value) -> bool {
    match (original, copy) {
        (Value::Object(original), Value::Object(copy)) => {
            original.iter().all(|(key, value)| copy.get(key).is_some_and(|copy| is_preserved(value, copy)))
        }
        (Value::Array(original), Value::Array(copy)) if original.len() == copy.len() => {
            let is_in_order = original.iter().zip(copy).all(|(original, copy)| is_preserved(original, copy));
            is_in_order || unordered_text(original) == unordered_text(copy)
        }
        _ => original == copy,
    }
}

fn sort_lists(json: &mut Value) {
    match json {
        Value::Object(fields) => fields.values_mut().for_each(sort_lists),
        Value::Array(elements) => {
            elements.iter_mut().for_each(sort_lists);
            elements.sort_by_cached_key(Value::to_string);
        }
        _ => {}
    }
}
