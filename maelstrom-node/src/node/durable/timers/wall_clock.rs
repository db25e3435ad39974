//! Detects a delay that is passed to [`DurableTimers::at`](super::DurableTimers::at) in place of a Unix time.
//!
//! Both are a `Duration`, so only the value distinguishes them. `at` gets no context, so each step tells its thread the node's time.

use std::{cell::Cell, time::Duration};

/// The Unix time of the start of 1980. A smaller value is assumed to be a delay that was passed as a time by mistake: no delay is
/// longer, and no timer of a running service is older.
const END_OF_1970S: Duration = Duration::from_hours(3_652 * 24);
/// The Unix time of the start of 2000. A wall clock before that is unset or belongs to a test, and a timer may then really be
/// meant for a time in the 1970s.
const MIN_REAL_CLOCK: Duration = Duration::from_hours(10_957 * 24);

thread_local! {
    /// Whether this thread runs a step of a node whose wall clock has reached [`MIN_REAL_CLOCK`].
    static IS_CLOCK_REAL: Cell<bool> = const { Cell::new(false) };
}

/// Makes the wall clock of a node known to this thread, until it is dropped.
pub(crate) struct WallClockScope {
    outer: bool,
}

impl WallClockScope {
    #[inline]
    pub(crate) fn enter(unix_time: Duration) -> Self {
        Self { outer: IS_CLOCK_REAL.replace(unix_time >= MIN_REAL_CLOCK) }
    }
}

impl Drop for WallClockScope {
    #[inline]
    fn drop(&mut self) {
        IS_CLOCK_REAL.set(self.outer);
    }
}

/// Panics if a delay seems to have been passed as a Unix time: the time is in the 1970s, although the node's clock is decades
/// later. Zero is allowed, since it is the usual way to say "at once".
#[track_caller]
pub(super) fn refuse_delay(unix_time: Duration) {
    assert!(
        unix_time.is_zero() || unix_time >= END_OF_1970S || !IS_CLOCK_REAL.get(),
        "`DurableTimers::at` takes a time since the Unix epoch, but {unix_time:?} is in the 1970s: pass a delay to `after`. If the \
         time comes from a client, validate it first"
    );
}
