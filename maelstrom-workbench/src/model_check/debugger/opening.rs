//! Where the step debugger opens: at a trace, or at the last good step of a timed run.

use std::{path::Path, time::Duration};

use super::{
    ByHand, is_requested,
    server::{read_trace, requested_file},
};
use crate::{
    diagnosis::{Diagnosis, repeat::FirstRun},
    harness::record::Run,
    model_check::{
        self, Bounds, Exploration, Setup,
        trace::{Origin, ShrunkRun, Trace},
    },
    report::findings::TurningPoint,
};

/// Where the step debugger begins after a failing simulation.
pub(crate) enum Opening<'r> {
    /// The environment names a file that says from which run it continues.
    Saved(Box<Trace>),
    /// The shrunk run, which the user has read.
    Shrunk { run: Box<FirstRun<'r>>, changes: ShrunkRun, until: Duration },
    /// The original run: there is no other, or the environment names a file whose steps continue it without saying so.
    Original,
}

impl<'r> Opening<'r> {
    pub(crate) fn of(first: &'r FirstRun<'_>, diagnosis: &'r Diagnosis) -> Self {
        if let Some(file) = requested_file() {
            return Self::of_file(&file);
        }

        let shrunk = diagnosis.shrunk.as_ref().and_then(|shrunk| {
            let changes = ShrunkRun::of(&shrunk.options)?;
            let run = Box::new(first.of_shrunk(shrunk, &diagnosis.shrunk_transcript));
            Some(Self::Shrunk { run, changes, until: time_in_shrunk_run(&shrunk.run) })
        });
        shrunk.unwrap_or(Self::Original)
    }

    /// A file that can't be read is reported when it is followed.
    fn of_file(file: &Path) -> Self {
        let trace = read_trace(file).ok();
        let of_timed_run = trace.filter(|trace| matches!(trace.origin, Some(Origin::TimedRun { .. })));

        of_timed_run.map(Box::new).map_or(Self::Original, Self::Saved)
    }
}

/// Replays a trace. If the environment asks for the step debugger, it opens the trace there and does not
/// return.
pub(crate) fn replay_or_debug(setup: &dyn Fn(Bounds) -> Setup, trace: &Trace) -> Exploration {
    let replayed = model_check::replay(setup, trace);

    if is_requested() {
        let trace = Trace { version: Some(replayed.version), ..trace.clone() };
        let mut by_hand = ByHand::new(setup(replayed.bounds));

        // A tour tells its end itself.
        if let Some(failure) = replayed.result.failure.as_ref().filter(|_| trace.captions.is_empty()) {
            by_hand = by_hand.before_failure_of(&failure.run);
        }
        by_hand.open(&trace, None);
    }
    replayed.result
}

/// Returns the time at which a shrunk run is opened. If a checker blames an operation, its request is then in flight: it is often
/// the first one, and there would be nothing to see before it.
fn time_in_shrunk_run(run: &Run) -> Duration {
    if run.problems.is_empty() {
        run.failure_time().max(run.setup_end.time)
    } else {
        last_good_time(run, None)
    }
}

/// Returns the time right before a run's failure became inevitable, or else before it showed.
pub(crate) fn last_good_time(run: &Run, turning_point: Option<&TurningPoint>) -> Duration {
    let first_bad_time = match turning_point.and_then(|turning_point| turning_point.event.as_ref()) {
        Some(event) => run.history_start + Duration::from_nanos(event.time),
        None => run.failure_time(),
    };

    // The debugger would not run the rest of a setup.
    first_bad_time.saturating_sub(Duration::from_nanos(1)).max(run.setup_end.time)
}
