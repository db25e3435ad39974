//! Checks that IDs are unique.

use std::{cmp::Ordering, collections::HashMap};

use super::{CheckResult, Divergence, Evidence, Options, Verdict, clojure, format, result::Cause};
use crate::{
    Quirk, Value,
    checker::compact::CompactSort,
    history::{History, Kind, Operation},
};

/// How many duplicated IDs are listed.
const MAX_LISTED: usize = 48;

/// The checker of `unique-ids`. Invalid if two requests got the same ID.
///
/// An ID can be any JSON. Maelstrom's checker sorts them, and fails if it can't compare two, such as objects, or a string
/// and a number (`Quirk::IncomparableIds`).
pub fn check_unique_ids(history: &History, options: &Options) -> CheckResult {
    let generated = |kind| {
        let of_kind = move |operation: &&Operation| operation.kind == kind && operation.f == "generate";
        history.client_operations().map(|(_, operation)| operation).filter(of_kind)
    };
    let mut uses: HashMap<&Value, Vec<&Operation>> = HashMap::new();
    let (mut least, mut greatest): (Option<&Value>, Option<&Value>) = (None, None);
    // The first two ids that Clojure can't compare.
    let mut incomparable = None;
    let mut compare = |a, b| {
        clojure::compare(a, b).unwrap_or_else(|| {
            incomparable.get_or_insert((b, a));
            Value::cmp(a, b)
        })
    };
    for operation in generated(Kind::Ok) {
        let id = &operation.value;
        for (bound, outside) in [(&mut least, Ordering::Less), (&mut greatest, Ordering::Greater)] {
            // Maelstrom takes a bound that is null for one that was not set.
            let is_inside = bound.is_some_and(|bound| !bound.is_null() && compare(id, bound) != outside);
            if !is_inside {
                *bound = Some(id);
            }
        }
        uses.entry(id).or_default().push(operation);
    }
    let mut duplicates: Vec<_> = uses.into_iter().filter(|(_, uses)| uses.len() > 1).collect();
    duplicates.compact_sort_by_key(|&(id, _)| id);
    // Maelstrom sorts them too.
    for pair in duplicates.windows(2) {
        compare(pair[1].0, pair[0].0);
    }
    let failure = incomparable.map(|(a, b)| {
        format!("it can't order the ids {} and {} against each other", format::value(a), format::value(b))
    });
    if let (true, Some(failure)) = (options.compat, &failure) {
        return CheckResult::failed(failure);
    }

    let verdict = if duplicates.is_empty() { Verdict::Valid } else { Verdict::Invalid };
    let (explanation, evidence) = explain(history, &duplicates).unzip();
    CheckResult::new(
        verdict,
        [
            ("attempted-count", generated(Kind::Invoke).count().into()),
            ("acknowledged-count", generated(Kind::Ok).count().into()),
            ("duplicated-count", duplicates.len().into()),
            ("duplicated", list(&duplicates)),
            ("range", [least, greatest].into_iter().map(Option::<&Value>::cloned).collect()),
        ],
    )
    .caused_by((verdict == Verdict::Invalid).then_some(Cause::Impossible))
    .explain(explanation)
    .prove(evidence.unwrap_or_default())
    .diverge(failure.map(|failure| Divergence::new(Quirk::IncomparableIds, Verdict::Unknown, failure)))
}

/// Returns the IDs that were used most often, each with its count, in order of the IDs.
fn list(duplicates: &[(&Value, Vec<&Operation>)]) -> Value {
    let mut most: Vec<usize> = (0..duplicates.len()).collect();
    // Stable: of those with equal counts the greatest remain, as in Maelstrom.
    most.compact_sort_by_key(|&id| duplicates[id].1.len());
    most.drain(..most.len().saturating_sub(MAX_LISTED));
    most.sort_unstable();
    let pair = |(id, uses): &(&Value, Vec<&Operation>)| Value::List(vec![(*id).clone(), uses.len().into()]);
    most.into_iter().map(|id| pair(&duplicates[id])).collect()
}

/// Describes the ID that was the first to be duplicated.
fn explain(history: &History, duplicates: &[(&Value, Vec<&Operation>)]) -> Option<(String, Evidence)> {
    let (id, uses) = duplicates.iter().min_by_key(|(_, uses)| uses[1].index)?;
    let evidence = Evidence::of([uses[0].index, uses[1].index]).about(id);
    let evidence = evidence.titled(format!("duplicate id {}", format::value(id)));
    let to = |operation: &Operation| {
        format!("{} at {}", history.describe_process(operation.process), history.moment(operation))
    };
    let (id, first, second) = (format::value(id), to(uses[0]), to(uses[1]));
    let times = if uses.len() > 2 { format!(", {} times in all", uses.len()) } else { String::new() };
    let others = format::others(duplicates.len() - 1, "id", "duplicated as well");
    Some((format!("id {id} was given to {first} and again to {second}{times}{others}"), evidence))
}
