//! The check of a recorded trace.
//!
//! A trace can end at any step. So unlike a timed run it needs no share of successful operations: only its
//! final operations have to succeed.

use crate::{
    Run, Value,
    harness::{operation::malformed_reason, run::Problem},
    history::{History, Kind},
    model_check::{Oracle, Setup},
};

/// Adds the result of the workload's checker to a run, and the first problem that its history shows.
///
/// If the run `is_interrupted`, only a final read can show that a value is lost.
pub(super) fn check(setup: &Setup, run: &mut Run, is_interrupted: bool) {
    let is_sampled = matches!(setup.oracle, Oracle::EveryHistory);

    let options = if is_interrupted { setup.test.checks.interrupted(true) } else { setup.test.checks };
    run.check_results = vec![("workload".to_owned(), setup.workload().check(&run.history, &options))];

    let mut problem = malformed_reply(setup, &run.history);
    if is_sampled {
        problem = problem.or_else(|| failed_final_operation(&run.history));
    }
    run.problems.extend(problem.map(|text| Problem { time: run.duration, text }));
}

fn malformed_reply(setup: &Setup, history: &History) -> Option<String> {
    // Without the session of its client, a right reply can look malformed.
    if setup.workload().session().is_some() {
        return None;
    }

    let prefix = setup.prefix.as_ref().map_or(0, |prefix| prefix.run.history.len());
    history.operations()[prefix..].iter().find_map(|entry| {
        let reason = malformed_reason(entry)?;
        Some(format!("a reply to `{}` is malformed: {reason}", entry.f))
    })
}

fn failed_final_operation(history: &History) -> Option<String> {
    let (invocation, completion) = history.invocations().find(|(invocation, completion)| {
        invocation.is_final && completion.is_none_or(|completion| completion.kind != Kind::Ok)
    })?;

    let process = history.describe_process(invocation.process);
    let error = completion.and_then(|completion| completion.error.as_ref());
    let error = error.map_or("no reply".to_owned(), Value::to_string);
    Some(format!("the final `{}` of {process} failed: {error}", invocation.f))
}
