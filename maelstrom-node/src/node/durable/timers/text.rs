//! The `Debug` text of timers.
//!
//! It has each deadline, so that unequal timers print differently. But the texts by which the model checker compares states lack the
//! running times. A flag of the formatter could not say so, because a `Debug` that is written by hand may drop it.

use std::{cell::Cell, fmt};

use super::{Clock, DurableTimers};

thread_local! {
    static HIDES_RUNNING_TIMES: Cell<bool> = const { Cell::new(false) };
}

/// Restores the flag, also after a panic.
struct Restore(bool);

/// Leaves the running times out of the timers that `work` formats.
pub(crate) fn without_running_times<R>(work: impl FnOnce() -> R) -> R {
    let _restore = Restore(HIDES_RUNNING_TIMES.replace(true));
    work()
}

impl<K: fmt::Debug> fmt::Debug for DurableTimers<K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if HIDES_RUNNING_TIMES.get() || f.sign_minus() {
            return f.debug_map().entries(self.shown()).finish();
        }

        let mut map = f.debug_map();
        for (key, deadline) in &self.deadlines.entries {
            match deadline.clock {
                Clock::Running => {
                    map.entry(key, &format_args!("After({:?} of running time)", deadline.time()))
                }
                Clock::Wall => map.entry(key, &format_args!("At({:?})", deadline.time())),
            };
        }
        map.finish()
    }
}

impl Drop for Restore {
    fn drop(&mut self) {
        HIDES_RUNNING_TIMES.set(self.0);
    }
}
