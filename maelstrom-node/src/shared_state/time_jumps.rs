//! Tracks the time jumps of a simulation, and rate-limits the timers that are overdue after one. No other
//! driver makes time jump.
//!
//! A timer that renews itself from its last deadline makes up for each period that it has missed. After a jump of years that would take
//! millions of events at one instant, which is a livelock to a simulation. So such timers *catch up* at a limited rate.

use std::{
    cell::{Cell, RefCell},
    task::Waker,
    time::Duration,
};

use super::{Runtime, observed::notice::Notice};

/// The maximum number of overdue timers that fire per period.
const MAX_CATCH_UPS: usize = 500;
const CATCH_UP_PERIOD: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct TimeJumps {
    /// The total length of the jumps of the node's own clock since its start. `None` until time has jumped,
    /// in this incarnation or an earlier one.
    pub(crate) own: Cell<Option<Duration>>,
    /// The total length of the jumps for the node within a wrapper. The wrapper's own clock never jumps.
    pub(crate) of_inner: Cell<Option<Duration>>,
    /// Wakes the task that runs the inner node.
    pub(crate) inner_waker: RefCell<Option<Waker>>,
    /// Whether the current step runs timers. A timer that a request sets does not catch up.
    pub(crate) is_in_timer_step: Cell<bool>,
    period_end: Cell<Duration>,
    catch_ups: Cell<usize>,
    has_reached_limit: Cell<bool>,
}

impl Runtime {
    /// Returns the part of [`now`](Self::now) that is due to jumps.
    #[inline]
    pub(crate) fn jumped(&self) -> Duration {
        self.time_jumps.own.get().unwrap_or_default()
    }

    /// Returns the actual delay for a timer or a sleep that requests this delay, after rate limiting.
    #[inline]
    pub(crate) fn paced_delay(&self, delay: Duration) -> Duration {
        if !delay.is_zero() || !self.time_jumps.is_in_timer_step.get() {
            return delay;
        }

        let pause = self.catch_up_pause();
        self.count_catch_ups(1);
        pause
    }

    /// Returns the time until another timer may catch up.
    pub(crate) fn catch_up_pause(&self) -> Duration {
        if self.time_jumps.catch_ups.get() < MAX_CATCH_UPS {
            return Duration::ZERO;
        }
        self.time_jumps.period_end.get().saturating_sub(self.now())
    }

    /// Counts timers that were already overdue when another timer set them, for the rate limit on catching up after a jump of
    /// time.
    pub(crate) fn count_catch_ups(&self, timers: usize) {
        let jumps = &self.time_jumps;
        if jumps.own.get().is_none() {
            return;
        }

        if self.now() >= jumps.period_end.get() {
            jumps.period_end.set(self.now() + CATCH_UP_PERIOD);
            jumps.catch_ups.set(0);
        }
        jumps.catch_ups.update(|count| count + timers);

        if jumps.catch_ups.get() >= MAX_CATCH_UPS && !jumps.has_reached_limit.replace(true) {
            self.notify(Notice::PacedTimers);
        }
    }
}
