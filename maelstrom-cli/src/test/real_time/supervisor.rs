//! Supervises many runs in real time: shows their progress, and stops them at the time limit or on a signal.

use std::{
    io::{self, IsTerminal},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use maelstrom_workbench::__private::{AwakeInstant, Interrupt, with_ticker};

use crate::{
    output::show_progress,
    test::watcher::{LOG_INTERVAL, TERMINAL_INTERVAL},
};

/// Stops runs in real time at their time limit or on a signal, and shows their progress. While it exists, a signal only stops the
/// runs, so that what they have found can still be stored.
pub(crate) struct Supervisor {
    start: AwakeInstant,
    time_limit: Duration,
    interrupt: Interrupt,
    stop: Arc<AtomicBool>,
    on_terminal: bool,
}

impl Supervisor {
    pub(crate) fn new(time_limit: Duration) -> io::Result<Self> {
        Ok(Self {
            start: AwakeInstant::now(),
            time_limit,
            interrupt: Interrupt::new()?,
            stop: Arc::default(),
            on_terminal: io::stderr().is_terminal(),
        })
    }

    /// Does the work, while a thread prints its progress and watches the time.
    pub(crate) fn watch<T>(&self, progress: impl Fn() -> String + Sync, work: impl FnOnce() -> T) -> T {
        let mut logged_at = self.start;
        let result = with_ticker(TERMINAL_INTERVAL, || self.tick(&progress, &mut logged_at), work);

        self.clear_line();
        result
    }

    /// Prints a line that stays, on a terminal too.
    pub(crate) fn say(&self, text: &str) {
        self.clear_line();
        eprintln!("{text}");
    }

    /// Ends the current runs.
    pub(crate) fn stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
    }

    /// Whether the runs have to end. One that has just ended may have been cut off.
    pub(crate) fn is_stopped(&self) -> bool {
        if self.signal().is_some() || self.start.elapsed() >= self.time_limit {
            self.stop();
        }
        self.stop.load(Ordering::Relaxed)
    }

    pub(crate) fn signal(&self) -> Option<i32> {
        self.interrupt.signal()
    }

    pub(super) fn stop_flag(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.stop)
    }

    /// Stops the runs if their time is up, shows their progress, and returns the time until the next tick.
    fn tick(&self, progress: &dyn Fn() -> String, logged_at: &mut AwakeInstant) -> Duration {
        let left = self.time_limit.saturating_sub(self.start.elapsed()).as_secs();
        let left = if self.is_stopped() { "stopping".to_owned() } else { format!("at most {left} s left") };

        if self.on_terminal {
            show_progress(&format!("{} · {left}", progress()));
        } else if logged_at.elapsed() >= LOG_INTERVAL {
            *logged_at = AwakeInstant::now();
            eprintln!("{} · {left}", progress());
        }

        // A log gets fewer lines, but a signal has to stop the runs just as soon.
        TERMINAL_INTERVAL
    }

    fn clear_line(&self) {
        if self.on_terminal {
            show_progress("");
        }
    }
}
