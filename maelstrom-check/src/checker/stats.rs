//! Counts of operations and of exceptions, for every workload.

use std::{cmp::Reverse, collections::BTreeMap};

use super::{CheckResult, Evidence, Options, Verdict, format};
use crate::{
    Value,
    checker::compact::{CompactCollect, CompactSort},
    history::{History, Kind, Operation},
};

/// Functions that need not succeed.
const EXEMPT: [&str; 2] = ["crash", "debug-topic-partitions"];

/// Counts completions, in total and by function. The history is invalid if some function never succeeded, or unknown if the run
/// was also interrupted. `crash` and `debug-topic-partitions` are exempt, and so are all functions if operations [may
/// fail](Options::may_fail).
///
/// This is Maelstrom's rule. Without [`Options::compat`], a run keeps these counts, but needs a wrong reply to be invalid.
pub fn check_stats(history: &History, options: &Options) -> CheckResult {
    let entries = || history.outline().client_operations().map(|(_, it)| it);
    let completions = || entries().filter(|it| it.kind != Kind::Invoke && !it.is_one_way());
    let mut all = Counts::default();
    let mut by_f: BTreeMap<&str, Counts> = BTreeMap::new();
    for operation in completions() {
        all[operation.kind as usize] += 1;
        by_f.entry(&operation.f).or_default()[operation.kind as usize] += 1;
    }
    let failing: BTreeMap<&str, Counts> = by_f
        .iter()
        .filter(|(f, [_, ok, ..])| *ok == 0 && !EXEMPT.contains(f) && !options.may_fail)
        .map(|(f, it)| (*f, *it))
        .compact_collect();
    let verdict = match failing.is_empty() {
        true => Verdict::Valid,
        false if options.interrupted => Verdict::Unknown,
        false => Verdict::Invalid,
    };
    let explain = |(f, [_, _, fail, info]): (&&str, &Counts)| {
        format!("no `{f}` succeeded: {fail} failed, {info} indeterminate")
    };
    let explanations: Vec<_> = failing.iter().map(explain).collect();
    let example = completions().find(|operation| failing.contains_key(&*operation.f));
    let by_f = by_f.iter().map(|(f, counts)| (*f, Value::object(fields(*counts))));
    CheckResult::new(verdict, fields(all).into_iter().chain([("by-f", Value::object(by_f))]))
        .explain((!failing.is_empty()).then(|| format::list(&explanations, "and")))
        .prove(example.map_or_default(|example| Evidence::example(example.index)))
}

/// The number of operations of each [`Kind`].
type Counts = [usize; 4];

fn fields([_, ok, fail, info]: Counts) -> [(&'static str, Value); 5] {
    [
        ("valid?", (ok > 0).into()),
        ("count", (ok + fail + info).into()),
        ("ok-count", ok.into()),
        ("fail-count", fail.into()),
        ("info-count", info.into()),
    ]
}

/// Counts the exceptions that operations carry, by class, most frequent first. Always valid.
///
/// The class is the type of the first of `via`, as in Maelstrom's histories, or else `class`, or the exception itself if it
/// is a string. Each class has an example, given by the operation's index.
pub fn check_exceptions(history: &History, _: &Options) -> CheckResult {
    let mut by_class: BTreeMap<&str, Vec<&Operation>> = BTreeMap::new();
    for operation in history.outline().operations() {
        if let Some(exception) = operation.further.get("exception").filter(|it| !it.is_null()) {
            by_class.entry(class(exception)).or_default().push(operation);
        }
    }
    let mut classes: Vec<_> = by_class.into_iter().collect();
    classes.compact_sort_by_key(|(_, operations)| Reverse(operations.len()));
    let describe = |(class, operations): (&str, Vec<&Operation>)| {
        Value::object([
            ("count", operations.len().into()),
            ("class", class.into()),
            ("example", operations[0].index.into()),
        ])
    };
    let exceptions =
        (!classes.is_empty()).then(|| ("exceptions", classes.into_iter().map(describe).collect()));
    CheckResult::new(Verdict::Valid, exceptions)
}

fn class(exception: &Value) -> &str {
    let first = exception.get("via").and_then(Value::as_list).and_then(<[_]>::first);
    first
        .and_then(|first| first.get("type"))
        .or_else(|| exception.get("class"))
        .unwrap_or(exception)
        .as_str()
        .unwrap_or("unknown")
}
