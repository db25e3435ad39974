//! A hook through which another crate performs a thread's waits in virtual time, while the node's other
//! threads continue.

use std::{cell::Cell, time::Duration};

thread_local! {
    // `SCHEDULER` has a constant initializer and no destructor, so it can be accessed at any time.
    static SCHEDULER: Cell<Option<Scheduler>> = const { Cell::new(None) };
}

/// Performs a wait in place of the system, or returns `None`. It must not panic. Its own waits are the system's.
pub type Scheduler = fn(&ThreadWait<'_>) -> Option<WaitEnd>;

/// A sleep, or a wait for a lock, a channel or a condition variable, within a step.
#[expect(missing_debug_implementations, reason = "it is only passed on")]
pub struct ThreadWait<'w> {
    /// The time after which it ends in any case.
    pub timeout: Option<Duration>,
    /// Waits for at most this real time, and returns whether another thread has ended the wait. A sleep has none.
    pub is_woken_within: Option<&'w dyn Fn(Duration) -> bool>,
}

/// How a wait has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitEnd {
    /// By another thread, or spuriously.
    Woken,
    /// By its time-out.
    TimedOut,
}

impl ThreadWait<'_> {
    /// Sets who performs this thread's waits.
    pub fn set_scheduler(scheduler: Option<Scheduler>) {
        SCHEDULER.set(scheduler);
    }

    /// Offers the wait to this thread's scheduler.
    pub fn schedule(&self) -> Option<WaitEnd> {
        let scheduler = SCHEDULER.take()?;
        let end = scheduler(self);

        SCHEDULER.set(Some(scheduler));
        end
    }
}
