//! The rule for verdicts: invalid needs a witness, valid needs evidence, and anything else is unknown.
//!
//! A workload's checker looks for anomalies, and finds none in a history in which nothing happened. This module
//! adds whether there was enough to check. With [`Options::compat`] it only composes the checkers as Maelstrom does.

mod gaps;
mod recorded;
pub(crate) mod stall;
pub(crate) mod tally;
pub(crate) mod unobserved;

#[cfg(feature = "edn")]
pub(crate) use self::recorded::judge_recorded;
use self::tally::{Outcomes, Tally};
pub use self::{
    gaps::{Gap, MIN_SILENT_REQUESTS, gaps},
    recorded::judge_history,
};
use crate::{
    COMMON_CHECKERS, Quirk,
    checker::{Cause, CheckResult, Divergence, Evidence, Options, Verdict, Warning, format},
    history::{History, Process},
    registry::Workload,
};

/// The name of the checker whose result reports the evidence that a run lacks.
const STATS: &str = "stats";
/// The field of the `stats` result that holds the index of a wrong reply.
const WITNESS: &str = "witness";

/// Returns the results of all checkers for a run, by name, given the result of its workload's `own` checker.
pub fn judge_run(
    workload: &str,
    own: CheckResult,
    history: &History,
    options: &Options,
) -> Vec<(String, CheckResult)> {
    let is_valid = own.verdict() == Verdict::Valid;
    let loses_results = options.compat && own.fails_assertion();
    let mut results = vec![("workload".to_owned(), own)];

    for (name, checker) in COMMON_CHECKERS {
        let mut result = checker(history, options);
        if loses_results && result.verdict() == Verdict::Invalid {
            let text = format!("Maelstrom loses the result of `{name}` when a checker fails an assertion");
            result = CheckResult::new(Verdict::Unknown, result.result().clone()).explain(Some(text));
        }
        if name == STATS && !options.compat {
            let tally = Tally::of_workload(Workload::find(workload), history);
            let gaps = gaps_of_run(workload, history, &tally, options);
            result = apply(&result, &gaps);

            if is_valid && gaps.is_empty() && !options.may_fail {
                result = result.warn(unobserved::unobserved(workload, history));
            }
            if is_valid && is_undisturbed(history, options) {
                result = result.warn(tally.rarely_served());
            }
        }
        results.push((name.to_owned(), result));
    }
    results
}

/// Whether the result of the checker `name` proves wrong behaviour. An invalid `stats` need not, since Maelstrom's is also
/// invalid if some function merely never succeeded.
pub fn has_witness(name: &str, result: &CheckResult) -> bool {
    result.verdict() == Verdict::Invalid && (name != STATS || result.cause() == Some(Cause::WrongReply))
}

/// Returns why Maelstrom's verdict over all checkers differs from ours; nothing if it is the same.
pub fn divergences(results: &[(String, CheckResult)]) -> Vec<&Divergence> {
    let results = || results.iter().map(|(_, result)| result);
    let in_maelstrom = |result: &CheckResult| {
        result.maelstrom_would().iter().map(|divergence| divergence.verdict).max().unwrap_or(result.verdict())
    };

    let ours = Verdict::all(results().map(CheckResult::verdict));
    let theirs = Verdict::all(results().map(in_maelstrom));
    if ours == theirs {
        return Vec::new();
    }

    results()
        .flat_map(CheckResult::maelstrom_would)
        .filter(|divergence| divergence.verdict == theirs)
        .collect()
}

/// Whether the run had no faults and was not interrupted, so that only the nodes can be responsible for unserved requests.
fn is_undisturbed(history: &History, options: &Options) -> bool {
    let has_faults = history.outline().operations().iter().any(|entry| entry.process == Process::Nemesis);
    !has_faults && !options.interrupted
}

fn gaps_of_run(workload: &str, history: &History, tally: &Tally, options: &Options) -> Vec<Gap> {
    let mut gaps = tally.gaps(workload, options);

    // Any other gap says more precisely what silent nodes did not serve.
    if !is_undisturbed(history, options) || gaps.iter().any(|gap| gap.verdict() != Verdict::Valid) {
        return gaps;
    }

    for (node, Outcomes { count, example, .. }) in tally.silent_nodes() {
        if count >= MIN_SILENT_REQUESTS {
            gaps.push(Gap::TimedOut { node: node.to_owned(), count, example });
        }
    }
    gaps
}

/// Replaces the verdict of Maelstrom's `stats` by that of the gaps, and keeps its counts.
fn apply(stats: &CheckResult, gaps: &[Gap]) -> CheckResult {
    let verdict = Verdict::all(gaps.iter().map(Gap::verdict));
    let witness = gaps.iter().find_map(Gap::witness);
    let (tolerated, missing): (Vec<_>, Vec<_>) = gaps.iter().partition(|gap| gap.verdict() == Verdict::Valid);

    let mut fields = stats.result().clone();
    fields.extend(witness.map(|index| (WITNESS.to_owned(), index.into())));

    let divergence = (verdict != stats.verdict()).then(|| divergence(stats, gaps));
    let result = CheckResult::new(verdict, fields).diverge(divergence);
    if missing.is_empty() {
        return result.warn(tolerated.into_iter().map(warning));
    }

    let example = witness.or_else(|| missing.iter().find_map(|gap| gap.example()));
    let cause = witness.map(|_| Cause::WrongReply).or_else(|| missing.first()?.cause());
    result
        .explain(Some(format::list(&missing, "and")))
        .caused_by(cause)
        .prove(example.map_or_default(Evidence::example))
}

/// Returns why Maelstrom's `stats` has another verdict than the gaps.
fn divergence(stats: &CheckResult, gaps: &[Gap]) -> Divergence {
    let is_failed_request =
        |gap: &Gap| matches!(gap, Gap::Unserved { failed: 1.., .. }) || gap.witness().is_some();

    let (quirk, text) = match stats.explanation() {
        Some(text) => (Quirk::SuccessOfEachKind, text),
        None if gaps.iter().any(is_failed_request) => {
            (Quirk::UncountedRequests, "it counts operations, and not the requests that they send")
        }
        None => (Quirk::SuccessOfEachKind, "it does not ask whether there was enough to check"),
    };
    Divergence::new(quirk, stats.verdict(), text)
}

fn warning(gap: &Gap) -> Warning {
    Warning::new(Quirk::SuccessOfEachKind, gap.to_string(), 1)
}
