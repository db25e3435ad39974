//! Chooses where the step debugger opens: at a trace, or shortly before the last step that the failure of a
//! timed run needs.

use std::time::Duration;

use super::{
    ByHand, is_requested,
    opening_times::{opening_times, time_of_steps_without_origin},
    server::{read_trace, requested_file},
    test_run::TestRun,
};
use crate::{
    diagnosis::{
        Diagnosis, Journal,
        repeat::{Divergence, FirstRun, RerunError},
    },
    harness::{panics, record::Run},
    model_check::{
        self, Bounds, Exploration, Setup,
        trace::{Origin, ScheduledRun, Trace},
    },
    report::findings::TurningPoint,
    timed::transcript::Transcriber,
};

/// A failing simulation, and the means to stop it at any time.
pub(crate) struct FailingSimulation<'s, E> {
    pub(crate) first: &'s FirstRun<'s>,
    pub(crate) diagnosis: &'s Diagnosis,
    /// The value of the same field in [`Origin::TimedRun`], for the traces that continue this simulation.
    pub(crate) has_own_clients: bool,
    /// Runs the timed prefix of a trace, and returns the setup that continues it.
    pub(crate) setup: &'s dyn Fn(&Trace, &mut Transcriber) -> Result<Setup, E>,
}

impl<E: From<Divergence>> FailingSimulation<'_, E> {
    /// Returns the step debugger, and the trace with which it opens. It prefers the shrunk run, which the user has read.
    ///
    /// # Errors
    /// If the nodes can't be started, or if a rerun differs from the run that it repeats.
    pub(crate) fn debugger(&self) -> Result<(ByHand, Trace), E> {
        let Self { first, diagnosis, .. } = *self;

        // A file that can't be read is reported when it is followed.
        if let Some(file) = requested_file() {
            return self.resume(read_trace(&file).ok());
        }

        match &diagnosis.shrunk {
            Some(shrunk) => self.open(&first.of_shrunk(shrunk, &diagnosis.shrunk_transcript), true),
            None => self.open(first, false),
        }
    }

    fn trace_leaving(&self, failing: &FirstRun<'_>, until: Duration, is_shrunk: bool) -> Trace {
        let scheduled = ScheduledRun::of(failing.run, failing.config.time_limit, until, is_shrunk);
        Trace::leaving(scheduled, until, self.has_own_clients)
    }

    /// Returns the debugger for saved steps, which determine the time at which it takes over from the timed run.
    fn resume(&self, saved: Option<Trace>) -> Result<(ByHand, Trace), E> {
        let Self { first, diagnosis, .. } = *self;

        if let Some(trace) = saved.filter(|trace| matches!(trace.origin, Some(Origin::TimedRun { .. }))) {
            let setup = (self.setup)(&trace, &mut Transcriber::default())?;
            let told = diagnosis.shrunk.as_ref().map_or(first.run, |shrunk| &shrunk.run);
            return Ok((ByHand::new(setup).before_failure_of(told), trace));
        }

        let until = time_of_steps_without_origin(first.run, diagnosis.turning_point.as_ref());
        let trace = self.trace_leaving(first, until, false);
        let setup = first.repeat_beginning(|transcriber| (self.setup)(&trace, transcriber))??;
        Ok((ByHand::new(setup).before_failure_of(first.run), trace))
    }

    /// Opens a run before its failure. Each rerun is compared with that run.
    fn open(&self, failing: &FirstRun<'_>, is_shrunk: bool) -> Result<(ByHand, Trace), E> {
        let explain =
            |divergence: Divergence| if is_shrunk { divergence.of_shrunk_run() } else { divergence };
        let run = match failing.with_details(Journal::Missing) {
            Ok(run) => run,
            Err(RerunError::Differs(divergence)) => return Err(explain(divergence).into()),
            // The setup below reports why the nodes do not start.
            Err(RerunError::NotMade(_)) => failing.run.clone(),
        };

        let turning_point = self.diagnosis.turning_point.as_ref().filter(|_| !is_shrunk);
        open_before_failure(run, is_shrunk, turning_point, |until| {
            let trace = self.trace_leaving(failing, until, is_shrunk);
            let setup = failing.repeat_beginning(|transcriber| (self.setup)(&trace, transcriber));
            Ok((setup.map_err(explain)??, trace))
        })
    }
}

/// Opens a run at the first of its [`opening_times`] from which the debugger's own steps reach the same failure.
///
/// `leave` repeats the run up to a time, and returns the setup and the trace that continue it.
pub(crate) fn open_before_failure<E>(
    run: Run,
    is_shrunk: bool,
    turning_point: Option<&TurningPoint>,
    leave: impl Fn(Duration) -> Result<(Setup, Trace), E>,
) -> Result<(ByHand, Trace), E> {
    let mut earliest = None;

    for until in opening_times(&run, is_shrunk, turning_point) {
        let (setup, trace) = leave(until)?;
        let mut debugger = ByHand::new(setup).before_failure_of(&run);
        debugger.restart_with(&trace);

        debugger.test_run = panics::without_messages(|| debugger.steps_to_failure(&run, until));
        if debugger.test_run.is_some() {
            return Ok((debugger, trace));
        }
        earliest.get_or_insert((debugger, trace));
    }

    let (mut debugger, trace) = earliest.expect("every run has an opening time");
    debugger.test_run = Some(TestRun::Timed(Box::new(run)));
    Ok((debugger, trace))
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

            // Saved steps may start the cluster in another way.
            if requested_file().is_none() {
                by_hand.test_run = Some(by_hand.steps_of_counterexample(&trace));
            }
        }
        by_hand.open(&trace, None);
    }
    replayed.result
}

/// Returns the time at which the debugger must take over `run` to follow the saved steps that the environment names, if it names
/// any.
#[cfg(all(unix, feature = "programs"))]
pub(crate) fn time_of_saved_steps(run: &Run, turning_point: Option<&TurningPoint>) -> Option<Duration> {
    match read_trace(&requested_file()?).ok().and_then(|trace| trace.origin) {
        Some(Origin::TimedRun { until, .. }) => Some(until),
        _ => Some(time_of_steps_without_origin(run, turning_point)),
    }
}
