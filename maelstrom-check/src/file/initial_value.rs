//! Infers the initial value of an object, which a history file does not record.
//!
//! It is taken to be null, 0 or empty. If the history is invalid then, but its first reads suggest another start, it is checked
//! again from there. Only what is wrong from that start too makes it invalid.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use super::shape::pair;
use crate::{
    Value,
    checker::{CheckResult, Evidence, Options, Verdict, check_counter_from, format},
    history::{History, Kind, Operation},
};

/// The maximum number of initial values that are tried. Each takes a search.
const MAX_TRIALS: usize = 3;

/// Checks registers with keys, and tries other initial values if the history is invalid with null. `check` gets the initial
/// values of some keys, and the initial value of all other keys.
pub(super) fn check_registers(
    history: &History,
    check: impl Fn(&BTreeMap<&Value, &Value>, &Value) -> CheckResult,
) -> CheckResult {
    let mut best = check(&BTreeMap::new(), &Value::Null);
    if best.verdict() != Verdict::Invalid {
        return best;
    }

    let mut observations = early_observations(history);
    if observations.iter().any(|it| it.origin == Origin::Start && it.value.is_null()) {
        return best;
    }

    let failures: BTreeSet<&Value> = invalid_keys(&best).iter().collect();
    let keys = || observations.iter().map(|it| it.key);
    let mut by_key: BTreeMap<_, _> =
        keys().filter(|key| !failures.contains(key)).map(|key| (key, &Value::Null)).collect();

    observations.retain(|it| failures.contains(it.key) && !it.value.is_null());
    observations.sort_by_key(|it| it.origin);
    for observation in observations.iter().filter(|it| it.origin == Origin::Start) {
        by_key.entry(observation.key).or_insert(observation.value);
    }

    let of_failed_write = observations.iter().find(|it| it.origin == Origin::FailedWrite);
    best = best
        .assume(of_failed_write.map(|it| format!("a register starts as null, but {}", it.describe(history))));

    let mut tried = BTreeSet::new();
    let trials = observations.iter().filter(|it| it.origin != Origin::FailedWrite && tried.insert(it.value));

    for observation in trials.take(MAX_TRIALS) {
        let result = check(&by_key, observation.value);
        let seen = observation.describe(history);

        if result.verdict() != Verdict::Invalid {
            let text = format!("the history is wrong if a register starts as null, but {seen}");
            return unknown(&result, text, observation.success);
        }
        if progress(&result) > progress(&best) {
            best = result.assume([format!("a register starts with what is first seen in it: {seen}")]);
        }
    }

    // An early `cas` with an unknown outcome may have replaced the initial value before anybody read it.
    let is_observed = |key| observations.iter().any(|it| it.key == key);
    let trials = early_open_swaps(history).filter(|(_, key, from)| is_observed(*key) && tried.insert(*from));

    for (cas, _, from) in trials.take(MAX_TRIALS) {
        let result = check(&by_key, from);

        if result.verdict() == Verdict::Valid {
            let text = format!(
                "the history is wrong if a register starts as null, but not if a `cas` with an unknown outcome found {}{}; \
                 give the first value with `--initial-value`",
                format::value(from),
                history.at_place(cas)
            );
            return unknown(&result, text, cas);
        }
    }
    best
}

/// Checks a set or a counter, and tries the first read as the initial value if the history is invalid otherwise. `check` assumes
/// that the object starts empty, or at 0.
pub(super) fn check_collection(
    history: &History,
    options: &Options,
    check: impl Fn(&History) -> CheckResult,
) -> CheckResult {
    let usual = check(history);

    let mut early = history.outline().client_operations().take_while(|(_, entry)| entry.f == "read");
    let first = early.find(|(_, entry)| entry.kind == Kind::Ok);
    let Some((position, _)) = first.filter(|_| usual.verdict() == Verdict::Invalid) else { return usual };
    let read = history.entry(position);

    let (start, result) = match (&read.value, read.value.as_i64()) {
        (_, Some(sum)) if sum != 0 => {
            ("a counter starts at 0", check_counter_from(sum.into(), history, options))
        }
        (Value::List(elements), _) if !elements.is_empty() => {
            let Some(rest) = without_first_elements(history, elements) else { return usual };
            ("a set starts empty", check(&rest))
        }
        _ => return usual,
    };

    let seen = format!(
        "{} was read{}, before anything was added",
        format::value(&read.value),
        history.at_place(&read)
    );
    if result.verdict() == Verdict::Invalid {
        return result.assume([format!("{seen}, so that is the first value")]);
    }

    let text = format!(
        "the history is wrong if {start}, but {seen}; if that is the first value, begin the history by adding it"
    );
    unknown(&result, text, &read)
}

fn unknown(result: &CheckResult, text: String, read: &Operation) -> CheckResult {
    CheckResult::new(Verdict::Unknown, result.result().clone())
        .explain(Some(text))
        .prove(Evidence::of([read.index]))
}

/// Returns a score for how much of an invalid history is correct: the later its first wrong entry and the fewer its invalid keys,
/// the greater.
fn progress(result: &CheckResult) -> (Option<usize>, Reverse<usize>) {
    let first_wrong = result.evidence().linearization_failure.as_ref().map(|failure| failure.index);
    (first_wrong, Reverse(invalid_keys(result).len()))
}

fn invalid_keys(result: &CheckResult) -> &[Value] {
    result.result().get("failures").and_then(Value::as_list).unwrap_or_default()
}

/// Returns the history of a set with its supposed initial `elements` removed from all reads. Returns `None` if they can't have
/// been there from the start, because a read lacks one or a client adds one.
fn without_first_elements(history: &History, elements: &[Value]) -> Option<History> {
    let elements: BTreeSet<&Value> = elements.iter().collect();
    let mut rest = History::with_capacity(history.len());
    rest.name_like(history);

    for entry in history.entries() {
        let mut entry = entry.into_owned();

        if entry.f == "read" && entry.kind == Kind::Ok {
            let (first, added): (Vec<_>, _) =
                entry.value.as_list()?.iter().cloned().partition(|it| elements.contains(it));
            entry.value = (first.len() >= elements.len()).then_some(Value::List(added))?;
        } else if entry.f != "read" && elements.contains(&entry.value) {
            return None;
        }
        rest.push(entry).expect("only values have changed");
    }
    Some(rest)
}

/// A candidate for a register's initial value: one that an operation saw, having begun before any write to the register
/// succeeded.
struct Observation<'h> {
    success: &'h Operation,
    key: &'h Value,
    value: &'h Value,
    origin: Origin,
}

/// The possible origin of an observed value, from the strongest sign of an initial value to the weakest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Origin {
    /// No write of the value had begun.
    Start,
    Write,
    /// Only a failed write of the value had begun. That this write took effect is far more likely than that the register started
    /// with the same value, unless the value is 0.
    FailedWrite,
}

impl Observation<'_> {
    fn describe(&self, history: &History) -> String {
        format!(
            "an operation that began before the first write ended saw {}{}; give the first value with `--initial-value`",
            format::value(self.value),
            history.at_place(self.success)
        )
    }
}

/// Returns each `cas` with an unknown outcome that began before any success on its key, with that key and the value that it expects.
fn early_open_swaps(history: &History) -> impl Iterator<Item = (&Operation, &Value, &Value)> {
    let mut used = BTreeSet::new();

    history.client_operations().filter_map(move |(position, entry)| {
        let (key, value) = pair(&entry.value)?;
        if entry.kind == Kind::Ok {
            used.insert(key);
        }

        let is_early = entry.f == "cas" && entry.kind == Kind::Invoke && !used.contains(key);
        let is_open =
            history.other_half(position).is_none_or(|end| history.operations()[end].kind == Kind::Info);
        let (from, _) = pair(value).filter(|_| is_early && is_open)?;
        Some((entry, key, from))
    })
}

fn early_observations(history: &History) -> Vec<Observation<'_>> {
    let mut observations = Vec::new();
    let mut origins: BTreeMap<(&Value, &Value), Origin> = BTreeMap::new();
    // For each key, the position from which on it has surely been written.
    let mut written: BTreeMap<&Value, usize> = BTreeMap::new();

    for (position, entry) in history.client_operations() {
        let Some((key, value)) = pair(&entry.value) else { continue };
        let other = history.other_half(position);
        let (seen, new) = match entry.f.as_str() {
            "read" => (Some(value), None),
            "cas" => pair(value).unzip(),
            _ => (None, Some(value)),
        };

        if let (Kind::Invoke, Some(new)) = (entry.kind, new) {
            if other.is_none_or(|end| history.operations()[end].kind != Kind::Fail) {
                origins.insert((key, new), Origin::Write);
            } else if entry.f == "write" && !new.is_null() && new.as_i64() != Some(0) {
                origins.entry((key, new)).or_insert(Origin::FailedWrite);
            }
        }
        if entry.kind != Kind::Ok {
            continue;
        }

        let is_early = written.get(key).is_none_or(|since| other < Some(*since));
        if let Some(value) = seen.filter(|_| is_early) {
            let origin = origins.get(&(key, value)).copied().unwrap_or(Origin::Start);
            observations.push(Observation { success: entry, key, value, origin });
        }
        if new.is_some() {
            written.entry(key).or_insert(position);
        }
    }
    observations
}
