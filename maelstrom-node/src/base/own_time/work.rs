//! A CPU-time clock for a thread, which includes the CPU time of other threads and processes that work for
//! it.

use std::{cell::Cell, ops::Add, time::Duration};

#[cfg(unix)]
use rustix::time::{ClockId, clock_gettime};

thread_local! {
    /// The CPU time that other threads and processes have used while this thread waited for them.
    static DELEGATED: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// A reading of a thread's work clock: the time that its work would have taken on an idle machine, excluding
/// sleeps.
///
/// The clock is per thread, since tests share the process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct WorkTime(Duration);

/// Another thread or process that works while this thread waits for it, and whose CPU time is added to this thread's work clock.
#[derive(Debug, Default)]
pub struct Helper {
    charged: Cell<Duration>,
}

impl WorkTime {
    /// Reads the clock of this thread, with a system call.
    pub fn now() -> Self {
        Self(thread_cpu_time() + DELEGATED.get())
    }

    /// Returns the work time that remains until this reading.
    pub fn remaining(self) -> Duration {
        self.0.saturating_sub(Self::now().0)
    }

    /// Advances this thread's clock to a reading from another thread. If threads do so whenever one has
    /// waited for the other, they can share a deadline, and their parallel work counts once.
    pub fn catch_up(self) {
        delegate(self.remaining());
    }
}

impl Add<Duration> for WorkTime {
    type Output = Self;

    fn add(self, time: Duration) -> Self {
        Self(self.0.saturating_add(time))
    }
}

impl Helper {
    /// Advances this thread's clock by the CPU time that the helper has used since the last call. `cpu_time`
    /// is the helper's total.
    pub fn charge(&self, cpu_time: Duration) {
        delegate(cpu_time.saturating_sub(self.charged.replace(cpu_time)));
    }
}

/// Returns the CPU time of this thread alone.
#[cfg(unix)]
pub fn thread_cpu_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap_or_default()
}

/// Returns the CPU time of all threads of this process.
#[cfg(unix)]
pub fn process_cpu_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap_or_default()
}

/// Returns the real time since this thread first asked: safe Rust has no CPU clock on Windows.
#[cfg(windows)]
pub fn thread_cpu_time() -> Duration {
    thread_local!(static START: std::time::Instant = std::time::Instant::now());
    START.with(std::time::Instant::elapsed)
}

/// Returns the time of this thread in place of the process's CPU time, since there is no clock for the other threads on Windows.
#[cfg(windows)]
pub fn process_cpu_time() -> Duration {
    thread_cpu_time()
}

fn delegate(time: Duration) {
    DELEGATED.set(DELEGATED.get() + time);
}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;

    const HOUR: Duration = Duration::from_secs(3_600);

    #[test]
    fn the_time_of_a_helper_counts_once() {
        let (end, helper) = (WorkTime::now() + 3 * HOUR, Helper::default());
        helper.charge(HOUR);
        helper.charge(2 * HOUR);

        assert!((HOUR / 2..=HOUR).contains(&end.remaining()));
    }

    #[test]
    fn the_work_of_another_thread_counts_only_by_catching_up() {
        let end = WorkTime::now() + HOUR;
        let work = || {
            Helper::default().charge(2 * HOUR);
            WorkTime::now()
        };

        let other = thread::spawn(work).join().unwrap();
        assert!(!end.remaining().is_zero());

        other.catch_up();
        assert!(end.remaining().is_zero());
    }
}
