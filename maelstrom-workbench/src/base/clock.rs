//! The monotonic clock for timeouts, and for the time limits that users set. It stands still while the
//! program is suspended, as by Ctrl-Z.
//!
//! No signal announces every suspension, but one follows it. So the clock leaves out a long pause between two readings if that
//! [signal](super::signals) has come.

use std::{
    ops::Add,
    sync::{
        LazyLock, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use super::signals::FLAGS;

/// Code that waits for a node reads the clock more often than this, unless it is stalled or suspended.
pub(crate) const MAX_PAUSE: Duration = Duration::from_millis(500);
/// The time that another thread may need to handle the signal which ends a suspension.
const SIGNAL_DELAY: Duration = Duration::from_millis(20);

static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);
static CLOCK: Mutex<Clock> = Mutex::new(Clock { last_reading: Duration::ZERO, suspended: Duration::ZERO });

/// A reading of the clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AwakeInstant(Duration);

struct Clock {
    last_reading: Duration,
    suspended: Duration,
}

impl AwakeInstant {
    /// Reads the clock.
    pub fn now() -> Self {
        let Some(flags) = FLAGS.get() else { return Self(ORIGIN.elapsed()) };

        let mut clock = Clock::lock();
        Self(clock.read(ORIGIN.elapsed(), || take_continuation(&flags.was_continued)))
    }

    /// Returns the time that has passed since then.
    pub fn elapsed(self) -> Duration {
        Self::now().0.saturating_sub(self.0)
    }

    /// Returns the time that is left until then.
    pub fn remaining(self) -> Duration {
        self.0.saturating_sub(Self::now().0)
    }

    /// Whether no time is left until then.
    pub fn is_past(self) -> bool {
        Self::now() >= self
    }
}

/// A time limit may be as long as `Duration::MAX`, so the sum saturates.
impl Add<Duration> for AwakeInstant {
    type Output = Self;

    fn add(self, time: Duration) -> Self {
        Self(self.0.saturating_add(time))
    }
}

impl Clock {
    fn lock() -> MutexGuard<'static, Self> {
        CLOCK.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn read(&mut self, real_time: Duration, was_suspended: impl FnOnce() -> bool) -> Duration {
        let now = real_time.saturating_sub(self.suspended);
        let pause = now.saturating_sub(self.last_reading);

        if pause > MAX_PAUSE && was_suspended() {
            self.suspended += pause;
        } else {
            self.last_reading = now;
        }
        self.last_reading
    }
}

/// Returns all the time that the clock has left out.
#[cfg(all(unix, feature = "programs"))]
pub(crate) fn time_suspended() -> Duration {
    Clock::lock().suspended
}

fn take_continuation(was_continued: &AtomicBool) -> bool {
    let take = || was_continued.swap(false, Ordering::Relaxed);

    take() || {
        thread::sleep(SIGNAL_DELAY);
        take()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_pause_after_which_the_program_was_continued_is_left_out() {
        let mut clock = Clock { last_reading: Duration::ZERO, suspended: Duration::ZERO };
        let readings = [(100, true), (5_100, false), (9_100, true), (9_200, false)]
            .map(|(ms, was_suspended)| clock.read(Duration::from_millis(ms), || was_suspended).as_millis());

        assert_eq!(readings, [100, 5_100, 5_100, 5_200]);
        assert_eq!(clock.suspended, Duration::from_secs(4));
    }
}
