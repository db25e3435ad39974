//! Failures that a strategy has caused, and not the nodes.
//!
//! A test's properties and scenarios are written for its own load. A strategy may leave out operations or changes of nodes, end a
//! run early, or stall the clients, and then "a seat is sold" fails without any bug. So does an invariant that relies on
//! heartbeats, since a node holds its first messages back until it gets one. No option tells what a property needs, so
//! control runs without the faults find that out.

use std::io;

use maelstrom_check::__private::CompactSort;

use crate::{
    base::history::Kind,
    harness::{
        nemesis::FaultStep,
        record::RunRecord,
        schedule::{Schedule, Scheduled, Step},
    },
    timed::config::RunConfig,
};

/// Whether a run has problems, and only such as a right node can have with the `varied` options, though not with the `given` ones.
pub(super) fn has_only_excused_problems(
    run: &RunRecord,
    [given, varied]: [&RunConfig; 2],
    rerun: &dyn Fn(RunConfig) -> io::Result<RunRecord>,
) -> io::Result<bool> {
    if run.problems.is_empty() || !run.problems.iter().all(|problem| problem.kind.is_of_test()) {
        return Ok(false);
    }
    if varied.tolerance().exceeds_load(&given.tolerance(), &run.schedule) {
        return Ok(true);
    }
    Ok(!has_had_enough(run, [given, varied], rerun)?)
}

/// Whether the run had all the load that the test's expectations need: they are met without faults, either with no operation at
/// all, or with those that have succeeded.
fn has_had_enough(
    run: &RunRecord,
    [given, varied]: [&RunConfig; 2],
    rerun: &dyn Fn(RunConfig) -> io::Result<RunRecord>,
) -> io::Result<bool> {
    let tolerance = given.tolerance();
    let is_own_change = |step: &&Step| match &step.action {
        Scheduled::Fault(fault @ FaultStep::Node(..)) => tolerance.has(fault.kind()),
        _ => false,
    };
    let changes: Vec<&Step> = run.schedule.steps.iter().filter(is_own_change).collect();

    let at_given_latency = Schedule { latency: None, ..run.schedule.clone() };
    let end = (given.rate > 0.0).then_some(varied.time_limit);

    for operations in [Vec::new(), successful_operations(run)] {
        let mut steps: Vec<Step> = changes.iter().copied().chain(operations).cloned().collect();
        steps.compact_sort_by_key(|step| step.time);

        let control = rerun(given.control(&at_given_latency, steps, end))?;
        if control.problems.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

fn successful_operations(run: &RunRecord) -> Vec<&Step> {
    let entries = run.history.outline().operations();
    let has_succeeded =
        |invocation| run.history.other_half(invocation).is_some_and(|at| entries[at].kind == Kind::Ok);

    run.scheduled_operations()
        .filter(|(_, invocation)| has_succeeded(*invocation))
        .map(|(step, _)| step)
        .collect()
}
