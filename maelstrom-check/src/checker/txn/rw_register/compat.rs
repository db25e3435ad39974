//! The behaviour on read-write register histories that is specific to Elle.

use crate::{Value, checker::txn::Transactions};

/// Returns Elle's error if not all keys are of one Java class.
pub(super) fn error(transactions: &Transactions<'_>) -> Option<String> {
    let class = |key: &Value| match key {
        Value::Integer(integer) if integer.as_i64().is_none() => "a big integer",
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Integer(_) => "an integer",
        Value::Float(_) => "a float",
        Value::String(_) => "a string",
        Value::List(_) => "a list",
        Value::Object(_) => "an object",
    };
    let [first, rest @ ..] = transactions.keys.as_slice() else { return None };
    let other = rest.iter().find(|key| class(key) != class(first))?;
    Some(format!("one key is {}, and another {}", class(first), class(other)))
}
