//! Splits histories in which each key is an independent object, for checkers that handle only one object.

use std::collections::{BTreeMap, BTreeSet};

use super::shape::pair;
use crate::{
    Value,
    checker::{CheckResult, Evidence, Verdict, Warning, explain_all, format},
    history::{History, Operation},
};

/// Splits a history by key, and checks each part as a history of its own, with the key removed from its values. The entries keep
/// their indices.
///
/// The result has the `results` by key and the invalid keys as `failures`, as in Jepsen. It explains the first key with the
/// worst verdict, and each key that has another kind of anomaly.
pub(super) fn check_each_key(history: &History, check: impl Fn(&mut History) -> CheckResult) -> CheckResult {
    let mut entries: BTreeMap<&Value, Vec<(&Operation, &Value)>> = BTreeMap::new();
    for (_, entry) in history.client_operations() {
        let (key, value) = pair(&entry.value).expect("the entries of this shape have keys");
        entries.entry(key).or_default().push((entry, value));
    }

    let results: Vec<_> =
        entries.into_iter().map(|(key, entries)| (key, check(&mut part_of(history, entries)))).collect();
    let verdict = Verdict::all(results.iter().map(|(_, result)| result.verdict()));
    let Some((key, worst)) = results.iter().find(|(_, result)| result.verdict() == verdict) else {
        return CheckResult::failed("there are no operations");
    };

    let name = |key: &Value| key.as_str().map_or_else(|| key.to_string(), str::to_owned);
    let by_key = results.iter().map(|(key, result)| (name(key), Value::Object(result.result().clone())));
    let invalid = results.iter().filter(|(_, result)| result.verdict() == Verdict::Invalid);

    let mut fields = vec![
        ("results", Value::object(by_key)),
        ("failures", invalid.map(|(key, _)| (*key).clone()).collect()),
    ];
    fields.extend(worst.result().get("error").map(|error| ("error", error.clone())));

    let (explanation, evidence) = explain_invalid(&results).or_else(|| explain(key, worst)).unzip();
    CheckResult::new(verdict, fields)
        .explain(explanation)
        .caused_by(worst.cause())
        .prove(evidence.unwrap_or_default())
        .assume(worst.assumptions().iter().map(|text| of_key(key, text)))
        .warn(first_warnings(&results))
}

fn explain(key: &Value, result: &CheckResult) -> Option<(String, Evidence)> {
    Some((of_key(key, result.explanation()?), result.evidence().clone()))
}

fn explain_invalid(results: &[(&Value, CheckResult)]) -> Option<(String, Evidence)> {
    let mut explained = BTreeSet::new();
    let mut findings = Vec::new();
    let mut others = 0;

    for (key, result) in results.iter().filter(|(_, result)| result.verdict() == Verdict::Invalid) {
        let kinds = kinds_of_anomalies(result);

        if kinds.is_subset(&explained) {
            others += 1;
        } else {
            explained.extend(kinds);
            findings.extend(explain(key, result));
        }
    }

    let (text, evidence) = explain_all(findings)?;
    Some((text + &format::others(others, "key", "went wrong as well"), evidence))
}

/// Returns names for the kinds of anomalies in an invalid result, taken from the fields that report them.
fn kinds_of_anomalies(result: &CheckResult) -> BTreeSet<&str> {
    let mut kinds = BTreeSet::new();

    for (name, value) in result.result() {
        match (name.as_str(), value) {
            ("errors", Value::Object(by_kind)) => kinds.extend(by_kind.keys().map(String::as_str)),
            (name @ "errors", Value::List(_)) => kinds.extend([name]),
            (name @ ("lost-count" | "unexpected-count"), count) if count.as_i64() != Some(0) => {
                kinds.extend([name]);
            }
            _ => {}
        }
    }

    if kinds.is_empty() { BTreeSet::from(["valid?"]) } else { kinds }
}

fn part_of(whole: &History, entries: Vec<(&Operation, &Value)>) -> History {
    let mut history = History::with_capacity(entries.len());
    history.name_like(whole);

    for (entry, value) in entries {
        let entry = Operation { value: value.clone(), ..entry.clone() };
        history.push(entry).expect("both entries of an operation have the same key");
    }
    history
}

/// Returns the warnings of the first key that has any.
fn first_warnings(results: &[(&Value, CheckResult)]) -> Vec<Warning> {
    let Some((key, result)) = results.iter().find(|(_, result)| !result.warnings().is_empty()) else {
        return Vec::new();
    };

    result.warnings().iter().map(|it| Warning::new(it.quirk, of_key(key, &it.text), it.count)).collect()
}

fn of_key(key: &Value, text: &str) -> String {
    format!("in key {}, {text}", format::value(key))
}
