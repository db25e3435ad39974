//! Where the step debugger opens: at a trace, or at the last good step of a timed run.

use std::time::Duration;

use super::{ByHand, is_requested};
use crate::{
    harness::record::RunRecord,
    model_check::{self, Bounds, Exploration, Setup, trace::Trace},
    report::findings::TurningPoint,
};

/// Replays a trace. If the environment asks for the step debugger, it opens the trace there and does not
/// return.
pub(crate) fn replay_or_debug(setup: &dyn Fn(Bounds) -> Setup, trace: &Trace) -> Exploration {
    let replayed = model_check::replay(setup, trace);

    if is_requested() {
        let trace = Trace { version: Some(replayed.version), ..trace.clone() };
        ByHand::new(setup(replayed.bounds)).open(&trace, None);
    }
    replayed.result
}

/// Returns the time right before a run's failure became inevitable, or else before it showed.
pub(crate) fn last_good_time(run: &RunRecord, turning_point: Option<&TurningPoint>) -> Duration {
    let first_bad_time = match turning_point.and_then(|turning_point| turning_point.event.as_ref()) {
        Some(event) => run.history_start + Duration::from_nanos(event.time),
        None => run.failure_time(),
    };
    first_bad_time.saturating_sub(Duration::from_nanos(1))
}
