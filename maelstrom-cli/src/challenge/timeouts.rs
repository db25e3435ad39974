//! Finds which of Maelstrom's timeouts a valid run has exceeded. Our timeouts can be longer, so that no
//! correct solution fails.

use std::time::Duration;

use maelstrom_workbench::{__private::DiagnosticKind, Run, cluster::FINAL_PHASE_LIMIT, history::Kind};

use super::evaluation::Assessment;
use crate::arguments::Plan;

/// Describes each timeout that this run has exceeded.
pub(super) fn exceeded(plan: &Plan, run: &Run) -> Vec<String> {
    let final_reads = || run.history.outline().operations().iter().filter(|entry| entry.is_final);
    let late_handshakes = [DiagnosticKind::LateInit, DiagnosticKind::LateSetUp].map(|kind| run.warning(kind));
    let mut exceeded: Vec<String> =
        late_handshakes.into_iter().flatten().map(|warning| warning.text.clone()).collect();

    if plan.test.options.client_timeout.is_some() {
        let timeout = plan.workload.timeout(&plan.cluster.latency);
        exceeded.extend(longer_than("an operation", longest_success(run), timeout));

        let begun = final_reads().next().map_or_default(|entry| entry.time);
        let ended = final_reads().rfind(|entry| entry.kind == Kind::Ok).map_or_default(|entry| entry.time);
        let length = Duration::from_nanos(ended.saturating_sub(begun));
        exceeded.extend(longer_than("the final reads", length, FINAL_PHASE_LIMIT));
    }

    if let (Some(seconds), Some(_)) = (&plan.test.options.recovery_time, final_reads().next()) {
        exceeded.push(format!("the nodes got {seconds} s to recover, instead of 10 s"));
    }
    exceeded
}

/// Returns the row for these timeouts, if there are any.
pub(super) fn assess<'a>(exceeded: impl Iterator<Item = &'a String>) -> Option<Assessment> {
    let value = exceeded.cloned().reduce(|all, next| format!("{all}; {next}"))?;
    let short = format!("not within Maelstrom's timeouts: {value}");

    Some(Assessment { label: "timeouts".to_owned(), value, short, verdict: None, remark: String::new() })
}

fn longest_success(run: &Run) -> Duration {
    let lengths = run.history.outline().invocations().filter_map(|(invocation, completion)| {
        completion.filter(|it| it.kind == Kind::Ok)?.time.checked_sub(invocation.time)
    });

    Duration::from_nanos(lengths.max().unwrap_or_default())
}

fn longer_than(what: &str, time: Duration, timeout: Duration) -> Option<String> {
    let (seconds, allowed) = (time.as_secs_f64(), timeout.as_secs());

    (time > timeout).then(|| format!("{what} took {seconds:.1} s, where Maelstrom waits {allowed} s"))
}
