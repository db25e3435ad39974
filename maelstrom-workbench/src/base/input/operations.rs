//! Validates operations against those that Maelstrom's workloads define. A checker would report any other
//! operation as an error of the node.

use std::collections::BTreeSet;

use super::{excerpt, listed};
use crate::Value;

/// A function of a workload.
struct Function {
    f: &'static str,
    /// Describes its argument.
    expected: &'static str,
    fits: fn(&Value) -> bool,
}

/// The values that transactions and sends have written so far, with their keys.
#[derive(Default)]
pub(crate) struct Writes(BTreeSet<(Value, Value)>);

/// Checks that an operation is one of the workload. Nothing is known about a user's own workload.
pub(crate) fn check_operation(workload: &str, f: &str, value: &Value) -> Result<(), String> {
    let Some(functions) = functions(workload) else { return Ok(()) };

    let Some(Function { expected, fits, .. }) = functions.iter().find(|function| function.f == f) else {
        let names: Vec<&str> = functions.iter().map(|function| function.f).collect();
        return Err(format!(
            "the {workload} workload has no operation `{}`; it has {}",
            excerpt(f),
            listed(&names)
        ));
    };

    if fits(value) {
        return Ok(());
    }
    Err(format!("`{f}` of the {workload} workload takes {expected}, not {}", excerpt(&value.to_string())))
}

impl Writes {
    /// Adds the writes of an operation. The checkers of these workloads distinguish writes by their values.
    pub(crate) fn add(&mut self, workload: &str, value: &Value) -> Result<(), String> {
        if !matches!(workload, "kafka" | "txn-list-append" | "txn-rw-register") {
            return Ok(());
        }

        for micro_op in value.as_list().unwrap_or_default() {
            if let Some([f, key, value]) = micro_op.as_list()
                && f.as_str() != Some("r")
                && !self.0.insert((key.clone(), value.clone()))
            {
                let write = excerpt(&micro_op.to_string());
                return Err(format!(
                    "{write} is repeated; in the {workload} workload each write to a key needs a new value"
                ));
            }
        }
        Ok(())
    }
}

fn functions(workload: &str) -> Option<Vec<Function>> {
    let function = |f, expected, fits: fn(&Value) -> bool| Function { f, expected, fits };
    let without_value = |f| function(f, "no value", Value::is_null);
    let with_value = |f| function(f, "a value", |value| !value.is_null());

    Some(match workload {
        "broadcast" => vec![with_value("broadcast"), without_value("read")],
        "echo" => vec![function("echo", "a value", |_| true)],
        "g-set" => vec![with_value("add"), without_value("read")],
        "g-counter" => vec![function("add", "an integer from 0", is_natural), without_value("read")],
        "pn-counter" => {
            vec![function("add", "an integer", |value| value.as_integer().is_some()), without_value("read")]
        }
        "unique-ids" => vec![without_value("generate")],
        "lin-kv" => vec![
            function("read", "[KEY, null]", |value| matches!(value.as_list(), Some([_, Value::Null]))),
            function("write", "[KEY, VALUE]", is_pair),
            function(
                "cas",
                "[KEY, [FROM, TO]]",
                |value| matches!(value.as_list(), Some([_, pair]) if is_pair(pair)),
            ),
        ],
        "kafka" => vec![
            function(
                "send",
                r#"[["send", "KEY", MESSAGE]]"#,
                |value| matches!(sole_micro_op(value), Some([f, Value::String(_), _]) if f.as_str() == Some("send")),
            ),
            function(
                "poll",
                r#"[["poll"]]"#,
                |value| matches!(sole_micro_op(value), Some([f]) if f.as_str() == Some("poll")),
            ),
            function("assign", r#"["KEY", …]"#, |value| is_list_of(value, |key| key.as_str().is_some())),
            without_value("crash"),
        ],
        "txn-list-append" => {
            vec![function("txn", r#"a list of ["r", KEY, null] and ["append", KEY, VALUE]"#, |value| {
                is_transaction(value, "append")
            })]
        }
        "txn-rw-register" => {
            vec![function("txn", r#"a list of ["r", KEY, null] and ["w", KEY, VALUE]"#, |value| {
                is_transaction(value, "w")
            })]
        }
        _ => return None,
    })
}

fn is_natural(value: &Value) -> bool {
    value.as_integer().is_some() && *value >= Value::from(0)
}

fn is_pair(value: &Value) -> bool {
    matches!(value.as_list(), Some([_, _]))
}

fn is_list_of(value: &Value, fits: impl Fn(&Value) -> bool) -> bool {
    value.as_list().is_some_and(|list| list.iter().all(fits))
}

fn is_transaction(value: &Value, write: &str) -> bool {
    is_list_of(value, |micro_op| match micro_op.as_list() {
        Some([f, _, Value::Null]) => f.as_str() == Some("r"),
        Some([f, _, _]) => f.as_str() == Some(write),
        _ => false,
    })
}

fn sole_micro_op(value: &Value) -> Option<&[Value]> {
    match value.as_list()? {
        [micro_op] => micro_op.as_list(),
        _ => None,
    }
}
