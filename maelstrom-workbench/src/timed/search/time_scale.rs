//! The time scale of a design: the factor by which a search stretches its delays, its fault intervals and its short runs.
//!
//! The durations of the strategies suit a protocol with heartbeats of 100 ms and timeouts of 500 ms. The search does not know what a
//! timer is for, so it makes up to three estimates, and each run draws one of them.

use std::time::Duration;

use crate::{
    base::random::Streams,
    timed::{config::ClusterOptions, strategy::MAX_TIME_SCALE},
};

/// The durations at time scale 1: of the frequent short timers, of the longest timer, and of the longest lateness of a message.
const HEARTBEAT: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_millis(500);
const LATENESS: Duration = Duration::from_secs(2);

const DEFAULT_CALL_TIMEOUT: Duration = Duration::from_secs(1);

/// The time that a run needs at time scale 1 to see a few timeouts. No scale makes this exceed the test's time limit.
const MIN_RUN_LENGTH: Duration = Duration::from_secs(6);

/// The estimates of a design's time scale.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct TimeScales(Vec<u32>);

impl TimeScales {
    /// Estimates the scale from the timers that the nodes have set in a plain run, and from the test's `max_delay`.
    pub(super) fn estimate(mut timer_lengths: Vec<Duration>, test: &ClusterOptions) -> Self {
        // No run can show what follows a timer that is longer than the run.
        timer_lengths.retain(|length| *length < test.time_limit);
        timer_lengths.sort_unstable();

        // Nodes that only use the default timeout of calls reveal no time scale.
        if timer_lengths.iter().all(|length| *length == DEFAULT_CALL_TIMEOUT) {
            timer_lengths.clear();
        }

        // The first decile ignores the shortened first ticks of periodic timers. A protocol without heartbeats has only longer timers,
        // so this estimate is coarse: it is 1 below 500 ms, 10 below 5 s, and so on.
        let short = timer_lengths.get(timer_lengths.len() / 10);
        let of_heartbeat = short.map(|short| 10_u128.pow(ratio(*short, HEARTBEAT / 2).max(1).ilog10()));
        let of_timeout = timer_lengths.last().map_or(1, |longest| ratio(*longest, TIMEOUT));
        let of_max_delay = test.max_delay.map(|bound| ratio(bound, LATENESS));

        let limit = ratio(test.time_limit, MIN_RUN_LENGTH);
        let estimates = [of_heartbeat, Some(of_timeout), of_max_delay].into_iter().flatten();
        Self(estimates.map(|estimate| rounded_down(estimate.min(limit))).collect())
    }

    /// Returns the time scale of the run with this seed.
    ///
    /// The length of a short run grows with its scale, so short runs draw a high estimate less often. Each estimate then gets the same
    /// number of steps, and a wrong one can't use up the search.
    pub(super) fn draw(&self, seed: u64, is_short: bool) -> u32 {
        let weight = |scale: &&u32| if is_short { 1.0 / f64::from(**scale) } else { 1.0 };
        Streams::new(seed).stream("time-scale").weighted(self.0.iter(), weight).map_or(1, |scale| *scale)
    }
}

fn ratio(length: Duration, unit: Duration) -> u128 {
    length.as_nanos() / unit.as_nanos()
}

/// Rounds down to 1, 3, 10, 30 and so on, so that the estimate rarely depends on the seed of the plain run.
fn rounded_down(ratio: u128) -> u32 {
    let ratio = u32::try_from(ratio).unwrap_or(u32::MAX).clamp(1, MAX_TIME_SCALE);
    let power = 10_u32.pow(ratio.ilog10());

    if ratio >= 3 * power { 3 * power } else { power }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scales(timers_ms: &[u64], time_limit_s: u64, max_delay_s: Option<u64>) -> Vec<u32> {
        let test = ClusterOptions {
            time_limit: Duration::from_secs(time_limit_s),
            max_delay: max_delay_s.map(Duration::from_secs),
            ..ClusterOptions::new(["n0"])
        };
        TimeScales::estimate(timers_ms.iter().copied().map(Duration::from_millis).collect(), &test).0
    }

    #[test]
    fn the_scale_grows_with_all_durations() {
        for factor in [1, 10, 100, 1_000] {
            let timers = [7, 100, 100, 100, 100, 100, 100, 340, 450, 590].map(|millis| millis * factor);
            let scale = u32::try_from(factor).unwrap();

            assert_eq!(scales(&timers, 60 * factor, Some(3 * factor)), [scale; 3]);
        }
    }

    #[test]
    fn one_long_timeout_changes_only_one_estimate() {
        assert_eq!(scales(&[100, 100, 100, 10_000], 60, None), [1, 10]);
        assert_eq!(scales(&[100, 100, 100, 3_600_000], 60, None), [1, 1]);
    }

    #[test]
    fn the_default_timeout_of_calls_is_no_sign_of_a_slow_design() {
        assert_eq!(scales(&[1_000; 9], 60, None), [1]);
        assert_eq!(scales(&[1_000, 1_000, 5_000], 60, None), [10, 10]);
    }

    #[test]
    fn short_runs_spend_the_same_time_at_each_estimate() {
        let scaled =
            |is_short| (0..1_100).filter(|seed| TimeScales(vec![1, 10]).draw(*seed, is_short) == 10).count();

        assert!((70..130).contains(&scaled(true)), "{}", scaled(true));
        assert!((500..600).contains(&scaled(false)), "{}", scaled(false));
    }

    #[test]
    fn a_scaled_run_fits_the_time_limit() {
        assert_eq!(scales(&[4_000], 10, Some(1_000)), [1, 1, 1]);
        assert_eq!(scales(&[4_000], 20, Some(1_000)), [3, 3, 3]);
        assert_eq!(scales(&[], u64::MAX, Some(u64::MAX)), [1, MAX_TIME_SCALE]);
    }
}
