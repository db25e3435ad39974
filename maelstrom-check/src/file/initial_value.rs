//! Whether a history may be invalid only because its object did not start as null, 0 or empty.

use std::collections::{BTreeMap, BTreeSet};

use super::shape::pair;
use crate::{
    Value,
    checker::{CheckResult, Verdict, format},
    history::{History, Kind, Operation},
};

/// Returns the assumption to state with the result for a history with keys, if another first value might change its verdict.
pub(super) fn assumption(history: &History, result: &CheckResult) -> Option<String> {
    let invalid_keys = result.result().get("failures")?.as_list().filter(|keys| !keys.is_empty())?;
    let (success, value) = seen_at_first(history, &invalid_keys.iter().collect())?;
    let (value, place) = (format::value(value), history.at_place(success));

    Some(format!(
        "a register starts as null, but an operation that began before the first write ended saw {value}{place}; if that is the \
         first value, give it with `--initial-value`"
    ))
}

/// Returns the assumption to state for an invalid set or counter, if a read found something before the first add began.
pub(super) fn of_collection(history: &History, result: &CheckResult) -> Option<String> {
    if result.verdict() != Verdict::Invalid {
        return None;
    }

    let mut early = history.outline().client_operations().take_while(|(_, entry)| entry.f == "read");
    let (position, _) = early.find(|(_, entry)| entry.kind == Kind::Ok)?;
    let seen = &history.entry(position).value;

    let start = match seen {
        Value::Integer(_) if seen.as_i64() != Some(0) => "a counter starts at 0",
        Value::List(elements) if !elements.is_empty() => "a set starts empty",
        _ => return None,
    };
    Some(format!(
        "{start}, but {} was read before anything was added; if that is the first value, begin the history by adding it",
        format::value(seen)
    ))
}

/// Returns an operation that found a value other than null in one of these keys, and that value. It may be the key's first.
fn seen_at_first<'h>(history: &'h History, keys: &BTreeSet<&Value>) -> Option<(&'h Operation, &'h Value)> {
    // For each key, the index from which on it has surely been written.
    let mut written: BTreeMap<&Value, usize> = BTreeMap::new();

    for (invocation, completion) in history.invocations() {
        let Some(success) = completion.filter(|it| it.kind == Kind::Ok) else { continue };
        let Some((key, value)) = pair(&success.value).filter(|(key, _)| keys.contains(key)) else { continue };

        let since = written.entry(key).or_insert(usize::MAX);
        let seen = match success.f.as_str() {
            "read" => Some(value),
            "cas" => pair(value).map(|(from, _)| from),
            _ => None,
        };
        if invocation.index < *since && seen.is_some_and(|seen| !seen.is_null()) {
            return Some(success).zip(seen);
        }

        if success.f != "read" {
            *since = success.index.min(*since);
        }
    }
    None
}
