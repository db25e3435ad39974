//! Computes the verdict on a recorded trace.
//!
//! A trace can end at any step, so it needs no share of successful operations: the search as a whole needs
//! [evidence](crate::model_check::histories::Evidence). Of the rule for verdicts, what concerns
//! final operations holds for each trace.

use maelstrom_check::__private::{Cause, rule::Gap, sent_requests};

use crate::{
    base::history::History,
    harness::properties::When,
    harness::{
        checker::Verdict,
        operation::malformed_reason,
        record::{Diagnostic, DiagnosticKind, Run},
    },
    model_check::{Oracle, Setup},
};

/// Adds the result of the workload's checker to a run, and the first problem that its history shows.
///
/// If the run `is_interrupted`, only a final read can show that a value is lost.
pub(super) fn check(setup: &Setup, run: &mut Run, is_interrupted: bool) {
    let options = if is_interrupted { setup.test.checks.interrupted(true) } else { setup.test.checks };
    run.check_results = vec![("workload".to_owned(), setup.workload().check(&run.history, &options))];

    let problem = malformed_reply(setup, &run.history).or_else(|| gap(setup, run, Verdict::Invalid));
    run.problems
        .extend(problem.map(|text| Diagnostic::new(DiagnosticKind::WrongReply, text).at(run.duration)));
}

/// Returns the evidence that a checked trace lacks to be valid, if no continuation of the trace could supply it.
pub(crate) fn missing_evidence(setup: &Setup, run: &Run) -> Option<String> {
    let entries = run.history.operations();
    let has_failed_final = entries.iter().any(|entry| entry.is_final && entry.error.is_some());

    // A checker also answers unknown if too little has happened yet, which a longer trace makes up for.
    let unknown = run.check_results.iter().map(|(_, result)| result).find(|result| {
        let is_error = Cause::CheckerFailed.explains(result) && run.tally().total().has_success();
        is_error || has_failed_final && result.verdict() == Verdict::Unknown
    });

    gap(setup, run, Verdict::Unknown).or_else(|| Some(unknown?.explanation()?.to_owned()))
}

/// Returns why a replayed trace is not valid, although nothing in it failed. Unlike in a search, no other trace can supply the
/// missing evidence.
pub(crate) fn missing_in_replay(setup: &Setup, run: &Run, steps: usize) -> Option<String> {
    // Properties are checked after each step, so a trace such as that of an election needs no clients.
    let has_properties = setup.properties.iter().any(|property| property.when != When::Assumed)
        || setup.test.config.silent_within.is_some();
    if steps > 0 && has_properties {
        return None;
    }

    if !run.tally().sum(|asked| !asked.is_final).is_served() {
        return Some("no operation succeeded in this trace".to_owned());
    }

    // The runs of other traces lack their final operations, unless those fail.
    let mut results = run.check_results.iter().filter(|_| matches!(setup.oracle, Oracle::WholeRun));
    let (_, unknown) = results.find(|(_, result)| result.verdict() == Verdict::Unknown)?;
    Some(unknown.explanation().unwrap_or("the checker can't decide this trace").to_owned())
}

/// Describes the first gap in a run's evidence that leads to `verdict`, and that no further step could close.
fn gap(setup: &Setup, run: &Run, verdict: Verdict) -> Option<String> {
    let history = &run.history;
    if !matches!(setup.oracle, Oracle::EveryHistory) {
        return None;
    }

    let tally = run.tally();
    let gaps = tally.gaps(setup.name(), &setup.test.checks);

    gaps.into_iter().filter(|gap| gap.verdict() == verdict).find_map(|gap| match &gap {
        Gap::Unserved { f, example, witness, .. } if tally.has_final(f) => {
            Some(format!("no final `{f}` succeeded: {}", error_of(history, witness.unwrap_or(*example))))
        }
        Gap::NoFinal { example, .. } => Some(format!("{gap}: {}", error_of(history, *example))),
        _ => None,
    })
}

fn error_of(history: &History, index: usize) -> String {
    let error = history.operations()[index].error.as_ref();
    error.map_or("no reply".to_owned(), ToString::to_string)
}

fn malformed_reply(setup: &Setup, history: &History) -> Option<String> {
    // Without the session of its client, a right reply can look malformed.
    if setup.workload().session().is_some() && !setup.has_sessions() {
        return None;
    }

    let prefix = setup.prefix.as_ref().map_or(0, |prefix| prefix.run.history.len());
    history.operations()[prefix..].iter().find_map(|entry| {
        let reason = malformed_reason(entry)?;
        let request = sent_requests(entry).last()?;
        Some(format!("a reply to `{}` is malformed: {reason}", request.name))
    })
}
