//! Checking a recorded history by the name of its workload.

use crate::{
    UnknownName,
    checker::{
        CheckResult, Checker, Options, check_availability, check_counter, check_echo, check_exceptions,
        check_kafka, check_lin_kv, check_set_full, check_stats, check_txn_list_append, check_txn_rw_register,
        check_unique_ids,
    },
    history::History,
};

/// The checkers of Maelstrom's workloads, by the names of the workloads.
pub const WORKLOAD_CHECKERS: &[(&str, Checker)] = &[
    ("broadcast", |history, options| check_set_full("broadcast", history, options)),
    ("echo", check_echo),
    ("g-counter", check_counter),
    ("g-set", |history, options| check_set_full("add", history, options)),
    ("kafka", check_kafka),
    ("lin-kv", check_lin_kv),
    ("pn-counter", check_counter),
    ("txn-list-append", check_txn_list_append),
    ("txn-rw-register", check_txn_rw_register),
    ("unique-ids", check_unique_ids),
];

/// The checkers that every run is checked with besides its workload's own, by their names in Maelstrom's results.
pub const COMMON_CHECKERS: [(&str, Checker); 3] =
    [("stats", check_stats), ("availability", check_availability), ("exceptions", check_exceptions)];

/// Checks a history with the checker of the workload of this name, or with one of the [`COMMON_CHECKERS`].
///
/// # Errors
/// If neither a workload nor a common checker has this name.
pub fn check(name: &str, history: &History, options: &Options) -> Result<CheckResult, UnknownName> {
    Ok(checker_of(name)?(history, options))
}

/// A function that judges a history.
pub type CheckFn = Box<dyn Fn(&History, &Options) -> CheckResult>;

/// Returns the function that [`check`] calls.
///
/// # Errors
/// See [`check`].
pub fn checker_of(name: &str) -> Result<CheckFn, UnknownName> {
    let all = || WORKLOAD_CHECKERS.iter().copied().chain(COMMON_CHECKERS);

    match all().find(|(known, _)| *known == name) {
        Some((_, checker)) => Ok(Box::new(checker)),
        None => Err(UnknownName::new("workload", name, all().map(|(known, _)| known))),
    }
}
