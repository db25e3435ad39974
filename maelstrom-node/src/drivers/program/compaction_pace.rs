//! Paces the background steps of a log compaction, so that they don't delay requests.
//!
//! A request can need many turns of the event loop: it may arrive in pieces, or wait for other members. With a step in each turn, it
//! would wait for all those steps. So each step is followed by a pause of the same length, in which the node does only its own work.

use std::time::{Duration, Instant};

#[derive(Default)]
pub(super) struct CompactionPace {
    pause_end: Option<Instant>,
}

impl CompactionPace {
    /// Records a compaction step that has just ended and took `length`. The next step has to wait for at least as long.
    pub(super) fn note_step(&mut self, now: Instant, length: Duration) {
        self.pause_end = self.pause_end.max(Some(now + length));
    }

    pub(super) fn time_until_step(&self, now: Instant) -> Duration {
        self.pause_end.map_or(Duration::ZERO, |end| end.saturating_duration_since(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_is_followed_by_a_pause_that_writes_neither_shorten_nor_prolong() {
        let start = Instant::now();
        let millis = Duration::from_millis;
        let mut pace = CompactionPace::default();
        assert_eq!(pace.time_until_step(start), Duration::ZERO);

        pace.note_step(start, millis(300));
        pace.note_step(start + millis(100), Duration::ZERO);

        assert_eq!(pace.time_until_step(start + millis(100)), millis(200));
        assert_eq!(pace.time_until_step(start + millis(300)), Duration::ZERO);
    }
}
