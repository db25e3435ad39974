//! The confirmation of a counterexample, by runs in which no states are merged.

use std::{mem, time::Duration};

use maelstrom_check::__private::Cause;

use super::{Plan, shrink::follow};
use crate::{
    harness::checker::Verdict,
    model_check::{
        Action, Choice, FailingOrder, State, StateSpace, commentary::Commentary, replay,
        state_space::RecoveryLog, trace::Trace,
    },
};

/// The time by which a node's clock may lag behind the others without counting as drift. Nodes never start at the very same time.
const CLOCK_LAG: Duration = Duration::from_micros(1);
/// The maximum number of a trace's last timers that are left out, in all combinations, when it is tried with one shared clock.
const MAX_OPTIONAL_TIMERS: usize = 5;
/// How often a trace is run before a claim rests on its outcome. Nodes that pass or fail by chance then seem to need
/// drifting clocks at most once in 4¹⁰ times.
const REPETITIONS: usize = 10;

/// Makes these choices in an uncached run. Returns its trace, history and journal if it fails.
pub(super) fn confirm(space: &mut StateSpace, choices: &[Choice]) -> Option<FailingOrder> {
    // The warnings of other traces explain nothing about this one.
    space.servers.take_warnings(false);

    // A counterexample that was found in time is worth a few more runs.
    without_limits(space, |space| {
        let mut failure = record(space, choices).1?;
        failure.does_repeat = (0..REPETITIONS).all(|_| space.walk(follow(choices)).is_some());
        failure.needs_clock_drift = failure.does_repeat && passes_with_one_clock(space, choices);
        Some(failure)
    })
}

/// Returns the trace of some choices.
pub(super) fn trace_of(space: &mut StateSpace, choices: &[Choice]) -> Trace {
    without_limits(space, |space| record(space, choices).0)
}

/// Whether a counterexample fails in the same way when a user replays it. Unlike a search, a replay never reuses a request id.
pub(super) fn fails_in_replay(plan: Plan<'_>, failure: &FailingOrder) -> bool {
    let trace = failure.trace();
    let setup = |bounds| (plan.create_setup)(bounds, trace.origin.as_slice());

    let Some(again) = replay(&setup, &trace).result.failure else { return false };

    // The values that a property shows may be in the order of a hash map.
    match (failure.run.problems.first(), again.run.problems.first()) {
        (Some(first), Some(second)) if first.kind.property().is_some() => first.kind == second.kind,
        _ => again.reason == failure.reason,
    }
}

fn record(space: &mut StateSpace, choices: &[Choice]) -> (Trace, Option<FailingOrder>) {
    space.run_uncached(|space, initial| {
        let mut recording = space.begin_recording(&initial);
        let mut trace = space.empty_trace();
        let mut commentary = Commentary::new(space, &recording);

        let mut log = RecoveryLog::default();
        let result =
            space.walk_from(initial, Some(&mut log), follow(choices), |space, state: &mut State, choice| {
                let transition = space.take(state, choice);
                commentary.add_step(space, &mut recording, &transition);
                trace.steps.push(transition.step);
            });

        let failure = result.err().and_then(|violation| {
            commentary.add_failure(space, &mut recording, &log, &violation);

            let mut run = recording.into_checked_run(&space.setup);
            run.remark(space.servers.take_warnings(true));

            let mut results = run.check_results.iter().map(|(_, result)| result);
            if let Some(reason) =
                results.find(|it| Cause::CheckerFailed.explains(it)).and_then(|it| it.explanation())
            {
                space.clients.histories.doubt_model(reason);
            }

            // The search has its own test of histories, but only the checker's finding is a witness.
            (run.verdict() == Verdict::Invalid).then(|| FailingOrder::new(&trace, commentary, run))
        });
        (trace, failure)
    })
}

/// Whether the trace passes in every way in which it can run if all nodes share one clock.
///
/// With one clock, the step of a timer also fires the earlier timers of other nodes. The trace's own steps for these timers may
/// then be too many, so it is also tried without them. Timers that are due at the same time may fire in the same step, or later.
fn passes_with_one_clock(space: &mut StateSpace, choices: &[Choice]) -> bool {
    if space.rules.has_synchronized_clocks || space.servers.nodes.len() == 1 {
        return false;
    }

    let passes = [Duration::ZERO, CLOCK_LAG].into_iter().all(|lag| {
        space.rules.synchronize_clocks(lag);
        with_fewer_timers(choices).all(|choices| space.walk(follow(&choices)).is_none())
    });
    let passes = passes && (0..REPETITIONS).all(|_| space.walk(follow(choices)).is_none());

    space.rules.let_clocks_drift();
    passes
}

/// Returns the choices, and then the same without each combination of their last timers.
fn with_fewer_timers(choices: &[Choice]) -> impl Iterator<Item = Vec<Choice>> {
    let is_timer =
        |position: &usize| matches!(choices[*position].action, Action::Timer(_) | Action::NextTimer(_));
    let timers: Vec<usize> = (0..choices.len()).rev().filter(is_timer).take(MAX_OPTIONAL_TIMERS).collect();

    (0..1_u32 << timers.len()).map(move |combination| {
        let mut fewer = choices.to_vec();
        for (bit, position) in timers.iter().enumerate() {
            if combination >> bit & 1 == 1 {
                fewer.remove(*position);
            }
        }
        fewer
    })
}

fn without_limits<T>(space: &mut StateSpace, work: impl FnOnce(&mut StateSpace) -> T) -> T {
    let limits = mem::take(&mut space.pruning.limits);
    let result = work(space);
    space.pruning.limits = limits;
    result
}
