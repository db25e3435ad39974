//! The clock that openraft sees. It runs slower by the [slowdown](crate::slowdown), which stretches all of Raft's times.
//!
//! That is safe, because no read relies on a lease.

use std::{
    cell::{Cell, RefCell},
    ops::{Add, AddAssign, Sub, SubAssign},
    rc::Rc,
    time::Duration,
};

use maelstrom::{
    driver_api::wrapper::{self, Outer},
    future::FutureExt,
};
use maelstrom_admin::ELECTION_TIMEOUT_MS;

use super::{Signal, current};
use crate::{
    slowdown::{Slowdown, factor_for},
    timing::{ELECTION_TIMEOUT, HEARTBEAT_INTERVAL, NEXT_STEP, STEP_TIME},
};

/// The instant at which a node starts. It is far from zero, so that subtracting a duration can't underflow.
const START: Duration = Duration::from_hours(24);
/// The maximum factor by which one slow step can raise the slowdown. The process may only have been suspended
/// during that step.
const MAX_RISE_BY_STEP: u32 = 8;

pub(crate) struct Clock {
    pub(crate) node: Rc<Outer>,
    pub(crate) slowdown: RefCell<Slowdown>,
    /// The node's time and this clock's, at the last reading.
    reading: Cell<(Duration, Instant)>,
    /// The beginning of the step that is being timed, and the slowdown at that time.
    step: Cell<Option<(Duration, u32)>>,
    step_began: Signal,
}

impl Clock {
    pub(crate) fn new(node: Rc<Outer>) -> Self {
        let setting = wrapper::deployment(&node).and_then(|deployment| deployment.election_timeout);
        let minimum = factor_for(setting.unwrap_or_default(), Duration::from_millis(ELECTION_TIMEOUT_MS));

        Self {
            node,
            slowdown: RefCell::new(Slowdown::new(minimum)),
            reading: Cell::new((Duration::ZERO, Instant(START))),
            step: Cell::default(),
            step_began: Signal::default(),
        }
    }

    pub(crate) fn factor(&self) -> u32 {
        // A slow step counts before anything looks at a timeout that has passed during that step.
        self.allow_for_step();
        self.slowdown.borrow().factor(self.node.now())
    }

    pub(crate) fn own_factor(&self) -> u32 {
        self.allow_for_step();
        self.slowdown.borrow().own_factor(self.node.now())
    }

    pub(crate) fn stretch(&self, time: Duration) -> Duration {
        time.saturating_mul(self.factor())
    }

    /// Whether an event was at most this long ago, after stretching.
    pub(crate) fn is_recent(&self, event: Option<Duration>, time: Duration) -> bool {
        event.is_some_and(|event| self.node.now() <= event + self.stretch(time))
    }

    /// Stretches the timeouts enough for a round trip that takes `time`, but by no more than `max_factor`.
    pub(crate) fn allow_for_round_trip(&self, time: Duration, max_factor: u32) {
        let factor = factor_for(time, ELECTION_TIMEOUT.start).min(max_factor);
        self.slowdown.borrow_mut().need(factor, self.node.now());
    }

    /// Discards the delays that this member has measured, including that of the current step.
    pub(crate) fn forget_delays(&self) {
        self.step.set(None);
        self.slowdown.borrow_mut().forget_needs();
    }

    /// Notes that the current step does a leader's work, so that its duration is measured, including its
    /// sync.
    pub(crate) fn time_step(&self) {
        if self.step.get().is_none() {
            self.step.set(Some((self.node.now(), self.factor())));
        }
        self.step_began.raise();
    }

    /// Runs the task that finishes measuring each timed step. A node's clock stands still within a step, so only a later step can
    /// see how long it took.
    pub(crate) async fn time_steps(&self) {
        loop {
            self.step_began.wait().await;

            // The first sleep may end before the driver syncs.
            self.node.sleep(Duration::ZERO).await;
            self.node.sleep(NEXT_STEP).await;
            self.allow_for_step();
            self.step.set(None);

            if self.step_began.wait().now_or_never().is_some() {
                self.time_step();
            }
        }
    }

    pub(super) fn now(&self) -> Instant {
        let (then, instant) = self.reading.get();
        let factor = self.factor();
        let passed = self.node.now().saturating_sub(then) / factor;

        // The remainder is kept, or sleepers that wake nanoseconds apart would stop the clock.
        self.reading.set((then + passed * factor, instant + passed));
        instant + passed
    }

    pub(super) async fn sleep_until(self: Rc<Self>, deadline: Instant) {
        loop {
            let rest = deadline - self.now();

            // The slowdown may rise or fall meanwhile.
            self.node.sleep(self.stretch(rest).min(rest + 2 * HEARTBEAT_INTERVAL)).await;
            if self.now() >= deadline {
                return;
            }
        }
    }

    fn allow_for_step(&self) {
        let Some((began, former_factor)) = self.step.get() else { return };
        let time = self.node.now().saturating_sub(began);

        if time > STEP_TIME {
            let factor = factor_for(time, STEP_TIME).min(MAX_RISE_BY_STEP * former_factor);
            self.slowdown.borrow_mut().need(factor, self.node.now());
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Instant(Duration);

impl openraft::rt::Instant for Instant {
    fn now() -> Self {
        current().now()
    }

    fn checked_add(&self, time: Duration) -> Option<Self> {
        self.0.checked_add(time).map(Self)
    }

    fn checked_sub(&self, time: Duration) -> Option<Self> {
        self.0.checked_sub(time).map(Self)
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, time: Duration) -> Self {
        Self(self.0.saturating_add(time))
    }
}

impl Sub<Duration> for Instant {
    type Output = Self;

    fn sub(self, time: Duration) -> Self {
        Self(self.0.saturating_sub(time))
    }
}

impl Sub for Instant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, time: Duration) {
        *self = *self + time;
    }
}

impl SubAssign<Duration> for Instant {
    fn sub_assign(&mut self, time: Duration) {
        *self = *self - time;
    }
}
