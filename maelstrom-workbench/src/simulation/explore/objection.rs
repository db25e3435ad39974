//! Whether a failing order is one that a run of the test could have.
//!
//! A model check knows orders, and only a run knows times. So an order fails a test only if the missing times can't have mattered.

use std::{fmt, time::Duration};

use crate::{
    model_check::{self, Exploration, OrderTiming},
    simulation::TestDefinition,
    timed::transcript::Transcriber,
};

/// Why a failing order may be impossible in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Objection {
    /// It has no steps. The runs have passed the same start and recovery, with the test's times and load.
    NoSteps,
    TooLittleTime,
    /// It fails only in a recovery that is longer than the test's own, as when a lease expires.
    TooMuchTime,
    ClockReading,
    /// With the latency, a timer falls due before its messages have arrived.
    EarlierTimer,
    /// A message waits for longer than the test allows.
    LateMessage,
}

impl TestDefinition {
    /// Takes the longest time for which a run may hold a message, if the test bounds that.
    pub(super) fn objection_to(&self, result: &Exploration, max_hold: Option<Duration>) -> Option<Objection> {
        let failure = result.failure.as_ref()?;
        let trace = failure.trace();

        // Returns the timing of the order, if it fails that test in the same way.
        let replay_in = |mut test: Self| {
            for name in &result.starved_properties {
                test.remove_liveness_property(name);
            }

            let setup = |bounds| test.setup_of_trace(&trace, bounds, &mut Transcriber::default());
            let replayed = model_check::replay(&setup, &trace);
            replayed.result.failure.filter(|again| again.is_like(failure)).map(|_| replayed.timing)
        };

        let Some(timing) = replay_in(self.with_whole_time_to_recover()) else {
            return Some(Objection::TooLittleTime);
        };
        if replay_in(self.with_new_lookups()).is_none() {
            return Some(Objection::TooMuchTime);
        }
        if trace.steps.is_empty() {
            return Some(Objection::NoSteps);
        }
        Objection::of_timing(&timing, self.config.latency.least(), max_hold)
    }

    /// Returns the test with a recovery that lasts as long as a whole run. A trace begins in a cluster that has only just started.
    pub(super) fn with_whole_time_to_recover(&self) -> Self {
        let mut test = self.with_new_lookups();
        let config = &mut test.config;

        config.recovery_time = Some(config.time_limit.saturating_add(config.time_to_recover()));
        config.silent_within = config.silent_within.map(|time| config.time_limit.saturating_add(time));
        test
    }

    /// Returns the calls that set the times of its recovery.
    pub(super) fn calls_for_recovery(&self) -> String {
        let call = |name, time: Duration| format!(".{name}(Duration::from_millis({}))", time.as_millis());
        let silence = self.config.silent_within.map(|time| call("falls_silent", time));

        call("recovery_time", self.config.time_to_recover()) + &silence.unwrap_or_default()
    }
}

impl Objection {
    /// Lets each message take the least `latency`, or as much longer as the order demands.
    fn of_timing(timing: &OrderTiming, latency: Duration, max_hold: Option<Duration>) -> Option<Self> {
        // The messages that are still in flight take one more hop.
        let duration = latency.saturating_mul(timing.hops + 1);
        let longest_hold = latency.saturating_mul(timing.longest_flight.saturating_sub(1));

        let is_timer_earlier = timing.nearest_timer.is_some_and(|timer| timer <= duration)
            || timing.critical_latency.is_some_and(|critical| critical <= latency);

        // A message that waits for other steps of its own hop needs a short hold, for which only a bound of zero has no room.
        let is_too_short = |max_hold: Duration| {
            longest_hold > max_hold || (max_hold.is_zero() && timing.has_waiting_message)
        };

        if timing.has_read_clock {
            Some(Self::ClockReading)
        } else if !latency.is_zero() && is_timer_earlier {
            Some(Self::EarlierTimer)
        } else if max_hold.is_some_and(is_too_short) {
            Some(Self::LateMessage)
        } else {
            None
        }
    }
}

impl fmt::Display for Objection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoSteps => "it has no operation, timer or fault, and the runs pass",
            Self::TooLittleTime => "it does not fail that way if the cluster has the whole time of a run",
            Self::TooMuchTime => "it does not fail that way within the test's own time to recover",
            Self::ClockReading => {
                "a node reads its clock, and no time passes while messages are on their way"
            }
            Self::EarlierTimer => "with the test's `latency`, a timer would fall due before its last step",
            Self::LateMessage => "a message would be later than the test allows",
        })
    }
}
