//! Measures a thread's elapsed time excluding scheduler delay: the time that it has computed, or has waited
//! for anything other than a CPU.
//!
//! Linux reports only the time in its own queue for a processor. So a process that a signal or a debugger has stopped looks like one
//! that sleeps, and that time counts as its own. So does a pause of a virtual machine, but only in a lap in which the thread has slept.

use std::{
    cell::Cell,
    path::Path,
    thread,
    time::{Duration, Instant},
};

use super::{Scheduling, thread_cpu_time};
use crate::base::proc_fs;

/// A running measurement that is younger than this is reused, since beginning a new one takes several system
/// calls.
const PRECISION: Duration = Duration::from_millis(10);
/// The number of times that the thread yields to test for a busy machine. With an idle CPU, that takes a
/// fraction of [`PRECISION`].
const OFFERS: usize = 100;

thread_local! {
    static CURRENT: Cell<Option<Lap>> = const { Cell::new(None) };
}

/// The clocks of a thread at the beginning of a measurement.
#[derive(Clone, Copy)]
pub(crate) struct Lap {
    cpu_time: Duration,
    starved: Option<Duration>,
    sleeps: Option<u64>,
    began: Instant,
}

impl Lap {
    /// Begins a measurement on this thread, `now` or up to 10 ms earlier.
    pub(crate) fn begin(now: Instant) {
        if CURRENT.get().is_some_and(|lap| now - lap.began < PRECISION) {
            return;
        }

        // The real time comes last, so that a delay in between is not mistaken for the thread's own.
        let (cpu_time, starved, sleeps) = (thread_cpu_time(), starved(), sleeps());
        CURRENT.set(Some(Self { cpu_time, starved, sleeps, began: Instant::now() }));
    }

    /// Returns the time until `now` excluding scheduler delay, if this thread has begun a measurement.
    pub(crate) fn own_time(now: Instant) -> Option<Duration> {
        let lap = CURRENT.get()?;
        let real_time = now - lap.began;
        let cpu_time = thread_cpu_time().saturating_sub(lap.cpu_time);

        // A system that only imitates `/proc` may have no times of waiting, and a count that never changes.
        if lap.starved.is_some() && lap.sleeps.is_some() && lap.sleeps == sleeps() {
            return Some(cpu_time);
        }

        Some(match starved().zip(lap.starved) {
            Some((after, before)) => real_time.saturating_sub(after.saturating_sub(before)),
            // Without `/proc`, scheduler delay can't be distinguished from sleeping.
            None if is_machine_busy() => cpu_time,
            None => real_time,
        })
    }
}

fn starved() -> Option<Duration> {
    Some(Scheduling::of(Path::new("/proc/thread-self"))?.starved)
}

/// Returns how often this thread has given up its processor in order to wait.
fn sleeps() -> Option<u64> {
    let status = proc_fs::read("/proc/thread-self/status")?;
    status.lines().rev().find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"))?.trim().parse().ok()
}

/// Whether other threads are waiting for this one's processor.
fn is_machine_busy() -> bool {
    let start = Instant::now();

    (0..OFFERS).any(|_| {
        thread::yield_now();
        start.elapsed() > PRECISION
    })
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    const PAUSE: Duration = Duration::from_secs(3_600);

    #[test]
    fn the_sleeps_of_a_thread_whose_name_is_not_utf_8_are_counted() {
        proc_fs::tests::with_invalid_name(|| assert!(sleeps().is_some()));
    }

    /// Simulates a pause of the whole machine by passing a `now` that is in the future.
    #[test]
    fn a_pause_counts_only_if_the_thread_has_slept() {
        let own_time = |handler: fn()| {
            CURRENT.set(None);
            Lap::begin(Instant::now());
            handler();
            Lap::own_time(Instant::now() + PAUSE).unwrap()
        };

        // A page fault can make any one try sleep.
        assert!((0..100).any(|_| own_time(|| {}) < PAUSE / 2));
        assert!((0..100).any(|_| own_time(|| thread::sleep(PRECISION)) > PAUSE / 2));
    }
}
