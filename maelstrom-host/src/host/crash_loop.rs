//! Detects a crash loop: a node that keeps crashing, even if it is running at the moment.

use std::{collections::VecDeque, time::Duration};

/// The number of short-lived node processes in a row that count as a crash loop.
const CRASHES: usize = 3;
const LONG_LIFE: Duration = Duration::from_secs(300);
/// The minimum uptime that ends a crash loop. The node also has to run twice as long as it did during the loop.
const MIN_STEADY_LIFE: Duration = Duration::from_secs(15);

#[derive(Default)]
pub(super) struct CrashLoop {
    /// How long each of the latest short-lived processes ran.
    lives: VecDeque<Duration>,
}

impl CrashLoop {
    pub(super) fn note_crash(&mut self, life: Duration) {
        if life >= LONG_LIFE {
            return self.lives.clear();
        }

        self.lives.push_front(life);
        self.lives.truncate(CRASHES);
    }

    /// Whether the crash loop continues. `life` is how long the current process has been running.
    pub(super) fn goes_on(&self, life: Duration) -> bool {
        let is_too_short = |earlier: &Duration| life < (*earlier * 2).clamp(MIN_STEADY_LIFE, LONG_LIFE);
        self.lives.len() == CRASHES && self.lives.iter().any(is_too_short)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loop_of_any_pace_shows_from_its_third_crash_until_the_node_is_steady() {
        let mut rng = fastrand::Rng::with_seed(1);
        let mut crashes = CrashLoop::default();

        for pace in 1..150 {
            for count in 0..10 {
                let life = Duration::from_secs(rng.u64(pace..2 * pace));

                assert_eq!(crashes.goes_on(life), count >= 3);
                crashes.note_crash(life);
            }

            assert!(!crashes.goes_on(Duration::from_secs((4 * pace).clamp(15, 300))));
            crashes.note_crash(LONG_LIFE);
        }
    }
}
