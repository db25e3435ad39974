//! The verdict on a recorded history, of which nothing else is known.

use super::{
    Gap, STATS, Tally, apply, divergences, is_undisturbed, judge_run, stall::stall, tally::Outcome,
    unobserved::unobserved, warning,
};
use crate::{
    UnknownName, check,
    checker::{Cause, CheckError, CheckResult, Options, Verdict, check_availability, check_stats, format},
    history::{History, Kind, Operation},
    registry::Workload,
};

/// Checks a history of unknown origin with the checker of this name.
///
/// It may be an excerpt, so one kind of operation without a success is only worth a warning. The result says what Maelstrom
/// would answer only if its verdict over all checkers differs.
///
/// # Errors
/// If no checker has this name.
pub fn judge_history(name: &str, history: &History, options: &Options) -> Result<CheckResult, UnknownName> {
    let own = check(name, history, options)?;
    let Some(workload) = Workload::find_recorded(name) else { return Ok(own) };

    Ok(judge_recorded(workload, own, history, options))
}

/// Like [`judge_history`], given the result of the workload's `own` checker.
pub(crate) fn judge_recorded(
    workload: &Workload,
    own: CheckResult,
    history: &History,
    options: &Options,
) -> CheckResult {
    let is_of_maelstrom = !workload.is_only_of_jepsen();
    if options.compat && is_of_maelstrom {
        return merged(&judge_run(workload.name(), own, history, options), "");
    }

    let name = workload.name();
    let mut invocations = history.outline().invocations().map(|(invocation, _)| invocation);
    let foreign = invocations.find(|invocation| !workload.has_function(&invocation.f));
    if let Some(Operation { f, index, .. }) = foreign.filter(|_| own.cause() != Some(Cause::CheckerFailed)) {
        let text = format!("`{f}` is not an operation of {name}: is this another workload's history?");
        return CheckResult::failed(CheckError::malformed(*index, text));
    }

    let tally = Tally::of_workload(Some(workload), history);
    let (tolerated, missing) = match own.verdict() {
        Verdict::Valid => sorted_gaps(workload, history, &tally, options),
        _ => Default::default(),
    };

    let mut warnings: Vec<_> = tolerated.iter().map(warning).collect();
    if own.verdict() == Verdict::Valid && tolerated.is_empty() && missing.is_empty() && !options.may_fail {
        warnings.extend(unobserved(name, history));
    }
    if own.verdict() == Verdict::Valid && is_undisturbed(history, options) {
        warnings.extend(tally.rarely_served());
        warnings.extend(stall(history, options));
    }

    let results = [
        ("workload".to_owned(), own.clone().warn(warnings)),
        (STATS.to_owned(), stats(&missing, history, options)),
        ("availability".to_owned(), check_availability(history, options)),
    ];

    // Knossos calls such a history valid, so its owner may wonder.
    let is_idle = own.verdict() == Verdict::Valid && !tally.total().has_success();
    let remark = if is_idle { "; the checker by itself found nothing wrong" } else { "" };

    merged(&results, remark).diverge(divergences(&results).into_iter().filter(|_| is_of_maelstrom).cloned())
}

/// Returns the first result, which is the workload's own, with the verdict and the explanation of the worst.
fn merged(results: &[(String, CheckResult)], remark: &str) -> CheckResult {
    let (_, own) = &results[0];

    // Of equal verdicts the last counts, which is the workload's own.
    let all = results.iter().rev().map(|(_, result)| result);
    let worst = all.max_by_key(|result| result.verdict()).unwrap_or(own);

    CheckResult::new(worst.verdict(), own.result().clone())
        .explain(worst.explanation().map(|text| format!("{text}{remark}")))
        .caused_by(worst.cause())
        .prove(worst.evidence().clone())
        .warn(own.warnings().iter().cloned())
        .assume(own.assumptions().iter().cloned())
}

/// Returns the result of `stats`, with the verdict that the `missing` evidence implies. For a file, the explanation also says
/// where the unserved final operation or the wrong reply is.
fn stats(missing: &[Gap], history: &History, options: &Options) -> CheckResult {
    let result = apply(&check_stats(history, options), missing);

    let named = missing.iter().find_map(|gap| match gap {
        Gap::NoFinal { example, .. } => Some(*example),
        _ => gap.witness(),
    });
    let position = named.and_then(|index| history.position(index)).filter(|_| history.is_of_file());
    let Some((text, position)) = result.explanation().zip(position) else { return result };

    let text = format!("{text}; see {}", history.moment(&history.outline().operations()[position]));
    result.explain(Some(text))
}

/// Returns the gaps that are worth a warning, and those that make the verdict unknown.
fn sorted_gaps(
    workload: &Workload,
    history: &History,
    tally: &Tally,
    options: &Options,
) -> (Vec<Gap>, Vec<Gap>) {
    let has_success = tally.total().has_success();
    let mut all = tally.gaps_in(Some(workload), options);
    if has_success {
        all.extend(unfinished(workload, history, tally));
    }

    all.into_iter().partition(|gap| match gap {
        Gap::Unserved { f, .. } => has_success && !tally.has_final(f),
        gap => gap.verdict() == Verdict::Valid,
    })
}

/// Returns the gap of a history in which operations have no completion.
///
/// They may have happened or not, and many of Jepsen's histories end with some. That leaves evidence missing only if no other
/// operation stands in for one of them.
fn unfinished(workload: &Workload, history: &History, tally: &Tally) -> Option<Gap> {
    let last_read = history.outline().invocations().rfind(|(invocation, completion)| {
        Some(&*invocation.f) == workload.final_read && completion.is_some_and(|it| it.kind == Kind::Ok)
    });

    let lacks = |invocation: &Operation| {
        // Knossos's files have no errors, so a `cas` that just fails was refused.
        let others = tally.sum(|asked| asked.f == invocation.f);
        let is_refused =
            others.is_served() || others.best == Outcome::DefiniteError && others.error.is_none();
        if !(others.has_success() || is_refused && workload.may_refuse(&invocation.f)) {
            return Some(format!("no other `{}` succeeded", invocation.f));
        }

        let read = workload.final_read?;
        let is_followed = last_read.is_some_and(|(last, _)| last.is_final || last.index > invocation.index);
        (!is_followed).then(|| format!("the history ends before a final {read}"))
    };

    let open =
        history.outline().invocations().filter(|(_, completion)| completion.is_none()).map(|(it, _)| it);
    let open: Vec<_> = open.filter(|invocation| !workload.is_act_of_client(&invocation.f)).collect();
    let needed = open.iter().find_map(|invocation| Some((invocation, Some(lacks(invocation)?))));
    let (first, missing) = needed.or_else(|| Some((open.first()?, None)))?;

    let others = format::others(open.len() - 1, "client", "never finished either");
    let reason = missing.as_ref().map_or_default(|missing| format!(", and {missing}"));
    let text = format!(
        "{} never finished its `{}`{}{reason}{others}",
        history.describe_process(first.process),
        first.f,
        history.at_place(first),
    );
    Some(Gap::Unfinished { example: first.index, text, is_needed: missing.is_some() })
}
