//! How much of the latest real time a thread has spent itself, by computing or by waiting for anything but a processor.
//!
//! Linux reports only the time in its own queue for a processor. So a process that a signal or a debugger has stopped looks like one
//! that sleeps, and that time counts as its own.

use std::{
    cell::Cell,
    path::Path,
    thread,
    time::{Duration, Instant},
};

use super::{Scheduling, thread_cpu_time};

/// A lap that is younger goes on in place of a new one, which takes several system calls.
const PRECISION: Duration = Duration::from_millis(10);
/// With a processor to spare, this many offers to give it away take a fraction of [`PRECISION`].
const OFFERS: usize = 100;

thread_local! {
    static CURRENT: Cell<Option<Lap>> = const { Cell::new(None) };
}

/// The clocks of a thread at the beginning of a measurement.
#[derive(Clone, Copy)]
pub(crate) struct Lap {
    cpu_time: Duration,
    starved: Option<Duration>,
    began: Instant,
}

impl Lap {
    /// Begins a measurement on this thread, `now` or up to 10 ms earlier.
    pub(crate) fn begin(now: Instant) {
        if CURRENT.get().is_some_and(|lap| now - lap.began < PRECISION) {
            return;
        }

        // The real time comes last, so that a delay in between is not taken for the thread's own.
        CURRENT.set(Some(Self { cpu_time: thread_cpu_time(), starved: starved(), began: Instant::now() }));
    }

    /// Returns this thread's own part of the time until `now`, if it has begun a measurement.
    pub(crate) fn own_time(now: Instant) -> Option<Duration> {
        let lap = CURRENT.get()?;
        let real_time = now - lap.began;

        Some(match starved().zip(lap.starved) {
            Some((after, before)) => real_time.saturating_sub(after.saturating_sub(before)),
            // Nothing tells a wait for a processor from a sleep.
            None if is_machine_busy() => thread_cpu_time().saturating_sub(lap.cpu_time),
            None => real_time,
        })
    }
}

fn starved() -> Option<Duration> {
    Some(Scheduling::of(Path::new("/proc/thread-self"))?.starved)
}

/// Whether other threads are waiting for this one's processor.
fn is_machine_busy() -> bool {
    let start = Instant::now();

    (0..OFFERS).any(|_| {
        thread::yield_now();
        start.elapsed() > PRECISION
    })
}
