//! Assertions on some fields of a JSON object.

use serde_json::Value;

#[track_caller]
pub(crate) fn assert_has(actual: &Value, fields: Value) {
    for (name, value) in fields.as_object().unwrap() {
        assert_eq!(actual.get(name), Some(value), "`{name}` of {actual}");
    }
}

#[track_caller]
pub(crate) fn assert_types(actual: &Value, names: &[&str], has_type: fn(&Value) -> bool) {
    for name in names {
        assert!(actual.get(name).is_some_and(has_type), "`{name}` of {actual}");
    }
}
