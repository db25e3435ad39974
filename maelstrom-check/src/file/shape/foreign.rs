//! Tests of Jepsen's library and public suites that have no checker here, so that an error can name them.

use super::{
    form::{is_transaction, pair, steps},
    mismatch::invocations,
};
use crate::{
    Value,
    history::{History, Kind},
};

/// The parts of an operation by which the test that produced it is recognised.
struct Call<'h> {
    f: &'h str,
    arguments: &'h Value,
    /// The value of the completion, if the operation succeeded.
    result: Option<&'h Value>,
}

/// Whether an operation is typical of a test.
type Sign = fn(&Call<'_>) -> bool;

/// The unsupported tests, each with its name in error messages and a predicate that recognises its operations.
const TESTS: &[(&str, Sign)] = &[
    ("Jepsen's causal test", |call| call.f == "read-init"),
    ("Jepsen's adya test for G2", |call| {
        call.f == "insert" && keyed(call.arguments).and_then(pair).is_some()
    }),
    ("a dirty-read test", |call| matches!(call.f, "strong-read" | "refresh")),
    ("a watch test", |call| matches!(call.f, "watch" | "final-watch")),
    ("an upsert or delete test", |call| call.f == "upsert"),
    ("a test of schema changes", |call| matches!(call.f, "create-table" | "drop-table" | "add-column")),
    ("a test of scheduled jobs", |call| call.f == "add-job"),
    ("a bank test with partial reads", |call| call.f == "partial-read"),
    ("a ledger test", |call| call.f == "transfer" && keyed(call.arguments).and_then(Value::as_i64).is_some()),
    ("Jepsen's kafka test with subscriptions", |call| call.f == "subscribe"),
    ("Jepsen's kafka test with transactions", is_transaction_on_logs),
    ("a multi-register test", is_of_multi_register),
    ("a test of transactions with predicates", |call| {
        has_step(call, &["rp", "insert", "overwrite", "delete"])
    }),
    ("a test of registers with versions", has_version),
    ("a monotonic test", is_monotonic),
    ("a sequential test", is_sequential),
    ("a test of semaphores, or of locks with owners or fencing tokens", is_of_other_lock),
];

/// Returns the name of an unsupported test of which some operation in this history is typical.
pub(super) fn test_of(history: &History) -> Option<&'static str> {
    let entries = history.outline().operations();
    let calls = || {
        invocations(history).map(|(position, invocation)| {
            let success =
                history.other_half(position).map(|it| &entries[it]).filter(|it| it.kind == Kind::Ok);
            Call { f: &invocation.f, arguments: &invocation.value, result: success.map(|it| &it.value) }
        })
    };

    TESTS.iter().find(|(_, is_typical)| calls().any(|call| is_typical(&call))).map(|(name, _)| *name)
}

/// Returns the value of `[key value]`.
fn keyed(value: &Value) -> Option<&Value> {
    pair(value).map(|(_, value)| value)
}

/// Whether a condition holds for the arguments and the result of a call, with or without a key.
fn holds(call: &Call<'_>, holds: fn(&Value, &Value) -> bool) -> bool {
    let Some(result) = call.result else { return false };
    let without_key = keyed(call.arguments).zip(keyed(result));

    holds(call.arguments, result) || without_key.is_some_and(|(arguments, result)| holds(arguments, result))
}

fn has_step(call: &Call<'_>, names: &[&str]) -> bool {
    let name = |step| Value::as_list(step)?.first()?.as_str();
    call.arguments.as_list().into_iter().flatten().filter_map(name).any(|name| names.contains(&name))
}

fn is_transaction_on_logs(call: &Call<'_>) -> bool {
    let has_several = call.arguments.as_list().is_some_and(|steps| steps.len() > 1);
    (call.f == "txn" || has_several) && has_step(call, &["send", "poll"])
}

/// Whether a call is a transaction on several registers: `[[:read :x nil] [:write :y 1]]` as in Knossos, or `[key [[:r 0 nil]]]`.
fn is_of_multi_register(call: &Call<'_>) -> bool {
    steps(call.arguments).any(|(name, ..)| matches!(name, "read" | "write"))
        || keyed(call.arguments).is_some_and(is_transaction)
}

/// Whether a call is on a register with versions: it is invoked with `[nil value]`, and completes with `[version value]`.
fn has_version(call: &Call<'_>) -> bool {
    let gets_version = |arguments: &Value, result: &Value| {
        matches!((pair(arguments), pair(result)), (Some((Value::Null, _)), Some((Value::Integer(_), _))))
    };
    matches!(call.f, "read" | "write" | "cas") && holds(call, gets_version)
}

/// Whether a call is from a monotonic test, in which the system chooses the next value and returns it.
fn is_monotonic(call: &Call<'_>) -> bool {
    match call.f {
        "add" => holds(call, |arguments, result| arguments.is_null() && !result.is_null()),
        "inc" => call.result.is_some_and(|result| !result.is_null() && result != call.arguments),
        f => f == "read-at",
    }
}

/// Whether a call is from a sequential test, in which a read of `key` returns `[key [subkey …]]`.
fn is_sequential(call: &Call<'_>) -> bool {
    let read = call.result.and_then(pair).filter(|_| call.f == "read" && !call.arguments.is_null());
    read.is_some_and(|(key, subkeys)| key == call.arguments && subkeys.as_list().is_some())
}

fn is_of_other_lock(call: &Call<'_>) -> bool {
    let has_owner = !keyed(call.arguments).unwrap_or(call.arguments).is_null();
    let has_token = holds(call, |_, result| matches!(result, Value::Integer(_) | Value::Object(_)));

    call.f == "acquire" && (has_owner || has_token)
}
