//! Checks sets that only grow: reads have to contain every element that was added.
//!
//! Maelstrom's checker is Jepsen's `set-full`, without its option `linearizable?`.

mod compat;
mod elements;
#[cfg(all(test, feature = "edn"))]
mod tests;
mod unexpected;

use std::{cmp::Reverse, collections::BTreeMap};

use elements::{Element, Elements, Outcome};
use unexpected::Finding;

use super::{CheckResult, Evidence, Options, Verdict, Warning, evidence::explain_all, format, result::Cause};
use crate::{
    Value,
    checker::{
        compact::CompactSort,
        quantile::{self, quantile},
    },
    history::{History, Kind, Operation},
};

/// The checker of `broadcast` and `g-set`. Invalid if an element is lost, that is, if later reads lack it, or if a read has
/// one that was never added.
///
/// Three operations decide about each element that was added:
/// - *known*: the first completion that shows that it exists, a successful add or a read that contains it;
/// - *last present*, *last absent*: of the reads that do, or don't, contain it, the one that was invoked last. Only reads
///   count that completed after the add was invoked.
///
/// An element is *stable* if its last present read was invoked after the last absent one. It is *lost* if it was known
/// before a last absent read that was invoked after the last present one, or that is a final read. Otherwise it was *never
/// read*. If no element is stable, the verdict is unknown. Maelstrom's checker has no rule for final reads, so that a node
/// passes that never learns anything, unless it is the last one to be asked.
///
/// The time is linear in the size of the history, with all elements of all reads, but for sorting the elements.
///
/// `add` is the function that adds an element: `broadcast` or `add`. `read` reads the set.
pub fn check_set_full(add: &str, history: &History, options: &Options) -> CheckResult {
    match Elements::find(add, history) {
        Ok((elements, unexpected)) => {
            let errors = unexpected.errors(history);
            check(history, elements, errors, options).warn(unexpected.duplicates(history))
        }
        Err(error) => CheckResult::failed(error),
    }
}

/// How many stale elements are described.
const MAX_STALE: usize = 8;

fn check(history: &History, elements: Elements<'_>, errors: Vec<Finding>, options: &Options) -> CheckResult {
    let mut sorted = elements.by_number;
    sorted.sort_unstable_by(|a, b| a.value.cmp(b.value));
    let (mut stable, mut lost, mut never_read, mut not_yet_read) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for element in &sorted {
        match element.outcome(history, options) {
            Outcome::Stable => stable.push((element, element.latency(history, element.last_absent))),
            Outcome::Lost => lost.push((element, element.latency(history, element.last_present))),
            Outcome::NeverRead => never_read.push(element),
            Outcome::NotYetRead => not_yet_read.push(element),
        }
    }
    let mut late: Vec<_> = stable.iter().copied().filter(|&(_, latency)| latency > 0).collect();

    let unexpected: usize = errors.iter().map(|(warning, _)| warning.count).sum();
    let (errors, warnings) = if options.compat { (Vec::new(), errors) } else { (errors, Vec::new()) };
    let cause = (!errors.is_empty()).then_some(Cause::Impossible);
    let verdict = if !lost.is_empty() || !errors.is_empty() {
        Verdict::Invalid
    } else if stable.is_empty() || !not_yet_read.is_empty() {
        Verdict::Unknown
    } else {
        Verdict::Valid
    };
    let (explanation, evidence) = match verdict {
        Verdict::Valid => (None, Evidence::default()),
        Verdict::Unknown => {
            let text = if sorted.is_empty() {
                "no value was added".to_owned()
            } else if not_yet_read.is_empty() {
                format!("clients tried to add {}, but none was read", format::count(sorted.len(), "value"))
            } else {
                let missing = format::count(not_yet_read.len(), "value");
                format!("{missing} missing from the last read, which came before the final ones")
            };
            (Some(text), Evidence::default())
        }
        Verdict::Invalid => {
            let unexpected = errors.into_iter().map(|(Warning { text, count, .. }, evidence)| {
                (text + &format::others(count - 1, "value", "should not have been read either"), evidence)
            });
            let missing = (!lost.is_empty()).then(|| explain_lost(history, &lost));

            let (text, evidence) = explain_all(unexpected.chain(missing)).expect("there is an anomaly");
            (Some(text), evidence)
        }
    };
    let values =
        |elements: &[(&Element<'_>, u64)]| elements.iter().map(|(it, _)| it.value.clone()).collect::<Value>();
    let mut fields = vec![
        ("attempt-count", sorted.len().into()),
        ("stable-count", stable.len().into()),
        ("lost-count", lost.len().into()),
        ("never-read-count", never_read.len().into()),
        ("stale-count", late.len().into()),
        ("lost", values(&lost)),
        ("never-read", never_read.iter().map(|element| element.value.clone()).collect()),
        ("stale", values(&late)),
        // Maelstrom's test for these never fires.
        ("duplicated-count", 0.into()),
        ("duplicated", Value::Object(BTreeMap::default())),
    ];
    if !options.compat {
        fields.push(("unexpected-count", unexpected.into()));
    }
    for (name, elements) in [("stable-latencies", &stable), ("lost-latencies", &lost)] {
        if !elements.is_empty() {
            fields.push((name, quantiles(elements.iter().map(|&(_, latency)| latency).collect())));
        }
    }
    // Of equal latencies the greatest element comes first, as in Maelstrom.
    late.reverse();
    late.compact_sort_by_key(|&(_, latency)| Reverse(latency));
    let describe = |&(element, latency): &(&Element<'_>, u64)| describe_stale(history, element, latency);
    fields.push(("worst-stale", late.iter().take(MAX_STALE).map(describe).collect()));
    CheckResult::new(verdict, fields)
        .explain(explanation)
        .prove(evidence)
        .caused_by(cause)
        .warn(warnings.into_iter().map(|(warning, _)| warning))
        .diverge(compat::divergence(verdict, &sorted, !lost.is_empty()))
}

fn describe_stale(history: &History, element: &Element<'_>, latency: u64) -> Value {
    let index = |position: Option<usize>| {
        position.map(|position| history.outline().operations()[position].index).into()
    };
    Value::object([
        ("element", element.value.clone()),
        ("outcome", "stable".into()),
        ("stable-latency", latency.into()),
        ("lost-latency", Value::Null),
        ("known", index(element.known)),
        ("last-absent", index(element.last_absent)),
    ])
}

fn quantiles(mut latencies: Vec<u64>) -> Value {
    latencies.sort_unstable();
    let quantile = |percent| (quantile::name(percent), quantile(&latencies, percent).into());
    Value::object([0, 50, 95, 99, 100].map(quantile))
}

fn explain_lost(history: &History, lost: &[(&Element<'_>, u64)]) -> (String, Evidence) {
    let (element, _) = lost[0];
    let operation =
        |position: Option<usize>| position.map(|position| &history.outline().operations()[position]);
    let (Some(known), Some(absent)) = (operation(element.known), operation(element.last_absent)) else {
        unreachable!("a lost element was known and then absent");
    };
    let headline = format!("value {} was lost", format::value(element.value));
    let evidence =
        Evidence::of([known.index, absent.index]).about(element.value).titled(headline).of_anomaly("lost");
    let at = |operation: &Operation, verb: &str| {
        format!("{}{verb} at {}", history.describe_process(operation.process), history.moment(operation))
    };
    let how = if known.f == "read" { "read by" } else { "acknowledged to" };
    let (read, others_have) = if absent.is_final {
        ("final read", final_reads_with(history, element.value))
    } else {
        ("read", String::new())
    };
    let text = format!(
        "value {}, {how} {}, was missing from the {read} that {}{others_have}{}",
        format::value(element.value),
        at(known, ""),
        at(absent, " began"),
        format::others(lost.len() - 1, "value", "lost as well")
    );
    (text, evidence)
}

/// Returns ` (it is in 4 of 5 final reads)`, or nothing if a value is in none.
fn final_reads_with(history: &History, value: &Value) -> String {
    let reads = history.outline().client_operations();
    let reads = reads.filter(|(_, read)| read.is_final && read.kind == Kind::Ok && read.f == "read");
    let has_value = |read: &Operation| read.value.as_list().is_some_and(|values| values.contains(value));
    let (with, without): (Vec<_>, Vec<_>) = reads.partition(|(read, _)| has_value(&history.entry(*read)));
    match with.len() {
        0 => String::new(),
        count => format!(" (it is in {count} of {} final reads)", count + without.len()),
    }
}
