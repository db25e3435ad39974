//! The time of a run of processes. It stands still while the workbench is suspended, as by Ctrl-Z.

use std::{
    cell::Cell,
    thread,
    time::{Duration, Instant},
};

use super::{super::interrupt::Interrupt, MAX_EXIT_CHECK_INTERVAL};

/// A host reads its clock more often than this, unless it is stalled or suspended.
const MAX_PAUSE: Duration = MAX_EXIT_CHECK_INTERVAL.saturating_mul(2);
/// The time that another thread may need to handle the signal which ends a suspension.
const SIGNAL_DELAY: Duration = Duration::from_millis(20);

pub(super) struct RunClock<'i> {
    interrupt: &'i Interrupt,
    start: Instant,
    last_reading: Cell<Duration>,
    suspended: Cell<Duration>,
}

impl<'i> RunClock<'i> {
    pub(super) fn start(interrupt: &'i Interrupt) -> Self {
        Self { interrupt, start: Instant::now(), last_reading: Cell::default(), suspended: Cell::default() }
    }

    pub(super) fn elapsed(&self) -> Duration {
        let now = self.start.elapsed().saturating_sub(self.suspended.get());
        let pause = now.saturating_sub(self.last_reading.get());

        if pause > MAX_PAUSE && self.was_suspended() {
            self.suspended.set(self.suspended.get() + pause);
        } else {
            self.last_reading.set(now);
        }
        self.last_reading.get()
    }

    /// The time that it has left out.
    pub(super) fn suspended(&self) -> Duration {
        self.suspended.get()
    }

    fn was_suspended(&self) -> bool {
        self.interrupt.take_continuation() || {
            thread::sleep(SIGNAL_DELAY);
            self.interrupt.take_continuation()
        }
    }
}
