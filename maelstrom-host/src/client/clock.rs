//! The client's clock, which keeps running while its machine is suspended.
//!
//! `Instant` stands still then, but the service's keys expire. A call would treat its key as fresh, and its
//! retry would run again.

use std::time::{Duration, Instant, SystemTime};

/// The minimum lead of the wall clock over the monotonic clock that counts as a suspension of the machine. A smaller difference is
/// noise, which must not add up.
const MIN_SUSPENSION: Duration = Duration::from_millis(100);

pub(crate) struct Clock {
    elapsed: Duration,
    monotonic: Instant,
    wall: SystemTime,
}

impl Clock {
    pub(crate) fn start() -> Self {
        Self { elapsed: Duration::ZERO, monotonic: Instant::now(), wall: SystemTime::now() }
    }

    /// Returns the time since the start. A wall clock that is set ahead counts as a suspension, which only ends calls early.
    pub(crate) fn now(&mut self) -> Duration {
        self.advance(Instant::now(), SystemTime::now())
    }

    fn advance(&mut self, monotonic: Instant, wall: SystemTime) -> Duration {
        let awake = monotonic - self.monotonic;
        let passed = wall.duration_since(self.wall).unwrap_or_default();
        let step = if passed >= awake + MIN_SUSPENSION { passed } else { awake };

        *self = Self { elapsed: self.elapsed + step, monotonic, wall };
        self.elapsed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_suspension_counts_even_after_the_wall_clock_was_set_back() {
        let millis = Duration::from_millis;
        let start = Instant::now();
        let wall_at = |time| SystemTime::UNIX_EPOCH + millis(time);
        let mut clock = Clock { elapsed: Duration::ZERO, monotonic: start, wall: wall_at(900_000) };

        for (monotonic, wall, expected) in [
            (10, 900_011, 10),
            (20, 900_020, 20),
            (30, 0, 30),
            (40, 170_010, 170_040),
            (50, 170_020, 170_050),
        ] {
            assert_eq!(clock.advance(start + millis(monotonic), wall_at(wall)), millis(expected));
        }
    }
}
