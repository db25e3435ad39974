//! The times at which the step debugger may take over a failing timed run. All times are by the journal's
//! clock.

use std::time::Duration;

use crate::{
    base::history::Operation,
    harness::{
        nemesis::Fault,
        record::{DiagnosticKind, Run},
    },
    report::findings::TurningPoint,
};

/// Returns the times at which the debugger may take over a failing run. There is at least one. The first is preferred, and is
/// right before the last step that the failure needs.
///
/// The debugger's steps take no time and draw other random numbers, so they may miss the failure from there. The other times leave
/// fewer steps to repeat.
pub(super) fn opening_times(
    run: &Run,
    is_shrunk: bool,
    turning_point: Option<&TurningPoint>,
) -> Vec<Duration> {
    let failure = failure_time(run);
    let blamed = blamed_operations(run);

    let needed = if fails_in_step(run) {
        None
    } else if is_shrunk || blamed.iter().all(|operation| operation.is_final) {
        last_input(run, failure)
    } else {
        // Without shrinking, only the operations that a checker blames are known to be needed.
        blamed.iter().filter(|operation| !operation.is_final).map(|it| time_in(run, it.time)).max()
    };
    let inevitable = turning_point.and_then(|it| it.event.as_ref()).map(|it| before(time_in(run, it.time)));
    let last_blamed = blamed.iter().map(|operation| time_in(run, operation.time)).max();

    let mut times = Vec::new();
    for time in [inevitable, needed, last_blamed, Some(failure)].into_iter().flatten() {
        // The debugger would not run the rest of a setup.
        let time = time.min(before(failure)).max(run.setup_end.time);

        if !times.contains(&time) {
            times.push(time);
        }
    }
    times
}

/// Returns the time from which saved steps continue a run if their file does not name one. Such files rely on this rule.
pub(super) fn time_of_steps_without_origin(run: &Run, turning_point: Option<&TurningPoint>) -> Duration {
    let event = turning_point.and_then(|turning_point| turning_point.event.as_ref());
    let first_bad_time = event.map_or_else(|| run.failure_time(), |event| time_in(run, event.time));

    before(first_bad_time).max(run.setup_end.time)
}

/// Whether a run has ended with a problem in some step, rather than failed a check at its end.
pub(super) fn fails_in_step(run: &Run) -> bool {
    let kind = run.problems.first().map(|problem| &problem.kind);
    kind.is_some_and(|kind| !matches!(kind, DiagnosticKind::Liveness(_) | DiagnosticKind::Traffic))
}

/// Whether a failure shows only after the recovery: in a liveness property, or in a final operation.
pub(super) fn fails_after_recovery(run: &Run) -> bool {
    let has_final_witness = || blamed_operations(run).iter().any(|operation| operation.is_final);
    if run.problems.is_empty() { has_final_witness() } else { !fails_in_step(run) }
}

/// Returns when the failure showed: at the first problem, or when the last operation that a checker blames ended.
pub(super) fn failure_time(run: &Run) -> Duration {
    time_in(run, run.time_of_failure()).min(run.duration)
}

/// Converts a time in ns since the start of the history to the time since the start of the run.
pub(super) fn time_in(run: &Run, time: u64) -> Duration {
    run.history_start + Duration::from_nanos(time)
}

fn before(time: Duration) -> Duration {
    time.saturating_sub(Duration::from_nanos(1))
}

/// Returns the invocations of the operations that a checker blames, unless a problem has decided the verdict.
fn blamed_operations(run: &Run) -> Vec<&Operation> {
    let indices = if run.problems.is_empty() { run.blamed_operations() } else { Vec::new() };
    let entries = run.history.outline().operations();

    indices.into_iter().filter_map(|index| Some(&entries[run.history.position(index)?])).collect()
}

/// Returns the time at which the last operation or fault before the failure is about to take effect.
///
/// The request of an operation is then in flight, and a lasting fault of links has begun, since the debugger obeys a partition.
fn last_input(run: &Run, failure: Duration) -> Option<Duration> {
    let invocations = run.history.outline().invocations().map(|(invocation, _)| invocation);
    let operations = invocations.filter(|it| !it.is_final).map(|it| time_in(run, it.time));

    let lasting = run.faults.lasting.iter().filter(|(_, fault)| fault.is_beginning()).map(|(time, fault)| {
        let time = time_in(run, *time);
        if matches!(fault, Fault::Kill { .. }) { before(time) } else { time }
    });
    let changes = run.faults.changes.iter().map(|change| before(time_in(run, change.time)));

    // A late message takes effect when it is sent, and again when it arrives.
    let messages = run.faults.messages.iter().flat_map(|event| {
        let sent = time_in(run, event.time);
        [sent, sent + event.fault.fate.latency().unwrap_or_default()].map(before)
    });

    operations.chain(lasting).chain(changes).chain(messages).filter(|time| *time < failure).max()
}
