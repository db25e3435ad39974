//! The time for which a busy machine keeps the nodes from starting. It does not count against the limits of their handshake.
//!
//! The nodes are measured together, since one may need another to answer its `init`. So the time that they take from each other counts.
//! [`Wait`] also counts a thirtieth of the delay, so that a start always ends.

use std::time::Duration;

use maelstrom::driver_api::own_time::{Activity, Wait};

use crate::{base::clock::MAX_PAUSE, harness::handshake::Stage};

/// The time between two looks at the nodes. Most starts end before the first. [`Wait`] would skip a look that came much sooner.
const INTERVAL: Duration = Duration::from_millis(250);
/// A shorter delay is not worth a warning.
const MIN_WARNED: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct StartDelay {
    own_time: Wait,
    looked_at: Duration,
}

impl StartDelay {
    /// Calls `look` if that is due, and then returns the delay since the previous look.
    pub(super) fn measure(&mut self, now: Duration, look: &dyn Fn() -> Option<Activity>) -> Option<Duration> {
        let real_time = now.checked_sub(self.looked_at).filter(|time| *time >= INTERVAL)?;
        let earlier = self.total();

        // After a longer time, the workbench itself has had no processor to send a request or to read a reply.
        self.own_time.add(real_time.min(MAX_PAUSE), look);
        self.looked_at = now;

        Some(self.total().saturating_sub(earlier))
    }

    fn total(&self) -> Duration {
        self.looked_at.saturating_sub(self.own_time.time())
    }

    /// Returns the warning for a start that has succeeded after this time, if Maelstrom might not have waited for it.
    pub(super) fn warning(&self, start: Duration) -> Option<String> {
        (start > Stage::Init.timeout() && self.total() >= MIN_WARNED).then(|| {
            format!(
                "the nodes took {:.1} s to start, of which they waited {:.1} s for a processor. Maelstrom would count that time, \
                 and might end the test: close other programs",
                start.as_secs_f64(),
                self.total().as_secs_f64()
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Duration = Duration::from_secs(20);

    /// Measures a start in which the nodes have this state and this percentage of a processor, with a call after each step.
    fn measured(state: &str, percent: u32, step_ms: u64) -> (u64, Option<String>) {
        let mut delay = StartDelay::default();
        let step = Duration::from_millis(step_ms);
        let times = (1..).map(|count| step * count).take_while(|now| *now <= START);

        let parts = times
            .filter_map(|now| delay.measure(now, &|| Some(Activity::in_state(state, now * percent / 100))));
        let sum: Duration = parts.sum();

        assert_eq!(delay.warning(Stage::Init.timeout()), None);
        (sum.as_secs(), delay.warning(START))
    }

    #[test]
    fn nodes_that_sleep_or_compute_have_no_delay() {
        for step_ms in [1, 70, 250, 500] {
            for (state, percent) in [("S", 0), ("R", 100), ("R", 200)] {
                assert_eq!(measured(state, percent, step_ms), (0, None), "{state} {percent} {step_ms}");
            }
        }
    }

    #[test]
    fn the_time_without_a_processor_is_a_delay() {
        for step_ms in [1, 70, 250, 500] {
            let (seconds, warning) = measured("R", 25, step_ms);

            assert!((14..=15).contains(&seconds), "{seconds} s with {step_ms}");
            assert!(warning.unwrap().starts_with("the nodes took 20.0 s to start, of which they waited 1"));
        }
    }

    #[test]
    fn a_stall_of_the_workbench_is_a_delay() {
        assert_eq!(measured("S", 0, 10_000).0, 19);
    }
}
